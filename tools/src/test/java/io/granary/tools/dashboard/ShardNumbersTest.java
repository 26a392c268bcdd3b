package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Contact;
import io.granary.tools.dashboard.NodePicture.State;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which shards have the same colour as before. */
class ShardNumbersTest {

    private static final SlotSet SOME = SlotSet.of(List.of(new SlotRange(0, 99)));

    private final ShardNumbers numbers = new ShardNumbers();

    private static NodePicture node(String id, String primary, SlotSet slots, State state) {
        return new NodePicture(id, Address.local(7000 + id.charAt(0) - 'a'), primary, slots, Sample.NONE, Activity.UNKNOWN, state,
                state == State.DOWN ? new Contact.Down("Connection refused") : new Contact.Answered());
    }

    private static NodePicture primary(String id) {
        return node(id, "", SOME, State.OK);
    }

    private static NodePicture replica(String id, String of) {
        return node(id, of, SlotSet.EMPTY, State.OK);
    }

    @Test
    void aShardKeepsItsNumberWhenAReplicaTakesOver() {
        assertThat(numbers.of(List.of(primary("a"), primary("b"), replica("c", "a"), replica("d", "b"))))
                .isEqualTo(Map.of("a", 0, "b", 1, "c", 0, "d", 1));

        assertThat(numbers.of(List.of(node("a", "", SlotSet.EMPTY, State.DOWN), primary("b"), primary("c"), replica("d", "b"))))
                .isEqualTo(Map.of("a", 0, "b", 1, "c", 0, "d", 1));

        assertThat(numbers.of(List.of(replica("a", "c"), primary("b"), primary("c"), replica("d", "b"))))
                .isEqualTo(Map.of("a", 0, "b", 1, "c", 0, "d", 1));
    }

    @Test
    void aReplicaThatBecomesAShardOfItsOwnGetsAFreeNumber() {
        numbers.of(List.of(primary("a"), replica("b", "a"), primary("c")));

        assertThat(numbers.of(List.of(primary("a"), primary("b"), primary("c")))).isEqualTo(Map.of("a", 0, "b", 2, "c", 1));
    }

    @Test
    void aNodeWhoseShardWasNeverSeenHasNone() {
        assertThat(numbers.of(List.of(node("a", "", SlotSet.EMPTY, State.DOWN), primary("b")))).isEqualTo(Map.of("b", 0));
    }
}
