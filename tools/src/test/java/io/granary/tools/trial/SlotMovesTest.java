package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Slots move from primary to primary with all their data, while clients go on. */
@Tag("system")
class SlotMovesTest extends MovingSlots {

    private static final int BIG_BYTES = 50_000_000;
    private static final long PACE_NANOS = 500_000;
    private static final long PAUSE_MICROS_MAX = 500_000;

    @Simulated
    void severalRangesMoveToSeveralNodesUnderLoad() throws IOException {
        start(3, 0);
        IntPredicate moving = slot -> slot <= 1000 || slot >= 2000 && slot <= 2100 || slot == 3000;
        List<String> keys = keys("still:", 5000, slot -> slot <= 1000);
        Connection source = connect(0);
        fill(source, keys);
        List<String> before = digests(source, keys);
        try (CheckedLoad load = CheckedLoad.start(addresses(), moving, 3, 200, PACE_NANOS)) {
            await().until(() -> load.count() > 1000);
            assertThat(source.text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 500, 501, 1000, "NODE", id(1),
                    "SLOTSRANGE", 2000, 2100, 3000, 3000, "NODE", id(2))).isEqualTo("OK");
            await().until(() -> jobs(source).stream().allMatch(job -> job.get("state").equals("success")));
            long then = load.count();
            await().until(() -> load.count() > then + 1000);
            load.stop();
            assertThat(load.faults()).isEmpty();
        }
        assertThat(jobs(source)).extracting(job -> job.get("slot_ranges"))
                .containsExactlyInAnyOrder("0-1000", "2000-2100 3000-3000");
        assertThat(jobs(source)).extracting(job -> Long.valueOf(job.get("write_pause_usec")))
                .allSatisfy(pause -> assertThat(pause).isPositive().isLessThan(PAUSE_MICROS_MAX));
        assertThat(digests(connect(1), keys)).isEqualTo(before);
        awaitOwner(1000, 1);
        awaitOwner(3000, 2);
        await().until(() -> keysIn(source, 0, 1000) + keysIn(source, 2000, 2100) == 0);
        assertThat(jobs(connect(1)).getFirst()).containsEntry("operation", "IMPORT").containsEntry("state", "success")
                .containsEntry("source_node", id(0)).containsEntry("target_node", id(1))
                .containsEntry("slot_ranges", "0-1000");
    }

    @Test
    void aBigValueMovesInPieces() throws IOException {
        start(3, 0);
        Connection source = connect(0);
        String key = keys("big:", 1, slot -> slot <= 100).getFirst();
        byte[] value = new byte[BIG_BYTES];
        for (int i = 0; i < value.length; i++) {
            value[i] = (byte) (i * 31 + (i >> 8));
        }
        source.call("SET", key, value, "PX", 10_000_000);
        List<String> before = digests(source, List.of(key));
        source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 100, "NODE", id(1));
        awaitState(source, "success");
        Connection target = connect(1);
        assertThat(digests(target, List.of(key))).isEqualTo(before);
        assertThat(target.text("STRLEN", key)).isEqualTo(Integer.toString(BIG_BYTES));
        assertThat(Long.parseLong(target.text("PTTL", key))).isBetween(9_000_000L, 10_000_000L);
    }

    @Simulated
    void whatWasLongUnusedIsSoAtTheTarget() throws IOException {
        moveUsedKeys("allkeys-lru", "IDLETIME", 5000);
    }

    @Simulated
    void whatWasUsedOftenIsSoAtTheTarget() throws IOException {
        moveUsedKeys("allkeys-lfu", "FREQ", 100);
    }

    @Simulated
    void whatWasUsedRarelyDoesNotCountAsNewAtTheTarget() throws IOException {
        moveUsedKeys("allkeys-lfu", "FREQ", 0);
    }

    private void moveUsedKeys(String policy, String unit, long number) throws IOException {
        start(3, 0);
        Connection source = connect(0);
        Connection target = connect(1);
        source.call("CONFIG", "SET", "maxmemory-policy", policy);
        target.call("CONFIG", "SET", "maxmemory-policy", policy);
        List<String> keys = keys("key:", 2, slot -> slot <= 100);
        fill(source, keys);
        source.call("SET", keys.get(1), "x".repeat(600_000), "EX", 1000);
        for (String key : keys) {
            Frame value = source.call("DUMP", key);
            source.call("RESTORE", key, source.text("PTTL", key).replace("-1", "0"), ((Frame.Bulk) value).bytes(), "REPLACE",
                    unit, number);
        }
        source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 100, "NODE", id(1));
        awaitState(source, "success");
        for (String key : keys) {
            // the idle time grows during the move
            assertThat(Long.parseLong(target.text("OBJECT", unit, key))).as(key).isBetween(number, number + 2);
        }
    }

    @Simulated
    void aReplicaOfTheTargetHasEverythingWhenTheTargetDies() throws IOException {
        start(3, 1);
        Connection source = connect(0);
        List<String> keys = keys("still:", 3000, slot -> slot <= 1000);
        fill(source, keys);
        List<String> before = digests(source, keys);
        try (CheckedLoad load = CheckedLoad.startConfirmed(addresses(), slot -> slot <= 1000, 2, 100, PACE_NANOS)) {
            source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 1000, "NODE", id(1));
            awaitState(source, "success");
            load.stop();
            cluster.node(1).stop();
            awaitOwner(0, 4);
            assertThat(load.faults()).isEmpty();
        }
        assertThat(digests(connect(4), keys)).isEqualTo(before);
    }

    @Simulated
    void anEmptyMoveIsQuickAndSoAreManyAtOnce() throws IOException {
        start(3, 0);
        Connection source = connect(0);
        List<Object> words = new ArrayList<>(List.of("CLUSTER", "MIGRATESLOTS"));
        for (int i = 0; i < 8; i++) {
            words.addAll(List.of("SLOTSRANGE", i * 100, i * 100 + 49, "NODE", id(1 + i % 2)));
        }
        source.call(words.toArray());
        await().atMost(Duration.ofSeconds(2)).until(() -> jobs(source).stream().allMatch(job -> job.get("state").equals("success")));
        assertThat(jobs(source)).hasSize(8);
        awaitOwner(749, 2);
    }

    @Simulated
    void whatIsOnItsWayIsHiddenFromClientsOfTheTarget() throws IOException {
        start(3, 0);
        Connection source = connect(0);
        Connection target = connect(1);
        List<String> keys = moveStuckInTheMiddle(source, target);
        assertThat(target.text("DBSIZE")).isEqualTo("0");
        assertThat(((Frame.Array) target.call("KEYS", "*")).items()).isEmpty();
        assertThat(target.call("RANDOMKEY")).isInstanceOf(Frame.Null.class);
        assertThat(refusal(target, "GET", keys.getFirst())).startsWith("MOVED");
        for (Connection either : List.of(source, target)) {
            assertThat(refusal(either, "CLUSTER", "SETSLOT", 1000, "MIGRATING", id(2)))
                    .isEqualTo("ERR Slot 1000 is currently in an active atomic slot migration."
                            + " CLUSTER SETSLOT cannot be used at this time");
        }
        assertThat(jobs(target).getFirst()).containsEntry("state", "receiving-snapshot");
        source.call("CONFIG", "SET", "rdb-key-save-delay", 0);
        awaitState(source, "success");
        assertThat(target.text("DBSIZE")).isEqualTo(Integer.toString(keys.size()));
    }

    @Simulated
    void aSnapshotOfTheSourceWaitsForTheMoveAndTheMoveForOthers() throws IOException {
        start(3, 0);
        Connection source = connect(0);
        List<String> keys = moveStuckInTheMiddle(source, connect(1));
        assertThat(refusal(source, "BGSAVE")).startsWith("ERR");
        source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 2000, 2000, "NODE", id(2));
        await().until(() -> jobs(source).getFirst().get("state").equals("waiting-to-snapshot"));
        source.call("CONFIG", "SET", "rdb-key-save-delay", 0);
        awaitState(source, "success");
        await().until(() -> jobs(source).stream().allMatch(job -> job.get("state").equals("success")));
        assertThat(connect(1).text("DBSIZE")).isEqualTo(Integer.toString(keys.size()));
    }
}
