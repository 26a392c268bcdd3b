package io.granary.node.kit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes 1 and 3 are acknowledged, 2 and 4 are uncertain, and 5 was refused. */
class WriteHistoryTest {
    private final WriteHistory<Integer> history = new WriteHistory<>();

    @BeforeEach
    void write() {
        history.acknowledge(1);
        history.send(2);
        history.send(3);
        history.acknowledge(3);
        history.send(4);
        history.send(5);
        history.refuse(5);
    }

    @Test
    void aListHasEachAcknowledgedWriteOnceAndInOrder() {
        assertThat(history.checkList(List.of(1, 3, 4))).isEmpty();
        assertThat(history.checkList(List.of(1, 2, 4))).containsExactly("LOST 1 of 2 acknowledged writes, first 3");
        assertThat(history.checkList(List.of(1, 1, 2, 2, 3, 5))).containsExactly("EXTRA write 1", "EXTRA write 2", "EXTRA write 5");
        assertThat(history.checkList(List.of(3, 1))).containsExactly("REORDERED [1, 3] to [3, 1]");
    }

    @Test
    void aCounterMayLackOnlyUncertainWrites() {
        assertThat(IntStream.range(0, 6).filter(value -> history.checkCounter(value).isEmpty())).containsExactly(2, 3, 4);
    }

    @Test
    void aRegisterHasTheLastRequiredWriteOrALaterOne() {
        assertThat(allowedValues(history)).containsExactly(3, 4);
        assertThat(allowedValues(history.requiring(ack -> ack.write() == 1))).containsExactly(1, 2, 3, 4);
        assertThat(allowedValues(history.requiring(_ -> false))).containsExactly(null, 1, 2, 3, 4);
    }

    private static Stream<Integer> allowedValues(WriteHistory<Integer> writes) {
        return Stream.of(null, 1, 2, 3, 4, 5).filter(value -> writes.checkRegister(value).isEmpty());
    }
}
