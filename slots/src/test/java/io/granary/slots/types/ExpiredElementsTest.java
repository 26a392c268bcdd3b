package io.granary.slots.types;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotSet;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Removes fields without a command, as housekeeping does, and counts how often a step has looked at a part of the keys. */
class ExpiredElementsTest {

    private static final long START_MS = 1_700_000_000_000L;
    private static final ExpiredElements.Log NO_LOG = new ExpiredElements.Log() {
        @Override
        public boolean active() {
            return false;
        }

        @Override
        public void append(Effects removals) {
            throw new AssertionError("nothing is recorded");
        }
    };

    private long nowMs = START_MS;
    private int looks;

    private int step(ExpiredElements fields) {
        looks = 0;
        return fields.step(nowMs, () -> {
            looks++;
            return false;
        });
    }

    private void advance(InProcess server, long ms) {
        server.advance(ms);
        nowMs += ms;
    }

    private static ExpiredElements fieldsOf(InProcess server) {
        return new ExpiredElements(server.kinds(), server.keyspace(), () -> true, NO_LOG);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("system")
    void aStepLooksNowhereWhileNoFieldHasExpired(boolean clustered) {
        try (InProcess server = new InProcess(clustered, nowMs)) {
            ExpiredElements fields = fieldsOf(server);
            for (int i = 0; i < 20_000; i++) {
                server.ask("SET string" + i + " x");
            }
            for (int i = 0; i < 1_000; i++) {
                server.ask("HSET hash" + i + " f v g w");
                server.ask("HPEXPIRE hash" + i + " " + (i == 500 ? 100 : 60_000) + " FIELDS 1 f");
            }
            assertThat(step(fields)).isZero();
            assertThat(looks).isZero();
            advance(server, 101);
            assertThat(step(fields)).isOne();
            assertThat(looks).isOne();
            assertThat(step(fields)).isZero();
            assertThat(looks).isZero();
            assertThat(server.ask("HLEN hash500").text()).isEqualTo("1");
        }
    }

    /** Whatever brings a hash to its key, its expired fields go without a command. */
    @Test
    @Tag("system")
    void fieldsExpireWhereverTheirHashHasCome() {
        try (InProcess server = new InProcess(false, nowMs)) {
            ExpiredElements fields = fieldsOf(server);
            for (String size : List.of("small", "large")) {
                fill(server, size, size.equals("small") ? 3 : 2_000);
                server.ask("HPEXPIRE " + size + " 5000 FIELDS 2 f0 f1");
                for (String copy : List.of("copied", "renamed", "moved", "stays")) {
                    server.ask("COPY " + size + " " + size + "-" + copy);
                }
                server.ask("COPY " + size + " " + size + " DB 3");
                server.ask("RENAME " + size + "-renamed " + size + "-other");
                server.ask("MOVE " + size + "-moved 4");
            }
            assertThat(step(fields)).isZero();
            advance(server, 6_001);
            // of each size: the first, two copies, the renamed one, the one moved, and the one in another database
            assertThat(step(fields)).isEqualTo(2 * 2 * 6);
            for (int database = 0; database < 16; database++) {
                assertThat(server.keyspace().expiringHashes(database)).isZero();
            }
        }
    }

    /** Whichever part of the copied tree a field is in. */
    @Test
    @Tag("system")
    void allFieldsOfACopyExpire() {
        try (InProcess server = new InProcess(false, nowMs)) {
            ExpiredElements fields = fieldsOf(server);
            fill(server, "large", 5_000);
            for (int i = 0; i < 100; i++) {
                server.ask("HPEXPIRE large 5000 FIELDS 1 f" + i * 50);
            }
            server.ask("COPY large copy");
            advance(server, 6_001);
            assertThat(step(fields)).isEqualTo(2 * 100);
        }
    }

    private static void fill(InProcess server, String key, int count) {
        for (int i = 0; i < count; i++) {
            server.prepare("HSET " + key + " f" + i + " value" + i);
        }
    }

    /** Also the set goes with its last member. */
    @ParameterizedTest
    @CsvSource({"S, ''", "Z, '1 '"})
    @Tag("system")
    void membersOfSetsExpire(String type, String score) {
        try (InProcess server = new InProcess(false, nowMs)) {
            ExpiredElements elements = fieldsOf(server);
            server.ask(type + "ADDEX gone PX 100 MEMBERS 2 " + score + "a " + score + "b");
            server.ask(type + "ADDEX small PX 100 MEMBERS 2 " + score + "a " + score + "b");
            server.ask(type + "ADD small " + score + "c");
            for (int i = 0; i < 2_000; i++) {
                server.prepare(type + "ADD large " + score + "member:" + i);
            }
            server.ask(type + "EXPIRE large 1 MEMBERS 3 member:0 member:1000 member:1999");
            server.ask("COPY large copy");
            assertThat(step(elements)).isZero();
            advance(server, 101);
            assertThat(step(elements)).isEqualTo(4);
            assertThat(server.ask("EXISTS gone").text()).isEqualTo("0");
            assertThat(server.ask(type + "CARD small").text()).isEqualTo("1");
            advance(server, 2_000);
            assertThat(step(elements)).isEqualTo(6);
            assertThat(server.ask(type + "CARD copy").text()).isEqualTo("1997");
        }
    }

    /** A snapshot needs the old leaves of a large hash, so removals copy them. */
    @Test
    @Tag("system")
    void aStepWithoutMemoryEndsAndALaterOneGoesOn() {
        try (InProcess server = new InProcess(false, nowMs)) {
            ExpiredElements fields = fieldsOf(server);
            fill(server, "large", 2_000);
            for (int i = 0; i < 100; i++) {
                server.ask("HPEXPIRE large 5000 FIELDS 1 f" + i);
            }
            SnapshotWalk snapshot = server.keyspace().snapshot(SlotSet.ALL, (_, _, _, _) -> { });
            snapshot.begin(() -> { });
            server.ask("HSET large f1999 changed");
            advance(server, 6_001);
            Heap heap = server.keyspace().store(0, 0).heap();
            List<Long> ballast = takeAll(heap);
            int[] tries = new int[1];
            int removed = fields.step(nowMs, () -> ++tries[0] == 1_000);
            assertThat(tries[0]).isLessThan(10);
            assertThat(removed).isLessThan(100);
            ballast.forEach(heap::free);
            assertThat(removed + step(fields)).isEqualTo(100);
            snapshot.abort();
        }
    }

    private static List<Long> takeAll(Heap heap) {
        List<Long> taken = new ArrayList<>();
        for (long bytes = 1L << 31; bytes >= Long.BYTES; bytes = bytes > 1 << 16 ? bytes / 2 : bytes - Long.BYTES) {
            try {
                while (true) {
                    taken.add(heap.allocate(bytes));
                }
            } catch (MemoryExhaustedException _) {
                // smaller pieces may be left
            }
        }
        return taken;
    }

    static long[] seeds() {
        return Seeds.of(1, 6);
    }

    /** Compares with the expiries that a test remembers, while the table grows and shrinks. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("seeded")
    @Tag("system")
    void everyFieldGoesInTime(long seed) {
        Random random = new Random(seed);
        long[] expiryMs = new long[5_000];
        try (InProcess server = new InProcess(false, nowMs)) {
            ExpiredElements fields = fieldsOf(server);
            for (int round = 0; round < Tier.size(20, 40); round++) {
                for (int i = 0; i < 500; i++) {
                    int key = random.nextInt(round % 20 < 10 ? expiryMs.length : 50);
                    change(server, random, key, expiryMs);
                }
                advance(server, random.nextInt(2_000));
                int expected = 0;
                for (int key = 0; key < expiryMs.length; key++) {
                    if (expiryMs[key] > 0 && expiryMs[key] < nowMs) {
                        expiryMs[key] = 0;
                        expected++;
                    }
                }
                assertThat(step(fields)).as("seed %d, round %d", seed, round).isEqualTo(expected);
            }
            server.ask("FLUSHALL");
            while (server.keyspace().reclaim()) {
                // until all is freed
            }
            assertThat(server.keyspace().usedMemory()).isZero();
        }
    }

    private void change(InProcess server, Random random, int key, long[] expiryMs) {
        switch (random.nextInt(6)) {
            case 0 -> {
                server.ask("DEL k" + key);
                expiryMs[key] = 0;
            }
            case 1 -> {
                server.ask("HPERSIST k" + key + " FIELDS 1 f");
                expiryMs[key] = 0;
            }
            default -> {
                int ttlMs = 1 + random.nextInt(random.nextBoolean() ? 1_000 : 100_000);
                server.ask("HSET k" + key + " f v g w");
                server.ask("HPEXPIRE k" + key + " " + ttlMs + " FIELDS 1 f");
                expiryMs[key] = nowMs + ttlMs;
            }
        }
    }

    @Test
    void theLogHearsOfEachFieldAndNothingGoesWhereItMayNot() {
        List<String> requests = new ArrayList<>();
        boolean[] allowed = {false};
        try (InProcess server = new InProcess(false, nowMs)) {
            ExpiredElements fields = new ExpiredElements(server.kinds(), server.keyspace(), () -> allowed[0], new ExpiredElements.Log() {
                @Override
                public boolean active() {
                    return true;
                }

                @Override
                public void append(Effects removals) {
                    removals.write(0, (bytes, offset, length) -> requests.add(
                            new String(bytes.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE),
                                    StandardCharsets.ISO_8859_1)));
                }
            });
            server.ask("HSET h f v g w");
            server.ask("HPEXPIRE h 10 FIELDS 2 f g");
            advance(server, 11);
            assertThat(step(fields)).isZero();
            allowed[0] = true;
            assertThat(step(fields)).isEqualTo(2);
            assertThat(String.join("", requests)).contains("HDEL", "\r\nf\r\n", "\r\ng\r\n");
            assertThat(server.keyspace().size(0)).isZero();
        }
    }
}
