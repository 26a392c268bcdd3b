package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.memory.Heap;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each command of a table runs out of memory after its first allocation, after its second one, and so on until it succeeds. The requests
 * that it replicates give a replica the same data each time.
 */
@Tag("system")
@Tag("seeded")
class PartOfCommandTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final int CELLS_MAX = 1_000;
    private static final int FEW = 8;
    private static final int LARGEST_CELL = 1 << 15;

    /** In the table, {500: e# 1} stands for "e0 1 e1 1" and so on, with 500 numbers. */
    private static final Pattern REPEATED = Pattern.compile("\\{(\\d+): ([^}]*)}");

    private static final Pattern REPEATED_DATA = Pattern.compile("data (\\d+) times: (.*)");

    private static String expand(String request) {
        return REPEATED.matcher(request).replaceAll(match -> Matcher.quoteReplacement(IntStream.range(0, Integer.parseInt(match.group(1)))
                .mapToObj(i -> match.group(2).replace("#", Integer.toString(i))).collect(Collectors.joining(" "))));
    }

    /**
     * A command of the table.
     *
     * @param data the requests that create the data
     * @param questions what replicas must also answer as the primary does, because the digest lacks it
     * @param accepted whether the command succeeds with any memory, perhaps with a smaller effect
     * @param first a change during a snapshot, while there is memory. Later changes then have to copy what belongs to the snapshot.
     * @param level the feature level of the replica
     */
    private record Row(List<String> data, List<String> questions, boolean accepted, String first, FeatureLevel level, String command) {
        @Override
        public String toString() {
            return command + " after " + data.getFirst().substring(0, Math.min(20, data.getFirst().length()));
        }
    }

    private static List<String> lines() throws IOException {
        try (InputStream file = PartOfCommandTest.class.getResourceAsStream("/parts-of-commands.txt")) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }

    private static List<Row> table() throws IOException {
        List<Row> rows = new ArrayList<>();
        List<String> data = new ArrayList<>();
        List<String> questions = new ArrayList<>();
        String first = "";
        FeatureLevel level = FeatureLevel.LATEST;
        for (String line : lines()) {
            Matcher times = REPEATED_DATA.matcher(line);
            if (line.isEmpty()) {
                data.clear();
                questions.clear();
                level = FeatureLevel.LATEST;
            } else if (line.startsWith("data: ")) {
                data.add(expand(line.substring("data: ".length())));
            } else if (times.matches()) {
                for (int i = 1; i <= Integer.parseInt(times.group(1)); i++) {
                    data.add(expand(times.group(2).replace("#", Integer.toString(i))));
                }
            } else if (line.startsWith("compare: ")) {
                questions.add(expand(line.substring("compare: ".length())));
            } else if (line.startsWith("first: ")) {
                first = line.substring("first: ".length());
            } else if (line.startsWith("level: ")) {
                level = FeatureLevel.valueOf(line.substring("level: ".length()));
            } else if (!line.startsWith("%")) {
                boolean accepted = line.startsWith("accepted: ");
                rows.add(new Row(List.copyOf(data), List.copyOf(questions), accepted, first, level, line.replaceFirst("^accepted: ", "")));
            }
        }
        return rows;
    }

    @ParameterizedTest
    @MethodSource("table")
    void replicasHaveTheDataOfThePrimary(Row row) {
        assertThat(refusals(row, false) + refusals(row, true)).as("refusals").matches(refusals -> refusals > 0 != row.accepted());
    }

    /** Runs the command with more and more memory until it succeeds. Returns how often it was refused. */
    private static int refusals(Row row, boolean duringSnapshot) {
        int refused = 0;
        // only what a snapshot owns is copied into large cells after small ones
        for (int largest = 1 << 5; duringSnapshot && largest < LARGEST_CELL; largest *= Tier.size(64, 8)) {
            refused += isRefused(row, duringSnapshot, FEW, largest) ? 1 : 0;
        }
        int cells = 0;
        while (isRefused(row, duringSnapshot, cells, LARGEST_CELL)) {
            cells += 1 + Tier.size(3, 1) * cells;
            assertThat(cells).isLessThan(CELLS_MAX);
        }
        return refused + cells;
    }

    /** Runs the command on new servers while this many cells of each size are free, up to the largest size. */
    private static boolean isRefused(Row row, boolean duringSnapshot, int cells, int largest) {
        try (InProcess primary = WithModules.server(false, NOW_MS); InProcess replica = WithModules.server(false, NOW_MS)) {
            replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
            for (String each : row.data()) {
                primary.prepare(each);
                replica.prepare(each);
            }
            primary.record();
            primary.replicaLevel(row.level());
            Frame reply = askWithLittleMemory(primary, row, duringSnapshot, cells, largest);
            List<List<String>> effects = primary.effects();
            for (List<String> effect : effects) {
                replica.ask(effect.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList());
            }
            String state = "%s, during a snapshot: %s, with %d cells up to %d bytes: %s, replicated %s".formatted(row.command(),
                    duringSnapshot, cells, largest, reply, effects.stream().map(PartOfCommandTest::shortened).toList());
            assertThat(replica.digests(0)).as(state).isEqualTo(primary.digests(0));
            for (String question : row.questions()) {
                assertThat(replica.ask(question)).as(state).isEqualTo(primary.ask(question));
            }
            assertThat(!reply.isError() || reply.text().startsWith("OOM")).as(state).isTrue();
            return reply.isError();
        }
    }

    private static String shortened(List<String> request) {
        return request.size() + " arguments: " + String.join(" ", request.subList(0, Math.min(6, request.size())));
    }

    private static Frame askWithLittleMemory(InProcess server, Row row, boolean duringSnapshot, int cells, int largest) {
        SnapshotWalk snapshot = server.keyspace().snapshot(SlotSet.ALL, (_, _, _, _) -> { });
        if (duringSnapshot) {
            snapshot.begin(() -> { });
            assertThat(server.ask(row.first()).isError()).isFalse();
        }
        Heap heap = server.keyspace().store(0, 0).heap();
        List<Long> room = new ArrayList<>();
        for (long bytes = largest; bytes >= Long.BYTES; bytes = Ballast.smaller(bytes)) {
            for (int i = 0; i < cells; i++) {
                room.add(heap.allocate(bytes));
            }
        }
        List<Long> ballast = Ballast.takeAll(heap);
        room.forEach(heap::free);
        Frame reply = server.ask(expand(row.command()));
        ballast.forEach(heap::free);
        if (duringSnapshot) {
            snapshot.abort();
        }
        return reply;
    }
}
