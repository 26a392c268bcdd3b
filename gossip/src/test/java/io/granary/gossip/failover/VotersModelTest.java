package io.granary.gossip.failover;

import io.granary.gossip.Spin;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the checker spin search the model of voters that join, leave and forget. */
@Tag("soak")
final class VotersModelTest {
    private static final String MODEL = "voters.pml";

    @TempDir
    Path folder;

    @Test
    void eachMajorityKnowsADecision() throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireNoViolation();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NO_COMPARISON", "NO_PASSING_ON", "SHORT_RECALL"})
    void eachRuleIsNeeded(String dropped) throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireViolationWith(dropped);
    }
}
