package io.granary.gossip.failover;

import io.granary.gossip.Spin;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the checker spin search the model of the delivery of popped jobs. */
@Tag("soak")
final class DeliveryModelTest {

    private static final String MODEL = "delivery.pml";

    @TempDir
    Path folder;

    @Test
    void aCrashLosesNoJobAndRepeatsAtMostOne() throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireNoViolation();
    }

    @ParameterizedTest
    @ValueSource(strings = {"HOLD_LOG", "END_AT_SEND", "LATE_END"})
    void eachRuleIsNeeded(String changed) throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireViolationWith(changed);
    }
}
