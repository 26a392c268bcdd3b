package io.granary.slots.transcript;

import io.granary.slots.kit.RedisServer;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every transcript gets its replies here and from redis-server. */
class TranscriptTest {

    private static final long NOW_MS = 1_780_000_000_000L;

    static List<Transcript> standalone() {
        return Transcript.in("/transcripts");
    }

    static List<Transcript> clustered() {
        return Transcript.in("/transcripts/cluster");
    }

    /** What redis-server has learned since the version that runs beside the tests. */
    static List<Transcript> ofLaterVersions() {
        return Transcript.in("/transcripts/redis-8");
    }

    @ParameterizedTest
    @MethodSource({"standalone", "ofLaterVersions"})
    void aStandaloneServerAnswers(Transcript transcript) {
        try (InProcess server = new InProcess(false, NOW_MS)) {
            transcript.play(server);
        }
    }

    @ParameterizedTest
    @MethodSource({"standalone", "ofLaterVersions"})
    @Tag("system")
    void aServerWithCompressionAnswers(Transcript transcript) {
        try (InProcess server = new InProcess(false, NOW_MS).withChangingDictionaries()) {
            transcript.play(server);
        }
    }

    @ParameterizedTest
    @MethodSource({"standalone", "ofLaterVersions"})
    void theStandaloneServerInsideAClusterAnswers(Transcript transcript) {
        try (InProcess server = InProcess.standaloneInCluster(NOW_MS)) {
            transcript.play(server);
        }
    }

    @ParameterizedTest
    @MethodSource("clustered")
    void aClusteredServerAnswers(Transcript transcript) {
        try (InProcess server = new InProcess(true, NOW_MS)) {
            transcript.play(server);
        }
    }

    /** The oracle: where the answers above come from. */
    @Nested
    @Tag("system")
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class OfRedisServer {

        private RedisServer standalone;
        private RedisServer clustered;

        @BeforeAll
        void start() {
            standalone = RedisServer.start();
            clustered = RedisServer.start("--cluster-enabled", "yes").serveAllSlots();
        }

        @AfterAll
        void stop() {
            if (standalone != null) {
                standalone.close();
            }
            if (clustered != null) {
                clustered.close();
            }
        }

        @ParameterizedTest
        @MethodSource("io.granary.slots.transcript.TranscriptTest#standalone")
        void standaloneItAnswers(Transcript transcript) {
            transcript.play(standalone.connection());
        }

        @ParameterizedTest
        @MethodSource("io.granary.slots.transcript.TranscriptTest#clustered")
        void inClusterModeItAnswers(Transcript transcript) {
            transcript.play(clustered.connection());
        }
    }
}
