package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.slots.transcript.InProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Searches that read many documents let other clients work meanwhile, whatever part of them takes long. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class SearchStepsTest {

    /** Each word takes two steps. The few vectors take one. */
    private static final int DOCUMENTS = 17_000;

    private static final String WIDE = "aaaa".repeat(64);

    private final InProcess server = WithModules.server(false, 0);

    @BeforeAll
    void fill() {
        server.ask("FT.CREATE i SCHEMA t TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 "
                + "w VECTOR FLAT 6 TYPE FLOAT32 DIM 64 DISTANCE_METRIC L2");
        for (int i = 0; i < DOCUMENTS; i++) {
            server.ask("HSET k" + i + (i % 1000 == 0 ? " t \"red blue\" v aaaa" : " t \"red blue\"") + " w " + WIDE);
        }
        server.ask("FT.SEARCH i *");
    }

    @AfterAll
    void close() {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "FT.HYBRID i SEARCH \"red blue\" VSIM @v $v PARAMS 2 v aaaa",
        "FT.HYBRID i SEARCH green VSIM @v $v FILTER \"red blue\" PARAMS 2 v aaaa",
        "FT.SEARCH i \"(red blue)=>[KNN 2 @v $v]\" PARAMS 2 v aaaa DIALECT 2",
        "FT.SEARCH i \"@w:[VECTOR_RANGE 1 $v]\" PARAMS 2 v WIDE DIALECT 2 LIMIT 0 0",
        "FT.AGGREGATE i \"(red blue)=>[KNN 2 @v $v]\" PARAMS 2 v aaaa DIALECT 2"})
    void otherClientsWorkDuringTheSearch(String request) {
        int before = server.pauses();
        assertThat(server.ask(request.replace("WIDE", WIDE)).isError()).isFalse();
        assertThat(server.pauses() - before).isGreaterThanOrEqualTo(4);
    }
}
