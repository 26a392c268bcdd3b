package io.granary.modules;

import io.granary.slots.transcript.InProcess;
import io.granary.slots.transcript.Transcript;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every transcript of a module gets its replies. The tests of {@code node} also play them to nodes and to newer servers. */
class ModuleTranscriptTest {

    private static final long NOW_MS = 1_780_000_000_000L;

    static List<Transcript> transcripts() {
        return Transcript.in("/module-transcripts");
    }

    @ParameterizedTest
    @MethodSource("transcripts")
    void aStandaloneServerAnswers(Transcript transcript) {
        try (InProcess server = WithModules.server(false, NOW_MS)) {
            transcript.play(server);
        }
    }

    @ParameterizedTest
    @MethodSource("transcripts")
    @Tag("system")
    void aServerWithCompressionAnswers(Transcript transcript) {
        try (InProcess server = WithModules.server(false, NOW_MS).withChangingDictionaries()) {
            transcript.play(server);
        }
    }

    @ParameterizedTest
    @MethodSource("transcripts")
    void theStandaloneServerInsideAClusterAnswers(Transcript transcript) {
        try (InProcess server = InProcess.standaloneInCluster(WithModules.TABLES, NOW_MS)) {
            transcript.play(server);
        }
    }
}
