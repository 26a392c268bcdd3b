package io.granary.gossip.failover;

import io.granary.gossip.Spin;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the checker spin search the model of the exclusion of a silent replica. */
final class ExclusionModelTest {

    private static final String MODEL = "exclusion.pml";

    @TempDir
    Path folder;

    @Test
    @Tag("soak")
    void noReplicaIsElectedWithoutAnAcknowledgedWrite() throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireNoViolation();
    }

    @ParameterizedTest
    @Tag("soak")
    @ValueSource(strings = {"PRIMARY_DECIDES", "EPOCH_IS_ENOUGH", "ANY_NEW_EPOCH", "ANSWER_BEFORE_SAVE", "VOTERS_TELL_LITTLE", "ONE_ROUND"})
    void eachRuleIsNeeded(String dropped) throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireViolationWith(dropped);
    }

    @Test
    @Tag("system")
    void aChangeOfTheSetNeedsNoVoter() throws IOException, InterruptedException {
        new Spin("counted-sets.pml", folder).requireNoViolation();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ONLY_NEW_SET", "ONLY_OLD_SET"})
    @Tag("soak")
    void aChangeOfTheSetNeedsBothSets(String dropped) throws IOException, InterruptedException {
        new Spin("counted-sets.pml", folder).requireViolationWith(dropped);
    }
}
