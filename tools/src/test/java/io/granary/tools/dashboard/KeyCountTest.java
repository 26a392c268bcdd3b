package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame.Bulk;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Contact;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.dashboard.KeyCount.Accuracy;
import io.granary.tools.dashboard.KeyCount.Count;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class KeyCountTest {

    private static final String SOURCE = "a".repeat(40);
    private static final String TARGET = "b".repeat(40);

    /** Nothing listens there, so each wait for a deletion ends at once. */
    private final Address address = Address.local(NodePorts.next());
    private final KeyCount count = new KeyCount(Access.within(1000));

    /** The source owns the slots below the border, and the target the others. */
    private Picture picture(int border, long sourceKeys, long targetKeys, Contact target) {
        Topology topology = Topology.of(List.of(NodeEntry.parseAll(
                SOURCE + " " + address + "@1 master - 0 0 1 connected 0-" + (border - 1) + "\n"
                        + TARGET + " " + address + "@1 master - 0 0 2 connected " + border + "-16383")));
        return new Picture(0, topology,
                List.of(node(SOURCE, topology, sourceKeys, new Contact.Answered()), node(TARGET, topology, targetKeys, target)));
    }

    private NodePicture node(String id, Topology topology, long keys, Contact contact) {
        Sample sample = Sample.NONE.with(Map.of(Question.INFO, Bulk.of("db0:keys=" + keys + ",expires=0\r\n")), System.nanoTime());
        return new NodePicture(id, address, "", topology.slotsOf(id), sample, Activity.UNKNOWN, NodePicture.State.OK, contact);
    }

    @Test
    void keysThatTheSourceHasNotDeletedYetCountOnce() {
        Contact answers = new Contact.Answered();
        assertThat(count.in(picture(12_000, 900, 100, answers))).isEqualTo(new Count(1000, Accuracy.EXACT));

        assertThat(count.in(picture(8000, 900, 500, answers))).isEqualTo(new Count(1000, Accuracy.APPROXIMATE));
        assertThat(count.in(picture(8000, 700, 500, answers))).isEqualTo(new Count(1000, Accuracy.APPROXIMATE));

        await().until(() -> count.in(picture(8000, 500, 507, answers)).equals(new Count(1007, Accuracy.EXACT)));
    }

    @Test
    void aSourceThatMissesThePictureOfTheHandoverIsWatched() {
        Contact answers = new Contact.Answered();
        count.in(picture(12_000, 900, 100, answers));
        Topology moved = picture(8000, 900, 500, answers).topology();
        Picture withoutSource =
                new Picture(0, moved, List.of(node(SOURCE, moved, 900, new Contact.Down("timeout")), node(TARGET, moved, 500, answers)));
        count.in(withoutSource);

        assertThat(count.in(picture(8000, 900, 500, answers))).isEqualTo(new Count(1000, Accuracy.APPROXIMATE));
    }

    @Test
    void withoutAShardTheCountIsALowerBound() {
        assertThat(count.in(picture(8000, 900, 100, new Contact.Down("refused")))).isEqualTo(new Count(900, Accuracy.LOWER_BOUND));
    }
}
