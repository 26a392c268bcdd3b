package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.transcript.RequestsFromSyntax;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Random requests of every command on data, for small and large values, with keys and elements that have expired. The requests come from
 * the synopsis, so a new command is tested, too.
 */
@Tag("seeded")
@Tag("system")
class EveryCommandTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final long REPLICA_DELAY_MS = 3_600_000;
    private static final int ELEMENTS = 100;
    private static final String PADDING = "x".repeat(100);
    private static final int REQUESTS_PER_VALUE = 3;
    private static final int VALUES_PER_WRITE = 4;

    private enum Size { SMALL, LARGE }

    private enum Expired { NOTHING, ELEMENT, KEY }

    private final InProcess primary = WithModules.server(false, NOW_MS);
    private final InProcess replica = WithModules.server(false, NOW_MS + REPLICA_DELAY_MS);

    /** The replica applies each request later than the primary has run it, and expires nothing by itself. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE,
            names = {"PUBSUB", "TRANSACTIONS", "CONNECTION", "SERVER", "SCRIPTING", "CLUSTER", "SEARCH"})
    void aSnapshotHasTheOldStateAndAReplicaGetsTheNewOne(Group group) {
        try (primary; replica) {
            replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
            primary.record();
            int changes = 0;
            for (long seed : Seeds.of(1, 30)) {
                Random random = new Random(seed);
                RequestsFromSyntax requests = new RequestsFromSyntax(seed);
                for (Command<SlotCall> command : commandsOf(group)) {
                    for (Size size : Size.values()) {
                        for (Expired expired : expiriesIn(group)) {
                            changes += play(command, size, expired, random, requests, seed);
                        }
                    }
                }
            }
            assertThat(changes).as("requests that have changed data").isPositive();
        }
    }

    private static List<Command<SlotCall>> commandsOf(Group group) {
        return DataCommands.FAMILIES.stream().flatMap(List::stream)
                .flatMap(command -> command.subcommands().isEmpty() ? Stream.of(command) : command.subcommands().stream())
                .filter(command -> command.group() == group).toList();
    }

    private static List<Expired> expiriesIn(Group group) {
        boolean ofElements = group == Group.GENERIC || expiryOfElements(group).findAny().isPresent();
        return ofElements ? List.of(Expired.values()) : List.of(Expired.NOTHING, Expired.KEY);
    }

    /** Returns how many requests have changed data. */
    private int play(Command<SlotCall> command, Size size, Expired expired, Random random, RequestsFromSyntax requests, long seed) {
        int changes = 0;
        int values = command.is(CommandFlag.WRITE) && expired != Expired.KEY ? VALUES_PER_WRITE : 1;
        for (int value = 0; value < values; value++) {
            List<String> sent = new ArrayList<>();
            create(command.group(), size, expired, random);
            for (int i = 0; i < REQUESTS_PER_VALUE; i++) {
                // the largest numbers would create values of gigabytes
                sent.add(requests.next(command).replace("4294967295", "70000"));
                try {
                    changes += check(sent.getLast()) ? 1 : 0;
                } catch (AssertionError | RuntimeException failure) {
                    throw new AssertionError("seed %d, %s value, %s has expired: %s".formatted(seed, size, expired, sent), failure);
                }
            }
        }
        return changes;
    }

    /** Returns whether the request has changed data. */
    private boolean check(String request) {
        primary.advance(2);
        long before = new SnapshotSum(primary).finish();
        SnapshotSum running = new SnapshotSum(primary);
        primary.ask(request);
        assertThat(running.finish()).as("the snapshot that began before the request").isEqualTo(before);
        boolean replicated = replicate();
        for (int database = 0; database < 2; database++) {
            assertThat(replica.digests(database)).as("the replica").isEqualTo(primary.digests(database));
        }
        assertThat(notes(replica)).as("blessed and limited keys of the replica").isEqualTo(notes(primary));
        return replicated;
    }

    private static Set<String> notes(InProcess server) {
        Set<String> notes = new TreeSet<>();
        SlotStore store = server.keyspace().store(0, 0);
        store.table().scan(0, Integer.MAX_VALUE, record -> notes.add(new String(store.key(record), StandardCharsets.ISO_8859_1) + " "
                + store.notes().isBlessed(record) + " " + store.notes().limit(record)));
        return notes;
    }

    private boolean replicate() {
        List<List<String>> effects = primary.effects();
        for (List<String> effect : effects) {
            if (!List.of("MULTI", "EXEC").contains(effect.getFirst())) {
                Frame reply = replica.ask(effect.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList());
                assertThat(reply.isError()).as("the replica answers %s with %s", effect.getFirst(), reply).isFalse();
            }
        }
        return !effects.isEmpty();
    }

    /** Creates the value for a group of commands, which has the name of the group. Commands for any key get a value of any type. */
    private void create(Group group, Size size, Expired expired, Random random) {
        String key = group.name().toLowerCase(Locale.ROOT);
        Group type = group == Group.GENERIC ? List.of(Group.STRING, Group.HASH, Group.LIST, Group.SET, Group.SORTED_SET, Group.STREAM)
                .get(random.nextInt(6)) : group;
        String name = type.name().toLowerCase(Locale.ROOT);
        primary.configure("bitmap-default-roaring", type == Group.BITMAP && random.nextBoolean() ? "yes" : "no");
        primary.prepare("FLUSHALL");
        Stream.of(RequestsFromSyntax.DATA.stream().filter(request -> List.of(request.split(" ")).contains(name)),
                size == Size.LARGE ? growth(type) : Stream.<String>empty(),
                expired == Expired.ELEMENT ? expiryOfElements(type) : Stream.<String>empty())
                .flatMap(each -> each).forEach(primary::prepare);
        primary.prepare("RENAME " + name + " " + key);
        if (random.nextBoolean()) {
            primary.prepare("COPY " + key + " other");
        }
        if (expired == Expired.KEY || random.nextBoolean()) {
            primary.prepare("PEXPIRE " + key + (expired == Expired.KEY ? " 1" : " 100000"));
            primary.prepare("PEXPIRE other 1");
        }
        if (random.nextBoolean()) {
            for (String each : List.of(key, "other")) {
                primary.ask("BLESS SET " + each + " NO-EVICT");
                primary.ask("LIMIT " + each + " MAXLEN 9999");
            }
        }
        replicate();
        while (primary.keyspace().reclaim() || replica.keyspace().reclaim()) {
            Thread.onSpinWait();
        }
    }

    private static Stream<String> growth(Group type) {
        return switch (type) {
            case STRING -> Stream.of("SETRANGE string 20000 x");
            case BITMAP -> Stream.of("BITFIELD bitmap " + many("SET i64 #000 6148914691236517205 SET i64 #500 -1"),
                    "SETBIT bitmap 900000 1");
            case HYPERLOGLOG -> Stream.of("PFDEBUG TODENSE hyperloglog");
            case HASH -> Stream.of("HSET hash " + many("f# ~"));
            case LIST -> Stream.of("RPUSH list " + many("#~"));
            case SET -> Stream.of("SADD set " + many("#~"));
            case SORTED_SET -> Stream.of("ZADD sorted_set " + many("# #~"));
            case GEO -> Stream.of("GEOADD geo " + many("13.# 38 #~"));
            case STREAM -> Stream.of("XADD stream 2-2 " + many("f# ~"), "XADD stream 2-3 a 3");
            case JSON -> Stream.of("JSON.SET json $.large {" + many("\"f#\":\"~\"").replace(' ', ',') + "}");
            case BLOOM -> Stream.of("DEL bloom", "BF.INSERT bloom CAPACITY 10000 ITEMS a b");
            case CUCKOO -> Stream.of("DEL cuckoo", "CF.INSERT cuckoo CAPACITY 10000 ITEMS a b");
            case CMS -> Stream.of("DEL cms", "CMS.INITBYDIM cms 2000 2");
            case TOPK -> Stream.of("DEL topk", "TOPK.RESERVE topk 300 500 3 0.9", "TOPK.ADD topk a b");
            case TDIGEST -> Stream.of("DEL tdigest", "TDIGEST.CREATE tdigest COMPRESSION 500", "TDIGEST.ADD tdigest " + many("# 1# 2#"));
            case TIMESERIES -> Stream.of("TS.ALTER timeseries LABELS a " + "x".repeat(10_000), "TS.CREATE sums",
                    "TS.CREATERULE timeseries sums AGGREGATION twa 2", "TS.MADD " + many("timeseries # 0.#"));
            case ARRAY -> Stream.of("ARSET array 3 " + many("#~"));
            case VECTOR_SET -> Stream.of("VSETATTR vector_set b " + "x".repeat(10_000));
            case PATHHASH -> Stream.of("PHSET pathhash b FIELDS " + ELEMENTS + " " + many("f# ~"));
            default -> throw new IllegalArgumentException("no values of the group " + type);
        };
    }

    /** Element a has expired when the requests come, and b expires later. */
    private static Stream<String> expiryOfElements(Group type) {
        return switch (type) {
            case HASH -> Stream.of("HPEXPIRE hash 1 FIELDS 1 a", "HPEXPIRE hash 100000 FIELDS 1 b");
            case SET -> Stream.of("SPEXPIRE set 1 MEMBERS 1 a", "SPEXPIRE set 100000 MEMBERS 1 b");
            case SORTED_SET -> Stream.of("ZPEXPIRE sorted_set 1 MEMBERS 1 a", "ZPEXPIRE sorted_set 100000 MEMBERS 1 b");
            default -> Stream.empty();
        };
    }

    /** Repeats the arguments for each element. In them, # stands for its number, and ~ for a long text. */
    private static String many(String arguments) {
        return IntStream.rangeClosed(1, ELEMENTS).mapToObj(i -> arguments.replace("#", Integer.toString(i)).replace("~", PADDING))
                .collect(Collectors.joining(" "));
    }
}
