package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import io.granary.tools.cluster.InfoText;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** A standby never decides on expiry by itself, and gives up no change without an operator. */
@Tag("system")
class CompleteStandbyTest extends TwoSites {

    private static final int ORDERS = 20;
    private static final int LIFETIME_MS = 20_000;
    /** The slot of all keys with a lifetime. It belongs to the first of two shards. */
    private static final int SLOT = Slot.of("b".getBytes(StandardCharsets.US_ASCII));

    private void pair() {
        eu.ask("SET", "old", "1");
        granary("follow", eu.address(), us.address(), "--standby");
    }

    private void awaitComplete() {
        long nowMs = System.currentTimeMillis();
        soon(() -> assertThat(InfoText.parse(us.ask("INFO", "following")).number("following_complete_up_to_ms")).isGreaterThan(nowMs));
    }

    // ---- expiry ----

    /** The lifetimes that the standby knows end, while the active site has renewed them. */
    private void renewDuringCut() {
        eu.ask("SET", "{b}login", "ann", "PX", LIFETIME_MS);
        eu.ask("SET", "{b}large", "x".repeat(300_000), "PX", LIFETIME_MS);
        eu.ask("HSETEX", "{b}cart", "PX", LIFETIME_MS, "FIELDS", 1, "book", 1);
        awaitComplete();
        line.cut();
        assertThat(List.of(eu.ask("EXPIRE", "{b}login", 3600), eu.ask("EXPIRE", "{b}large", 3600))).containsOnly("1");
        assertThat(eu.ask("HEXPIRE", "{b}cart", 3600, "FIELDS", 1, "book")).contains("(integer) 1");
        Pause.ms(LIFETIME_MS);
    }

    private void requireRenewedKeysAfterSwitch() {
        line.heal();
        awaitComplete();
        granary("take-over", us.address(), "--yes");
        assertThat(us.ask("GET", "{b}login")).isEqualTo("ann");
        assertThat(us.ask("STRLEN", "{b}large")).isEqualTo("300000");
        assertThat(us.ask("HGET", "{b}cart", "book")).isEqualTo("1");
    }

    @Simulated
    void aRestartKeepsTheKeysThatTheActiveSiteHasRenewed() {
        start(new Shape(1, 0), new Shape(1, 0), "--appendonly", "no");
        pair();
        renewDuringCut();

        assertThat(us.ask("SAVE")).isEqualTo("OK");
        us.runner().kill(false);
        us.start();

        requireRenewedKeysAfterSwitch();
    }

    @Simulated
    void aSlotMoveKeepsTheKeysThatTheActiveSiteHasRenewed() {
        start(new Shape(1, 0), new Shape(2, 1));
        pair();
        renewDuringCut();

        SimulatedServer target = us.owner(Slot.COUNT - 1);
        us.moveSlot(SLOT, target);
        us.failOver(us.replicasOf(target).getFirst());

        requireRenewedKeysAfterSwitch();
    }

    // ---- an active site that has lost changes ----

    private void writeOrders() {
        IntStream.range(0, ORDERS).forEach(i -> assertThat(eu.ask("SET", "order:" + i, "paid")).isEqualTo("OK"));
    }

    private void requireHeld(Map<String, String> copy) {
        soon(() -> assertThat(us.ask("PROBLEMS")).contains("standby-held"));
        assertThat(us.contents()).isEqualTo(copy);
    }

    /** Returns the keys from before the loss. */
    private Map<String, String> returnFromOlderSnapshot() {
        pair();
        assertThat(eu.ask("SAVE")).isEqualTo("OK");
        writeOrders();
        awaitComplete();
        Map<String, String> copy = eu.contents();
        eu.losePower();
        eu.start();
        return copy;
    }

    @Simulated
    void theStandbyKeepsWhatAnOlderSnapshotLacks() {
        start(new Shape(1, 0), new Shape(1, 0), "--appendonly", "no", "--cluster-promise", "off");
        Map<String, String> copy = returnFromOlderSnapshot();
        requireHeld(copy);

        granary("take-over", us.address(), "--lost", "--yes");

        assertThat(us.contents()).isEqualTo(copy);
    }

    @Simulated
    void aQuorumExcusesNoLossOfConfirmedWrites() {
        start(new Shape(1, 0), new Shape(1, 0), "--appendonly", "no");
        requireHeld(returnFromOlderSnapshot());

        granary("following", us.address(), "--copy-again", "--yes");

        soon(() -> assertThat(us.contents()).containsOnlyKeys("old"));
    }

    @Simulated
    void theStandbyKeepsWhatAFailoverLoses() {
        start(new Shape(1, 1), new Shape(1, 0), "--cluster-promise", "off");
        pair();
        SimulatedServer primary = eu.runner();
        SimulatedServer replica = eu.replicasOf(primary).getFirst();
        primary.host().cutTowards(replica.host());
        assertThat(eu.ask(primary, "SET", "order", "paid")).isEqualTo("OK");
        soon(() -> assertThat(us.ask("GET", "order")).isEqualTo("paid"));
        Map<String, String> copy = us.contents();

        primary.kill(true);
        assertThat(eu.ask(replica, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");

        requireHeld(copy);
    }

    @Simulated
    void theNextRunnerKeepsTheChangesAfterTheStoredCheckpoint() {
        start(new Shape(1, 0), new Shape(1, 1), "--appendonly", "no", "--cluster-promise", "off");
        pair();
        // the runner stores at most one checkpoint a second
        Pause.ms(2000);
        eu.ask("SET", "old", "2");
        assertThat(eu.ask("SAVE")).isEqualTo("OK");
        soon(() -> assertThat(us.ask("GET", "old")).isEqualTo("2"));
        eu.ask("SET", "order", "paid");
        soon(() -> assertThat(us.ask("GET", "order")).isEqualTo("paid"));
        Map<String, String> copy = us.contents();

        eu.losePower();
        us.failOver(us.replicasOf(us.runner()).getFirst());
        eu.start();

        requireHeld(copy);
    }

    @Simulated
    void theNextRunnerWaitsForAnOwnerThatMayHaveLaterChanges() {
        start(new Shape(1, 0), new Shape(3, 1), "--cluster-require-full-coverage", "no", "--appendonly", "no", "--cluster-promise", "off");
        pair();
        SimulatedServer owner = us.owner(Slot.COUNT - 1);
        List<SimulatedServer> shard = List.of(owner, us.replicasOf(owner).getFirst());
        Pause.ms(2000);
        eu.ask("SET", "old", "2");
        assertThat(eu.ask("SAVE")).isEqualTo("OK");
        soon(() -> assertThat(us.ask("GET", "old")).isEqualTo("2"));
        eu.ask("SET", "{a}order", "paid");
        soon(() -> assertThat(us.ask("GET", "{a}order")).isEqualTo("paid"));
        Map<String, String> copy = us.contents();

        eu.losePower();
        SimulatedServer runner = us.replicasOf(us.runner()).getFirst();
        us.failOver(runner);
        shard.forEach(SimulatedServer::pause);
        soon(() -> assertThat(us.ask(runner, "CLUSTER", "NODES")).contains("master,fail "));
        eu.start();
        Pause.ms(5000);
        shard.forEach(SimulatedServer::resume);

        us.awaitWhole();
        requireHeld(copy);
    }

    @Simulated
    void aSnapshotThatLacksOnlyPingsNeedsNoOperator() {
        start(new Shape(1, 0), new Shape(1, 0), "--repl-ping-replica-period", "1", "--appendonly", "no", "--cluster-promise", "off");
        pair();
        writeOrders();
        assertThat(eu.ask("SAVE")).isEqualTo("OK");
        long saved = eu.sum("replication", "master_repl_offset");
        // longer than the minute of changes that a primary with a quorum may lack
        Pause.ms(70_000);
        assertThat(eu.sum("replication", "master_repl_offset")).isGreaterThan(saved);
        awaitComplete();

        eu.losePower();
        eu.start();

        soon(() -> assertThat(eu.ask("SET", "new", "1")).isEqualTo("OK"));
        soon(() -> assertThat(us.ask("GET", "new")).isEqualTo("1"));
    }

    @Simulated
    void aWriteThatTheQuorumHasNotConfirmedNeedsNoOperator() {
        start(new Shape(1, 1), List.of("--min-replicas-to-write", "1"), new Shape(1, 0), List.of());
        pair();
        SimulatedServer primary = eu.runner();
        SimulatedServer replica = eu.replicasOf(primary).getFirst();
        soon(() -> assertThat(eu.ask("INFO", "replication")).contains("write_quorum_replicas:1"));
        primary.host().cutTowards(replica.host());
        assertThat(eu.ask(primary, "SET", "order", "paid")).startsWith("UNCONFIRMED");
        assertThat(us.ask("GET", "order")).isEqualTo("paid");

        primary.kill(true);
        assertThat(eu.ask(replica, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");

        soon(() -> assertThat(us.contents()).containsOnlyKeys("old"));
    }
}
