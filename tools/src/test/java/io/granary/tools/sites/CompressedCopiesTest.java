package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.trial.WebSessions;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Each copy of a node whose data fit only with its dictionary has the same values, and takes the same memory within 2%. */
class CompressedCopiesTest extends TwoSites {

    private static final long MB = 1 << 20;
    private static final int VALUES = 1200;
    private static final int VALUE_BYTES = 7000;
    /** Half of the uncompressed size. */
    private static final String MAXMEMORY = "4mb";
    private static final int SLOT = 3300;
    private static final String SAVED = "compression_saved_bytes";

    private Map<String, String> contents;
    private long savedBytes;
    private long storedBytes;

    private void fill(Shape shape, Shape ofOther) {
        start(shape, ofOther, "--save", "", "--repl-backlog-size", "256kb", "--rdbcompression", "no");
        configure(eu, "compression", "yes");
        configure(eu, "rdbcompression", "zstd");
        write(1);
        settle();
        configure(eu, "maxmemory", MAXMEMORY);
        configure(us, "maxmemory", MAXMEMORY);
        // the list and the stream must not arrive as one request
        configure(eu, "proto-max-bulk-len", MB);
        configure(us, "proto-max-bulk-len", MB);
    }

    private static void configure(Site site, String name, Object value) {
        site.running().forEach(server -> assertThat(site.ask(server, "CONFIG", "SET", name, value)).isEqualTo("OK"));
    }

    private void write(int application) {
        WebSessions sessions = new WebSessions(application, VALUE_BYTES);
        try (Connection client = eu.connect(eu.owner(SLOT).port())) {
            client.ask("DEL", "{b}list", "{b}stream");
            for (int i = 0; i < VALUES; i++) {
                Frame reply = switch (i % 4) {
                    case 0 -> client.ask("SET", "{b}" + i, sessions.value(i));
                    case 1 -> client.ask("HSET", "{b}" + i, "data", sessions.value(i));
                    case 2 -> client.ask("RPUSH", "{b}list", sessions.value(i));
                    default -> client.ask("XADD", "{b}stream", i + "-0", "data", sessions.value(i));
                };
                assertThat(reply).isNotInstanceOf(Frame.ErrorFrame.class);
            }
            client.ask("EXPIRE", "{b}list", "100000");
        }
    }

    private void settle() {
        soon(() -> {
            InfoText info = memory(eu, eu.owner(SLOT));
            savedBytes = info.number(SAVED);
            storedBytes = info.number("compression_plain_bytes") - savedBytes;
            assertThat(storedBytes).isLessThan(3 * MB);
            assertThat(info.number("compression_pending_slots")).isZero();
            assertThat(info.number("compression_open_bytes")).isZero();
            // a training may be about to end
            Thread.sleep(3000);
            assertThat(memory(eu, eu.owner(SLOT)).number(SAVED)).isEqualTo(savedBytes);
        });
        contents = eu.contents();
    }

    private static InfoText memory(Site site, SimulatedServer server) {
        return InfoText.parse(site.ask(server, "INFO", "memory"));
    }

    /** Compares the saving, because a standby also stores its markers. */
    private void requireCopy(Site site, SimulatedServer copy) {
        soon(() -> assertThat(memory(site, copy).number(SAVED)).isCloseTo(savedBytes, within(storedBytes / 50)));
        site.awaitWhole();
        soon(() -> assertThat(site.ask(copy, "DEBUG", "DIGEST")).isEqualTo(site.ask(site.owner(SLOT), "DEBUG", "DIGEST")));
        soon(() -> assertThat(site.contents()).isEqualTo(contents));
    }

    private void forceFullSync() {
        long syncs = eu.sum("stats", "sync_full");
        eu.ask(eu.owner(SLOT), "DEBUG", "CHANGE-REPL-ID");
        eu.ask(eu.owner(SLOT), "CLIENT", "KILL", "TYPE", "replica");
        soon(() -> assertThat(eu.sum("stats", "sync_full")).isGreaterThan(syncs));
        eu.awaitWhole();
    }

    @Simulated
    @Tag("system")
    void aReplicaFitsAfterEachKindOfSyncAndAfterItsPromotion() {
        fill(new Shape(1, 1), new Shape(1, 0));
        SimulatedServer replica = eu.servers().getLast();
        requireCopy(eu, replica);

        configure(eu, "memory-limit", 7 * MB);
        configure(eu, "repl-diskless-load", "disabled");
        forceFullSync();
        requireCopy(eu, replica);

        configure(eu, "memory-limit", 10 * MB);
        configure(eu, "repl-diskless-load", "swapdb");
        forceFullSync();
        requireCopy(eu, replica);

        assertThat(eu.ask(replica, "SAVE")).isEqualTo("OK");
        replica.terminate();
        soon(() -> assertThat(replica.isRunning()).isFalse());
        replica.start();
        requireCopy(eu, replica);

        eu.failOver(replica);
        requireCopy(eu, replica);
    }

    @Simulated
    @Tag("soak")
    void aNodeFitsAfterARestartFromEachKindOfAppendOnlyFile() {
        start(new Shape(1, 0), new Shape(1, 0), "--appendonly", "yes", "--compression", "yes");
        write(1);
        settle();
        configure(eu, "maxmemory-policy", "allkeys-lru");
        configure(eu, "maxmemory", MAXMEMORY);
        SimulatedServer node = eu.owner(SLOT);
        restart(node);
        for (String preamble : List.of("yes", "no")) {
            configure(eu, "aof-use-rdb-preamble", preamble);
            eu.ask("BGREWRITEAOF");
            soon(() -> assertThat(eu.ask("INFO", "persistence")).contains("aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0"));
            restart(node);
        }
    }

    private void restart(SimulatedServer node) {
        node.kill(false);
        node.startWith("--maxmemory", MAXMEMORY);
        requireCopy(eu, node);
    }

    @Simulated
    @Tag("system")
    void theTargetOfAMigrationAndItsReplicaFit() {
        fill(new Shape(2, 1), new Shape(1, 0));
        SimulatedServer target = eu.servers().get(1);

        eu.moveSlot(SLOT, target);

        requireCopy(eu, target);
        requireCopy(eu, eu.replicasOf(target).getFirst());
    }

    @Simulated
    @Tag("system")
    void aCacheWithoutCompressionEvictsNothingForASlotThatFitsOnlyCompressed() {
        fill(new Shape(2, 0), new Shape(1, 0));
        SimulatedServer source = eu.owner(SLOT);
        SimulatedServer target = eu.servers().get(1);
        eu.ask(target, "CONFIG", "SET", "compression", "no", "maxmemory-policy", "allkeys-lru");
        assertThat(eu.ask(target, "SET", "{a}own", "value")).isEqualTo("OK");

        eu.ask(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", eu.ask(target, "CLUSTER", "MYID"));

        soon(() -> assertThat(eu.ask(source, "CLUSTER", "GETSLOTMIGRATIONS")).contains("failed", "maxmemory"));
        assertThat(eu.ask(target, "GET", "{a}own")).isEqualTo("value");
    }

    /** The full sync begins just after the dictionary has changed. */
    @Simulated
    @Tag("soak")
    void aSnapshotDuringAWalkHasTheNewDictionary() {
        fill(new Shape(1, 1), new Shape(1, 0));
        configure(eu, "maxmemory", 0);
        SimulatedServer primary = eu.owner(SLOT);
        try (Connection client = eu.connect(primary.port())) {
            client.request("COMPRESSION", "SLOTS", "0-16383", "DICTIONARY", new WebSessions(1, VALUE_BYTES).value(-1))
                    .request("DEBUG", "CHANGE-REPL-ID").request("CLIENT", "KILL", "TYPE", "replica");
            assertThat(client.frame().text()).isEqualTo("OK");
            client.frame();
            client.frame();
        }
        settle();

        requireCopy(eu, eu.servers().getLast());
    }

    @Simulated
    @Tag("system")
    void aStandbyFollowsEachDictionaryAndTheEndOfCompression() {
        fill(new Shape(1, 0), new Shape(2, 0));
        granary("follow", eu.address(), us.address(), "--standby");
        requireCopy(us, us.owner(SLOT));

        configure(eu, "maxmemory", 0);
        write(2);
        configure(us, "maxmemory", 0);
        settle();
        requireCopy(us, us.owner(SLOT));
        assertThat(eu.sum("stats", "sync_full")).isOne();

        configure(eu, "compression", "no");
        soon(() -> assertThat(us.sum("memory", SAVED) + us.sum("memory", "compression_slots")).isZero());
    }

    @Simulated
    @Tag("soak")
    void aFullStandbyIsRefilledAndFindsTheEndOfCompressionInASnapshot() {
        fill(new Shape(1, 0), new Shape(1, 0));
        granary("follow", eu.address(), us.address(), "--standby");
        requireCopy(us, us.owner(SLOT));
        line.delayMs(1);
        // the old and the new list do not fit side by side
        eu.ask("EVAL", "for i = 0, 1200 do redis.call('DEL', '{b}' .. i) end redis.call('DEL', KEYS[1])", 1, "{b}stream");
        eu.ask("EVAL", "for i = 1, 1500 do redis.call('RPUSH', KEYS[1], redis.call('LINDEX', KEYS[1], i)) end", 1, "{b}list");
        contents = eu.contents();
        soon(() -> assertThat(us.contents()).isEqualTo(contents));
        configure(us, "maxmemory", MemoryLimit.dataBytes(memory(us, us.owner(SLOT))));
        configure(eu, "maxmemory", 0);
        refillAfter("LTRIM", "{b}list", "1", "1700");
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));

        configure(us, "maxmemory", 0);
        configure(eu, "proto-max-bulk-len", 64 * MB);
        refillAfter("CONFIG", "SET", "compression", "no");
        soon(() -> assertThat(us.sum("memory", SAVED) + us.sum("memory", "compression_slots")).isZero());
    }

    /** The standby misses the request. */
    private void refillAfter(Object... request) {
        long syncs = eu.sum("stats", "sync_full");
        line.cut();
        line.reset();
        assertThat(eu.ask(eu.owner(SLOT), request)).isEqualTo("OK");
        soon(() -> assertThat(eu.sum("memory", "compression_slots") > 0).isEqualTo(eu.sum("memory", "compression_enabled") > 0));
        IntStream.range(0, 10).forEach(_ -> eu.ask("SET", "filler", "x".repeat(100_000)));
        eu.ask("DEL", "filler");
        line.heal();
        soon(() -> assertThat(eu.sum("stats", "sync_full")).isGreaterThan(syncs));
    }

    @Simulated
    @Tag("soak")
    void anUndoSendsLongValuesToTheNewOwnerOfTheirSlot() {
        fill(new Shape(2, 0), new Shape(1, 0));
        SimulatedServer former = eu.owner(SLOT);
        configure(eu, "maxmemory", 0);
        eu.ask(former, "FLUSHALL");
        eu.moveSlot(SLOT, eu.servers().get(1));
        eu.ask(former, "UNDO", "FLUSHALL", "MOVED");
        soon(() -> assertThat(eu.contents()).isEqualTo(contents));
    }

    @Simulated
    @Tag("system")
    void aRestoreBringsTheSettingAndTheDictionary() {
        fill(new Shape(1, 0), new Shape(1, 1));
        String backup = folder.resolve("backup").toString();
        granary("backup", eu.address(), backup);
        configure(us, "maxmemory", "512kb");
        assertThat(us.granary("restore", us.address(), backup).err()).contains("nothing was changed");
        configure(us, "maxmemory", MAXMEMORY);

        granary("restore", us.address(), backup);

        us.servers().forEach(server -> requireCopy(us, server));
    }

    @Simulated
    @Tag("soak")
    void aFollowerIsRefusedUnlessItCompressesByItself() {
        fill(new Shape(1, 0), new Shape(1, 0));
        assertThat(us.granary("follow", eu.address(), us.address()).err()).contains("do not fit");

        configure(us, "compression", "yes");
        configure(us, "maxmemory", "6mb");
        granary("follow", eu.address(), us.address());

        soon(() -> assertThat(us.contents()).isEqualTo(contents));
    }
}
