package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** {@code granary compare} names exactly the keys that differ, while clients write and the nodes change their roles. */
@Tag("system")
class CompareTest extends TwoSites {

    private static final String LATE = "32503680000000";
    private static final String LATER = "32503680000001";
    private static final Shape SINGLE = new Shape(1, 0);

    /** Counts, and writes keys and fields that expire at once. All keys are in the slot of {@code hot}. */
    private final class Writer implements AutoCloseable {

        private final AtomicLong rounds = new AtomicLong();
        private final Thread thread;
        private volatile boolean closed;

        Writer() {
            Connection connection = eu.connect(owner("hot").port());
            thread = Thread.ofPlatform().start(() -> {
                try (connection) {
                    while (!closed) {
                        long round = rounds.incrementAndGet();
                        connection.ask("INCR", "hot");
                        connection.ask("SET", "{hot}brief:" + round % 50, "1", "PX", "20");
                        connection.ask("HSETEX", "{hot}fields", "PX", "20", "FIELDS", "1", "field:" + round % 50, "1");
                        Pause.ms(2);
                    }
                }
            });
            soon(() -> assertThat(rounds).hasValueGreaterThan(1));
        }

        @Override
        public void close() {
            closed = true;
            soon(() -> assertThat(thread.isAlive()).isFalse());
        }
    }

    private static int slot(String key) {
        return Slot.of(key.getBytes(StandardCharsets.UTF_8));
    }

    private SimulatedServer owner(String key) {
        return eu.owner(slot(key));
    }

    /** Changes the copies of a key, but not its primary. */
    private void damage(String command, String key, Object... arguments) {
        Object[] words = Stream.concat(Stream.of("DEBUG", "REPLICATE", command, key), Stream.of(arguments)).toArray();
        assertThat(eu.ask(owner(key), words)).isEqualTo("OK");
    }

    private static Run compare(int code, String... words) {
        Run run = Terminal.run(Simulation.outside(), Stream.concat(Stream.of("compare"), Stream.of(words)).toArray(String[]::new));
        assertThat(run.code()).as("%s%s", run.out(), run.err()).isEqualTo(code);
        return run;
    }

    private static List<String> named(Run run, String list) throws IOException {
        List<String> keys = new ArrayList<>();
        for (JsonNode key : run.json().path(list).path("keys")) {
            keys.add(key.path("database").asText() + " " + key.path("key").asText() + " " + key.path("kind").asText());
        }
        return keys;
    }

    private void fillWithAllTypes(int port, String prefix) {
        try (Connection connection = eu.connect(port)) {
            SampleValues.fill(connection, prefix);
            SampleValues.fillTypesOfRedis8(connection, prefix);
            SampleValues.fillSketches(connection, prefix);
        }
    }

    private void fill(int port, String prefix, int count) {
        try (Connection connection = eu.connect(port)) {
            assertThat(connection.askAll(IntStream.range(0, count)
                    .mapToObj(i -> Stream.of("SET", prefix + i, "1").map(word -> word.getBytes(StandardCharsets.UTF_8)).toList()).toList()))
                    .noneMatch(reply -> reply.isError());
        }
    }

    @Simulated
    void eachKindOfDifferenceAtAReplicaIsNamed() throws IOException {
        start(new Shape(2, 1), SINGLE, "--cluster-databases", "2");
        Stream.of("value", "missing", "lifetime", "type", "same").forEach(key -> eu.ask("SET", key, "1", "PXAT", LATE));
        eu.ask("HSETEX", "field", "PXAT", LATE, "FIELDS", 1, "a", 1);
        eu.ask("RPUSH", "order", "a", "b");
        eu.ask("XADD", "group", "1-1", "a", 1);
        eu.ask(owner("group"), "XGROUP", "CREATE", "group", "workers", 0);
        assertThat(compare(0, eu.address()).out()).contains("The primaries and their replicas are equal: 8 keys compared");

        damage("SET", "value", 2, "KEEPTTL");
        damage("DEL", "missing");
        damage("PEXPIREAT", "lifetime", LATER);
        damage("DEL", "type");
        damage("SADD", "type", 1);
        damage("HPEXPIREAT", "field", LATER, "FIELDS", 1, "a");
        damage("LMOVE", "order", "order", "LEFT", "RIGHT");
        damage("COPY", "same", "same", "DB", 1);
        damage("SET", "extra\u001b[2J\n", 1);
        eu.ask(owner("group"), "DEBUG", "REPLICATE", "XGROUP", "SETID", "group", "workers", "1-1");
        eu.primaries().forEach(primary -> eu.ask(primary, "WAIT", 1, 0));

        assertThat(named(compare(3, eu.address(), "--json"), "differing")).containsExactlyInAnyOrder(
                "0 value value", "0 missing missing", "0 lifetime lifetime", "0 type type", "0 field value", "0 order value",
                "0 group value", "1 same extra", "0 extra\\x1b[2J\\n extra");
        assertThat(compare(3, eu.address()).out()).contains("lacks this key", "differ in 9 slots").doesNotContain("\u001b");
        Run few = compare(3, eu.address(), "--limit", "2", "--json");
        assertThat(named(few, "differing")).hasSize(2);
        assertThat(few.json().path("differing").path("more").asBoolean()).isTrue();
    }

    @Simulated
    void onlyTheContentsOfValuesCount() throws IOException {
        start(new Shape(1, 1), SINGLE);
        String member = "m".repeat(100);
        eu.ask("ZADD", "zero", "-0", member);
        damage("DEL", "zero");
        damage("ZADD", "zero", 0, member);
        Stream.of("dense", "registers").forEach(key -> eu.ask("PFADD", key, "a"));
        eu.ask(eu.runner(), "DEBUG", "REPLICATE", "PFDEBUG", "TODENSE", "dense");
        damage("PFADD", "registers", "b");
        eu.ask("SET", "corrupt", "HYLL\u0001 is only the header of a HyperLogLog");
        for (String key : List.of("deleted", "pending")) {
            Stream.of("1-1", "1-2").forEach(id -> eu.ask("XADD", key, id, "a", 1));
            eu.ask(eu.runner(), "XGROUP", "CREATE", key, "workers", 0);
            Stream.of("one", "other")
                    .forEach(name -> eu.ask(eu.runner(), "XREADGROUP", "GROUP", "workers", name, "COUNT", 1, "STREAMS", key, ">"));
            damage("XACK", key, "workers", "1-1");
        }
        // as after a slot move: only the primary has the pending ID of a deleted entry
        eu.ask("XDEL", "deleted", "1-1");

        assertThat(named(compare(3, eu.address(), "--json"), "differing"))
                .containsExactlyInAnyOrder("0 registers value", "0 pending value");
    }

    @Simulated
    void sitesOfDifferentShapesAreEqualUnderWritesUntilAHotCounterIsOffByOne() throws IOException {
        start(new Shape(2, 0), new Shape(3, 1));
        fillWithAllTypes(eu.standalonePort(eu.runner()), "copied:");
        granary("follow", eu.address(), us.address(), "--standby");
        fillWithAllTypes(eu.standalonePort(eu.runner()), "followed:");
        IntStream.range(0, 30).forEach(i -> eu.ask("PFADD", "key:" + i, i));
        eu.ask("PFCOUNT", "key:1");
        line.delayMs(40);

        try (Writer _ = new Writer()) {
            assertThat(compare(0, eu.address(), us.address()).out()).contains("The sites " + eu.address(), "are equal");
            assertThat(compare(0, us.address()).out()).contains("replicas are equal", "compare " + us.address() + " " + eu.address());

            damage("INCR", "hot");
            assertThat(named(compare(3, us.address(), eu.address(), "--json"), "differing")).containsExactly("0 hot value");
            damage("DECRBY", "hot", 2);
            assertThat(named(compare(3, eu.address(), us.address(), "--json"), "differing")).containsExactly("0 hot value");
            damage("INCR", "hot");
        }
        granary("take-over", us.address(), "--yes");
        compare(0, eu.address(), us.address());
    }

    @Simulated
    void aReplicaOfAFullCacheIsEqualUnderWrites() throws IOException {
        start(new Shape(1, 2), SINGLE, "--save", "", "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-random");
        String page = "x".repeat(20_000);
        IntStream.range(0, 300).forEach(i -> eu.ask(eu.servers().getFirst(), "SET", "page:" + i, page));
        long evicted = eu.sum("stats", "evicted_keys");

        try (Writer _ = new Writer()) {
            FutureTask<Run> run = inBackground(eu.address(), "--json");
            for (int i = 0; i < 10_000 && !run.isDone(); i++) {
                eu.ask(eu.servers().getFirst(), "SET", "page:" + i % 500, page);
            }
            assertThat(result(run).json().path("keys").asLong()).isGreaterThan(50);
        }
        assertThat(eu.sum("stats", "evicted_keys")).isGreaterThan(evicted);
    }

    @Simulated
    void aLargeSlotIsComparedInPartsAndALargeValueOnlyOnRequest() throws IOException {
        start(new Shape(1, 1), SINGLE);
        int port = eu.standalonePort(eu.runner());
        fill(port, "key:", 7000);
        eu.reply(port, "SETRANGE", "large", 2 << 20, "a");
        // the log has selected the database of the standalone server
        damage("DEL", "key:6500");
        damage("SETRANGE", "large", 5, "b");

        Run run = compare(3, eu.address(), "--largest-mb", "1", "--json");
        assertThat(run.json().path("keys").asLong()).isEqualTo(7001);
        assertThat(named(run, "differing")).containsExactly("standalone-1/0 key:6500 missing");
        assertThat(named(run, "undecided")).containsExactly("standalone-1/0 large large-value");

        eu.reply(port, "SET", "key:6500", "1");
        assertThat(compare(1, eu.address(), "--largest-mb", "1").out()).contains("larger than --largest-mb", "incomplete");
        assertThat(named(compare(3, eu.address(), "--json"), "differing")).containsExactly("standalone-1/0 large value");

        eu.reply(port, "FLUSHALL");
        eu.ask("HSET", "hash", "large", "x".repeat(2 << 20), "small", 1);
        damage("HDEL", "hash", "small");
        assertThat(named(compare(3, eu.address(), "--largest-mb", "1", "--json"), "differing")).containsExactly("0 hash value");

        eu.ask("DEL", "hash");
        eu.ask("SET", "n".repeat(70_000), 1);
        assertThat(compare(1, eu.address()).out()).contains("the name is too long").hasSizeLessThan(1000);
    }

    private static FutureTask<Run> inBackground(String... words) {
        FutureTask<Run> run = new FutureTask<>(() -> Run.of(Stream.concat(Stream.of("compare"), Stream.of(words)).toArray(String[]::new)));
        Thread.ofPlatform().start(run);
        return run;
    }

    private static Run result(FutureTask<Run> task) throws IOException {
        soon(() -> assertThat(task).isDone());
        Run run = task.resultNow();
        assertThat(run.json().path("complete").asBoolean()).as("%s%s", run.out(), run.err()).isTrue();
        assertThat(named(run, "differing")).allMatch(key -> key.contains("damaged"));
        return run;
    }

    @Simulated
    void slotsThatMoveAndFailOverDuringTheRunAreRepeated() throws IOException {
        start(new Shape(2, 1), new Shape(2, 1));
        granary("follow", eu.address(), us.address(), "--standby");
        Stream.of("{a}", "{b}").forEach(tag -> fill(owner(tag).port(), tag, 3000));
        soon(() -> assertThat(us.ask("EXISTS", "{a}2999") + us.ask("EXISTS", "{b}2999")).isEqualTo("11"));
        damage("SET", "{b}damaged", 1);
        soon(() -> assertThat(us.ask("EXISTS", "{b}damaged")).isEqualTo("1"));
        // no mark reaches the standby, so the run waits in the first batch of each slot
        line.cut();
        FutureTask<Run> run = inBackground(eu.address(), us.address(), "--json");
        soon(() -> assertThat(eu.ask(owner("{a}"), "INFO", "commandstats")).contains("compare|mark"));

        us.moveSlot(slot("{b}"), us.owner(slot("{a}")));
        us.failOver(us.replicasOf(us.owner(slot("{a}"))).getFirst());
        eu.moveSlot(slot("{a}"), owner("{b}"));
        assertThat(run).isNotDone();
        line.heal();

        assertThat(named(result(run), "differing")).containsExactly("0 {b}damaged extra");
    }

    @Simulated
    void whatCannotBeComparedIsNeverEqual() {
        start(new Shape(1, 1), List.of(), new Shape(1, 1), List.of("--rename-command", "COMPARE", ""));
        eu.ask("SET", "key", 1);
        assertThat(compare(1, us.address()).err()).contains("lacks the command COMPARE", "must run Granary");
        assertThat(compare(1, eu.address(), us.address()).err()).contains("not the two sites of a pair");
        assertThat(compare(1, eu.address(), eu.servers().getLast().address()).err()).contains("the same cluster");

        eu.ask(eu.runner(), "ACL", "SETUSER", "partial", "on", ">secret", "+@all", "+@admin", "~app:*");
        eu.ask(eu.runner(), "ACL", "SETUSER", "reader", "on", ">secret", "+compare", "+info", "+cluster", "+problems", "%R~*");
        soon(() -> assertThat(eu.ask(eu.servers().getLast(), "ACL", "USERS")).contains("partial", "reader"));
        assertThat(compare(1, eu.address(), "--user", "partial", "-a", "secret").err()).contains("NOPERM", "all keys");
        compare(0, eu.address(), "--user", "reader", "-a", "secret");

        assertThat(eu.askStandalone(eu.runner(), "COMPARE", "KEYS", "0-16383", 0)).contains("cluster support disabled");

        SimulatedServer replica = eu.servers().getLast();
        replica.kill(false);
        assertThat(compare(1, eu.address(), "--timeout", "2").out()).contains("not compared  slots 0-16383: node " + replica.address());
    }

    @Simulated
    void aNodeWithoutTheCommandOfMarksGetsNone() {
        start(SINGLE, List.of(), new Shape(1, 1), List.of("--rename-command", "GETDEL", ""));
        granary("follow", eu.address(), us.address(), "--standby");
        eu.ask("SET", "key", 1);
        soon(() -> assertThat(us.ask("GET", "key")).isEqualTo("1"));

        assertThat(compare(1, us.address()).err()).contains("needs the command GETDEL");
        assertThat(compare(1, eu.address(), us.address()).err()).contains("node " + us.runner().address(), "needs the command GETDEL");

        eu.ask("SET", "later", 1);
        soon(() -> assertThat(us.servers()).allSatisfy(server -> assertThat(us.ask(server, "INFO", "keyspace")).contains("keys=2")));
    }

    @Simulated
    void differencesAreNamedAlthoughTheReplicasHaveLeftSince() throws IOException {
        start(new Shape(1, 2), SINGLE);
        SimulatedServer primary = eu.runner();
        List<SimulatedServer> replicas = eu.replicasOf(primary);
        List<String> ids = replicas.stream().map(eu::id).toList();
        damage("SET", "damaged", 1);
        soon(() -> assertThat(eu.ask(replicas.getFirst(), "INFO", "keyspace")).contains("keys=1"));
        // the run goes on while it misses a replica
        replicas.getLast().kill(false);
        FutureTask<Run> run = inBackground(primary.address(), "--json");
        soon(() -> assertThat(eu.ask(replicas.getFirst(), "INFO", "commandstats")).contains("compare|digests"));
        soon(() -> assertThat(eu.ask(replicas.getFirst(), "CLIENT", "LIST")).doesNotContain("cmd=compare"));

        replicas.getFirst().kill(false);
        ids.forEach(id -> eu.ask(primary, "CLUSTER", "FORGET", id));

        assertThat(named(result(run), "differing")).containsExactly("0 damaged extra");
    }

    @Simulated
    void theTimeoutLimitsOnlyTheLagOfACopy() {
        start(SINGLE, SINGLE);
        granary("follow", eu.address(), us.address(), "--standby");
        eu.ask("RPUSH", Stream.concat(Stream.of("{a}list"), Stream.generate(() -> "1").limit(100_000)).toArray());
        IntStream.range(0, 16).forEach(i -> eu.ask("COPY", "{a}list", "{a}list" + i));
        soon(() -> assertThat(us.ask("EXISTS", "{a}list15")).isEqualTo("1"));
        line.delayMs(40);
        // the rests of the primary alone take longer
        compare(0, eu.address(), us.address(), "--timeout", "0.3");

        eu.ask(eu.runner(), "FLUSHALL");
        fill(eu.runner().port(), "{a}", 4000);
        soon(() -> assertThat(us.ask("EXISTS", "{a}3999")).isEqualTo("1"));
        long batches = attemptsOfRun();
        line.delayMs(3000);
        assertThat(batches).isGreaterThan(1);
        assertThat(attemptsOfRun()).as("only the first batch is repeated").isEqualTo(batches + 1);
    }

    private long attemptsOfRun() {
        eu.ask(eu.runner(), "CONFIG", "RESETSTAT");
        compare(0, eu.address(), us.address(), "--timeout", "4");
        return Long.parseLong(eu.ask(eu.runner(), "INFO", "commandstats").replaceAll("(?s).*compare\\|expect:calls=(\\d+).*", "$1"));
    }

    @Simulated
    void aCutLineLeavesTheSlotsWithKeysUncompared() {
        start(SINGLE, SINGLE);
        granary("follow", eu.address(), us.address(), "--standby");
        assertThat(compare(1, eu.address()).err()).contains("no primary has a replica", "compare " + eu.address() + " " + us.address());
        eu.ask("SET", "key", 1);
        line.cut();

        assertThat(compare(1, eu.address(), us.address(), "--timeout", "5").out())
                .contains("does not get the latest changes", "incomplete").doesNotContain("differs");
    }
}
