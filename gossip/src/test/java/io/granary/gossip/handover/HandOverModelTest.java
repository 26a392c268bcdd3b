package io.granary.gossip.handover;

import io.granary.gossip.Spin;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Lets the checker spin search the model of the hand-over. Only a change of the model can change the result, so run this test after one.
 */
@Tag("soak")
final class HandOverModelTest {

    private static final String MODEL = "slot-hand-over.pml";

    @TempDir
    Path folder;

    @Test
    void noStateHasTwoWritersOrALostWrite() throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireNoViolation();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SUCCESSOR_DOUBTS", "RESTART_HIDES_CLAIM", "VOTERS_TELL_LITTLE", "LOSER_DELETES", "DEMOTION_IS_SILENT"})
    void aRuleOfTheLastReleaseLosesWrites(String rule) throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireViolationWith(rule);
    }
}
