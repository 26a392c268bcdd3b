package io.granary.gossip.failover;

import io.granary.gossip.Spin;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the checker spin search the model of a shard with refused connections, older folders and hanging disks. */
@Tag("soak")
final class ShardModelTest {
    private static final String MODEL = "shard.pml";

    @TempDir
    Path folder;

    @Test
    void eachServingPrimaryHasTheAcknowledgedWrite() throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireNoViolation();
    }

    @ParameterizedTest
    @ValueSource(strings = {"REFUSAL_EXCLUDES", "PRIMARY_GIVES_UP", "CANDIDATE_GIVES_UP", "FILES_ARE_TRUSTED", "MEMORY_COUNTS"})
    void eachRuleIsNeeded(String dropped) throws IOException, InterruptedException {
        new Spin(MODEL, folder).requireViolationWith(dropped);
    }
}
