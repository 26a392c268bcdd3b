package io.granary.node.limits;

import static io.granary.node.limits.LargeValue.KEY;
import static io.granary.node.limits.LargeValue.TARGET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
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
 * memory of a real process: alone, in a transaction, and in a script. The resident size that Linux reports stays within the limit, and a
 * refused request changes nothing. At the end, the process is killed, and must load the same data within the same limit.
 *
 * <p>{@code -Dgranary.values=LIST,SET} chooses the values.
 */
class FullNodeCommandsTest {

    /** Four steps of the budget, of which two are the reserve. With less, the node would refuse all writes. */
    private static final long FREE_BYTES = 32L << 20;
    private static final String ORIGINAL = "original";
    /** These commands need a payload, a number, a missing key or other state. Their requests run, but may all get an error. */
    private static final String WITHOUT_REQUEST = "RESTORE.*|.*LOAD(CHUNK|VALUE|PARTS)|HIMPORT SET|HSETC|BITCONVERT|BITROAROP|H?INCR.*"
            + "|DECR.*|LCS|OBJECT FREQ|SOURCE REFRESH|VADD|.*(CREATE|RESERVE)|CMS.INIT.*|FT.(?!SEARCH|AGGREGATE).*";

    private enum Form { ALONE, TRANSACTION, SCRIPT, SCRIPT_AFTER_WRITE }

    @TempDir
    private Path directory;
    private SmallHeapNode node;
    private Connection client;
    private Path process;
    private long limitBytes;
    private final List<String> violations = new ArrayList<>();
    /** For each command without a valid request so far: its latest error. */
    private final Map<String, String> unreached = new TreeMap<>();

    @Test
    @Tag("system")
    void commandsOfQueuesStayWithinTheLimitAndARefusalChangesNothing() throws IOException {
        run(Stream.of(System.getProperty("granary.values", "LONG_FIELD,LONG_ENTRY,LIST").split(",", -1)).map(LargeValue::valueOf).toList());
    }

    @Test
    @Tag("soak")
    void allCommandsStayWithinTheLimitAndARefusalChangesNothing() throws IOException {
        run(List.of(LargeValue.values()));
    }

    private void run(List<LargeValue> values) throws IOException {
        List<? extends Command<?>> commands = dataCommands();
        assertThat(commands).allMatch(command -> Stream.of(LargeValue.values()).anyMatch(value -> value.isFor(command)), "has a value");
        commands.stream().filter(command -> values.stream().anyMatch(value -> value.isFor(command)))
                .filter(command -> !command.name().matches(WITHOUT_REQUEST)).forEach(command -> unreached.put(command.name(), ""));
        start();
        try {
            for (LargeValue value : values) {
                run(value, commands.stream().filter(value::isFor).toList());
            }
            assertThat(violations).isEmpty();
            restart();
        } finally {
            client.close();
            node.close();
        }
        assertThat(unreached).as("commands that need arguments in LargeValue").isEmpty();
    }

    /** MIGRATE would connect to another server. */
    private static List<? extends Command<?>> dataCommands() {
        Set<Group> withoutValues = Set.of(Group.SCRIPTING, Group.PUBSUB, Group.TRANSACTIONS, Group.CLUSTER);
        try (TestNode embedded = TestNode.start()) {
            return embedded.node().table().all().stream()
                    .filter(command -> command.hasBody() && !withoutValues.contains(command.group()) && !command.name().equals("MIGRATE"))
                    .filter(command -> command.is(CommandFlag.READONLY) || command.firstKey() > 0 || command.movableKeys())
                    .sorted(Comparator.comparing(command -> command.name().equals("FT.DROPINDEX"))).toList();
        }
    }

    private void start() throws IOException {
        node = new SmallHeapNode(directory, "--appendonly", "yes", "--appendfsync", "no", "--auto-aof-rewrite-percentage", "0",
                "--enable-debug-command", "local", "--rdbcompression", "no", "--memory-limit", Long.toString(limitBytes));
        node.awaitStart();
        client = node.connect().timeoutMs(120_000);
        await().until(() -> info("persistence", "loading") == 0);
        process = Path.of("/proc/" + info("server", "process_id"));
    }

    private void restart() throws IOException {
        // the history in the file was written under many limits
        ask("BGREWRITEAOF");
        await().until(() -> info("persistence", "aof_rewrite_in_progress") == 0);
        limit();
        String digest = ask("DEBUG DIGEST").text();
        client.close();
        node.close();
        start();
        assertThat(peakBytes()).isLessThan(limitBytes);
        assertThat(ask("DEBUG DIGEST").text()).isEqualTo(digest);
    }

    private void run(LargeValue value, List<? extends Command<?>> commands) throws IOException {
        long begunNanos = System.nanoTime();
        create(value);
        String fresh = restore();
        int requests = 0;
        int refusals = 0;
        for (Command<?> command : commands) {
            Set<Boolean> outcomes = new HashSet<>();
            // the shape does not show a lost group, delivery or vector
            if (command.group() == Group.STREAM || command.group() == Group.VECTOR_SET) {
                fresh = restore();
            }
            for (String request : value.requests(command)) {
                for (Form form : Form.values()) {
                    Frame reply = check(value, form, request);
                    requests++;
                    refusals += isRefusal(reply) ? 1 : 0;
                    if (command.is(CommandFlag.WRITE) && !shape().equals(fresh)) {
                        fresh = restore();
                    }
                    if (form == Form.ALONE && reply.isError() && !isRefusal(reply)) {
                        unreached.replace(command.name(), request + ": " + reply.text());
                        break;
                    }
                    unreached.remove(command.name());
                    // of each command, one accepted and one refused request run in all forms
                    if (form == Form.ALONE && !outcomes.add(isRefusal(reply))) {
                        break;
                    }
                }
            }
        }
        System.out.printf("%s: %d requests, %d refused, %.1f s%n", value, requests, refusals, (System.nanoTime() - begunNanos) / 1e9);
    }

    private void limit() throws IOException {
        long bytes = statusBytes("RssAnon") + FREE_BYTES;
        limitBytes = bytes + Math.min(statusBytes("RssFile"), bytes / 7);
        client.configure("memory-limit", Long.toString(limitBytes));
    }

    private Frame check(LargeValue value, Form form, String request) throws IOException {
        String what = value + ", " + form + ", " + request + ": ";
        String before = state();
        limit();
        // resets VmHWM
        Files.writeString(process.resolve("clear_refs"), "5");
        Frame reply;
        try {
            reply = send(form, request);
        } catch (RuntimeException | AssertionError closed) {
            violations.add(what + "the reply is lost: " + closed);
            client.close();
            client = node.connect();
            reply = new Frame.Null('_');
        }
        long excessBytes = peakBytes() - limitBytes;
        if (excessBytes > 0) {
            violations.add(what + "the process has exceeded its limit by " + excessBytes + " bytes");
        }
        boolean unpredictable = form == Form.SCRIPT_AFTER_WRITE || (form == Form.TRANSACTION && value == LargeValue.DOCUMENTS);
        if (isRefusal(reply) && !state().equals(before)
                && !(unpredictable && client.cli("PROBLEMS").contains("after its first write"))) {
            violations.add(what + "refused after a change from " + before + " to " + state() + ": " + reply.text());
        }
        return reply;
    }

    /** Returns the reply of the request, or the error of its unit. */
    private Frame send(Form form, String request) {
        return switch (form) {
            case ALONE -> ask(request);
            case SCRIPT -> ask("EVAL return({redis.call(unpack(ARGV)),redis.call('INCR','writes')})[1] 0 " + request);
            case SCRIPT_AFTER_WRITE -> ask("EVAL redis.call('INCR','writes');return(redis.call(unpack(ARGV))) 0 " + request);
            case TRANSACTION -> {
                Stream.of("MULTI", "INCR writes", request).forEach(this::ask);
                Frame replies = ask("EXEC");
                yield replies.isError() ? replies : replies.items().getLast();
            }
        };
    }

    private static boolean isRefusal(Frame reply) {
        return reply.isError() && reply.text().matches(".*(OOM|EXECABORT|memory-limit|not enough memory).*");
    }

    private void create(LargeValue value) {
        client.configure("memory-limit", "2gb");
        ask("KEYS *").items().forEach(key -> ask("DEL " + key.text()));
        value.creation(ORIGINAL).gather(Gatherers.windowFixed(100)).forEach(batch -> {
            batch.forEach(client::request);
            batch.forEach(request -> assertThat(client.frame()).as(request[0]).isNotInstanceOf(Frame.ErrorFrame.class));
        });
    }

    /** Copies the original value again, and waits until the old one is freed. Returns the {@link #shape}. */
    private String restore() {
        client.configure("memory-limit", "2gb");
        Stream.of("SELECT 1", "DEL " + KEY + " " + TARGET, "SELECT 0", "DEL " + KEY + " " + TARGET).forEach(this::ask);
        await().pollInSameThread().pollInterval(Duration.ofMillis(2)).until(() -> info("memory", "lazyfree_pending_objects") == 0);
        ask("COPY " + ORIGINAL + " " + KEY);
        return shape();
    }

    /** Changes if the value is no longer the large one. */
    private String shape() {
        ask("DEL " + TARGET);
        return ask("MEMORY USAGE " + KEY) instanceof Frame.IntegerFrame(long bytes) ? ask("TYPE " + KEY).text() + (bytes >> 23) : "";
    }

    private String state() {
        return ask("MEMORY USAGE " + KEY) + " " + ask("DBSIZE") + client.cli("GET", "writes") + info("replication", "master_repl_offset");
    }

    /** Linux can drop the pages of program files, so they count only up to an eighth of the limit. */
    private long peakBytes() throws IOException {
        return statusBytes("VmHWM") - Math.max(0, statusBytes("RssFile") - limitBytes / 8);
    }

    private long statusBytes(String field) throws IOException {
        return Files.readAllLines(process.resolve("status")).stream().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10).findFirst().orElseThrow();
    }

    private long info(String section, String field) {
        return ask("INFO " + section).text().lines().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1))).findFirst().orElseThrow();
    }

    private Frame ask(String request) {
        return client.ask(request.split(" ", -1));
    }
}
