package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.OperatorRequest;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An outdated position or in-sync record decides no election. The scenarios come from the Spin models of the in-sync set. */
final class StaleKnowledgeTest extends OnQuorumCluster {

    /** The replica is the only voter, so only its proof can stop it. Returns its sibling. */
    private SimulatedNode startThreeMembers() {
        start(1, 2);
        simulation.nameVoters(List.of(replica));
        simulation.run(NODE_TIMEOUT_MS);
        assertThat(replica.inSync().latest().set()).hasSize(3);
        return node(3);
    }

    private void writeWithoutTheReplica() {
        simulation.run(NODE_TIMEOUT_MS / 20);
        replica.replication().stuck(true);
        simulation.run(NODE_TIMEOUT_MS / 10);
        awaitWrite();
    }

    @Test
    void aPositionFromBeforeTheVotesProvesNothing() {
        SimulatedNode sibling = startThreeMembers();
        separate(List.of(replica), List.of(sibling));
        writeWithoutTheReplica();
        primary.kill(false);

        assertThatTheReplicaIsNotElected();
    }

    @Test
    @Tag("system")
    void aDamagedNodeVouchesOnlyWhenItHasCaughtUpAgain() {
        SimulatedNode sibling = startThreeMembers();
        sibling.replication().save();
        writeWithoutTheReplica();
        sibling.replication().syncs(false);
        sibling.kill(true);
        sibling.replication().stuck(true);
        sibling.start();
        simulation.run(NODE_TIMEOUT_MS / 3);
        primary.kill(false);

        assertThatTheReplicaIsNotElected();
    }

    @Test
    @Tag("system")
    void theSuccessorOfAVoterStoresTheRecordsOfOtherShards() {
        start(5);
        SimulatedNode joined = join();
        separate(List.of(replica), List.of(node(2), joined));
        simulation.ask(joined, new OperatorRequest.Replicate(node(2).id().hex(), false));
        simulation.run(NODE_TIMEOUT_MS);
        primary.kill(false);
        await(() -> leads(replica));
        awaitWrite();

        assertThat(replica.disk().file().records().records()).contains(node(2).inSync().latest());
    }
}
