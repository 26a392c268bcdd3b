package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The pods of {@link ReplicaExchangeTest} after an interruption: node 4 has joined the first shard, and node 3 has not left it. */
class ReplicaPlanTest {

    private static Reports interrupted(String slotsOfFirst, String slotsOfSecond) {
        return new Reports().primary(1, "a", 1, slotsOfFirst).primary(2, "b", 2, slotsOfSecond).replica(3, "c", 1).replica(4, "d", 1)
                .machine("one", "a", "c").machine("two", "b").machine("three", "d");
    }

    private final Reports pods = interrupted("0-8191", "8192-16383");

    @Test
    void aSecondRunFinishesTheExchange() {
        ReplicaPlan plan = ReplicaPlan.of(pods.survey());

        assertThat(plan.transfers()).singleElement().hasToString("replica c:7003 moves from a:7001 to b:7002");
        assertThat(plan.exchanges()).isEmpty();
    }

    @Test
    void theSecondReplicaWaitsForTheFullSyncOfTheFirst() {
        Survey synced = pods.survey();
        NodeReport first = synced.reports().getLast();
        Survey syncing = new Survey(List.of(new NodeReport(first.address(), new Contact.Answered(), first.self(), first.known(),
                first.cluster(), InfoText.parse("master_link_status:down"), 0, null)));
        ReplicaTransfer transfer = ReplicaPlan.of(synced).transfers().getFirst();

        assertThat(transfer.othersAreInStep(syncing)).isFalse();
        assertThat(transfer.othersAreInStep(synced)).isTrue();
    }

    @Test
    void aDifferenceOfOneReplicaStays() {
        assertThat(ReplicaPlan.of(pods.replica(5, "e", 2).survey()).transfers()).isEmpty();
    }

    @Test
    void aLargerShardKeepsReplicasThatShareNothing() {
        assertThat(ReplicaPlan.of(pods.machine("four", "c").survey())).isEqualTo(ReplicaPlan.EMPTY);
    }

    @Test
    void aPrimaryWithoutSlotsGetsNoReplica() {
        assertThat(ReplicaPlan.of(interrupted("0-16383", "").survey())).isEqualTo(ReplicaPlan.EMPTY);
    }

    @Test
    void aReplicaThatIsDownIsNotReplaced() {
        List<NodeReport> reports = pods.replica(5, "e", 2).survey().reports().stream()
                .map(node -> node.id().equals(Reports.id(5)) ? NodeReport.silent(node.self(), null) : node).toList();

        assertThat(ReplicaPlan.of(new Survey(reports))).isEqualTo(ReplicaPlan.EMPTY);
    }
}
