package io.granary.modules.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.modules.vector.graph.ExactSearch;
import io.granary.modules.vector.graph.GraphSearch;
import io.granary.modules.vector.graph.VectorGraph;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.tree.ElementTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A search with TRUTH, while the vector set changes between its steps. */
@Tag("system")
class ExactSearchTest {

    private static final int FAR = 20_000;
    private static final int NEAR = 15;
    private static final int WANTED = 10;

    private final InProcess server = WithModules.server(false, 0);
    private final Trees trees = server.keyspace().newTrees();

    /** The elements that will be removed get the lowest numbers, and those nearest to (1, 0) the highest ones. */
    @BeforeEach
    void fill() {
        for (int i = 0; i < NEAR; i++) {
            add("removed" + i, 500 + i);
        }
        for (int i = 0; i < FAR; i++) {
            add("far" + i, 1000 + i);
        }
        for (int i = NEAR - 1; i >= 0; i--) {
            add("near" + i, i);
        }
    }

    @AfterEach
    void close() {
        server.close();
    }

    private void add(String name, int distance) {
        assertThat(server.ask("VADD v VALUES 2 1000 " + distance + " " + name + " NOQUANT M 4 EF 4").isError()).isFalse();
    }

    private VectorGraph open() {
        SlotStore store = server.keyspace().store(0, 0);
        ElementTree tree = trees.elements();
        tree.open(store, store.head(store.find(SampleVectors.ascii("v"))));
        return new VectorGraph(tree);
    }

    static long[] seeds() {
        return Seeds.of(1, 8);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("seeded")
    void elementsThatStayAreFound(long seed) {
        Random random = new Random(seed);
        ExactSearch search = new ExactSearch(open(), new float[] {1, 0}, WANTED);
        int removed = 0;
        long[] found = search.step(open(), null);
        assertThat(found).as("the result of the first step").isNull();
        while (found == null) {
            if (search.mayPause() && removed < NEAR) {
                // the last element, which is one of the results, gets the number of the removed one
                assertThat(server.ask("VREM v removed" + removed++).text()).isEqualTo("1");
                add("far" + random.nextInt(FAR), 1000 + random.nextInt(FAR));
            }
            found = search.step(open(), null);
        }
        List<String> names = Arrays.stream(found).mapToObj(result -> name(GraphSearch.number(result))).toList();
        List<String> expected = server.ask("VSIM v VALUES 2 1 0 TRUTH COUNT " + WANTED).items().stream().map(Frame::text).toList();
        assertThat(names).as("seed %d", seed).isEqualTo(expected);
        assertThat(removed).isGreaterThan(1);
    }

    private String name(int number) {
        VectorGraph graph = open();
        byte[] name = new byte[graph.nameLength(number)];
        for (int i = 0; i < name.length; i++) {
            name[i] = graph.memory().get(ValueLayout.JAVA_BYTE, graph.nameOffset(number) + i);
        }
        return new String(name, StandardCharsets.US_ASCII);
    }
}
