package io.granary.node.replication.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which waits an acknowledgement checks. */
class WaitsByOffsetTest {

    private record Wait(int replicas, long offset) {}

    private final WaitsByOffset<Wait> waits = new WaitsByOffset<>();
    private final List<Wait> checked = new ArrayList<>();

    @Test
    void anAcknowledgementChecksTheWaitsThatItEndsAndOneMoreOfEachKind() {
        for (long offset = 4_000; offset > 0; offset--) {
            for (int replicas = 1; replicas <= 2; replicas++) {
                waits.add(new Wait(replicas, offset), replicas, offset);
            }
        }
        waits.remove(new Wait(1, 2));
        assertThat(waits.reached(wait -> checked.add(wait) && wait.replicas() == 1 && wait.offset() <= 3))
                .containsExactly(new Wait(1, 3), new Wait(1, 1));
        assertThat(checked).hasSize(4);
        assertThat(waits.all()).hasSize(7_999).startsWith(new Wait(1, 4_000), new Wait(2, 4_000));
    }
}
