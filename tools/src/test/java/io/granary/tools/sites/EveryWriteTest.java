package io.granary.tools.sites;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/**
 * Each write command passes a pair, and costs no new copy. The requests are those of the transcripts. They take turns to run alone, in a
 * transaction and in a script. The next request may hide what one has done, so each key is copied after each change.
 */
@Tag("system")
@SuppressWarnings("NullAway.Init") // each test calls sendAll
class EveryWriteTest extends TwoSites {

    private static final List<String> SOURCES = List.of("../slots/src/test/resources/transcripts",
            "../modules/src/test/resources/module-transcripts", "../node/src/test/resources/node-transcripts/dump.txt",
            "../node/src/test/resources/node-transcripts/hash-import.txt", "../node/src/test/resources/node-transcripts/functions.txt",
            "src/test/resources/io/granary/tools/sites/further-writes.txt");
    /** The second owner of the standby has this slot, so the steps leave the runner. */
    private static final int SLOT = 12_000;
    private static final String TAG = "{" + new SlotTags().of(SLOT) + "}";
    private static final int DATABASES = 16;
    private static final Set<String> PREPARATIONS = Set.of("select", "himport|prepare");
    private static final Set<String> REMOVALS = Set.of("flushall", "flushdb", "cluster|flushslot", "function|flush", "ft.dropindex");
    /** No client may send such a command. The log has it only as the effect of another one. */
    private static final String INTERNAL = "(?s)ERR (unknown command .*|.* is only for the replication stream)";

    private final Set<String> writes = new TreeSet<>();
    private final Set<String> covered = new TreeSet<>();
    private Connection active;
    private Connection standby;
    private int sent;
    private int compared;

    @Simulated
    void atThePortOfTheCluster() throws IOException {
        sendAll(false);
        assertThat(uncovered()).as("the commands that need a request in further-writes.txt").containsExactly("swapdb");
    }

    @Simulated
    @Tag("soak")
    void atTheStandalonePort() throws IOException {
        sendAll(true);
        assertThat(uncovered()).as("the commands that need a request in further-writes.txt").containsExactly("cluster|flushslot");
    }

    /** COMPRESSION SLOTS changes no value, and TRIMSLOTS none in a served slot, so a comparison of the data cannot show them. */
    private List<String> uncovered() {
        return writes.stream().filter(name -> !covered.contains(name) && !Set.of("compression|slots", "trimslots").contains(name)).toList();
    }

    private void sendAll(boolean standalone) throws IOException {
        // the limit refuses the huge values of some transcripts
        start(new Shape(1, 0), new Shape(2, 0), "--save", "", "--cluster-databases", Integer.toString(DATABASES), "--maxmemory", "40mb");
        line.delayMs(1);
        granary("follow", eu.address(), us.address(), "--standby");
        eu.reply(eu.runner().port(), "COMMAND").items().forEach(this::noteWrites);
        try (SimulatedServer target = new SimulatedServer(folder, List.of("--save", ""));
                Connection atEu = eu.connect(standalone ? eu.standalonePort(eu.runner()) : eu.runner().port());
                Connection atUs = us.connect(standalone ? us.standalonePort(us.runner()) : us.owner(SLOT).port())) {
            target.start();
            active = atEu;
            standby = atUs;
            for (Path file : files()) {
                Simulation.note("the requests of " + file);
                active.ask("SELECT", Integer.toString(sent % 3));
                Files.readAllLines(file).stream().filter(text -> text.startsWith("> "))
                        .map(text -> text.substring(2).replace("$target", "" + target.port()).replace("$slot", "" + SLOT))
                        .forEach(request -> send(CommandLine.split(request).stream().map(word -> new String(word, ISO_8859_1)).toList()));
                send(List.of("FLUSHALL"));
            }
            requireEqualData();
        }
        assertThat(compared).as("the keys that were compared").isGreaterThan(sent / 3);
    }

    private static List<Path> files() throws IOException {
        List<Path> files = new ArrayList<>();
        for (String source : SOURCES) {
            try (Stream<Path> found = Files.walk(Path.of(source))) {
                found.filter(Files::isRegularFile).sorted().forEach(files::add);
            }
        }
        return files;
    }

    /** Takes a row of COMMAND, which has the name, the flags at index 2, and the subcommands last. */
    private void noteWrites(Frame row) {
        if (row.items().get(2).items().stream().anyMatch(flag -> flag.text().equals("write"))) {
            writes.add(row.items().getFirst().text().toLowerCase(Locale.ROOT));
        }
        row.items().getLast().items().forEach(this::noteWrites);
    }

    private void send(List<String> request) {
        String first = request.getFirst().toLowerCase(Locale.ROOT);
        String name = writes.contains(first) || PREPARATIONS.contains(first) || request.size() == 1 ? first
                : first + "|" + request.get(1).toLowerCase(Locale.ROOT);
        if (PREPARATIONS.contains(name)) {
            ask(active, request);
        } else if (writes.contains(name)) {
            if (REMOVALS.contains(name)) {
                requireEqualData();
            }
            write(name, request);
        }
    }

    private void write(String name, List<String> request) {
        Frame found = ask(active, concat(List.of("COMMAND", "GETKEYS"), request));
        List<String> keys = found.isError() ? List.of() : found.items().stream().map(EveryWriteTest::bytes).toList();
        List<String> words = new ArrayList<>(request);
        keys.forEach(key -> words.set(1 + words.subList(1, words.size()).indexOf(key), TAG + key));
        long changes = changes();
        sent++;
        // a command runs alone until it has changed data. Few commands without keys may run in a script
        Frame reply = switch (keys.isEmpty() || !covered.contains(name) ? 0 : sent % 3) {
            case 1 -> active.askAll(Stream.of(List.of("MULTI"), words, List.of("EXEC")).map(EveryWriteTest::encode).toList()).getLast();
            case 2 -> ask(active, concat(List.of("EVAL", "return redis.call(unpack(ARGV))", "1", TAG), words));
            default -> ask(active, words);
        };
        boolean changed = changes() > changes;
        if (reply.isError() ? reply.text().matches(INTERNAL) : changed || keys.isEmpty()) {
            covered.add(name);
        }
        Simulation.note(sent + ": " + name + " " + keys + (reply.isError() ? " " + reply.text() : ""));
        if (changed) {
            keys.forEach(key -> ask(active, List.of("COPY", TAG + key, TAG + key + " after " + sent + " " + name)));
        }
    }

    private long changes() {
        return InfoText.parse(active.ask("INFO", "persistence").text()).number("rdb_changes_since_last_save");
    }

    private void requireEqualData() {
        String database = active.ask("CLIENT", "INFO").text().replaceFirst("(?s).* db=(\\d+) .*", "$1");
        soon(() -> assertThat(data(standby)).containsExactlyInAnyOrderEntriesOf(data(active)));
        compared += data(active).size();
        assertThat(eu.sum("stats", "sync_full")).as("the copies").isOne();
        active.ask("SELECT", database);
    }

    /** The functions, the indexes, and the keys of all databases with their digests and expiry times. */
    private static Map<String, String> data(Connection server) {
        Map<String, String> data = new TreeMap<>();
        server.ask("FUNCTION", "LIST", "WITHCODE").items().forEach(library -> data.put(library.items().get(1).text(),
                library.items().getLast().text()));
        server.ask("FT._LIST").items().forEach(index -> data.put("index " + index.text(), ""));
        String keyspace = server.ask("INFO", "keyspace").text();
        IntStream.range(0, DATABASES).filter(database -> keyspace.contains("db" + database + ":")).forEach(database -> {
            server.ask("SELECT", Integer.toString(database));
            List<String> keys = server.ask("KEYS", TAG + "*").items().stream().map(EveryWriteTest::bytes).toList();
            List<Frame> replies = server.askAll(keys.stream()
                    .flatMap(key -> Stream.of(List.of("DEBUG", "DIGEST-VALUE", key), List.of("PEXPIRETIME", key)))
                    .map(EveryWriteTest::encode).toList());
            IntStream.range(0, keys.size()).forEach(i -> data.put(database + " " + keys.get(i),
                    replies.get(2 * i).items().getFirst().text() + " " + CliText.of(replies.get(2 * i + 1))));
        });
        return data;
    }

    // ---- each character of a word is one byte ----

    private static Frame ask(Connection server, List<String> words) {
        return server.ask(encode(words));
    }

    private static List<byte[]> encode(List<String> words) {
        return words.stream().map(word -> word.getBytes(ISO_8859_1)).toList();
    }

    private static String bytes(Frame bulk) {
        return new String(((Frame.Bulk) bulk).bytes(), ISO_8859_1);
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
