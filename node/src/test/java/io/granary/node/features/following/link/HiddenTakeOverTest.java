package io.granary.node.features.following.link;

import static io.granary.node.features.following.link.SourceNode.status;
import static io.granary.node.kit.OneRequest.ask;
import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmCluster;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** The replica of the runner misses the decision to take over, and is elected. Still, both sides never accept writes. */
@Tag("system")
class HiddenTakeOverTest {

    private static final Duration LONG = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(200);
    /** After this time, the runner no longer waits for its replica. */
    private static final int SILENT_MS = 4000;
    private static final int DELAY_MS = 100;
    /** Longer than a runner waits for a server. */
    private static final int CUT_MS = 40_000;
    /** How often a runner reads the setting of the old server before it changes it back. */
    private static final int READS_BEFORE_AN_UNDO = 4;

    /** The hosts and the network of the cluster that {@link #follow} has started. */
    private JvmCluster machines;

    @Simulated
    void theNextRunnerUndoesNothingWhileANodeThatMayAcceptWritesIsHidden() throws IOException {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 5);
                Connection operator = Connection.to(cluster.node(0).port())) {
            EmbeddedNode next = cluster.node(5);
            beginTakeOver(source, cluster, operator);
            hide(List.of(cluster.node(0), cluster.node(1)), cluster.nodes());
            assertThat(operator.frame().text()).contains("\"sourceRefusesWrites\":true");

            await().atMost(LONG).pollInterval(POLL).until(() -> accepts(source) || status(next).contains("may have taken over"));
            assertThat(accepts(source)).isFalse();
            assertThat(ask(next, "INFO")).contains("following_up:0", "may have taken over");

            // the advice of the problem
            await().atMost(LONG).pollInterval(POLL).until(() -> next.view().ok() && status(next).contains("\"phase\":\"following\""));
            assertThat(ask(next, "CLUSTER", "FOLLOW", "TAKEOVER")).contains("\"sourceRefusesWrites\":true");
            machines.heal();
            await().atMost(LONG).pollInterval(POLL).until(() -> cluster.nodes().stream().allMatch(HiddenTakeOverTest::hasTakenOver));
            assertThat(accepts(source)).isFalse();
        }
    }

    @Simulated
    void aFailedTakeOverOfTheNextRunnerUndoesNothingWhileSuchANodeIsHidden() throws IOException {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 5);
                Connection operator = Connection.to(cluster.node(0).port())) {
            EmbeddedNode next = cluster.node(5);
            beginTakeOver(source, cluster, operator);
            hide(List.of(cluster.node(0), cluster.node(1)), cluster.nodes());
            assertThat(operator.frame().text()).contains("\"sourceRefusesWrites\":true");
            await().atMost(LONG).pollInterval(POLL).until(() -> next.view().myself().isPrimary() && next.view().ok()
                    && status(next).contains("\"phase\":\"following\""));

            failAfterTheRefusal(source);
            assertThat(ask(next, "CLUSTER", "FOLLOW", "TAKEOVER")).contains("NOPERM");

            assertThat(accepts(source)).isFalse();
        }
    }

    /** No earlier runner has made the old server refuse writes, so no node can have taken over. */
    @Simulated
    void aFirstTakeOverThatFailsIsUndoneAlthoughANodeIsDown() {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3)) {
            cluster.node(4).stop();
            failAfterTheRefusal(source);

            assertThat(ask(cluster.node(0), "CLUSTER", "FOLLOW", "TAKEOVER")).contains("NOPERM");

            assertThat(accepts(source)).isTrue();
        }
    }

    /** The runner between the two may have taken over. The node that is down keeps all runners from finding that out. */
    @Simulated
    void aRunnerThatWasAReplicaMeanwhileLeavesTheUndoToTheCheck() throws IOException {
        Host old = enterNewHost();
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3);
                Connection operator = Connection.to(cluster.node(0).port())) {
            EmbeddedNode runner = cluster.node(0);
            Host host = machines.at(runner.port()).host();
            cluster.node(4).stop();
            failAfterTheRefusal(source);
            host.delayMs(DELAY_MS);
            operator.request("CLUSTER", "FOLLOW", "TAKEOVER");
            await().atMost(LONG).pollInterval(Duration.ofMillis(DELAY_MS / 10)).until(() -> !accepts(source));
            host.cutTowards(old);
            host.delayMs(0);

            for (EmbeddedNode next : List.of(cluster.node(3), runner)) {
                assertThat(ask(next, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
                await().atMost(LONG).pollInterval(POLL).until(() -> runner.view().myself().isPrimary() == (next == runner));
            }
            host.healTowards(old);

            // both failures come before the decision, and would be undone
            assertThat(operator.frame().text()).containsAnyOf("NOPERM", "did not arrive in time");
            assertThat(accepts(source)).isFalse();
        }
    }

    @Simulated
    void theRequestOfAReplacedRunnerEndsNoPlan() throws IOException {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3);
                Connection operator = Connection.to(cluster.node(0).port())) {
            EmbeddedNode runner = cluster.node(0);
            beginTakeOver(source, cluster, operator);
            // after the handshake and the login, the request is on its way
            Pause.ms(DELAY_MS * 7 / 2);
            hide(List.of(runner), cluster.nodes());
            await().atMost(LONG).pollInterval(POLL).until(() -> accepts(source));

            machines.heal();
            source.ask("SET", "late", "value");
            await().atMost(LONG).pollInterval(POLL).until(() -> runner.isInSync() && !runner.view().myself().isPrimary());
            assertThat(cluster.nodes()).noneMatch(HiddenTakeOverTest::hasTakenOver);
            source.awaitEqual(cluster);
        }
    }

    /** As after a restart of the runner: its former process has sent the request, and the present one wants to undo the take-over. */
    @Simulated
    void aRequestFromBeforeTheCheckOfAnUndoEndsNoPlan() throws IOException {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3);
                Connection earlier = Connection.to(cluster.node(1).port())) {
            String runner = cluster.node(0).id().toString();
            assertThat(ask(cluster.node(1), "CLUSTER", "FOLLOW", "RUNNER", runner)).isEqualTo("OK");

            assertThat(earlier.ask("CLUSTER", "FOLLOW", "END", runner).text()).contains("has been replaced");
            assertThat(hasTakenOver(cluster.node(1))).isFalse();
            assertThat(ask(cluster.node(1), "CLUSTER", "FOLLOW", "END", runner)).isEqualTo("OK");
        }
    }

    @Simulated
    void aDecisionThatWasUndoneIsNotCompletedLater() throws IOException {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3)) {
            EmbeddedNode runner = missTheUndo(source, cluster);
            assertThat(ask(runner, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
            await().atMost(LONG).pollInterval(POLL).until(() -> hasTakenOver(runner) || cli(runner, "GET", "late").contains("value"));
            assertThat(hasTakenOver(runner)).isFalse();
        }
    }

    @Simulated
    void aDecisionIsNotCompletedWhileTheOldServerCannotBeAsked() throws IOException {
        Host old = enterNewHost();
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3)) {
            EmbeddedNode runner = missTheUndo(source, cluster);
            machines.at(runner.port()).host().cutTowards(old);
            assertThat(ask(runner, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
            Pause.ms(CUT_MS);
            machines.at(runner.port()).host().healTowards(old);

            await().atMost(LONG).pollInterval(POLL).until(() -> hasTakenOver(runner) || cli(runner, "GET", "late").contains("value"));
            assertThat(hasTakenOver(runner)).isFalse();
        }
    }

    /** The next three tests could not fail if they held back another request than the undo. */
    @Simulated
    void aLateUndoHasItsEffectIfNoNodeTakesOver() throws IOException {
        Host old = enterNewHost();
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3)) {
            replaceAfterTheDecision(source, cluster, old);
            holdBackTheUndo(source, old);
            Host sender = machines.node(3).host();
            sender.pause();
            sender.healTowards(old);
            Pause.ms(CUT_MS);
            boolean undone = accepts(source);
            sender.resume();
            assertThat(undone).isTrue();
        }
    }

    @Simulated
    void aLateUndoHasNoEffectAfterTheDecisionWasCompleted() throws IOException {
        Host old = enterNewHost();
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3)) {
            EmbeddedNode runner = replaceAfterTheDecision(source, cluster, old);
            holdBackTheUndo(source, old);
            assertThat(ask(runner, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");

            deliverTheUndoAfterTheTakeOver(source, cluster, old);
        }
    }

    @Simulated
    void aLateUndoHasNoEffectAlthoughItBeganAfterTheNextElection() throws IOException {
        Host old = enterNewHost();
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3)) {
            EmbeddedNode runner = replaceAfterTheDecision(source, cluster, old);
            hide(List.of(runner), cluster.nodes());
            assertThat(ask(runner, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
            // it looks at its role, and at the old server
            Pause.ms(SILENT_MS);
            holdBackTheUndo(source, old);
            machines.heal();

            deliverTheUndoAfterTheTakeOver(source, cluster, old);
        }
    }

    @Simulated
    void aLateUndoHasNoEffectDuringTheNextTakeOver() throws IOException {
        Host old = enterNewHost();
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3)) {
            EmbeddedNode runner = replaceAfterTheDecision(source, cluster, old);
            holdBackTheUndo(source, old);
            // with the data of its primary, the first runner loses its decision
            machines.heal();
            await().atMost(LONG).pollInterval(POLL).until(runner::isInSync);
            assertThat(ask(runner, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
            await().atMost(LONG).pollInterval(POLL).until(() -> accepts(source) && status(runner).contains("\"phase\":\"following\""));

            machines.at(runner.port()).host().delayMs(DELAY_MS);
            try (Connection operator = Connection.to(runner.port())) {
                operator.request("CLUSTER", "FOLLOW", "TAKEOVER");
                deliverTheUndoAfterTheTakeOver(source, cluster, old);
            }
        }
    }

    /** The round trip is longer than each wait of the runner for an acknowledgement. */
    @Simulated
    void aTakeOverEndsAlthoughTheReplicaOfTheRunnerIsFarAway() {
        try (SourceNode source = SourceNode.start(); EmbeddedCluster cluster = follow(source, 3)) {
            machines.heal();
            await().atMost(LONG).pollInterval(POLL).until(() -> ask(cluster.node(0), "WAIT", "1", "100").equals("1"));
            machines.node(3).host().delayMs(2 * DELAY_MS);
            Pause.ms(SILENT_MS);

            assertThat(ask(cluster.node(0), "CLUSTER", "FOLLOW", "TAKEOVER")).contains("\"sourceRefusesWrites\":true");
        }
    }

    @Simulated
    void aRunnerThatHasRestartedTakesOverWithoutItsReplica() {
        try (SourceNode source = SourceNode.start();
                EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, "--enable-debug-command", "yes", "--appendonly", "yes")) {
            EmbeddedNode runner = cluster.node(0);
            source.followWith(cluster);
            source.awaitEqual(cluster);
            cluster.node(1).stop();
            runner.stop();
            runner.start();
            source.ask("SET", "key", "value");
            await().atMost(LONG).pollInterval(POLL).until(() -> cli(runner, "GET", "key").contains("value"));

            assertThat(ask(runner, "CLUSTER", "FOLLOW", "TAKEOVER")).contains("\"sourceRefusesWrites\":true");
        }
    }

    /** Returns the first runner, which still has its decision. The second one has undone it and failed, and the server has a new key. */
    private EmbeddedNode missTheUndo(SourceNode source, EmbeddedCluster cluster) throws IOException {
        try (Connection operator = Connection.to(cluster.node(0).port())) {
            EmbeddedNode runner = cluster.node(0);
            beginTakeOver(source, cluster, operator);
            hide(List.of(runner), cluster.nodes());
            await().atMost(LONG).pollInterval(POLL).until(() -> accepts(source));

            cluster.node(3).stop();
            machines.heal();
            // it may become a primary again before it has looked at its role
            await().atMost(LONG).pollInterval(Duration.ofMillis(1)).until(() -> !runner.view().myself().isPrimary());
            source.ask("SET", "late", "value");
            return runner;
        }
    }

    /** Returns the first runner, which still has its decision, and is a replica. The second one cannot reach the old server. */
    private EmbeddedNode replaceAfterTheDecision(SourceNode source, EmbeddedCluster cluster, Host old) throws IOException {
        try (Connection operator = Connection.to(cluster.node(0).port())) {
            EmbeddedNode runner = cluster.node(0);
            EmbeddedNode next = cluster.node(3);
            machines.at(next.port()).host().cutTowards(old);
            beginTakeOver(source, cluster, operator);
            hide(List.of(runner), cluster.nodes());
            await().atMost(LONG).pollInterval(POLL).until(() -> next.view().myself().isPrimary());
            cluster.nodes().stream().filter(other -> other != next).forEach(other -> machines.heal(runner.port(), other.port()));
            await().atMost(LONG).pollInterval(POLL).until(() -> !runner.view().myself().isPrimary());
            return runner;
        }
    }

    /** Lets the second runner reach the old server until its check has passed. Its CONFIG SET stays in the network. */
    private void holdBackTheUndo(SourceNode source, Host old) {
        Host host = machines.node(3).host();
        source.ask("CONFIG", "RESETSTAT");
        host.delayMs(DELAY_MS);
        host.healTowards(old);
        await().atMost(LONG).pollInterval(Duration.ofMillis(DELAY_MS / 2)).until(
                () -> source.ask("INFO", "commandstats").text().contains("cmdstat_config|get:calls=" + READS_BEFORE_AN_UNDO + ","));
        host.cutTowards(old);
        host.delayMs(0);
        Pause.ms(2 * DELAY_MS);
        assertThat(accepts(source)).isFalse();
    }

    private void deliverTheUndoAfterTheTakeOver(SourceNode source, EmbeddedCluster cluster, Host old) {
        await().atMost(LONG).pollInterval(Duration.ofMillis(DELAY_MS / 10)).until(() -> hasTakenOver(cluster.node(1)));
        machines.node(3).host().healTowards(old);
        Pause.ms(CUT_MS);
        assertThat(accepts(source)).isFalse();
    }

    /** A cluster with a complete copy, whose runner has lost the connection to its replica. */
    private EmbeddedCluster follow(SourceNode source, int shards) {
        // with strong consistency, this replica could not be elected
        machines = JvmCluster.start(ClusterPlan.of(shards, 1, "--enable-debug-command", "yes", "--cluster-node-timeout", "5000",
                "--cluster-promise", "off"));
        EmbeddedCluster cluster = machines.embedded();
        source.ask("SET", "key", "value");
        source.followWith(cluster);
        source.awaitEqual(cluster);
        hide(List.of(cluster.node(0)), List.of(cluster.node(shards)));
        Pause.ms(SILENT_MS);
        return cluster;
    }

    /** Returns when the runner has decided, and connects to the other nodes. */
    private void beginTakeOver(SourceNode source, EmbeddedCluster cluster, Connection operator) throws IOException {
        Thread.startVirtualThread(() -> {
            machines.node(0).host().delayMs(DELAY_MS);
            Pause.ms(10_000);
            machines.node(0).host().delayMs(0);
        });
        operator.request("CLUSTER", "FOLLOW", "TAKEOVER");
        // the take-over may end the connection that asks
        await().atMost(LONG).pollInterval(POLL).ignoreExceptionsInstanceOf(UncheckedIOException.class).until(() -> !accepts(source));
        try (Connection owner = Connection.to(cluster.node(1).port())) {
            String before = connections(owner);
            await().atMost(LONG).pollInterval(Duration.ofMillis(5)).until(() -> !connections(owner).equals(before));
        }
    }

    /** A take-over needs this command only when the old server already refuses writes. */
    private static void failAfterTheRefusal(SourceNode source) {
        source.ask("ACL", "SETUSER", "default", "-client|unpause");
    }

    private void hide(List<EmbeddedNode> hidden, List<EmbeddedNode> from) {
        hidden.forEach(one -> from.stream().filter(other -> !hidden.contains(other))
                .forEach(other -> machines.cut(machines.at(one.port()), machines.at(other.port()))));
    }

    private static Host enterNewHost() {
        Host host = Simulation.newHost("old");
        host.enter();
        return host;
    }

    private static String connections(Connection node) {
        return String.valueOf(UpstreamServers.parseInfo(node.ask("INFO", "stats").text()).get("total_connections_received"));
    }

    private static boolean hasTakenOver(EmbeddedNode node) {
        return status(node).contains("\"ended\"");
    }

    private static boolean accepts(SourceNode source) {
        return source.ask("CONFIG", "GET", "min-replicas-to-write").items().getLast().text().equals("0");
    }
}
