package io.granary.modules.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.modules.WithModules;
import io.granary.modules.json.document.FormCheck;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Random changes of random documents have the result that the same change has on a tree of Jackson's. */
@Tag("seeded")
@Tag("system")
class JsonDifferentialTest {

    private static final int CHANGES = 250;

    private final ObjectMapper mapper = new ObjectMapper();

    /** @param textMax how long strings may be. With long ones, documents grow beyond the size of a record, and shrink again */
    @ParameterizedTest
    @ValueSource(ints = {10, 100, 3000})
    void everyChangeIsThatOfATree(int textMax) throws Exception {
        int large = 0;
        for (long seed : Seeds.of(3, 100)) {
            try (InProcess server = WithModules.server(false, 0)) {
                large += run(server, seed, textMax);
            }
        }
        assertThat(large > 0 || textMax < 1000).as("there were large documents").isTrue();
    }

    @Test
    void stringsAndNamesMaySpanLeaves() throws Exception {
        String text = "ä\"\n€x".repeat(20_000);
        String quoted = mapper.writeValueAsString(text);
        try (InProcess server = WithModules.server(false, 0)) {
            ask(server, "JSON.SET", "k", "$", mapper.writeValueAsString(new String[][] {
                {text, text, "same"}, {text + "b", text + "a", "above"}, {text, text + "a", "below"}}));
            assertThat(show(ask(server, "JSON.RESP", "k", "$[?(@[0]==@[1])][2]"))).isEqualTo("[same]");
            assertThat(show(ask(server, "JSON.RESP", "k", "$[?(@[0]>@[1])][2]"))).isEqualTo("[above]");
            assertThat(show(ask(server, "JSON.RESP", "k", "$[?(@[0]<@[1])][2]"))).isEqualTo("[below]");

            ask(server, "JSON.SET", "k", "$", "{" + quoted + ":1}");
            ask(server, "JSON.MERGE", "k", "$", "{" + quoted + ":" + quoted + "}");
            assertThat(show(ask(server, "JSON.GET", "k"))).isEqualTo("{" + quoted + ":" + quoted + "}");
            assertThat(show(ask(server, "JSON.OBJKEYS", "k"))).isEqualTo("[" + text + "]");
        }
    }

    /** Reads in long arrays begin at the bookmark of the document, which each kind of change must leave valid. */
    @Test
    void theElementsOfLongArraysAreFoundAfterEachChange() throws Exception {
        for (long seed : Seeds.of(2, 50)) {
            Random random = new Random(seed);
            List<List<String>> arrays = Stream.<List<String>>generate(
                    () -> new ArrayList<>(Collections.nCopies(700, "[1,\"element\"]"))).limit(2).toList();
            try (InProcess server = WithModules.server(false, 0)) {
                ask(server, "JSON.SET", "k", "$", arrays.toString());
                for (int step = 0; step < 600; step++) {
                    int which = random.nextInt(10) == 0 ? 0 : 1;
                    List<String> array = arrays.get(which);
                    String path = "$[" + which + "]";
                    change(server, path, array, nearEnd(random, array), random);
                    int index = nearEnd(random, array);
                    assertThat(show(ask(server, "JSON.GET", "k", path + "[" + index + "]"))).as("seed %d, step %d", seed, step)
                            .isEqualTo("[" + array.get(index) + "]");
                }
                assertThat(show(ask(server, "JSON.GET", "k"))).isEqualTo(arrays.toString().replace(" ", ""));
            }
        }
    }

    /** Most indexes are the last one, or close to the bookmark that a read of the last one has left. */
    private static int nearEnd(Random random, List<String> array) {
        return array.size() - 1 - List.of(0, 63 + random.nextInt(4), random.nextInt(array.size())).get(random.nextInt(3));
    }

    private static void change(InProcess server, String path, List<String> array, int index, Random random) {
        String value = "[" + random.nextInt(100_000) + "]";
        switch (random.nextInt(4)) {
            case 0 -> {
                ask(server, "JSON.ARRINSERT", "k", path, Integer.toString(index + 1), value);
                array.add(index + 1, value);
            }
            case 1 -> {
                ask(server, "JSON.ARRPOP", "k", path, Integer.toString(index));
                array.remove(index);
            }
            case 2 -> {
                ask(server, "JSON.SET", "k", path + "[" + index + "]", value);
                array.set(index, value);
            }
            default -> {
                ask(server, "JSON.ARRAPPEND", "k", path + "[" + index + "]", "7");
                array.set(index, array.get(index).replace("]", ",7]"));
            }
        }
    }

    /** Returns after how many changes the document was a large one. */
    private int run(InProcess server, long seed, int textMax) throws Exception {
        Random random = new Random(seed);
        JsonTree tree = new JsonTree(random, textMax);
        ask(server, "JSON.SET", "k", "$", tree.toString());
        int large = 0;
        for (int i = 0; i < CHANGES; i++) {
            JsonTree.Change change = tree.change();
            String expected = change.reply();
            String what = "seed " + seed + ", change " + i + ": " + String.join(" ", change.request());
            String reply = show(ask(server, change.request().toArray(String[]::new)));
            assertThat(reply).as(what).isEqualTo(expected);
            JsonNode found = mapper.readTree(ask(server, "JSON.GET", "k").text().getBytes(StandardCharsets.ISO_8859_1));
            assertThat(found).as(what).isEqualTo(tree.root());
            SlotStore store = server.keyspace().store(0, 0);
            long record = store.find("k".getBytes(StandardCharsets.UTF_8));
            assertThat(FormCheck.isValid(JsonValue.document(store, record, store.newTrees()))).as(what).isTrue();
            large += store.isLarge(record) ? 1 : 0;
        }
        return large;
    }

    private static Frame ask(InProcess server, String... request) {
        return server.ask(Stream.of(request).map(word -> word.getBytes(StandardCharsets.UTF_8)).toList());
    }

    private static String show(Frame reply) {
        return switch (reply) {
            case Frame.Null _ -> "null";
            case Frame.Array array -> array.items().stream().map(JsonDifferentialTest::show).toList().toString();
            default -> new String(reply.text().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        };
    }
}
