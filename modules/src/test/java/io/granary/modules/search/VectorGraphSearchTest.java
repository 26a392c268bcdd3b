package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Indexes;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.transcript.InProcess;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Searches in a field with HNSW, beside exact ones in a field with FLAT. */
class VectorGraphSearchTest {

    private static final int HIDDEN = 16;
    private static final int DIMENSION = 48;
    private static final int DOCUMENTS = 4500;
    private static final int SEARCHES = 15;
    private static final long NOW_MS = 1_000_000;

    private final InProcess server = WithModules.server(false, NOW_MS);
    private final Random random = new Random(5);
    private final float[][] matrix = new float[DIMENSION][];

    @AfterEach
    void close() {
        server.close();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private Frame ask(Object... words) {
        List<byte[]> request = new ArrayList<>();
        for (Object word : words) {
            request.add(word instanceof byte[] raw ? raw : bytes(word.toString()));
        }
        Frame reply = server.ask(request);
        assertThat(reply.isError()).as("%s", reply).isFalse();
        return reply;
    }

    private float[] hidden() {
        float[] values = new float[HIDDEN];
        for (int i = 0; i < HIDDEN; i++) {
            values[i] = (float) random.nextGaussian();
        }
        return values;
    }

    /** A vector whose components follow from a few hidden ones. */
    private byte[] vector() {
        float[] hidden = hidden();
        ByteBuffer bytes = ByteBuffer.allocate(DIMENSION * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (float[] row : matrix) {
            float sum = 0;
            for (int i = 0; i < HIDDEN; i++) {
                sum += row[i] * hidden[i];
            }
            bytes.putFloat(sum);
        }
        return bytes.array();
    }

    private void create(String metric) {
        for (int i = 0; i < DIMENSION; i++) {
            matrix[i] = hidden();
        }
        for (String algorithm : List.of("HNSW", "FLAT")) {
            server.ask("FT.CREATE " + algorithm + " PREFIX 1 d: SCHEMA t TAG n NUMERIC v VECTOR " + algorithm
                    + " 6 TYPE FLOAT32 DIM " + DIMENSION + " DISTANCE_METRIC " + metric);
        }
    }

    private void write(int key) {
        ask("HSET", "d:" + key, "v", vector(), "t", tags(key), "n", key);
    }

    private static String tags(int key) {
        return key % 100 == 0 ? "rare,half" : key % 2 == 0 ? "half" : "other";
    }

    private Indexes indexes() {
        Indexes indexes = Indexes.of(server.keyspace(), server.keyspace().store(0, 0), NOW_MS);
        assertThat(indexes).isNotNull();
        return indexes;
    }

    private void build() {
        Indexes indexes = indexes();
        while (indexes.catchUp() || indexes.tidy()) {
            // until all links are there
        }
    }

    private List<String> search(String index, String filter, int count, byte[] vector) {
        List<Frame> reply = ask("FT.SEARCH", index, filter + "=>[KNN " + count + " @v $v]", "PARAMS", "2", "v", vector, "LIMIT", "0", count,
                "NOCONTENT", "DIALECT", "2").items();
        return reply.stream().skip(1).map(Frame::text).toList();
    }

    private double recall(String filter, int count) {
        int found = 0;
        int wanted = 0;
        for (int i = 0; i < SEARCHES; i++) {
            byte[] vector = vector();
            List<String> truth = search("FLAT", filter, count, vector);
            List<String> results = search("HNSW", filter, count, vector);
            assertThat(results).as("results for %s", filter).hasSameSizeAs(truth).doesNotHaveDuplicates();
            wanted += truth.size();
            found += (int) results.stream().filter(truth::contains).count();
        }
        return (double) found / wanted;
    }

    private void check(String when) {
        for (String filter : List.of("*", "@t:{half}", "@t:{rare}", "@n:[0 3000]")) {
            assertThat(recall(filter, 10)).as("recall of %s %s", filter, when).isGreaterThan(0.97);
        }
        assertThat(recall("@t:{half}", 1000)).as("recall of 1000 results %s", when).isGreaterThan(0.97);
    }

    @Test
    void theNearestVectorOfADocumentCounts() {
        server.ask("FT.CREATE i ON JSON SCHEMA $.v[*] AS v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2");
        server.ask("JSON.SET a $ {\"v\":[[0,0],[5,5],[9,9]]}");
        server.ask("JSON.SET b $ {\"v\":[[3,3]]}");
        server.ask("JSON.SET c $ {\"v\":[]}");
        byte[] vector = ByteBuffer.allocate(2 * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN).putFloat(5).putFloat(4).array();
        Frame found = ask("FT.SEARCH", "i", "*=>[KNN 9 @v $v AS d]", "PARAMS", "2", "v", vector, "RETURN", "1", "d", "DIALECT", "2");
        assertThat(found.items().stream().map(CliText::of)).containsExactly(
                "(integer) 2", "\"a\"", "1) \"d\"\n2) \"1\"", "\"b\"", "1) \"d\"\n2) \"5\"");
        server.ask("JSON.DEL a $.v[1]");
        found = ask("FT.SEARCH", "i", "@v:[VECTOR_RANGE 41 $v]", "PARAMS", "2", "v", vector, "NOCONTENT", "DIALECT", "2");
        assertThat(found.items().stream().map(Frame::text)).containsExactlyInAnyOrder("2", "a", "b");
        found = ask("FT.SEARCH", "i", "@v:[VECTOR_RANGE 40 $v]", "PARAMS", "2", "v", vector, "NOCONTENT", "DIALECT", "2");
        assertThat(found.items().stream().map(Frame::text)).containsExactly("1", "b");
    }

    @Test
    @Tag("system")
    void theGraphFindsWhatAnExactSearchFinds() {
        compareWhileKeysChange("COSINE");
    }

    @ParameterizedTest
    @ValueSource(strings = {"L2", "IP"})
    @Tag("soak")
    void theGraphAlsoFindsItWithOtherMetrics(String metric) {
        compareWhileKeysChange(metric);
    }

    private void compareWhileKeysChange(String metric) {
        create(metric);
        for (int i = 0; i < DOCUMENTS; i++) {
            write(i);
        }
        check("before the graph is built");
        build();
        check("with the graph");
        for (int i = 0; i < DOCUMENTS; i += 3) {
            write(i);
        }
        for (int i = 1; i < DOCUMENTS; i += 3) {
            ask("DEL", "d:" + i);
        }
        check("before changes have reached the graph");
        build();
        check("after changes");
        for (int i = 0; i < DOCUMENTS; i++) {
            if (i % 10 % 3 == 0) {
                ask("DEL", "d:" + i);
            } else if (i % 3 != 1) {
                ask("HSET", "d:" + i, "t", tags(i) + ",changed");
            }
        }
        build();
        Index index = indexes().find("HNSW");
        assertThat(index).isNotNull();
        assertThat(index.end()).as("documents since the index was replaced").isLessThan(DOCUMENTS / 2);
        check("after an index that had lost most of its documents was replaced");
        write(1);
        ask("DEL", "d:0");
        check("after later changes");
        ask("FLUSHALL");
        while (server.keyspace().reclaim()) {
            // frees the memory of the keys
        }
        assertThat(server.keyspace().usedMemory()).as("bytes without any key").isZero();
    }
}
