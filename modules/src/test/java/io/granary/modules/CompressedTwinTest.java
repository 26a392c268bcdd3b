package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.transcript.RequestsFromSyntax;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Only sizes show compression. A server whose dictionary changes all the time gets the same requests as one without compression, and must
 * have the same replies, effects and snapshots. In the end, no byte and no dictionary may be left.
 */
@Tag("seeded")
@Tag("system")
class CompressedTwinTest {
    private static final long NOW_MS = 1_700_000_000_000L;
    private static final String PADDING = "x".repeat(300);

    @AutoClose
    private final InProcess plain = InProcess.withDeepTrees(WithModules.TABLES, NOW_MS);

    @AutoClose
    private final InProcess compressed = InProcess.withDeepTrees(WithModules.TABLES, NOW_MS).withChangingDictionaries();

    private final Keyspace keyspace = compressed.keyspace();
    private final Compression compression = keyspace.compression();
    private final Random random = new Random(Seeds.first());
    private long savedBytesMost;
    private int lastId;

    CompressedTwinTest() {
        plain.record();
        compressed.record();
    }

    private Frame ask(String request) {
        String shown = request.substring(0, Math.min(200, request.length()));
        Frame expected = plain.ask(request);
        try {
            assertThat(compressed.ask(request)).isEqualTo(expected);
            assertThat(compressed.effects()).isEqualTo(plain.effects());
        } catch (AssertionError | RuntimeException failure) {
            throw new AssertionError(shown, failure);
        }
        savedBytesMost = Math.max(savedBytesMost, compression.savedBytes());
        return expected;
    }

    /** Sends requests while a snapshot advances. */
    private void askDuringSnapshot(int count, Supplier<String> requests) {
        long expected = new SnapshotSum(plain).finish();
        SnapshotSum running = new SnapshotSum(compressed);
        for (int i = 0; i < count; i++) {
            ask(requests.get());
            running.step(random.nextInt(4) == 0 ? 1 : 0);
        }
        assertThat(running.finish()).as("the snapshot").isEqualTo(expected);
    }

    @AfterEach
    void nothingIsLeft() {
        assertThat(savedBytesMost).isPositive();
        compression.set(0, null);
        while (compression.walk() || keyspace.reclaim() || plain.keyspace().reclaim()) {
            Thread.onSpinWait();
        }
        assertThat(compression.dictionaries()).isZero();
        assertThat(keyspace.stores(0)).allMatch(store -> store.savedBytes() == 0);
        assertThat(new SnapshotSum(compressed).finish()).isEqualTo(new SnapshotSum(plain).finish());
        keyspace.flushServer(0);
        plain.keyspace().flushServer(0);
        while (keyspace.reclaim() || plain.keyspace().reclaim()) {
            Thread.onSpinWait();
        }
        assertThat(keyspace.usedMemory()).isEqualTo(plain.keyspace().usedMemory());
    }

    @ParameterizedTest
    @EnumSource(names = {"GENERIC", "STRING", "BITMAP", "HYPERLOGLOG", "HASH", "LIST", "STREAM", "JSON"})
    void everyCommandBehavesEqually(Group group) {
        RequestsFromSyntax requests = new RequestsFromSyntax(Seeds.first());
        List<Command<SlotCall>> commands = DataCommands.FAMILIES.stream().flatMap(List::stream)
                .flatMap(command -> command.subcommands().isEmpty() ? Stream.of(command) : command.subcommands().stream())
                .filter(command -> command.group() == group && !command.name().equalsIgnoreCase("PFSELFTEST")).toList();
        for (Command<SlotCall> command : commands) {
            for (int round = 0; round < Tier.size(6, 100); round++) {
                create(group);
                // the largest numbers would create values of gigabytes
                Supplier<String> next = () -> requests.next(command).replace("4294967295", "70000");
                askDuringSnapshot(3, next);
                askDuringSnapshot(3, next);
                askDuringSnapshot(0, next);
            }
        }
    }

    private void create(Group group) {
        String key = group.name().toLowerCase(Locale.ROOT);
        String type = group == Group.GENERIC ? oneOf("string", "hash", "list", "stream", "json") : key;
        ask("FLUSHALL");
        RequestsFromSyntax.DATA.stream().filter(request -> List.of(request.split(" ")).contains(type)).forEach(this::ask);
        ask(switch (type) {
            case "hash" -> "HSET hash padding " + PADDING;
            case "list" -> "RPUSH list " + many(random.nextBoolean() ? 1 : 60, i -> i + PADDING);
            case "stream" -> "XADD stream 2-2 padding " + PADDING;
            case "json" -> "JSON.SET json $.padding '\"" + PADDING + "\"'";
            case "hyperloglog" -> "SET string " + PADDING;
            default -> "SETRANGE " + type + " " + (group == Group.STRING ? "100" : oneOf("200", "5000", "40000")) + " x";
        });
        if (random.nextBoolean()) {
            ask(oneOf("HPEXPIRE hash 1 FIELDS 1 a", "PEXPIRE " + type + " 100000", "PFDEBUG TODENSE hyperloglog"));
        }
        ask("RENAME " + type + " " + key);
        ask("COPY " + key + " other");
        plain.advance(2);
        compressed.advance(2);
    }

    @Test
    void stringsCrossAllBordersOfTheRecordFormat() {
        play(() -> {
            String key = stringKey();
            int length = Integer.parseInt(oneOf("64", "500", "500", "4096", "9000", "32768", "65536")) + random.nextInt(3) - 1;
            return switch (random.nextInt(10)) {
                case 0, 1, 2 -> "SET " + key + " " + text(length) + oneOf("", " EX 1000", " KEEPTTL", " GET");
                case 3 -> oneOf("APPEND " + key + " y", "SETRANGE " + key + " 20 y", "SETBIT " + key + " " + length + " 1");
                case 4 -> oneOf("GET " + key, "GETRANGE " + key + " 5 50", "GETBIT " + key + " 77", "STRLEN " + key);
                case 5 -> oneOf("BITOP XOR ", "MGET ") + many(9, _ -> stringKey());
                default -> onKeys(key, stringKey());
            };
        });
    }

    private String stringKey() {
        return oneOf("s", "k".repeat(300)) + random.nextInt(4);
    }

    @Test
    void longListsAreEditedEverywhere() {
        play(() -> {
            String key = oneOf("a", "b");
            int index = random.nextInt(1 + Integer.parseInt(ask("LLEN " + key).text()));
            String end = oneOf(" LEFT", " RIGHT");
            return switch (random.nextInt(14)) {
                case 0, 1, 2 -> oneOf("LPUSH ", "RPUSH ") + key + " " + many(index > 500 ? 1 : 80, _ -> element());
                case 3 -> oneOf("LPOP ", "RPOP ") + key + oneOf("", " 30");
                case 4, 5 -> "LSET " + key + " " + index + " " + (random.nextInt(20) == 0 ? text(70_000) : element());
                case 6, 7 -> "LINSERT " + key + oneOf(" BEFORE ", " AFTER ") + random.nextInt(20) + " " + text(3000);
                case 8 -> "LREM " + key + " " + (random.nextInt(7) - 3) + " " + random.nextInt(20);
                case 9 -> oneOf("LTRIM " + key + " 20 -20", "SORT " + key + " BY nosort STORE b", "LPOS " + key + " 7 RANK -2");
                case 10 -> "LRANGE " + key + " " + index + " " + (index + 90);
                case 11, 12 -> "LMOVE " + key + " " + oneOf("a", "b") + end + oneOf(" LEFT", " RIGHT");
                default -> onKeys(key, oneOf("a", "b"));
            };
        });
        assertThat(savedBytesMost).isGreaterThan(256 << 10);
    }

    @Test
    void longStreamsAreEditedEverywhere() {
        play(() -> {
            String key = oneOf("a", "a", "b");
            return switch (random.nextInt(12)) {
                case 0, 1 -> {
                    IntStream.range(0, 25).forEach(_ -> addEntry(key));
                    yield "XGROUP CREATE " + key + " g 0";
                }
                case 2, 3 -> "XDEL " + key + " " + many(6, _ -> recentId());
                case 4 -> "XTRIM " + key + oneOf(" MAXLEN 400", " MAXLEN ~ 400", " MINID ~ " + Math.max(0, lastId - 900))
                        + oneOf("", " ACKED", " DELREF");
                case 5 -> oneOf("XRANGE " + key + " " + recentId() + " +", "XREVRANGE " + key + " " + recentId() + " -") + " COUNT 50";
                case 6, 7 -> "XREADGROUP GROUP g c COUNT 30 STREAMS a b " + oneOf("> >", "0 0");
                case 8 -> oneOf("XAUTOCLAIM " + key + " g d 0 " + recentId(), "XINFO STREAM " + key + oneOf("", " FULL COUNT 40"));
                case 9 -> "XACKDEL " + key + " g IDS 6 " + many(6, _ -> recentId());
                case 10 -> oneOf("XDEL " + key + " " + lastId, "XSETID " + key + " " + lastId);
                default -> onKeys(key, oneOf("a", "b"));
            };
        });
        assertThat(savedBytesMost).isGreaterThan(128 << 10);
    }

    private void addEntry(String key) {
        assertThat(ask("XADD " + key + " " + ++lastId + oneOf(" f ", " g ") + element()).isError()).isFalse();
    }

    private String recentId() {
        return Integer.toString(Math.max(1, lastId - random.nextInt(600)));
    }

    @Test
    void searchesAndSortsReadMoreValuesThanThereAreViews() {
        ask("FT.CREATE hashes PREFIX 1 h SCHEMA n NUMERIC SORTABLE t TAG");
        ask("FT.CREATE documents ON JSON PREFIX 1 j SCHEMA $.n AS n NUMERIC");
        ask("RPUSH numbers " + many(100, i -> Integer.toString(i % 20)));
        play(() -> {
            int key = random.nextInt(20);
            return switch (random.nextInt(8)) {
                case 0 -> "HSET h" + key + " n " + random.nextInt(100) + " t " + oneOf("a", "b") + " padding " + PADDING;
                case 1 -> oneOf("HINCRBY h" + key + " n 1", "HDEL h" + key + " t", "JSON.NUMINCRBY j" + key + " $.n 1");
                case 2 -> "JSON.MSET " + many(6, i -> "j" + (key + i) + " $ '{\"n\":" + i + ",\"padding\":\"" + PADDING + "\"}'");
                case 3 -> "JSON.MSET " + many(6, _ -> "j" + random.nextInt(20) + " $.n " + random.nextInt(100));
                case 4 -> "JSON.MGET " + many(9, i -> "j" + i) + " $";
                case 5 -> "SORT numbers BY h*->n GET # GET h*->t GET h1*->padding LIMIT 0 30";
                default -> oneOf("FT.SEARCH hashes @t:{a} SORTBY n", "FT.SEARCH documents '@n:[2 70]'", "FT.AGGREGATE hashes * LOAD *");
            };
        });
        assertThat(ask("FT.SEARCH hashes *").items()).hasSizeGreaterThan(10);
        compression.set(0, new byte[0]);
        ask("SORT numbers " + "GET h*->padding ".repeat(50) + "STORE sorted");
        assertThat(ask("LRANGE sorted 0 -1").items()).hasSize(5000);
    }

    private void play(Supplier<String> requests) {
        for (int round = 0; round < Tier.size(15, 300); round++) {
            compression.openBytesMax(random.nextBoolean() ? 0 : 300_000);
            compression.reopenedBytesMax(random.nextBoolean() ? 0 : 100_000, 200_000);
            askDuringSnapshot(40, requests);
            compression.closeIdle(round * 1000L, () -> false);
            keyspace.reclaim();
            keyspace.compaction().request();
            keyspace.compaction().work(0, 100, () -> false);
        }
    }

    private String onKeys(String key, String other) {
        return oneOf("RENAME " + key + " " + other, "COPY " + key + " " + other + " REPLACE", "COPY " + key + " " + key + " DB 1 REPLACE",
                "MOVE " + key + " 1", "SWAPDB 0 1", "EXPIRE " + key + " 1000", "PERSIST " + key, "OBJECT ENCODING " + key, "DEL " + key);
    }

    private String element() {
        return random.nextInt(5) == 0 ? Integer.toString(random.nextInt(20)) : text(1 + random.nextInt(1500));
    }

    /** Most texts shrink to a few bytes, and the others by a third. */
    private String text(int length) {
        return random.nextInt(4) > 0 ? oneOf("x", "y").repeat(length) : new String(random.ints(length, 'a', 'z').toArray(), 0, length);
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static String many(int count, IntFunction<String> word) {
        return IntStream.range(0, count).mapToObj(word).collect(Collectors.joining(" "));
    }
}
