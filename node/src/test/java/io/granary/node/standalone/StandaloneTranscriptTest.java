package io.granary.node.standalone;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.Transcript;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The standalone server answers like redis-server, through a node of the cluster that does not own its slot. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class StandaloneTranscriptTest {

    private EmbeddedCluster cluster;
    private int port;

    static List<Transcript> transcripts() {
        return Stream.of("/transcripts", "/module-transcripts").flatMap(folder -> Transcript.in(folder).stream()).toList();
    }

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.start(2, "--enable-debug-command", "yes");
        port = StandalonePorts.open(cluster.node(1));
        try (Connection owner = Connection.raw(cluster.node(0).port())) {
            owner.cli("DEBUG", "SET-ACTIVE-EXPIRE", "0");
        }
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @MethodSource("transcripts")
    void throughAnotherNode(Transcript transcript) throws IOException {
        try (Connection connection = Connection.to(port)) {
            transcript.play(connection);
        }
    }
}
