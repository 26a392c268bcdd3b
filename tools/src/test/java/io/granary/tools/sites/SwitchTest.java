package io.granary.tools.sites;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.granary.Run;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** A planned switch, and what an operator can do if it cannot begin or end. */
@Tag("system")
class SwitchTest extends TwoSites {

    private void pair(Shape ofEu, Shape ofUs, String... directives) {
        start(ofEu, ofUs, directives);
        IntStream.range(0, 10).forEach(i -> eu.ask("SET", "key:" + i, i));
        granary("follow", eu.address(), us.address(), "--standby");
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
    }

    private long fullSyncs() {
        return eu.sum("stats", "sync_full") + us.sum("stats", "sync_full");
    }

    @Simulated
    void thereAndBackLosesNothingCopiesNothingAndPausesForLessThanASecond() {
        pair(new Shape(2, 1), new Shape(3, 0));
        long fullSyncs = fullSyncs();
        ListWriters writers = new ListWriters(eu, us);
        try (writers) {
            writers.awaitWritesAt(eu);
            granary("take-over", us.address());
            writers.awaitWritesAt(us);
            granary("take-over", eu.address());
            writers.awaitWritesAt(eu);
        }
        writers.verify(eu, 2);
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
        assertThat(fullSyncs()).isEqualTo(fullSyncs);
        assertThat(writers.longestPause()).isLessThan(Duration.ofSeconds(1));

        eu.ask("LPOP", "b");
        assertThatThrownBy(() -> writers.verify(eu, 2)).as("a planted loss").hasMessageContaining("LOST 1 of");
    }

    @Simulated
    void theOldSiteGetsAllThatTheNewOneWritesAtOnce() {
        pair(new Shape(1, 0), new Shape(1, 0), "--repl-backlog-size", "16kb");
        long fullSyncs = fullSyncs();
        SimulatedServer old = eu.runner();
        SimulatedServer next = us.runner();
        eu.ask(old, "DEBUG", "SET-ACTIVE-EXPIRE", 0);
        eu.ask("SET", "expired", "old", "PX", 1);
        // the logs of both sites end in another database
        eu.askStandalone(old, "RPUSH", "list", "a");
        eu.ask(old, "ACL", "SETUSER", "late", "on", "nopass");

        assertThat(us.ask(next, "CLUSTER", "FOLLOW", "TAKEOVER")).contains("\"epoch\":1");
        assertThat(us.ask(next, "ACL", "USERS")).contains("late");
        assertThat(us.askStandalone(next, "RPUSH", "list", "b")).isEqualTo("2");
        assertThat(us.ask("APPEND", "expired", "new")).isEqualTo("3");
        us.ask("SET", "more than the backlog", "x".repeat(200_000));

        soon(() -> assertThat(eu.contents()).isEqualTo(us.contents()));
        assertThat(eu.askStandalone(old, "LLEN", "list")).isEqualTo("2");
        assertThat(fullSyncs()).isEqualTo(fullSyncs);
        assertThat(us.ask(next, "DBSIZE")).isEqualTo("12");
    }

    @Simulated
    void theOldSiteFollowsAlthoughTheNewOneLosesItsPowerAsItOpens() {
        pair(new Shape(1, 0), new Shape(2, 0), "--appendonly", "yes");
        long fullSyncs = fullSyncs();
        SimulatedServer runner = us.runner();
        SimulatedServer other = us.owner(Slot.COUNT - 1);

        CompletableFuture<Run> command = CompletableFuture.supplyAsync(() -> us.granary("take-over", us.address(), "--timeout", "5"));
        await().pollInterval(Duration.ofMillis(1)).until(() -> us.ask(other, "INFO", "following").contains("site_epoch:1"));
        line.cut();
        line.reset();
        runner.kill(true);
        other.kill(true);
        us.start();
        line.heal();
        command.join();

        soon(() -> assertThat(us.ask("SET", "key:0", "later")).isEqualTo("OK"));
        soon(() -> assertThat(eu.ask("GET", "key:0")).isEqualTo("later"));
        assertThat(fullSyncs()).isEqualTo(fullSyncs);
    }

    @Simulated
    void nothingChangesUnlessAllNodesOfTheOldSiteAnswerInTime() {
        pair(new Shape(1, 1), new Shape(1, 0), "--cluster-node-timeout", "15000");
        assertThat(eu.granary("take-over", eu.address()).err()).contains("this site is the active one already");

        SimulatedServer replica = eu.replicasOf(eu.runner()).getFirst();
        assertThat(replica.host().pause()).isTrue();
        assertThat(us.granary("take-over", us.address()).err()).contains("Nothing has changed", "is not marked as failed");
        replica.host().resume();
        assertThat(eu.ask("SET", "key:0", "still here")).isEqualTo("OK");

        String id = InfoText.parse(eu.ask("INFO", "following")).text("site_pair");
        assertThat(eu.ask(eu.runner(), "CLUSTER", "FOLLOW", "SWITCH", id, 1, "CLOSE", System.currentTimeMillis() - 60_000))
                .contains("too late");
        assertThat(eu.ask("SET", "key:0", "still here")).isEqualTo("OK");
    }

    @Simulated
    void aStandbyThatHasLostSlotsUnnoticedCopiesThemFirst() {
        start(new Shape(1, 0), new Shape(2, 0), "--save", "");
        granary("follow", eu.address(), us.address(), "--standby");
        SimulatedServer idle = us.owner(Slot.COUNT - 1);
        idle.kill(false);
        idle.start();
        us.awaitWhole();

        assertThat(us.granary("take-over", us.address()).err()).contains("Nothing has changed", "has lost 8192 slots");
        assertThat(eu.ask("SET", "a", "1")).isEqualTo("OK");
        soon(() -> assertThat(us.granary("take-over", us.address()).code()).isZero());
        assertThat(us.ask("GET", "a")).isEqualTo("1");
    }

    @Simulated
    void theOldSiteCanTakeOverAgainIfTheNewOneIsLostAtOnce() {
        pair(new Shape(1, 0), new Shape(1, 0));
        Map<String, String> keys = eu.contents();
        assertThat(us.ask(us.runner(), "CLUSTER", "FOLLOW", "TAKEOVER")).contains("waitedMs");
        us.losePower();
        assertThat(eu.ask("SET", "key:0", 0)).startsWith("READONLY This site is a standby");

        assertThat(granary("take-over", eu.address(), "--lost").err()).contains("This site is complete up to");
        assertThat(eu.contents()).isEqualTo(keys);
        assertThat(eu.ask("SET", "key:0", 0)).isEqualTo("OK");
    }

    @Simulated
    void theOldSiteCanOpenAgainIfTheNewOneIsLostInTheMiddle() {
        loseInTheMiddle(false);
    }

    @Simulated
    void theNewSiteCanOpenIfTheOldOneIsLostInTheMiddle() {
        loseInTheMiddle(true);
    }

    private void loseInTheMiddle(boolean losesOldSite) {
        pair(new Shape(1, 0), new Shape(1, 0));
        Map<String, String> keys = eu.contents();
        awaitClosing();
        (losesOldSite ? eu : us).losePower();
        Site left = losesOldSite ? us : eu;
        assertThat(left.ask("SET", "key:0", 0)).startsWith("READONLY");

        if (losesOldSite) {
            granary("take-over", us.address(), "--lost");
        } else {
            // the old site may have restarted without its keys since it was closed
            assertThat(eu.granary("take-over", eu.address(), "--lost").err()).contains("is closed, so it cannot check", "--incomplete");
            granary("take-over", eu.address(), "--lost", "--incomplete");
        }
        assertThat(left.contents()).isEqualTo(keys);
        assertThat(left.ask("SET", "key:0", 0)).isEqualTo("OK");
    }

    @Simulated
    void theSwitchEndsSoonAfterTheFailoverOfAPrimaryThatHasLostItsPower() {
        pair(new Shape(3, 1), new Shape(1, 0));
        Map<String, String> keys = eu.contents();
        awaitClosing();
        eu.servers().getFirst().kill(true);
        long killedNanos = Simulation.nowNanos();

        soon(() -> assertThat(us.ask("SET", "key:0", 0)).isEqualTo("OK"));
        assertThat(Duration.ofNanos(Simulation.nowNanos() - killedNanos)).isLessThan(Duration.ofSeconds(20));
        assertThat(us.contents()).isEqualTo(keys);
        us.ask("SET", "new", 1);
        soon(() -> assertThat(eu.contents()).isEqualTo(us.contents()));
    }

    @Simulated
    void aReplicaThatHasMissedTheSwitchAcceptsNoWriteWhenItIsElected() {
        pair(new Shape(3, 1), new Shape(1, 0), "--cluster-promise", "off");
        SimulatedServer replica = electAbsentReplica(() -> {
            soon(() -> assertThat(us.ask(us.runner(), "CLUSTER", "FOLLOW", "TAKEOVER")).contains("waitedMs"));
            // otherwise the new site may tell it the epoch
            line.cut();
        });
        soon(() -> assertThat(eu.ask(replica, "SET", "a", 1)).startsWith("READONLY This site is a standby"));
    }

    @Simulated
    void aReplicaThatHasMissedAnotherChangeAcceptsWritesWhenItHasIt() {
        pair(new Shape(3, 1), new Shape(1, 0), "--cluster-promise", "off");
        SimulatedServer replica = electAbsentReplica(() -> {
            eu.ask(eu.servers().getFirst(), "ACL", "SETUSER", "missed");
            line.cut();
            Pause.ms(3 * Site.NODE_TIMEOUT_MS);
        });
        soon(() -> assertThat(eu.ask(replica, "SET", "a", 1)).isEqualTo("OK"));
    }

    /** A replica of eu misses a change of the shared document, and is elected before it can ask for it. Returns when it can. */
    private SimulatedServer electAbsentReplica(Runnable change) {
        SimulatedServer primary = eu.owner(Slot.of("a".getBytes(US_ASCII)));
        SimulatedServer replica = eu.replicasOf(primary).getFirst();
        assertThat(replica.host().pause()).isTrue();
        change.run();
        // its links on the bus go on
        replica.host().dropHandshakes(true);
        primary.kill(false);
        replica.host().resume();
        soon(() -> assertThat(eu.myself(replica).isPrimary()).isTrue());
        soon(() -> assertThat(eu.ask(replica, "GET", "a")).isEqualTo("(nil)"));
        assertThat(eu.ask(replica, "SET", "a", 1)).startsWith("CLUSTERDOWN This site");
        replica.host().dropHandshakes(false);
        return replica;
    }

    /** Begins a switch to us, and returns as soon as the first node of eu is closed. The operator does not wait for the result. */
    private void awaitClosing() {
        try (Connection operator = us.connect(us.runner().port()); Connection watcher = eu.connect(eu.servers().getFirst().port())) {
            operator.request("CLUSTER", "FOLLOW", "TAKEOVER");
            for (int ms = 0; !watcher.ask("INFO", "following").text().contains("site_state:closed"); ms += 5) {
                assertThat(ms).isLessThan(2000);
                Pause.ms(5);
            }
        }
    }
}
