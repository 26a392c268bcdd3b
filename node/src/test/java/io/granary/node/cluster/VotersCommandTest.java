package io.granary.node.cluster;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.OneRequest;
import io.granary.resp.Frame;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** CLUSTER VOTERS at the three nodes of one shard. */
@Tag("system")
final class VotersCommandTest {

    @Test
    void aShardWithNamedVotersOutlivesOneNodeByItselfAndTwoByForce() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 2, "--cluster-node-timeout", "2000")) {
            EmbeddedNode first = cluster.node(0);
            List<String> ids = cluster.nodes().stream().map(node -> node.id().hex()).toList();
            assertThat(field(first, "kind").text()).isEqualTo("owners");
            assertThat(ids(first, "voters")).containsExactly(ids.getFirst());
            assertThat(cli(first, "CLUSTER", "INFO")).doesNotContain("cluster_voters");
            assertThat(cli(first, "CLUSTER", "VOTERS", "SET")).contains("ERR syntax error");
            assertThat(cli(first, "CLUSTER", "VOTERS", "OWNERS", ids.getFirst())).contains("ERR syntax error");
            assertThat(cli(first, "CLUSTER", "VOTERS", "SET", "nobody")).contains("ERR Unknown node nobody");

            assertThat(cli(first, "CLUSTER", "VOTERS", "SET", ids.get(0), ids.get(1), ids.get(2))).isEqualTo("OK");
            assertThat(field(first, "kind").text()).isEqualTo("named");
            assertThat(field(first, "next-kind").text()).isEqualTo("none");
            assertThat(ids(first, "voters")).containsExactlyInAnyOrderElementsOf(ids);
            assertThat(cli(first, "CLUSTER", "INFO")).contains("cluster_voters:3", "cluster_voters_version:2");

            List<EmbeddedNode> others = cluster.nodes().subList(1, 3);
            soon(() -> others.stream().allMatch(EmbeddedNode::isInSync));
            first.pause();
            soon(() -> others.stream().anyMatch(VotersCommandTest::takesAWrite));
            first.stop();
            EmbeddedNode winner = others.stream().filter(node -> node.view().isMine(0)).findAny().orElseThrow();
            // a paused node resumes before it stops, and a pong in that moment clears its FAIL
            soon(() -> ids(winner, "silent").contains(ids.getFirst()));

            others.stream().filter(node -> node != winner).forEach(EmbeddedNode::stop);
            soon(() -> cli(winner, "PROBLEMS").contains("reaches only 1 of 3 voters"));
            assertThat(cli(winner, "CLUSTER", "FORGET", ids.getFirst())).isEqualTo("OK");
            soon(() -> cli(winner, "PROBLEMS").contains("voter-lost"));
            assertThat(takesAWrite(winner)).isFalse();
            assertThat(cli(winner, "CLUSTER", "VOTERS", "FORCE", winner.id().hex())).isEqualTo("OK");
            soon(() -> takesAWrite(winner));
        }
    }

    private static void soon(Callable<Boolean> condition) {
        await().until(condition);
    }

    private static boolean takesAWrite(EmbeddedNode node) {
        return cli(node, "SET", "key", "value").equals("OK");
    }

    private static List<String> ids(EmbeddedNode node, String name) {
        return field(node, name).items().stream().map(Frame::text).toList();
    }

    private static Frame field(EmbeddedNode node, String name) {
        List<Frame> items = OneRequest.reply(node.port(), "CLUSTER", "VOTERS").items();
        return IntStream.range(0, items.size() / 2).filter(i -> name.equals(items.get(2 * i).text())).mapToObj(i -> items.get(2 * i + 1))
                .findAny().orElseThrow();
    }
}
