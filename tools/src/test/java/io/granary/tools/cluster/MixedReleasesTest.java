package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** During an upgrade, {@code status} predicts what each node does by the rules of its own release. */
final class MixedReleasesTest {

    private static final int NO_NODE = 0;
    private static final int DEAD_MEMBER = 9;
    private static final String SETTINGS = """
            promise:on
            write_quorum:majority
            write_quorum_replicas:1
            write_quorum_counted:1
            in_sync_durable:1
            aof_enabled:1
            aof_fsync:always""";

    @Test
    void theLastNodeOfThreeMembersWritesAloneOnlyWithThisRelease() {
        assertThat(Survival.of(pairs(NO_NODE, 1, 4, DEAD_MEMBER)).orElseThrow().text()).isEqualTo("the loss of any one machine");
        assertThat(Survival.of(pairs(1, 1, 4)).orElseThrow().text()).isEqualTo("the loss of any one machine");
        assertThat(Survival.of(pairs(1, 1, 4, DEAD_MEMBER)).orElseThrow().text())
                .contains("not the loss of the node d:7004", "without a second copy, because a:7001 runs granary 0.7.0");
        assertThat(Survival.of(pairs(4, 1, 4, DEAD_MEMBER)).orElseThrow().text())
                .contains("not the loss of the node a:7001", "because d:7004 runs granary 0.7.0");
    }

    @Test
    void aShardOfTwoResumesWithOneNodeOnlyWithThisRelease() {
        assertThat(Blackout.of(pairs(NO_NODE, 1, 4)).orElseThrow().resumes()).isTrue();
        Blackout mixed = Blackout.of(pairs(4, 1, 4)).orElseThrow();
        assertThat(mixed.resumes()).isFalse();
        assertThat(mixed.text()).contains("its shard waits for an operator", "upgrade");
    }

    @Test
    void anUpgradeAnnouncesThePromise() {
        String text = "none; a failover can lose the last writes";
        assertThat(new ClusterPromise(shard("0.8.0 off no", "0.8.0 off no")).text()).isEqualTo(text);
        assertThat(new ClusterPromise(shard("0.7.0 off no", "0.8.0 off no")).text()).startsWith(text).contains("upgrade is complete");
    }

    @Test
    void theStepsToThePromiseAreNoShortfall() {
        for (Survey step : List.of(shard("0.8.0 preparing majority", "0.8.0 off no"), shard("0.8.0 on majority", "0.8.0 preparing no"))) {
            ClusterPromise promise = new ClusterPromise(step);
            assertThat(promise.text()).startsWith("preparing");
            assertThat(promise.shortfalls()).isEmpty();
            assertThat(promise.findings()).isEmpty();
        }
        assertThat(new ClusterPromise(shard("0.8.0 on majority", "0.7.0 off no")).text())
                .isEqualTo("falls short: b:7002 has a weaker promise than other nodes");
    }

    @Test
    void aQuorumWithoutThePromiseWaitsForASilentReplica() {
        Reports reports = threeShards();
        reports.info(SETTINGS.replace("promise:on", "promise:off") + "\ngranary_version:0.7.0", 1, 2, 3, 4, 5, 6);
        assertThat(Survival.of(reports.survey()).orElseThrow().withAdvice()).contains("waits for a silent replica", "granary promise");
    }

    /** A primary and its replica. Each argument has the release of a node, its promise and its quorum. */
    private static Survey shard(String... nodes) {
        Reports reports = new Reports().primary(1, "a", 1, "0-16383").replica(2, "b", 1);
        for (int i = 0; i < nodes.length; i++) {
            reports.info("granary_version:%s\npromise:%s\nwrite_quorum:%s".formatted((Object[]) nodes[i].split(" ", -1)), i + 1);
        }
        return reports.survey();
    }

    private static Reports threeShards() {
        return new Reports().primary(1, "a", 1, "0-5000").primary(2, "b", 2, "5001-10000").primary(3, "c", 3, "10001-16383")
                .replica(4, "d", 1).replica(5, "e", 2).replica(6, "f", 3);
    }

    /** Three shards of two on six machines. One node runs the previous release, and the first shard has these members. */
    private static Survey pairs(int previous, int... members) {
        Reports reports = threeShards();
        IntStream.rangeClosed(1, 6)
                .forEach(node -> reports.info(SETTINGS + "\ngranary_version:" + (node == previous ? "0.7.0" : "0.8.0"), node));
        for (int primary = 1; primary <= 3; primary++) {
            String set = ids(primary, primary + 3);
            reports.info("in_sync_set:" + set + "\nin_sync_members:" + (primary == 1 ? ids(members) : set), primary, primary + 3);
        }
        return reports.survey();
    }

    private static String ids(int... nodes) {
        return Arrays.stream(nodes).mapToObj(Reports::id).collect(Collectors.joining(","));
    }
}
