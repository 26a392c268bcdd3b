package io.granary.node.formation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.MadeUpView;
import io.granary.node.formation.SeedReport.Silent;
import io.granary.node.formation.SeedReport.Told;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The IDs that may be forgotten, because their nodes have lost their volumes. */
class SeedPlacesTest {

    private static final String OLD = "a".repeat(40);
    private static final String NEW = "b".repeat(40);
    private static final String OTHER = "c".repeat(40);

    private static final NodeView MYSELF = node(OTHER, false, NodeFlag.MYSELF, NodeFlag.PRIMARY);
    private static final NodeView JOINED = node(NEW, true, NodeFlag.PRIMARY);
    private static final NodeView FAILED = node(OLD, false, NodeFlag.PRIMARY, NodeFlag.FAIL, NodeFlag.NOADDR);

    private final SeedPlaces places = new SeedPlaces();

    private static SeedReport found(String id) {
        return new Told("10.0.0.1", 7000, "", "", "", List.of(new Member(id, true, 17000, "", false, SlotSet.EMPTY)));
    }

    private static NodeView node(String id, boolean linked, NodeFlag... flags) {
        return new NodeView(new NodeId(id), "", 0, 0, 0, "", "", "", "", Set.of(flags), null, 0, 0, 1, linked, 0);
    }

    /** The cluster as {@code OTHER} sees it. */
    private static ClusterView view(NodeView ownerOfAll, NodeView... nodes) {
        NodeView[] owners = new NodeView[Slot.COUNT];
        Arrays.fill(owners, ownerOfAll);
        return MadeUpView.of(nodes[0], List.of(nodes), owners, Map.of(), Map.of(), true, 1, 1);
    }

    @Test
    void theFormerIdOfANodeThatAnswersForTheSameSeedIsRetired() {
        places.note(List.of(found(OTHER), found(OLD)));
        places.note(List.of(found(OTHER), new Silent("down")));
        ClusterView view = view(MYSELF, MYSELF, JOINED, FAILED);
        assertThat(places.retired(view)).isEmpty();
        places.note(List.of(found(OTHER), found(NEW)));
        assertThat(places.retired(view)).containsExactly(FAILED);
    }

    @Test
    void aNodeThatMayComeBackOrStillOwnsSlotsStays() {
        places.note(List.of(found(OTHER), found(OLD)));
        places.note(List.of(found(OTHER), found(NEW)));
        assertThat(places.retired(view(FAILED, MYSELF, JOINED, FAILED))).as("owns slots").isEmpty();
        assertThat(places.retired(view(MYSELF, MYSELF, FAILED))).as("its successor has not joined").isEmpty();
        NodeView alive = node(OLD, true, NodeFlag.PRIMARY);
        assertThat(places.retired(view(MYSELF, MYSELF, JOINED, alive))).as("alive").isEmpty();
        places.note(List.of(found(OLD), found(NEW)));
        assertThat(places.retired(view(MYSELF, MYSELF, JOINED, FAILED))).as("found at another seed").isEmpty();
    }

    /** While a node is stopped, the next one that starts may get its address, and the name still leads there. */
    @Test
    void aNodeWithAPlaceOfItsOwnIsNoSuccessor() {
        places.note(List.of(found(NEW), found(OLD)));
        places.note(List.of(new Silent("unknown host"), found(NEW)));
        assertThat(places.retired(view(MYSELF, MYSELF, JOINED, FAILED))).isEmpty();
    }
}
