package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.index.LinkWriter;
import io.granary.modules.search.vector.SavedLinks;
import io.granary.resp.Frame;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A server that restarts with the links of its vectors in a file. */
@Tag("system")
class SavedLinksTest {

    private static final int DIMENSION = 40;
    private static final int HIDDEN = 10;
    private static final int DOCUMENTS = 3000;
    private static final int CHANGED = 100;
    private static final int SEARCHES = 20;
    private static final int DAMAGES = 40;
    private static final String SCOPE = "0";
    /** Steps that the work takes beside the links: it has three parts, and each index has to be looked at. */
    private static final int STEPS_BESIDE = 3 * DOCUMENTS / 64 + 20;

    private final Random random = new Random(3);
    private final float[][] matrix = new float[HIDDEN][DIMENSION];
    private final List<byte[]> vectors = new ArrayList<>();
    private final Arena arena = Arena.ofConfined();

    SavedLinksTest() {
        for (float[] row : matrix) {
            for (int i = 0; i < DIMENSION; i++) {
                row[i] = (float) random.nextGaussian();
            }
        }
        for (int i = 0; i < DOCUMENTS; i++) {
            vectors.add(vector());
        }
    }

    @AfterEach
    void close() {
        arena.close();
    }

    private byte[] vector() {
        float[] sums = new float[DIMENSION];
        for (float[] row : matrix) {
            float factor = (float) random.nextGaussian();
            for (int i = 0; i < DIMENSION; i++) {
                sums[i] += factor * row[i];
            }
        }
        ByteBuffer bytes = ByteBuffer.allocate(DIMENSION * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (float each : sums) {
            bytes.putFloat(each);
        }
        return bytes.array();
    }

    private static Frame ask(InProcess server, Object... words) {
        List<byte[]> request = new ArrayList<>();
        for (Object word : words) {
            request.add(word instanceof byte[] raw ? raw : word.toString().getBytes(StandardCharsets.ISO_8859_1));
        }
        Frame reply = server.ask(request);
        assertThat(reply.isError()).as("%s", reply).isFalse();
        return reply;
    }

    /** A server with all documents, in another order each time. */
    private InProcess server() {
        InProcess server = WithModules.server(false, 1_000_000);
        for (String algorithm : List.of("HNSW", "FLAT")) {
            ask(server, "FT.CREATE", algorithm, "PREFIX", 1, "d:", "SCHEMA", "v", "VECTOR", algorithm, 6, "TYPE", "FLOAT32",
                    "DIM", DIMENSION, "DISTANCE_METRIC", "COSINE");
        }
        int first = random.nextInt(DOCUMENTS);
        for (int i = 0; i < DOCUMENTS; i++) {
            int document = (first + i) % DOCUMENTS;
            ask(server, "HSET", "d:" + document, "v", vectors.get(document));
        }
        return server;
    }

    private static Indexes indexes(InProcess server) {
        Indexes indexes = Indexes.of(server.keyspace(), server.keyspace().store(0, 0), 1_000_000);
        assertThat(indexes).isNotNull();
        while (indexes.catchUp()) {
            // until all keys are read
        }
        return indexes;
    }

    /** Returns the number of steps until the graph is complete. */
    private static int build(InProcess server, @Nullable SavedLinks saved) {
        Indexes indexes = indexes(server);
        indexes.restoreLinks(saved, SCOPE);
        int steps = 1;
        while (indexes.tidy()) {
            steps++;
        }
        assertThat(indexes.wantLinks() || indexes.areIncomplete()).isFalse();
        return steps;
    }

    private static byte[] save(InProcess server) {
        try (NativeBytes file = new NativeBytes()) {
            SavedLinks.begin(file);
            Indexes indexes = indexes(server);
            assertThat(indexes.haveNewLinks()).isTrue();
            LinkWriter writer = new LinkWriter(indexes, SCOPE);
            while (writer.step(indexes, file)) {
                // until all links are written
            }
            assertThat(indexes.haveNewLinks()).isFalse();
            SavedLinks.Checksum checksum = new SavedLinks.Checksum();
            checksum.add(ByteBuffer.wrap(file.toArray()));
            checksum.end(file);
            return file.toArray();
        }
    }

    private @Nullable SavedLinks read(byte[] file) {
        return SavedLinks.read(arena.allocate(file.length, Long.BYTES).copyFrom(MemorySegment.ofArray(file)));
    }

    private double recall(InProcess server) {
        int found = 0;
        for (int i = 0; i < SEARCHES; i++) {
            byte[] vector = vector();
            List<String> truth = search(server, "FLAT", vector);
            found += (int) search(server, "HNSW", vector).stream().filter(truth::contains).count();
        }
        return found / 10.0 / SEARCHES;
    }

    private static List<String> search(InProcess server, String index, byte[] vector) {
        List<String> found = ask(server, "FT.SEARCH", index, "*=>[KNN 10 @v $v]", "PARAMS", 2, "v", vector, "NOCONTENT", "DIALECT",
                2).items().stream()
                .skip(1).map(Frame::text).toList();
        assertThat(found).hasSize(10).doesNotHaveDuplicates();
        return found;
    }

    @Test
    void aRestartedServerFindsOnlyTheLinksOfChangedVectors() {
        byte[] file;
        try (InProcess server = server()) {
            assertThat(build(server, null)).isGreaterThan(DOCUMENTS);
            file = save(server);
        }
        try (InProcess server = server()) {
            // after the links were saved
            for (int i = 0; i < CHANGED; i++) {
                ask(server, "HSET", "d:" + random.nextInt(DOCUMENTS), "v", vector());
                ask(server, "DEL", "d:" + random.nextInt(DOCUMENTS));
            }
            SavedLinks saved = read(file);
            assertThat(saved).isNotNull();
            assertThat(build(server, saved)).isLessThan(2 * CHANGED + STEPS_BESIDE);
            assertThat(recall(server)).isGreaterThan(0.97);
            for (int i = 0; i < DOCUMENTS; i += 2) {
                ask(server, "DEL", "d:" + i);
            }
            build(server, saved);
            assertThat(recall(server)).as("recall after deletions").isGreaterThan(0.97);
        }
    }

    @Test
    void vectorsMayChangeWhileTheyGetTheirLinks() {
        byte[] file;
        try (InProcess server = server()) {
            build(server, null);
            file = save(server);
        }
        try (InProcess server = server()) {
            SavedLinks saved = read(file);
            Indexes indexes = indexes(server);
            assertThat(indexes.wantLinks()).isTrue();
            indexes.restoreLinks(saved, SCOPE);
            for (int step = 0; step < STEPS_BESIDE; step++) {
                indexes.tidy();
                ask(server, "DEL", "d:" + random.nextInt(DOCUMENTS));
                ask(server, "HSET", "d:" + random.nextInt(DOCUMENTS), "v", vector());
                indexes(server);
            }
            build(server, saved);
            assertThat(recall(server)).isGreaterThan(0.97);
        }
    }

    @Test
    void aDamagedFileIsRefused() {
        byte[] file;
        try (InProcess server = server()) {
            build(server, null);
            file = save(server);
        }
        for (int i = 0; i < DAMAGES; i++) {
            byte[] damaged = file.clone();
            damaged[random.nextInt(file.length)] ^= (byte) (1 << random.nextInt(8));
            assertThat(read(damaged)).isNull();
            assertThat(read(Arrays.copyOf(file, random.nextInt(file.length)))).isNull();
        }
        assertThat(read(file)).isNotNull();
    }

    /** The checksum is right, as if a fault of the program had written the file. */
    @Test
    @Tag("seeded")
    void aFileWithWrongLinksHarmsNoSearch() {
        byte[] file;
        try (InProcess server = server()) {
            build(server, null);
            file = save(server);
        }
        int taken = 0;
        for (int i = 0; i < 10; i += Tier.size(4, 1)) {
            byte[] damaged = file.clone();
            for (int j = 0; j < 1 << i; j++) {
                damaged[8 + random.nextInt(file.length - 13)] = (byte) random.nextInt(4);
            }
            CRC32C checksum = new CRC32C();
            checksum.update(damaged, 0, damaged.length - Integer.BYTES);
            MemorySegment.ofArray(damaged).set(
                    ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN), damaged.length - Integer.BYTES,
                    (int) checksum.getValue());
            SavedLinks saved = read(damaged);
            if (saved != null) {
                taken++;
                try (InProcess server = server()) {
                    build(server, saved);
                    assertThat(recall(server)).isGreaterThan(0.9);
                    for (int document = 0; document < DOCUMENTS; document += 3) {
                        ask(server, "DEL", "d:" + document);
                    }
                    build(server, saved);
                    assertThat(recall(server)).isGreaterThan(0.9);
                }
            }
        }
        assertThat(taken).as("files that could be read").isPositive();
    }
}
