package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class DeadlineTest {

    /** A busy machine only lowers the number. With the first pause throughout, there would be 80 probes. */
    @Test
    void aLongWaitProbesLessOften() throws IOException {
        AtomicInteger probes = new AtomicInteger();
        int last = Deadline.inSeconds(2).poll(probes::incrementAndGet, _ -> false);
        assertThat(last).isEqualTo(probes.get()).isLessThan(40);
    }
}
