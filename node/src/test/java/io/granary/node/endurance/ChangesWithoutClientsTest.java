package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmServer;
import io.granary.node.trial.TrialDisk;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Changes that a node makes by itself, and that others rely on as soon as they are done. No client waits until the append-only file has
 * them, but a crash must not take them back.
 */
@Tag("system")
class ChangesWithoutClientsTest {

    private static final int KEYS = 2000;
    private static final String FILL = "for i = 1, " + KEYS + " do redis.call('SET', KEYS[1] .. i, 'value') end";
    /** The slot of the tag {@code {06S}}. */
    private static final String SLOT = "0";

    /** An operator sees the end of an undo, and repeats it no more. */
    @Simulated
    void keysThatAnUndoHasBroughtBackOutliveACrash(@TempDir Path folder) throws IOException {
        try (JvmServer node = new JvmServer(folder, List.of("--appendonly", "yes"))) {
            node.start();
            try (Connection client = node.connect()) {
                client.ask("EVAL", FILL, "1", "key:");
                client.ask("FLUSHALL");
                client.ask("UNDO", "FLUSHALL");
                atOnce().until(() -> !isRunning(client));
                node.kill();
            }
            node.start();
            try (Connection client = node.connect()) {
                assertThat(client.ask("DBSIZE").text()).isEqualTo(Integer.toString(KEYS));
            }
        }
    }

    /** Polls without pauses, because the regular write of the file would soon hide a missing one. */
    private static ConditionFactory atOnce() {
        return await().pollInSameThread().pollDelay(Duration.ZERO).pollInterval(Duration.ofNanos(1));
    }

    private static boolean isRunning(Connection client) {
        List<Frame> status = client.ask("UNDO", "STATUS").items();
        List<String> words = status.stream().map(Frame::text).toList();
        return words.get(words.indexOf("running") + 1).equals("1");
    }

    /** The other server has the key now, and may change it. */
    @Simulated
    void aKeyThatHasLeftWithMigrateDoesNotComeBackWithACrash(@TempDir Path folder, @TempDir Path other) throws IOException {
        try (JvmServer node = new JvmServer(folder, List.of("--appendonly", "yes")); JvmServer target = new JvmServer(other, List.of())) {
            node.start();
            target.start();
            try (Connection client = node.connect()) {
                client.ask("SET", "key", "value");
                assertThat(client.ask("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "key", "0", "10000").text()).isEqualTo("OK");
                node.kill();
            }
            node.start();
            try (Connection client = node.connect()) {
                assertThat(client.ask("EXISTS", "key").text()).isEqualTo("0");
            }
        }
    }

    /** The source deletes the keys of a slot when the target owns it. */
    @Simulated
    void keysOfASlotThatHasArrivedOutliveALossOfPower() throws IOException {
        Map<Integer, TrialDisk> disks = new ConcurrentHashMap<>();
        ClusterPlan plan = ClusterPlan.of(2, 0, "--appendonly", "yes")
                .in(port -> Surroundings.MACHINE.with(disks.computeIfAbsent(port, _ -> new TrialDisk())));
        try (EmbeddedCluster cluster = EmbeddedCluster.start(plan)) {
            EmbeddedNode target = cluster.node(1);
            TrialDisk disk = disks.get(target.port());
            try (Connection source = Connection.to(cluster.node(0).port())) {
                source.ask("EVAL", FILL, "1", "{06S}");
                assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", target.id().hex()).text())
                        .isEqualTo("OK");
                atOnce().until(() -> source.ask("DBSIZE").text().equals("0"));
            }
            disk.cut();
            target.stop();
            // all that no fsync has made durable
            disk.losePower(() -> 0);
            disk.turnOn();
            target.start();

            try (Connection client = Connection.to(target.port())) {
                await().until(() -> serves(client));
                assertThat(client.ask("DBSIZE").text()).isEqualTo(Integer.toString(KEYS));
            }
        }
    }

    /** The source would take the keys for the only copy. A repair would then bring back keys that clients have deleted at the owner. */
    @Simulated
    void keysOfASlotThatHasLeftDoNotComeBackWithALossOfPower() throws IOException {
        Map<Integer, TrialDisk> disks = new ConcurrentHashMap<>();
        ClusterPlan plan = ClusterPlan.of(2, 0, "--appendonly", "yes")
                .in(port -> Surroundings.MACHINE.with(disks.computeIfAbsent(port, _ -> new TrialDisk())));
        try (EmbeddedCluster cluster = EmbeddedCluster.start(plan)) {
            EmbeddedNode source = cluster.node(0);
            TrialDisk disk = disks.get(source.port());
            Path nodesFile = cluster.directory().resolve(Integer.toString(source.port())).resolve("nodes.conf");
            try (Connection client = Connection.to(source.port())) {
                client.ask("SET", "{06S}1", "value");
                assertThat(client.ask("WAITAOF", "1", "0", "0").items().getFirst().text()).isEqualTo("1");
                assertThat(client.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", cluster.node(1).id().hex()).text())
                        .isEqualTo("OK");
            }
            atOnce().pollInterval(Duration.ofNanos(50_000)).until(() -> showsEndOfMove(Files.readString(nodesFile)));
            disk.cut();
            source.stop();
            // the files keep their new names, and lose all data that no fsync has made durable
            disk.losePower(new RandomGenerator() {
                @Override
                public long nextLong() {
                    return 0;
                }

                @Override
                public int nextInt(int names) {
                    return names - 1;
                }
            });
            disk.turnOn();
            source.start();

            assertThat(source.view().importing()).isEmpty();
            try (Connection client = Connection.to(source.port())) {
                await().until(() -> client.ask("DBSIZE").text().equals("0"));
            }
            await().until(() -> !Files.exists(nodesFile.resolveSibling("nodes.conf.lost")));
        }
    }

    /** A source that restarts just after a move may hear of the new owner before it has loaded the keys. */
    @Simulated
    void keysOfASlotThatLeavesDuringTheLoadAreDeleted() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--appendonly", "yes", "--key-load-delay", "500000")) {
            EmbeddedNode source = cluster.node(0);
            EmbeddedNode target = cluster.node(1);
            try (Connection client = Connection.to(source.port())) {
                client.ask("MSET", "{06S}1", "value", "{06S}2", "value");
                client.ask("BGREWRITEAOF");
                await().until(() -> client.ask("INFO", "persistence").text().contains("aof_rewrite_in_progress:0"));
            }
            source.stop();
            try (Connection client = Connection.to(target.port())) {
                assertThat(client.ask("CLUSTER", "SETSLOT", SLOT, "NODE", target.id().hex()).text()).isEqualTo("OK");
            }
            source.start();

            assertThat(source.view().isMine(0)).isFalse();
            assertThat(source.view().importing()).isEmpty();
            try (Connection client = Connection.to(source.port())) {
                await().until(() -> client.ask("DBSIZE").text().equals("0"));
            }
        }
    }

    /** Whether a nodes file has no open grant, and gives the slot to the other node. */
    private static boolean showsEndOfMove(String nodesFile) {
        return !nodesFile.contains("handovers") && nodesFile.lines().noneMatch(line -> line.contains("myself") && line.contains(" 0-"));
    }

    private static boolean serves(Connection node) {
        return !node.ask("GET", "{06S}1").isError();
    }
}
