package io.granary.slots.bitmap;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compressed bitmaps give the same answers as strings with the same bits. */
@Tag("seeded")
final class CompressedBitmapTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final int STEPS = 1500;
    private static final List<String> OPERATIONS = List.of("AND", "OR", "XOR", "DIFF", "DIFF1", "ANDOR", "ONE");

    static long[] seeds() {
        return Seeds.of(1, 20);
    }

    private static InProcess server(boolean compressing) {
        InProcess server = new InProcess(false, NOW_MS);
        server.configure("bitmap-default-roaring", compressing ? "yes" : "no");
        return server;
    }

    /** Random requests, sent to a server that stores strings and to one that stores compressed bitmaps. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void theAnswersAreThoseOfAString(long seed) {
        Random random = new Random(seed);
        try (InProcess strings = server(false); InProcess bitmaps = server(true)) {
            for (int i = 0; i < STEPS; i++) {
                String request = request(random);
                assertThat(bitmaps.ask(request)).as("step %d: %s", i, request).isEqualTo(strings.ask(request));
            }
            for (String key : List.of("a", "b", "c")) {
                for (String question : List.of("BITRANGEINTARRAY %s 0 -1", "BITCOUNT %s", "BITPOS %s 0", "BITPOS %s 1")) {
                    String request = question.formatted(key);
                    assertThat(bitmaps.ask(request)).as(request).isEqualTo(strings.ask(request));
                }
            }
        }
    }

    private static String key(Random random) {
        return random.nextInt(100) == 0 ? "missing" : List.of("a", "b", "c").get(random.nextInt(3));
    }

    /** Most bits lie beside the borders of chunks. */
    private static long bit(Random random) {
        int chunk = random.nextInt(4) * Container.BITS;
        return switch (random.nextInt(4)) {
            case 0 -> chunk + random.nextInt(Container.BITS);
            case 1 -> Math.max(0, chunk - random.nextInt(130));
            default -> chunk + random.nextInt(130);
        };
    }

    private static String range(Random random) {
        boolean bits = random.nextBoolean();
        long from = bit(random) / (bits ? 1 : 8);
        long to = random.nextInt(3) == 0 ? -1 - random.nextInt(200) : from + bit(random) / (bits ? 1 : 8);
        return (random.nextInt(5) == 0 ? -from : from) + " " + to + (bits ? " BIT" : " BYTE");
    }

    private static String field(Random random) {
        boolean signed = random.nextBoolean();
        int width = 1 + random.nextInt(signed ? 64 : 63);
        String field = (signed ? "i" : "u") + width + " " + bit(random) + " ";
        return switch (random.nextInt(4)) {
            case 0 -> "GET " + field;
            case 1 -> "OVERFLOW FAIL INCRBY " + field + random.nextInt(1000);
            case 2 -> "OVERFLOW SAT SET " + field + (random.nextLong() >>> random.nextInt(64));
            default -> "OVERFLOW WRAP SET " + field + -random.nextInt(2);
        };
    }

    private static String request(Random random) {
        String key = key(random);
        return switch (random.nextInt(16)) {
            case 0, 1, 2, 3 -> "SETBIT " + key + " " + bit(random) + " " + random.nextInt(2);
            case 4 -> "GETBIT " + key + " " + bit(random);
            case 5, 6, 7 -> "BITFIELD " + key + " " + field(random) + " " + field(random);
            case 8 -> "BITCOUNT " + key + " " + range(random);
            case 9 -> "BITCOUNT " + key;
            case 10 -> "BITPOS " + key + " " + random.nextInt(2) + " " + range(random);
            case 11 -> "BITPOS " + key + " " + random.nextInt(2) + " " + bit(random) / 8;
            case 12 -> "BITRANGEINTARRAY " + key + " " + range(random) + " LIMIT " + random.nextInt(20)
                    + (random.nextBoolean() ? " ZEROS" : "");
            case 13 -> random.nextInt(4) == 0 ? "BITOP NOT " + key + " " + key(random) : "COPY " + key + " " + key(random) + " REPLACE";
            case 14 -> "BITOP " + OPERATIONS.get(random.nextInt(OPERATIONS.size())) + " " + key + " " + key(random) + " " + key(random)
                    + (random.nextBoolean() ? " " + key(random) : "");
            default -> random.nextInt(10) == 0 ? "SET " + key + (random.nextBoolean() ? " 12345678" : " \"\"") : "EXISTS " + key;
        };
    }

    private static long bytes(InProcess server, String key) {
        SlotStore store = server.keyspace().store(0, 0);
        return store.memoryUsage(store.find(key.getBytes(StandardCharsets.US_ASCII)));
    }

    @Test
    @Tag("system")
    void aSparseBitmapNeedsLittleMemory() {
        try (InProcess server = server(true)) {
            server.ask("SETBIT a 4294967295 1");
            assertThat(bytes(server, "a")).isLessThan(400);
            assertThat(server.ask("BITPOS a 1").text()).isEqualTo("4294967295");
            server.ask("BITOP NOT b a");
            assertThat(server.ask("BITCOUNT b").text()).isEqualTo("4294967295");
            assertThat(bytes(server, "b")).isLessThan(3 << 20);
        }
    }

    private static byte[] listpack(byte[]... containers) {
        try (NativeBytes bytes = new NativeBytes()) {
            ListpackBuilder builder = new ListpackBuilder(bytes);
            for (int i = 0; i < containers.length; i++) {
                builder.add(i);
                builder.add(Layouts.nativeCopy(containers[i]), 0, containers[i].length);
            }
            builder.end();
            return bytes.toArray();
        }
    }

    /** A slot migration stores the key before the first part. If it ends there, another one may send the parts later. */
    @Test
    void theFirstPartMayFindAnEmptyValue() {
        try (InProcess replica = server(false)) {
            replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
            byte[] key = {'a'};
            byte[] empty = listpack();
            MemorySegment name = Layouts.nativeCopy(key);
            replica.keyspace().store(0, 0).put(name, 0, key.length, replica.keyspace().hash(name, 0, key.length),
                    Layouts.nativeCopy(empty), 0, empty.length, CompressedBitmap.KIND, SlotCall.NO_EXPIRY);
            byte[] command = "BITLOADCHUNK".getBytes(StandardCharsets.US_ASCII);
            assertThat(replica.ask(List.of(command, key, listpack(new byte[] {Container.ARRAY, 7, 0}))).text()).isEqualTo("OK");
            assertThat(replica.ask("BITPOS a 1").text()).isEqualTo("7");
        }
    }

    /** The last bit of the integer would have a number above the greatest one. */
    @Test
    void aReplicaRefusesAnIntegerBehindTheLastBit() {
        try (InProcess replica = server(false)) {
            replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
            replica.ask("BITCONVERT a");
            long last = CompressedBitmap.BYTES_MAX * Byte.SIZE - 1;
            assertThat(replica.ask("BITFIELD a SET i64 " + last + " -1").text()).startsWith("ERR bit offset is not an integer");
            replica.ask("BITFIELD a SET u1 " + last + " 1");
            assertThat(replica.ask("BITFIELD a GET i64 " + last).items().getFirst().text()).isEqualTo(Long.toString(Long.MIN_VALUE));
            assertThat(replica.ask("BITPOS a 1").text()).isEqualTo(Long.toString(last));
        }
    }

    /** A chunk is an array, then holds all its bits, and in the end is a single run. */
    @Test
    @Tag("system")
    void eachFormOfAContainerIsUsed() {
        try (InProcess server = server(true)) {
            for (int i = 0; i < Container.BITS; i++) {
                int bit = i < Container.BITS / 2 ? 2 * i : 2 * i - Container.BITS + 1;
                assertThat(server.ask("SETBIT a " + bit + " 1").text()).isEqualTo("0");
                if (i == 1000 || i == 10_000) {
                    assertThat(bytes(server, "a")).isBetween(2L * Math.min(i, Container.ARRAY_MAX), i == 1000 ? 2500L : 10_000L);
                }
            }
            assertThat(bytes(server, "a")).isLessThan(400);
            assertThat(server.ask("BITCOUNT a").text()).isEqualTo("65536");
            server.ask("SETBIT a 77 0");
            assertThat(server.ask("BITPOS a 0").text()).isEqualTo("77");
            assertThat(server.ask("BITCOUNT a 0 9 BYTE").text()).isEqualTo("79");
        }
    }
}
