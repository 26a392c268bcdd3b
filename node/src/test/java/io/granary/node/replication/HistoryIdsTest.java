package io.granary.node.replication;

import static io.granary.gossip.ReplicationStatus.NO_EPOCH;
import static io.granary.node.replication.HistoryIds.epochOf;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HistoryIdsTest {

    private static final String NAME = "0123456789".repeat(4);

    private final HistoryIds ids = new HistoryIds(() -> NAME, () -> 7);

    @Test
    void anIdTellsTheEpochOfItsBeginning() {
        assertThat(ids.get()).matches("[0-9a-f]{40}");
        assertThat(epochOf(ids.get())).isEqualTo(7);
        assertThat(epochOf(ids.inEpoch(0))).isZero();
        assertThat(epochOf(ids.inEpoch((1L << 48) - 1))).isEqualTo((1L << 48) - 1);
    }

    @Test
    void otherIdsHaveNoEpoch() {
        assertThat(ids.inEpoch(NO_EPOCH)).isEqualTo(NAME);
        assertThat(ids.inEpoch(1L << 48)).isEqualTo(NAME);
        assertThat(epochOf(NAME)).isEqualTo(NO_EPOCH);
        assertThat(epochOf(null)).isEqualTo(NO_EPOCH);
    }

    /** Files with a higher epoch than the node's are those of another cluster. */
    @Test
    void aRestartDoesNotMakeOldFilesLookNew() {
        assertThat(epochOf(ids.after(ids.inEpoch(3)))).isEqualTo(3);
        assertThat(epochOf(ids.after(ids.inEpoch(500)))).isEqualTo(7);
        assertThat(epochOf(ids.after(NAME))).isEqualTo(NO_EPOCH);
    }
}
