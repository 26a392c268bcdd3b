package io.granary.tools.trial;

import static io.granary.tools.trial.LargeValue.KEY;
import static io.granary.tools.trial.LargeValue.TARGET;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;
import io.granary.slots.kit.Connection;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The oracle of caches: a full cache accepts what an empty one accepts. The requests come from the command table. They run on a
 * {@link LargeValue} of a twentieth of the memory limit, and also with an argument of this size: alone, in a transaction, and in a script.
 * Before each request, the cache is filled to its {@code maxmemory} again. If it refuses while it has keys to evict, it is emptied and gets
 * the request again. Another process would not do, because two JVMs can differ by more than a value. The node runs in a cgroup.
 *
 * <p>{@code -Dgranary.values=LIST,SET} chooses the values. {@code -Dgranary.setups=1024,1024-compression-save} chooses the limits in MB
 * and the conditions.
 */
class FullCacheCommandsTest {

    private static final String ORIGINAL = "{k}original";
    private static final int FILLER_BYTES = 3000;
    /**
     * Without the pages of the program, of which a node of 256 MB counts 32 MB. With the machine code of all commands, the JVM thus exceeds
     * the 150 MB that {@code maxmemory auto} plans for.
     */
    private static final long JVM_BYTES_MAX = 133L << 20;
    /** With less free memory, a small node is under pressure. */
    private static final long FREE_BYTES = 32L << 20;
    /** Only these keys have an expiry, so the policy evicts no value of the test. */
    private static final String FILL = "for i = 1, 100 do redis.call('SET', KEYS[1] .. i, ARGV[1], 'EX', 99999) end";

    private enum Form { ALONE, TRANSACTION, SCRIPT }

    @TempDir
    private Path directory;
    private final List<String> violations = new ArrayList<>();
    private long limitBytes;
    private boolean warmsUp;
    private boolean compresses;
    private boolean saves;
    /** The target of MIGRATE. */
    private TestNode other;
    private Cache full;
    private int fills;
    private int requests;
    private int evicting;

    @Test
    @Tag("system")
    void aFullCacheAcceptsWhatAnEmptyOneAccepts() throws IOException {
        choose("256", false);
        run(List.of(LargeValue.LONG_FIELD));
    }

    @ParameterizedTest
    @MethodSource("setups")
    @Tag("soak")
    void aFullCacheAcceptsAllCommands(String setup) throws IOException {
        choose(setup, true);
        run(Stream.of(LargeValue.values()).filter(LargeValue::isScalable).toList());
    }

    /** An empty cluster accepts each of these. Subcommands that load keys from outside need permission to evict others. */
    @ParameterizedTest
    @MethodSource("setups")
    @Tag("soak")
    void aFullCacheAcceptsTheOperationsOfTheCli(String setup) throws IOException {
        choose(setup, true);
        try (Cache first = new Cache(true); Cache second = new Cache(false); TestNode old = TestNode.start();
                Connection toOld = old.connect()) {
            String any = first.address();
            String backup = directory.resolve("backup").toString();
            first.prepare(LargeValue.STRING);
            toOld.ask("SET", "imported", "z".repeat(valueBytes()), "EX", "99999");
            first.node.ask("DEL " + ORIGINAL);
            String both = any + " " + second.address();
            // It waits for the full sync of a new replica or an emptied primary, which rdb-key-save-delay stretches to about a minute.
            String reshape = "reshape --timeout 180 --yes ";
            List<String> operations = List.of("add-node " + second.address() + " " + any,
                    "rebalance " + any + " --use-empty-primaries --yes",
                    "check " + any, "backup " + any + " " + backup, "restore " + any + " " + backup + " --replace --ignore-maxmemory",
                    "import " + any + " --from 127.0.0.1:" + old.port() + " --ignore-maxmemory",
                    "reshard " + any + " --from " + any + " --to " + second.address() + " --slots 4000 --yes",
                    "rebalance " + any + " --weight " + second.address() + "=0 --yes",
                    "del-node " + both + " --yes", reshape + both + " --shards 1 --replicas 1",
                    "failover " + second.address(), "failover " + any,
                    reshape + both + " --shards 2 --replicas 0 --allow-no-failover",
                    reshape + any + " --shards 1 --replicas 0 --allow-no-failover");
            for (String operation : operations) {
                Stream.of(first, second).filter(Cache::takesWrites).forEach(Cache::fill);
                Run.expecting(0, operation.split(" ", -1));
                first.node.reconnect();
                second.node.reconnect();
            }
            migrate(first);
        }
    }

    /** A follower evicts nothing, so it gets more memory than its full source. */
    private void migrate(Cache source) throws IOException {
        try (Cache target = new Cache(true, limitBytes / 4 * 5)) {
            for (String operation : List.of("follow " + source.address(), "take-over")) {
                source.fill();
                Run.expecting(0, (operation + " " + target.address() + " --yes").split(" ", -1));
            }
            assertThat(target.node.ask("STRLEN " + KEY).text()).isEqualTo(Long.toString(valueBytes() / 1_000_000 * 1_000_000L));
        }
    }

    static String[] setups() {
        return System.getProperty("granary.setups", "256,256-compression-save").split(",", -1);
    }

    private void choose(String setup, boolean withWarmUp) {
        limitBytes = Long.parseLong(setup.split("-", -1)[0]) << 20;
        warmsUp = withWarmUp;
        compresses = setup.contains("compression");
        saves = setup.contains("save");
    }

    private void run(List<LargeValue> values) throws IOException {
        String chosen = System.getProperty("granary.values");
        try (TestNode embedded = TestNode.start(); Cache cache = new Cache(true)) {
            other = embedded;
            full = cache;
            for (LargeValue value : chosen == null ? values : Stream.of(chosen.split(",", -1)).map(LargeValue::valueOf).toList()) {
                long begunNanos = System.nanoTime();
                for (Command<?> command : FullNodeCommandsTest.dataCommands(embedded)) {
                    if (value.isFor(command)) {
                        run(value, command);
                    }
                }
                System.out.printf("%s: %.1f s; %d requests so far, %d with evictions%n", value, (System.nanoTime() - begunNanos) / 1e9,
                        requests, evicting);
            }
            // the cache keeps the memory of the last large request free for ten seconds
            await().atMost(Duration.ofSeconds(30)).pollInSameThread().pollDelay(Duration.ZERO).untilAsserted(() -> {
                full.fill();
                assertThat(full.node.info("memory", "mem_budget_runtime") - full.node.countedProgramBytes()).as(full.state())
                        .isLessThan(JVM_BYTES_MAX + limitBytes / 64);
                assertThat(full.usesItsMemory()).as(full.state()).isTrue();
            });
            if (full.node.spilledBytes() == 0) {
                // the resident size includes the page cache of a spill, so otherwise only the kernel can judge
                assertThat(full.node.excessBytes()).isNegative();
            }
        }
        assertThat(violations).isEmpty();
        assertThat(evicting).isPositive();
    }

    /** Of each command, the first valid request runs in all forms, and then with a large last argument. */
    private void run(LargeValue value, Command<?> command) throws IOException {
        boolean first = true;
        for (String text : value.requests(command)) {
            List<String> request = List.of(text.replace(LargeValue.PORT, Integer.toString(other.port())).split(" ", -1));
            if (!check(value, command, Form.ALONE, request).isError() && first) {
                first = false;
                for (Form form : EnumSet.of(Form.TRANSACTION, Form.SCRIPT)) {
                    check(value, command, form, request);
                }
                if (command.is(CommandFlag.WRITE) && request.getLast().equals("1")) {
                    List<String> enlarged = new ArrayList<>(request);
                    enlarged.set(request.size() - 1, "z".repeat(valueBytes()));
                    check(value, command, Form.ALONE, enlarged);
                }
            }
        }
    }

    private int valueBytes() {
        return (int) (limitBytes / 20);
    }

    private Frame check(LargeValue value, Command<?> command, Form form, List<String> request) throws IOException {
        full.prepare(value);
        full.fill();
        long evicted = full.node.info("stats", "evicted_keys");
        Frame reply = full.send(command, form, request);
        String state = isRefusal(reply) ? full.state() : "";
        requests++;
        evicting += full.node.info("stats", "evicted_keys") > evicted + 100 ? 1 : 0;
        if (isRefusal(reply)) {
            String refusal = "%s, %s, %.100s".formatted(value, form, String.join(" ", request));
            if (full.hasEvictableKeys() && isAcceptedWhenEmpty(value, command, form, request)) {
                violations.add("%s: %s (%s)".formatted(refusal, reply.text(), state));
                System.out.println(violations.getLast());
            } else {
                System.out.println("Too large for an empty cache: " + refusal);
            }
        }
        return reply;
    }

    private boolean isAcceptedWhenEmpty(LargeValue value, Command<?> command, Form form, List<String> request) throws IOException {
        full.empty();
        full.prepare(value);
        return !isRefusal(full.send(command, form, request));
    }

    private static boolean isRefusal(Frame reply) {
        return reply.isError() && reply.text().matches(".*(OOM|MISCONF|memory-limit|not enough memory|LOST).*");
    }

    /** A node, and the value that it has. */
    private final class Cache implements AutoCloseable {

        private static final Set<Group> CHANGED_BY_READS = Set.of(Group.STREAM, Group.SEARCH);

        final LimitedNode node;
        private @Nullable LargeValue stored;
        private boolean changed;

        Cache(boolean ownsSlots) throws IOException {
            this(ownsSlots, limitBytes);
        }

        Cache(boolean ownsSlots, long memoryBytes) throws IOException {
            node = new LimitedNode(directory, memoryBytes, "appendonly=no", "maxmemory=auto", "maxmemory-policy=volatile-lru",
                    "compression=" + (compresses ? "yes" : "no"), "save=99999 1", "rdb-key-save-delay=200");
            try {
                node.start(warmsUp);
                if (ownsSlots) {
                    node.takeAllSlots();
                }
            } catch (IOException | RuntimeException | Error failure) {
                node.close();
                throw failure;
            }
        }

        String address() {
            return "127.0.0.1:" + node.port();
        }

        boolean takesWrites() {
            return IntStream.range(0, 100).anyMatch(tag -> !node.ask("DEL {" + tag + "}").isError());
        }

        /** Writes until the cache evicts for that, and begins a save if the setup has one. */
        void fill() {
            byte[] noise = new byte[FILLER_BYTES / 2];
            new Random(1).nextBytes(noise);
            String filler = Base64.getEncoder().encodeToString(noise) + "-".repeat(FILLER_BYTES / 3);
            long evicted = node.info("stats", "evicted_keys");
            while (node.info("memory", "used_memory") < node.info("memory", "maxmemory") - 100 * FILLER_BYTES
                    && node.info("stats", "evicted_keys") == evicted) {
                for (int i = 0; i < 4; i++) {
                    assertThat(node.client().cli("EVAL", FILL, "1", "{" + fills++ + "}", filler)).matches("\\(nil\\)|.*MOVED.*");
                }
            }
            if (saves && node.info("persistence", "rdb_bgsave_in_progress") == 0) {
                node.ask("BGSAVE");
            }
        }

        /** Whether the data have reached {@code maxmemory}, or only the memory that must stay free is left. */
        boolean usesItsMemory() {
            long usedBytes = Stream.of("data", "gaps", "runtime").mapToLong(part -> node.info("memory", "mem_budget_" + part)).sum();
            return node.info("memory", "used_memory") > node.info("memory", "maxmemory") / 100 * 95
                    || limitBytes - usedBytes < Math.max(FREE_BYTES, limitBytes / 16);
        }

        boolean hasEvictableKeys() {
            return !node.ask("INFO keyspace").text().matches("(?s).*db0:keys=\\d+,expires=0,.*");
        }

        void empty() {
            Stream.of("BGSAVE CANCEL", "FT.DROPINDEX 1", "FLUSHALL SYNC", "MEMORY PURGE").forEach(node::ask);
            // the keys are pending until the save has ended, and then count as flushed until they are freed
            node.awaitUntil(() -> node.info("memory", "lazyfree_pending_objects") == 0 && node.info("memory", "mem_budget_flushed") == 0);
            stored = null;
        }

        void prepare(LargeValue value) {
            if (stored != value) {
                Stream.of("{k}*", "doc*").flatMap(pattern -> node.ask("KEYS " + pattern).items().stream())
                        .forEach(key -> node.ask("DEL " + key.text()));
                value.creation(ORIGINAL, compresses, valueBytes()).gather(Gatherers.windowFixed(100)).forEach(batch -> {
                    batch.forEach(node.client()::request);
                    batch.forEach(request -> assertThat(node.client().frame()).as(request[0]).isNotInstanceOf(Frame.ErrorFrame.class));
                });
            }
            if (stored != value || changed) {
                Stream.of("SELECT 1", "DEL " + KEY + " " + TARGET, "SELECT 0", "DEL " + KEY + " " + TARGET).forEach(node::ask);
                assertThat(node.ask("COPY " + ORIGINAL + " " + KEY)).as(this::state).isNotInstanceOf(Frame.ErrorFrame.class);
            }
            stored = value;
            changed = false;
        }

        /** Returns the reply of the request, or the error of its unit. */
        Frame send(Command<?> command, Form form, List<String> request) throws IOException {
            Frame reply = attempt(command, form, request);
            if (isRefusal(reply)) {
                // the node closes the connection if the request was still arriving
                node.reconnect();
            }
            return reply;
        }

        private Frame attempt(Command<?> command, Form form, List<String> request) throws IOException {
            changed = command.is(CommandFlag.WRITE) || CHANGED_BY_READS.contains(command.group());
            try (Connection target = other.connect()) {
                target.ask("FLUSHALL");
            }
            try {
                return switch (form) {
                    case ALONE -> ask(List.of(), request);
                    case SCRIPT -> ask(List.of("EVAL", "return redis.call(unpack(ARGV))", "1", KEY), request);
                    case TRANSACTION -> {
                        Stream.of("MULTI", "INCR {k}writes").forEach(node::ask);
                        ask(List.of(), request);
                        Frame replies = node.ask("EXEC");
                        yield replies.isError() ? replies : replies.items().getLast();
                    }
                };
            } catch (RuntimeException | AssertionError closed) {
                System.out.printf("%s, %.100s: %s%n%s%n", form, String.join(" ", request), closed, node.log());
                return new Frame.ErrorFrame("LOST " + closed);
            }
        }

        String state() {
            return node.ask("INFO").text().lines().filter(line -> line.matches("(mem_budget_|jvm_heap|db0).*")).collect(joining(" "));
        }

        private Frame ask(List<String> prefix, List<String> request) {
            return node.client().ask(Stream.concat(prefix.stream(), request.stream()).toArray(String[]::new));
        }

        @Override
        public void close() throws IOException {
            node.close();
        }
    }
}
