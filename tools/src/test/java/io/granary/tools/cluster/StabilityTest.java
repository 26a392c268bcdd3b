package io.granary.tools.cluster;

import static io.granary.tools.cluster.Reports.id;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Clusters in which every node answers and every link is up, but the next restart is not safe. */
class StabilityTest {

    private static Reports shard() {
        return new Reports().primary(1, "a", 1, "0-16383").replica(2, "b", 1).replica(3, "c", 1);
    }

    private static void assertUnstable(Survey cluster, String reason) {
        assertThat(Stability.beforeRestart(cluster)).contains(reason);
        assertThat(Stability.problem(cluster)).contains(reason);
    }

    @Test
    void aSettledClusterMayChange() {
        Survey cluster = shard().info("master_replid:new", 1, 2, 3).survey();

        assertThat(Stability.beforeRestart(cluster)).isEmpty();
        assertThat(Stability.problem(cluster)).isEmpty();
    }

    @Test
    void aLinkToTheFormerPrimaryDoesNotCount() {
        assertUnstable(shard().info("master_replid:new", 1, 2).info("master_replid:old", 3).survey(),
                "c:7003 is not in sync with its primary");
    }

    @Test
    void allNodesMustKnowTheNewRoles() {
        String primary = id(1) + " a:7001@17001 %smaster - 0 0 1 connected 0-16383\n";
        String other = id(2) + " b:7002@17002 %s 0 0 0 connected";

        assertUnstable(new Reports().add(primary.formatted("myself,") + other.formatted("master -"))
                .add(primary.formatted("") + other.formatted("myself,slave " + id(1))).asAdded(),
                "the nodes do not agree on their roles yet");
    }

    @Test
    void aChangeOfTheVotersMustHaveEnded() {
        VoterReport changing = new VoterReport(2, List.of(List.of(id(1)), List.of(id(1), id(2), id(3))));

        assertUnstable(new Survey(shard().survey().reports().stream().map(node -> new NodeReport(node.address(), node.contact(),
                node.self(), node.known(), node.cluster(), node.info(), node.keys(), node.told(), changing)).toList()),
                "the voters are changing");
    }

    @Test
    void anOpenSlotStopsARestartButNotTheReshapingThatClosesIt() {
        Survey cluster = new Reports().primary(1, "a", 1, "0-8191 [5->-" + id(2) + "]")
                .primary(2, "b", 2, "8192-16383 [5-<-" + id(1) + "]").survey();

        assertThat(Stability.beforeRestart(cluster).orElseThrow()).contains("left open").endsWith("granary fix repairs the slots");
        assertThat(Stability.problem(cluster)).isEmpty();
    }
}
