package io.granary.node.replication;

import static io.granary.gossip.ReplicationStatus.NO_EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.MadeUpView;
import io.granary.slots.Slot;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HistoryIdsTest {

    private static final String NAME = "0123456789".repeat(4);

    private String random = NAME;
    private String present = NAME;
    private ClusterView cluster = primary("a", 7);
    private final HistoryIds ids = new HistoryIds(() -> random, () -> cluster, () -> present);

    /** A cluster of one node, whose shard ID repeats this digit. */
    static ClusterView primary(String shard, long configEpoch) {
        NodeView me = new NodeView(new NodeId("5".repeat(40)), "127.0.0.1", 7000, 0, 17000, "", "", "", shard.repeat(40),
                Set.of(NodeFlag.MYSELF, NodeFlag.PRIMARY), null, 0, 0, configEpoch, false, 0);
        return MadeUpView.of(me, List.of(me), new NodeView[Slot.COUNT], Map.of(), Map.of(), true, configEpoch, 0);
    }

    @Test
    void anIdTellsTheEpochOfItsBeginning() {
        assertThat(ids.get()).matches("[0-9a-f]{40}");
        assertThat(ids.epochOf(ids.get(), 1)).isEqualTo(7);
        assertThat(ids.epochOf(ids.from(0, 0), 1)).isZero();
        assertThat(ids.epochOf(ids.from(0, 0xffff_ffffL), 1)).isEqualTo(0xffff_ffffL);
    }

    @Test
    void anEpochMayHaveMoreThan32Bits() {
        String earlier = ids.get();
        for (long epoch : new long[] {1L << 31, 1L << 32, (1L << 40) + 5, 1L << 62}) {
            cluster = primary("a", epoch);
            assertThat(ids.epochOf(ids.from(0, epoch + 1), 1)).isEqualTo(epoch + 1);
            assertThat(ids.epochOf(earlier, 1)).isEqualTo(7);
        }
    }

    @Test
    void dataBeforeTheBeginningDoNotHaveTheEpoch() {
        for (long begin : new long[] {100, (1L << 48) - 1, 1L << 48, 1L << 60}) {
            String id = ids.from(begin, 5);
            assertThat(ids.epochOf(id, begin - 1)).isEqualTo(NO_EPOCH);
            assertThat(ids.epochOf(id, begin)).isEqualTo(5);
            assertThat(ids.epochOf(id, begin + (1L << 40))).isEqualTo(5);
        }
    }

    @Test
    void otherIdsHaveNoEpoch() {
        assertThat(ids.from(0, NO_EPOCH)).isEqualTo(NAME);
        assertThat(new HistoryIds(() -> NAME, () -> null, () -> NAME).get()).isEqualTo(NAME);
        assertThat(ids.epochOf(NAME, 1)).isEqualTo(NO_EPOCH);
        assertThat(ids.epochOf(null, 1)).isEqualTo(NO_EPOCH);
        assertThat(ids.epochOf(new HistoryIds(() -> NAME, () -> primary("b", 7), () -> NAME).get(), 1)).isEqualTo(NO_EPOCH);
    }

    @Test
    void eachLaterIdNamesTheBranch() {
        ids.beginBranch();
        present = ids.from(10, 7);
        String branch = HistoryIds.branchOf(present);
        ids.followBranch();
        random = "f".repeat(40);

        assertThat(branch).isNotEmpty();
        assertThat(ids.epochOf(present, 10)).isEqualTo(7);
        assertThat(List.of(ids.get(), ids.from(20, 8), ids.from(20, NO_EPOCH))).map(HistoryIds::branchOf).containsOnly(branch);
        ids.beginBranch();
        assertThat(HistoryIds.branchOf(ids.get())).isNotEmpty().isNotEqualTo(branch);
    }

    @Test
    void randomDigitsNameNoBranch() {
        random = "b0a" + NAME.substring(3);

        assertThat(HistoryIds.branchOf(ids.get())).isEmpty();
    }
}
