package io.granary.modules.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.slots.transcript.InProcess;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** VSIM with default options finds nearly all of the nearest elements. */
class VectorSearchTest {

    private static final int DIMENSION = 128;
    private static final int ELEMENTS = 3000;
    private static final int[] SIZES = {10_000, 100_000, 300_000, 1_000_000};
    private static final int SEARCHES = 100;
    private static final int MANY_SEARCHES = 10_000;
    private static final double RECALL = 0.95;

    private final InProcess server = WithModules.server(false, 0);
    private final SampleVectors vectors = new SampleVectors(1, DIMENSION);

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    @Tag("system")
    void aSearchFindsNearlyAllOfTheNearestElements() {
        vectors.add(server, 0, ELEMENTS);
        assertThat(vectors.recall(server, SEARCHES)).isGreaterThan(RECALL);
    }

    /** Such a filter takes much longer than the distance of an element. The search then looks at fewer elements. */
    @Test
    @Tag("system")
    void aLongFilterEndsTheSearchEarly() {
        for (int i = 0; i < 1500; i++) {
            server.ask("VADD v VALUES 2 1 " + i + " " + i + " EF 10 SETATTR {\"n\":" + i + "}");
        }
        String filter = ".n >= 0" + " and 1".repeat(10_000);
        assertThat(server.ask("VSIM v VALUES 2 1 0 COUNT 5 FILTER \"" + filter + "\"").items()).hasSize(5);
        assertThat(server.ask("VSIM v VALUES 2 1 0 COUNT 1500 FILTER \"" + filter + "\"").items()).hasSizeLessThan(1500);
        assertThat(server.ask("VSIM v VALUES 2 1 0 COUNT 1500 FILTER \".n >= 0\"").items()).hasSize(1500);
    }

    /** Also prints the processor time of VADD and VSIM, each time that the vector set has grown to one of the sizes. */
    @Test
    @Tag("soak")
    @Tag("scale")
    void aSearchFindsThemAmongAMillion() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        try (InProcess measured = InProcess.measured(WithModules.TABLES)) {
            int size = 0;
            for (int target : SIZES) {
                long addedNanos = threads.getCurrentThreadCpuTime();
                vectors.add(measured, size, target - size);
                addedNanos = threads.getCurrentThreadCpuTime() - addedNanos;
                double recall = vectors.recall(measured, SEARCHES);
                long searchedNanos = threads.getCurrentThreadCpuTime();
                for (int i = 0; i < MANY_SEARCHES; i++) {
                    SampleVectors.search(measured, vectors.next());
                }
                searchedNanos = threads.getCurrentThreadCpuTime() - searchedNanos;
                System.out.printf("%,d vectors: recall %.4f, %,.0f VSIM and %,.0f VADD per second of processor time%n", target, recall,
                        MANY_SEARCHES * 1e9 / searchedNanos, (target - size) * 1e9 / addedNanos);
                assertThat(recall).isGreaterThan(RECALL);
                size = target;
            }
        }
    }
}
