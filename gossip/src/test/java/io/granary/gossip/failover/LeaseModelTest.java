package io.granary.gossip.failover;

import io.granary.gossip.Spin;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the checker spin search the models of pledges of any duration, and of the repeated vote of a contested primary. */
@Tag("soak")
final class LeaseModelTest {

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"lease.pml", "repeated-vote.pml"})
    void noTwoNodesLeadAShard(String model) throws IOException, InterruptedException {
        new Spin(model, folder).requireNoViolation();
    }

    @ParameterizedTest
    @CsvSource({"lease.pml, DEFAULT_WAIT", "lease.pml, EMPTY_REPORT", "lease.pml, FROM_LATEST_PING", "repeated-vote.pml, NO_BYSTANDERS"})
    void eachRuleIsNeeded(String model, String dropped) throws IOException, InterruptedException {
        new Spin(model, folder).requireViolationWith(dropped);
    }
}
