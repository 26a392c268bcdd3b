package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Four pods with addresses of their own. The shard of the first primary lies on one machine. */
class ReplicaExchangeTest {

    private final Reports pods = new Reports()
            .primary(1, "a", 1, "0-8191").primary(2, "b", 2, "8192-16383").replica(3, "c", 1).replica(4, "d", 2)
            .machine("one", "a", "c").machine("two", "b").machine("three", "d");

    @Test
    void aShardOnOneMachineGetsAReplicaOnAnother() {
        assertThat(ReplicaExchange.plan(pods.survey())).singleElement().hasToString("replicas d:7004 and c:7003 exchange their primaries");
    }

    @Test
    void noOtherShardLosesItsSecondZoneForThat() {
        pods.zone("a", "eu-1").zone("b", "eu-1").zone("c", "eu-1").zone("d", "eu-2");

        assertThat(ReplicaExchange.plan(pods.survey())).isEmpty();
    }

    @Test
    void aShardLeavesItsMachineEvenIfThatCrowdsALargerShard() {
        pods.replica(5, "e", 2).replica(6, "f", 2).machine("one", "e", "f");

        assertThat(ReplicaExchange.plan(pods.survey())).singleElement().hasToString("replicas d:7004 and c:7003 exchange their primaries");
    }

    @Test
    void theLastStepMovesTheSecondReplica() {
        pods.replica(5, "e", 2).replica(6, "f", 2).machine("one", "e", "f");
        Survey survey = pods.survey();
        NodeReport first = survey.answering().stream().filter(node -> node.address().port() == 7004).findAny().orElseThrow();

        assertThat(ReplicaExchange.plan(survey).getFirst().lastStep())
                .isEqualTo("wait until d:7004 is in sync, and run CLUSTER REPLICATE " + first.self().primaryId() + " at c:7003");
    }

    @Test
    void theBestPartnerSavesASecondExchange() {
        pods.primary(5, "e", 3, "").replica(6, "f", 5).zone("e", "eu-2").zone("f", "eu-3");
        List.of("a", "c", "d").forEach(host -> pods.zone(host, "eu-1"));
        pods.zone("b", "eu-2");

        assertThat(ReplicaExchange.plan(pods.survey())).singleElement().hasToString("replicas f:7006 and c:7003 exchange their primaries");
    }
}
