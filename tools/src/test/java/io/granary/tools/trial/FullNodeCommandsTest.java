package io.granary.tools.trial;

import static io.granary.tools.trial.LargeValue.KEY;
import static io.granary.tools.trial.LargeValue.TARGET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The oracle of the memory limit for commands. Each command of the table that uses data runs on a {@link LargeValue} that exceeds the free
 * memory of a {@link LimitedNode}: alone, in a transaction, and in a script. The resident size that Linux reports stays within the limit,
 * and a refused request changes nothing. A refused command or transaction then gets more memory, until a limit admits it, and must stay
 * within each. At the end, the process is killed, and must load the same data within the same limit.
 *
 * <p>Only the soak test runs the JIT warm-up. {@code -Dgranary.values=LIST,SET} chooses the values.
 */
class FullNodeCommandsTest {

    /** Four steps of the budget, of which two are the reserve. With less, the node would refuse all writes. */
    private static final long FREE_BYTES = 32L << 20;
    private static final long RAISE_BYTES = 16L << 20;
    private static final long RAISED_BYTES_MAX = 7L * LargeValue.BYTES;
    /** Runs a request on each copy of a record. */
    private static final String ON_COPIES = """
            for copy = 1, ARGV[1] do
                local request = {}
                for i = 2, #ARGV do request[i - 1] = ARGV[i]:sub(1, 3) == '{k}' and ARGV[i] .. copy or ARGV[i] end
                redis.call(unpack(request))
            end""";
    private static final String RESTORE_COPIES = """
            for copy = 1, ARGV[1] do
                redis.call('COPY', KEYS[1], KEYS[2] .. copy, 'REPLACE')
                redis.call('DEL', KEYS[3] .. copy)
            end""";
    private static final String ORIGINAL = "{k}original";
    /** These commands need a payload, a number, a missing key or other state. Their requests run, but may all get an error. */
    private static final String WITHOUT_REQUEST = "RESTORE.*|.*LOAD(CHUNK|VALUE|PARTS)|HIMPORT SET|HSETC|BITCONVERT|BITROAROP|H?INCR.*"
            + "|DECR.*|LCS|OBJECT FREQ|SOURCE REFRESH|VADD|.*(CREATE|RESERVE)|CMS.INIT.*|FT.(?!SEARCH|AGGREGATE).*|TS.*RULE";

    private enum Form { ALONE, TRANSACTION, SCRIPT, SCRIPT_AFTER_WRITE, SCRIPT_ON_COPIES }

    @TempDir
    private Path directory;
    private LimitedNode node;
    /** The target of MIGRATE. */
    private Connection other;
    private int otherPort;
    /** The commands that are repeated with more memory. */
    private String raised = ".*";
    private final List<String> violations = new ArrayList<>();
    /** For each command without a valid request so far: its latest error. */
    private final Map<String, String> unreached = new TreeMap<>();

    @Test
    @Tag("system")
    void commandsOfQueuesStayWithinTheLimitAndARefusalChangesNothing() throws IOException {
        raised = "MIGRATE";
        run(false, List.of(LargeValue.CLUSTER_DOCUMENTS, LargeValue.LONG_FIELD, LargeValue.LONG_ENTRY, LargeValue.LIST));
    }

    @Test
    @Tag("soak")
    void allCommandsStayWithinTheLimitAndARefusalChangesNothing() throws IOException {
        run(true, Stream.of(LargeValue.values()).filter(value -> !value.isRecord()).toList());
    }

    /** These values fit, but a command that expands them does not. */
    @Test
    @Tag("soak")
    void commandsOnCompressedValuesStayWithinTheLimitAndARefusalChangesNothing() throws IOException {
        run(false, List.of(LargeValue.LIST, LargeValue.STREAM, LargeValue.SMALL_DOCUMENTS, LargeValue.STRING_RECORD,
                LargeValue.LIST_RECORD, LargeValue.HASH_RECORD, LargeValue.JSON_RECORD), "compression=yes");
    }

    /** @param directives each as {@code name=value} */
    private void run(boolean warmsUp, List<LargeValue> values, String... directives) throws IOException {
        String chosen = System.getProperty("granary.values");
        try (TestNode embedded = TestNode.start(); Connection ofEmbedded = embedded.connect();
                LimitedNode limited = new LimitedNode(directory, directives)) {
            node = limited;
            other = ofEmbedded;
            otherPort = embedded.port();
            node.start(warmsUp);
            node.takeAllSlots();
            run(chosen == null ? values : Stream.of(chosen.split(",", -1)).map(LargeValue::valueOf).toList(), dataCommands(embedded));
        }
    }

    private void run(List<LargeValue> values, List<? extends Command<?>> commands) throws IOException {
        assertThat(commands).allMatch(command -> Stream.of(LargeValue.values()).anyMatch(value -> value.isFor(command)), "has a value");
        commands.stream().filter(command -> values.stream().anyMatch(value -> value.isFor(command)))
                .filter(command -> !command.name().matches(WITHOUT_REQUEST)).forEach(command -> unreached.put(command.name(), ""));
        for (LargeValue value : values) {
            run(value, commands.stream().filter(value::isFor).toList());
        }
        restart();
        assertThat(violations).isEmpty();
        assertThat(unreached).as("commands that need arguments in LargeValue").isEmpty();
    }

    static List<? extends Command<?>> dataCommands(TestNode embedded) {
        Set<Group> withoutValues = Set.of(Group.SCRIPTING, Group.PUBSUB, Group.TRANSACTIONS, Group.CLUSTER);
        return embedded.node().table().all().stream().filter(command -> command.hasBody() && !withoutValues.contains(command.group()))
                .filter(command -> command.is(CommandFlag.READONLY) || command.firstKey() > 0 || command.movableKeys())
                .sorted(Comparator.comparing(command -> command.name().equals("FT.DROPINDEX"))).toList();
    }

    private void restart() throws IOException {
        // the history in the file was written under many limits
        ask("BGREWRITEAOF");
        node.awaitUntil(() -> node.info("persistence", "aof_rewrite_in_progress") == 0);
        node.leaveFree(FREE_BYTES);
        node.restart();
        // the resident size includes the page cache of a spill, so only the kernel can judge a load that has spilled
        if (node.spilledBytes() == 0) {
            assertThat(node.excessBytes()).isNegative();
        }
    }

    private void run(LargeValue value, List<? extends Command<?>> commands) throws IOException {
        long begunNanos = System.nanoTime();
        create(value);
        String fresh = restore();
        restoreCopies(value);
        if (compresses()) {
            node.awaitUntil(() -> node.info("memory", "compression_saved_bytes") > FREE_BYTES);
        }
        int requests = 0;
        int refusals = 0;
        for (Command<?> command : commands) {
            Set<Boolean> outcomes = new HashSet<>();
            // the shape does not show a lost group, delivery or vector
            if (command.group() == Group.STREAM || command.group() == Group.VECTOR_SET) {
                fresh = restore();
            }
            for (String request : value.requests(command)) {
                for (Form form : EnumSet.range(Form.ALONE, Form.SCRIPT_AFTER_WRITE)) {
                    Frame reply = check(value, form, request, FREE_BYTES);
                    requests++;
                    refusals += isRefusal(reply) ? 1 : 0;
                    // of each command, one accepted and one refused request run in all forms
                    boolean invalid = reply.isError() && !isRefusal(reply);
                    boolean chosen = form == Form.ALONE && !invalid && outcomes.add(isRefusal(reply));
                    if ((chosen || form == Form.TRANSACTION) && isRefusal(reply) && command.name().matches(raised)) {
                        raiseUntilAccepted(value, form, request);
                    } else if (chosen && value.isRecord()) {
                        checkOnCopies(value, command, request);
                    }
                    if (command.is(CommandFlag.WRITE) && (value.isRecord() || !shape().equals(fresh))) {
                        fresh = restore();
                    }
                    if (form == Form.ALONE && invalid) {
                        unreached.replace(command.name(), request + ": " + reply.text());
                        break;
                    }
                    unreached.remove(command.name());
                    if (form == Form.ALONE && !chosen) {
                        break;
                    }
                }
            }
        }
        System.out.printf("%s: %d requests, %d refused, %.1f s%n", value, requests, refusals, (System.nanoTime() - begunNanos) / 1e9);
    }

    /** Some requests, such as SRANDMEMBER with repetitions, fit in none of these limits. */
    private void raiseUntilAccepted(LargeValue value, Form form, String request) throws IOException {
        long freeBytes = FREE_BYTES;
        Frame reply;
        do {
            freeBytes += RAISE_BYTES;
            reply = check(value, form, request, freeBytes);
        } while (isRefusal(reply) && freeBytes < RAISED_BYTES_MAX);
        if (form == Form.ALONE && request.startsWith("MIGRATE") && !other.ask("INFO", "keyspace").text().contains("keys=1")) {
            violated(value + ": MIGRATE has not moved the key: " + reply.text());
        }
    }

    /** No command adds much to a record, so the script fits unless it leaves the copies expanded. */
    private void checkOnCopies(LargeValue value, Command<?> command, String request) throws IOException {
        // The offsets of all bits are 5 MB of Lua values, for which a script may be refused without any compression.
        String withShortReply = request.replaceFirst("^(BITRANGEINTARRAY .*) -1$", "$1 9999");
        Frame reply = check(value, Form.SCRIPT_ON_COPIES, value.copies() + " " + withShortReply, FREE_BYTES);
        if (isRefusal(reply)) {
            violated(value + ", " + request + ": refused for the copies: " + reply.text());
        }
        if (command.is(CommandFlag.WRITE)) {
            restoreCopies(value);
        }
    }

    private void restoreCopies(LargeValue value) {
        if (value.isRecord()) {
            node.limit(LimitedNode.WIDE_BYTES);
            assertThat(node.client().cli("EVAL", RESTORE_COPIES, "3", ORIGINAL, KEY, TARGET, Integer.toString(value.copies())))
                    .isEqualTo("(nil)");
        }
    }

    private void violated(String rule) {
        // at once, because the node may not survive
        System.out.println(rule);
        violations.add(rule);
    }

    private Frame check(LargeValue value, Form form, String request, long freeBytes) throws IOException {
        String what = "%s, %s, %d MB free, %.200s: ".formatted(value, form, freeBytes >> 20, request);
        String before = state();
        other.ask("FLUSHALL");
        node.leaveFree(freeBytes);
        LimitedNode.Peak peak = node.new Peak();
        Frame reply;
        try {
            reply = send(form, request.replace(LargeValue.PORT, Integer.toString(otherPort)));
        } catch (RuntimeException | AssertionError closed) {
            violated(what + "the reply is lost: " + closed);
            node.reconnect();
            reply = new Frame.Null('_');
        }
        long excessBytes = peak.end();
        if (excessBytes > 0) {
            violated(what + "the process has exceeded its limit by " + excessBytes + " bytes. It has spilled "
                    + node.spilledBytes() + " bytes so far, and replied "
                    + (reply.isError() ? reply.text() : "without an error"));
        }
        // The one exception: the reply becomes Lua values, or the result new data, that are larger than the whole reserve.
        if (isRefusal(reply) && !state().equals(before)
                && !(form == Form.SCRIPT_AFTER_WRITE && node.client().cli("PROBLEMS").contains("after its first write"))) {
            violated(what + "refused after a change from " + before + " to " + state() + ": " + reply.text());
        }
        return reply;
    }

    /** Returns the reply of the request, or the error of its unit. */
    private Frame send(Form form, String request) {
        return switch (form) {
            case ALONE -> ask(request);
            case SCRIPT -> ask("EVAL return({redis.call(unpack(ARGV)),redis.call('INCR','{k}writes')})[1] 0 " + request);
            case SCRIPT_AFTER_WRITE -> ask("EVAL redis.call('INCR','{k}writes');return(redis.call(unpack(ARGV))) 0 " + request);
            case SCRIPT_ON_COPIES -> node.client()
                    .ask(Stream.concat(Stream.of("EVAL", ON_COPIES, "0"), Stream.of(request.split(" ", -1))).toArray(String[]::new));
            case TRANSACTION -> {
                Stream.of("MULTI", "INCR {k}writes", request).forEach(this::ask);
                Frame replies = ask("EXEC");
                yield replies.isError() ? replies : replies.items().getLast();
            }
        };
    }

    private static boolean isRefusal(Frame reply) {
        return reply.isError() && reply.text().matches(".*(OOM|EXECABORT|memory-limit|not enough memory).*");
    }

    private void create(LargeValue value) {
        node.limit(LimitedNode.WIDE_BYTES);
        ask("KEYS *").items().forEach(key -> ask("DEL " + key.text()));
        value.creation(ORIGINAL, compresses(), LargeValue.BYTES).gather(Gatherers.windowFixed(100)).forEach(batch -> {
            batch.forEach(node.client()::request);
            batch.forEach(request -> assertThat(node.client().frame()).as(request[0]).isNotInstanceOf(Frame.ErrorFrame.class));
        });
    }

    /** Copies the original value again, and waits until the old one is freed. Returns the {@link #shape}. */
    private String restore() {
        node.limit(LimitedNode.WIDE_BYTES);
        Stream.of("SELECT 1", "DEL " + KEY + " " + TARGET, "SELECT 0", "DEL " + KEY + " " + TARGET).forEach(this::ask);
        await().pollInSameThread().pollInterval(Duration.ofMillis(2)).until(() -> node.info("memory", "lazyfree_pending_objects") == 0);
        ask("COPY " + ORIGINAL + " " + KEY);
        return shape();
    }

    /** Changes if the value is no longer the large one. */
    private String shape() {
        ask("DEL " + TARGET);
        if (compresses()) {
            return ask("TYPE " + KEY).text() + Long.numberOfLeadingZeros(length());
        }
        return ask("MEMORY USAGE " + KEY) instanceof Frame.IntegerFrame(long bytes) ? ask("TYPE " + KEY).text() + (bytes >> 23) : "";
    }

    /** Then the memory usage of a value also changes in the background. */
    private boolean compresses() {
        return node.info("memory", "compression_enabled") == 1;
    }

    private long length() {
        return Stream.of("LLEN", "XLEN").map(command -> ask(command + " " + KEY))
                .mapToLong(reply -> reply instanceof Frame.IntegerFrame(long length) ? length : 0).sum();
    }

    private String state() {
        // a new dictionary counts as a change. The replication offset also advances when the record of an earlier pop ends
        String ofValue = compresses() ? length() + node.client().cli("XPENDING", KEY, "1") + ask("PEXPIRETIME " + KEY)
                : ask("MEMORY USAGE " + KEY) + " " + node.info("persistence", "rdb_changes_since_last_save");
        return ofValue + " " + ask("DBSIZE") + node.client().cli("GET", "{k}writes");
    }

    private Frame ask(String request) {
        return node.ask(request);
    }
}
