package io.granary.modules.search.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.query.PlainWords;
import io.granary.modules.search.query.QueryParser;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.slots.transcript.InProcess;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other clients change keys between the steps of a search. */
@Tag("system")
class NearestSearchTest {

    private static final int DIMENSION = 4096;
    private static final int DOCUMENTS = 900;
    private static final long NOW_MS = 1000;

    /** A vector in the direction of the first component, and a bit of the second. */
    private static byte[] vector(int aside) {
        return ByteBuffer.allocate(DIMENSION * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN).putFloat(1).putFloat(aside / 1000f).array();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"FLAT", "HNSW"})
    void aKeyThatChangesDuringTheSearchIsStillFound(String algorithm) {
        try (InProcess server = WithModules.server(false, NOW_MS)) {
            server.ask("FT.CREATE i SCHEMA t TAG v VECTOR " + algorithm + " 6 TYPE FLOAT32 DIM " + DIMENSION + " DISTANCE_METRIC COSINE");
            for (int i = 0; i < DOCUMENTS; i++) {
                server.ask(List.of(bytes("HSET"), bytes("d" + i), bytes("v"), vector(DOCUMENTS - i), bytes("t"), bytes("x")));
            }
            Indexes indexes = Objects.requireNonNull(Indexes.of(server.keyspace(), server.keyspace().store(0, 0), NOW_MS));
            while (indexes.catchUp()) {
                // until the index has all keys
            }
            Index index = Objects.requireNonNull(indexes.find("i"));
            ParsedQuery query = QueryParser.parse("@t:{x}=>[KNN 4 @v $v]",
                    Map.of("v", new String(vector(0), StandardCharsets.ISO_8859_1)), 2, PlainWords.without(index.stopWords()));
            NearestSearch search = Objects.requireNonNull(index.findNearest(query, index.alive(), null));
            int steps = 0;
            while (!search.step()) {
                if (steps++ == 0) {
                    // the nearest ones are not measured yet
                    server.ask("HSET d899 t x,changed");
                    server.ask("HSET d898 t y");
                    while (indexes.catchUp()) {
                        // until the index has the changes
                    }
                }
            }
            assertThat(steps).as("steps").isGreaterThan(2);
            List<String> found = new ArrayList<>();
            DocumentSet documents = search.matches().documents();
            for (int document = documents.next(0); document != DocumentSet.END; document = documents.next(document + 1)) {
                found.add(index.key(document));
            }
            assertThat(found).containsExactlyInAnyOrder("d899", "d897", "d896", "d895");
        }
    }
}
