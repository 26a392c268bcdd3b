package io.granary.gossip.failover;

import io.granary.gossip.Spin;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the checker spin search the models of the stored in-sync set. */
@Tag("soak")
final class InSyncModelTest {

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"in-sync-votes", "in-sync-members", "in-sync-voters", "in-sync-import", "in-sync-redis"})
    void noAcknowledgedWriteIsLost(String model) throws IOException, InterruptedException {
        new Spin(model + ".pml", folder).requireNoViolation();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            in-sync-votes,   ONE_ANSWER
            in-sync-votes,   NO_ACTIVATION
            in-sync-votes,   ONLY_NEW_SET
            in-sync-votes,   ONLY_OLD_SET
            in-sync-votes,   NO_TRANSFER
            in-sync-votes,   LATE_RECORD
            in-sync-votes,   ASK_FIRST
            in-sync-members, TRUST_DAMAGED
            in-sync-members, FORGET_SHRINKS
            in-sync-members, KNOWN_MEMBERS
            in-sync-members, SET_BELOW_FLOOR
            in-sync-members, FIRST_EXCLUSION
            in-sync-members, SHRINK_TO_ONE
            in-sync-members, OLD_TARGET
            in-sync-voters,  CONTESTED_COUNTS
            in-sync-voters,  UNSAVED_RECORD
            in-sync-voters,  UNTOLD_RECORD
            in-sync-import,  READY_WITHOUT_RECORD
            in-sync-import,  READY_WITHOUT_QUORUM
            in-sync-redis,   NO_EPOCH_FOR_REDIS
            in-sync-redis,   EPOCH_BY_HEARSAY
            in-sync-redis,   VOTER_TURNS_UNSEEN
            in-sync-redis,   UNFENCED_START
            """)
    void eachRuleIsNeeded(String model, String dropped) throws IOException, InterruptedException {
        new Spin(model + ".pml", folder).requireViolationInDepthWith(dropped);
    }
}
