package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.transcript.InProcess;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A large value loses all members below an inner node, and gets new ones in their place. */
@Tag("system")
class RefilledTreeTest {

    /** Ascending members fill all nodes, so an emptied node cannot be joined with a neighbour. The tree has three levels of them. */
    private static final int MEMBERS = 100_000;
    private static final int BATCH = 500;

    private static void add(InProcess server, int first, int end) {
        for (int from = first; from < end; from += BATCH) {
            server.ask("ZADD set " + IntStream.range(from, Math.min(end, from + BATCH)).mapToObj(i -> i + " " + i)
                    .collect(Collectors.joining(" ")));
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 2500", "0, 50000", "45000, 55000"})
    void eachMemberIsFoundAlsoInACopy(int first, int end) {
        try (InProcess server = new InProcess(false, 0)) {
            add(server, 0, MEMBERS);
            server.ask("ZREMRANGEBYSCORE set " + first + " (" + end);
            add(server, first, end);
            server.ask("COPY set copy");

            for (String key : List.of("set", "copy")) {
                for (int i = first; i < end; i++) {
                    assertThat(server.ask("ZRANK " + key + " " + i).text()).isEqualTo(Integer.toString(i));
                }
            }
        }
    }
}
