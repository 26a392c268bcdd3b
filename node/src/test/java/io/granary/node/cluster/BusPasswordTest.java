package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.acl.PasswordHash;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Clusters whose bus is protected only by their password. */
@Tag("system")
class BusPasswordTest {

    private static final String OLD = "correct-horse";
    private static final String NEW = "battery-staple";
    private static final String ALL_RIGHTS = " ~* &* +@all";

    @TempDir
    private Path folder;

    private static String[] with(String password, String... more) {
        return Stream.concat(Stream.of("--requirepass", password, "--masterauth", password, "--logfile", "log"), Stream.of(more))
                .toArray(String[]::new);
    }

    /** @param password empty for none */
    private static Connection connect(EmbeddedNode node, String password) {
        Connection client = Connection.raw(node.port());
        if (!password.isEmpty()) {
            client.ask(("AUTH " + password).split(" "));
        }
        return client;
    }

    private static String cli(EmbeddedNode node, String password, String... words) {
        try (Connection client = connect(node, password)) {
            return client.cli(words);
        }
    }

    private static void meet(EmbeddedNode node, String password, EmbeddedNode other) {
        assertThat(cli(node, password, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(other.port()))).isEqualTo("OK");
    }

    private static String log(EmbeddedCluster cluster, int index) throws IOException {
        return Files.readString(directory(cluster, index).resolve("log"));
    }

    private static Path directory(EmbeddedCluster cluster, int index) {
        return cluster.directory().resolve(Integer.toString(cluster.node(index).port()));
    }

    private static void awaitRefusal(EmbeddedNode node, String password, EmbeddedNode member) {
        try (Connection client = connect(node, password)) {
            assertThat(Reported.await(() -> Reported.by(client), ProblemCode.BUS_PASSWORD, Effect.AT_RISK).cause())
                    .startsWith("is refused by 127.0.0.1:");
        }
        assertThat(member.view().nodes()).noneMatch(each -> each.port() == node.port());
    }

    private static void assertRefused(EmbeddedNode member, String password, String... directives) {
        try (EmbeddedCluster others = EmbeddedCluster.unformed(1, directives)) {
            meet(others.node(0), password, member);
            awaitRefusal(others.node(0), password, member);
        }
    }

    private static void assertJoins(EmbeddedNode member, String password, String... directives) {
        try (EmbeddedCluster others = EmbeddedCluster.unformed(1, directives)) {
            meet(others.node(0), password, member);
            awaitAcquaintance(member, others.node(0));
        }
    }

    private static void awaitAcquaintance(EmbeddedNode one, EmbeddedNode other) {
        await().until(() -> hasBothLinks(one, other) && hasBothLinks(other, one));
    }

    private static boolean hasBothLinks(EmbeddedNode node, EmbeddedNode peer) {
        return node.view().links().stream().filter(link -> link.node().equals(peer.id())).count() == 2;
    }

    private static void assertNoSuspicion(EmbeddedCluster cluster) {
        await().during(Duration.ofSeconds(3)).failFast(() -> cluster.nodes().stream().flatMap(node -> node.view().nodes().stream())
                        .anyMatch(each -> each.is(NodeFlag.PFAIL) || each.is(NodeFlag.FAIL)))
                .until(() -> cluster.nodes().stream().allMatch(node -> node.view().links().size() == 2 * (cluster.nodes().size() - 1)));
    }

    /** Starts a node with the nodes file of a stopped member, at another address. */
    private EmbeddedCluster copyOf(EmbeddedCluster cluster, int index, String... directives) throws IOException {
        Path file = Files.copy(directory(cluster, index).resolve("nodes.conf"), Files.createTempDirectory(folder, "copy").resolve("nodes"));
        return EmbeddedCluster.unformed(1,
                Stream.concat(Stream.of("--cluster-config-file", file.toString()), Stream.of(directives)).toArray(String[]::new));
    }

    @Simulated
    void aNodeWithoutThePasswordStaysOutsideUntilItGetsIt() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, with(OLD));
                EmbeddedCluster others = EmbeddedCluster.unformed(1, "--logfile", "log")) {
            EmbeddedNode member = cluster.node(0);
            EmbeddedNode stranger = others.node(0);
            assertThat(cli(member, OLD, "ACL", "SETUSER", "alice", "on")).isEqualTo("OK");
            meet(stranger, "", member);
            awaitRefusal(stranger, "", member);
            assertThat(cli(stranger, "", "CLUSTER", "INFO")).contains("cluster_stats_messages_received:0");
            assertThat(cli(member, OLD, "PROBLEMS")).doesNotContain("bus-");
            assertThat(log(cluster, 0)).contains("it has not proven the password", "send CLUSTER MEET").doesNotContain("not authenticated");
            assertThat(log(others, 0)).contains("cannot prove its password. Set masterauth");

            assertThat(cli(stranger, "", "CONFIG", "SET", "masterauth", OLD)).isEqualTo("OK");
            awaitAcquaintance(cluster.node(1), stranger);
            await().until(() -> cli(stranger, "", "ACL", "USERS").contains("alice"));
        }
    }

    @Simulated
    void theProblemOutlastsTheAttemptToJoin() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, with(OLD)); EmbeddedCluster others = EmbeddedCluster.unformed(1)) {
            EmbeddedNode stranger = others.node(0);
            meet(stranger, "", cluster.node(0));
            awaitRefusal(stranger, "", cluster.node(0));
            await().until(() -> stranger.view().nodes().size() == 1);
            await().during(Duration.ofSeconds(10)).until(() -> cli(stranger, "", "PROBLEMS").contains("bus-password"));

            meet(cluster.node(0), OLD, stranger);
            awaitAcquaintance(cluster.node(0), stranger);
            assertThat(cli(stranger, "", "PROBLEMS")).doesNotContain("bus-password");
        }
    }

    @Simulated
    void neitherAnotherPasswordNorTheHashAdmitsANode() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, with(OLD))) {
            assertRefused(cluster.node(0), NEW, with(NEW));
            assertRefused(cluster.node(0), OLD, ("--user default on #" + PasswordHash.of(OLD) + ALL_RIGHTS).split(" "));
            assertJoins(cluster.node(0), OLD, "--requirepass", OLD);
        }
    }

    @Simulated
    void nodesThatHaveOnlyAHashProveThat() {
        String[] hashed = ("--user default on #" + PasswordHash.of(OLD) + ALL_RIGHTS).split(" ");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, hashed)) {
            assertRefused(cluster.node(0), "");
            assertJoins(cluster.node(0), OLD, hashed);
            assertJoins(cluster.node(0), OLD, with(OLD));
        }
    }

    @Simulated
    void withoutADefaultUserThePasswordOfAnAdministratorCounts() {
        String tenant = "--user default off --user shop on >" + NEW + " ~* +@read --user admin on >";
        String[] users = (tenant + OLD + ALL_RIGHTS).split(" ");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, users)) {
            assertRefused(cluster.node(0), "", "--masteruser", "shop", "--masterauth", NEW);
            assertJoins(cluster.node(0), "admin " + OLD, users);
        }
    }

    @Simulated
    void thePasswordOfARestrictedDefaultUserAdmitsNoNode() {
        String users = "--user default on >" + NEW + " ~app:* +@all -@admin --user nodes on >" + OLD + ALL_RIGHTS;
        try (EmbeddedCluster cluster = EmbeddedCluster.unformed(1, (users + " --masteruser nodes --masterauth " + OLD).split(" "))) {
            assertRefused(cluster.node(0), NEW, with(NEW));
            assertJoins(cluster.node(0), OLD, with(OLD));
        }
    }

    @Simulated
    void anAuthenticatedClientAddsANodeThatCannotProveThePassword() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, with(OLD)); EmbeddedCluster others = EmbeddedCluster.unformed(1)) {
            EmbeddedNode guest = others.node(0);
            meet(cluster.node(0), OLD, guest);
            cluster.nodes().forEach(member -> awaitAcquaintance(member, guest));
            assertThat(log(cluster, 0)).containsOnlyOnce("does not prove the password").doesNotContain("it has not proven");

            cluster.node(0).stop();
            cluster.node(0).start();
            awaitAcquaintance(cluster.node(0), guest);
            assertThat(log(cluster, 0)).doesNotContain("it has not proven");

            cluster.nodes().forEach(member -> cli(member, OLD, "CLUSTER", "FORGET", guest.id().hex()));
            awaitRefusal(guest, "", cluster.node(0));
        }
    }

    @Simulated
    void theIdOfAMemberProvesNothing() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, with(OLD))) {
            EmbeddedNode member = cluster.node(0);
            cluster.node(1).stop();
            // the new process has never seen a proof of the other member
            member.stop();
            member.start();
            try (EmbeddedCluster copy = copyOf(cluster, 1)) {
                awaitRefusal(copy.node(0), "", member);
                assertThat(log(cluster, 0)).contains("It claims the ID of " + cluster.node(1).address());

                meet(member, OLD, copy.node(0));
                awaitAcquaintance(member, copy.node(0));
            }
        }
    }

    @Simulated
    void aFormerPasswordAdmitsAMemberThatHasMovedButNoNewNode() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, with(OLD))) {
            EmbeddedNode member = cluster.node(0);
            cluster.node(1).stop();
            assertThat(cli(member, OLD, "CONFIG", "SET", "requirepass", NEW, "masterauth", NEW)).isEqualTo("OK");
            member.stop();
            member.start();
            assertRefused(member, OLD, with(OLD));
            try (EmbeddedCluster moved = copyOf(cluster, 1, with(OLD))) {
                awaitAcquaintance(member, moved.node(0));
                await().until(() -> cli(moved.node(0), NEW, "CONFIG", "GET", "masterauth").contains(NEW));
            }
        }
    }

    @Simulated
    void aRotationNodeByNodeClosesNoLinkAndAMemberThatMissedItReturns() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, with(OLD, "--cluster-shared", "", "--cluster-node-timeout", "2000"))) {
            assertNoSuspicion(cluster);
            var links = cluster.node(0).view().links();
            for (EmbeddedNode node : cluster.nodes()) {
                assertThat(cli(node, OLD, "CONFIG", "SET", "requirepass", NEW, "masterauth", NEW)).isEqualTo("OK");
                assertNoSuspicion(cluster);
            }
            assertThat(cluster.node(0).view().links()).isEqualTo(links);
            // its configuration has the old password
            cluster.node(2).stop();
            cluster.node(2).start();
            cluster.awaitOk();
            assertNoSuspicion(cluster);
        }
    }

    @Simulated
    void nodesWithoutACommonPasswordMeetEachOtherAndStayMembersAfterARestart() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, with(OLD));
                EmbeddedCluster others = EmbeddedCluster.unformed(1, with(NEW))) {
            List<EmbeddedNode> both = List.of(cluster.node(0), others.node(0));
            meet(cluster.node(0), OLD, others.node(0));
            meet(others.node(0), NEW, cluster.node(0));
            awaitAcquaintance(cluster.node(0), others.node(0));
            await().during(Duration.ofSeconds(2)).until(() -> both.stream().allMatch(node -> node.view().nodes().size() == 2));
            both.forEach(EmbeddedNode::stop);
            both.forEach(EmbeddedNode::start);
            awaitAcquaintance(cluster.node(0), others.node(0));
        }
    }

    @Simulated
    void aPasswordOfAnAclCommandAdmitsNewNodesAtOnce() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, with(OLD, "--cluster-node-timeout", "2000"))) {
            assertThat(cli(cluster.node(0), OLD, "ACL", "SETUSER", "default", "resetpass", ">" + NEW)).isEqualTo("OK");
            assertNoSuspicion(cluster);
            assertRefused(cluster.node(1), OLD, with(OLD));
            assertJoins(cluster.node(1), NEW, with(NEW));
        }
    }

    @Simulated
    void thePreviousPasswordCountsOnBothEnds() {
        try (EmbeddedCluster rotated = EmbeddedCluster.start(1, with(NEW, "--previous-password", OLD));
                EmbeddedCluster waiting = EmbeddedCluster.start(1, with(OLD))) {
            assertJoins(rotated.node(0), OLD, with(OLD));
            assertJoins(waiting.node(0), NEW, with(NEW, "--previous-password", OLD));
        }
    }

    @Simulated
    void theFirstPasswordOfARunningClusterProtectsItsMembersWithoutAFailover() throws IOException {
        for (List<String> command : List.of(
                List.of("CONFIG", "SET", "requirepass", NEW), List.of("ACL", "SETUSER", "default", ">" + NEW))) {
            try (EmbeddedCluster cluster = EmbeddedCluster.start(3, "--cluster-shared", "", "--cluster-node-timeout", "2000")) {
                for (EmbeddedNode node : cluster.nodes()) {
                    assertThat(cli(node, "", command.toArray(String[]::new))).isEqualTo("OK");
                    assertNoSuspicion(cluster);
                }
                assertRefused(cluster.node(0), "");
                cluster.node(2).stop();
                try (EmbeddedCluster copy = copyOf(cluster, 2)) {
                    awaitRefusal(copy.node(0), "", cluster.node(0));
                    assertThat(cluster.node(1).view().nodes()).extracting(NodeView::port).doesNotContain(copy.node(0).port());
                }
            }
        }
    }

    @Simulated
    void theEndOfAProcessIsStillFoundAtOnce() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, with(OLD, "--cluster-node-timeout", "60000"))) {
            assertNoSuspicion(cluster);
            cluster.node(0).stop();
            await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofMillis(500))
                    .until(() -> cluster.node(3).view().myself().isPrimary());
        }
    }
}
