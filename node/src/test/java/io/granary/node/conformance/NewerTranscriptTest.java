package io.granary.node.conformance;

import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.transcript.Transcript;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Plays every transcript on Redis 8 and Valkey 9, which have the commands that the redis-server on the PATH lacks. */
@ParameterizedClass(name = "{0}")
@EnumSource
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class NewerTranscriptTest {

    @Parameter
    private NewerServer program;

    private RedisServer standalone;
    private RedisServer clustered;

    static List<Transcript> ofStandalone() {
        return Stream.of("/node-transcripts", "/transcripts", "/transcripts/redis-8", "/module-transcripts")
                .flatMap(folder -> Transcript.in(folder).stream()).toList();
    }

    static List<Transcript> ofClustered() {
        return Transcript.in("/transcripts/cluster");
    }

    @BeforeParameterizedClassInvocation
    void start() {
        standalone = program.start();
        clustered = program.start("--cluster-enabled", "yes").serveAllSlots();
    }

    @AfterParameterizedClassInvocation
    void stop() {
        if (clustered != null) {
            clustered.close();
        }
        if (standalone != null) {
            standalone.close();
        }
    }

    @ParameterizedTest
    @MethodSource("ofStandalone")
    void alone(Transcript transcript) throws IOException {
        play(transcript, standalone);
    }

    @ParameterizedTest
    @MethodSource("ofClustered")
    void inACluster(Transcript transcript) throws IOException {
        play(transcript, clustered);
    }

    private static void play(Transcript transcript, RedisServer server) throws IOException {
        try (Connection connection = Connection.to(server.port())) {
            transcript.play(connection);
        }
    }
}
