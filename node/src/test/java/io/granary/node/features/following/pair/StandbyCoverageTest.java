package io.granary.node.features.following.pair;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.MadeUpView;
import io.granary.node.features.following.SlotMarkers;
import io.granary.node.features.following.link.Applied;
import io.granary.node.features.following.link.LastSteps;
import io.granary.node.features.following.link.ResumePoint;
import io.granary.node.features.following.link.RunnerStore.CompleteCopy;
import io.granary.node.features.following.link.SlotCopies;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Which slots count as complete, by the stored checkpoint and the markers. */
class StandbyCoverageTest {

    private static final long FIRST_COPY = 100;
    private static final int WRITTEN = 7;
    private static final int MOVED = 9;
    private static final int BATCHES = 5;

    private final long[] copyNumbers = SlotCopies.of(SlotSet.ALL, FIRST_COPY);
    private final long[] previous = new long[Slot.COUNT];
    private final SlotMarkers markers = new SlotMarkers();
    private final ClusterView view = oneOwner();

    StandbyCoverageTest() {
        SlotSet.ALL.forEach(slot -> mark(slot, FIRST_COPY, 0));
        confirm(WRITTEN, FIRST_COPY, ResumePoint.position(1000));
    }

    private static ClusterView oneOwner() {
        NodeView owner = new NodeView(NodeId.random(new SplittableRandom(1)), "192.0.2.1", 7001, 0, 17001, "", "", "", "",
                Set.of(NodeFlag.MYSELF), null, 0, 0, 1, true, 0);
        NodeView[] owners = new NodeView[Slot.COUNT];
        Arrays.fill(owners, owner);
        return MadeUpView.of(owner, List.of(owner), owners, Map.of(), Map.of(), true, 1, 1);
    }

    private void mark(int slot, long copyNumber, long position) {
        markers.add(slot + " " + copyNumber + " " + position);
    }

    private void confirm(int slot, long copyNumber, long position) {
        copyNumbers[slot] = copyNumber;
        previous[slot] = position;
        mark(slot, copyNumber, position);
    }

    private CompleteCopy stored() {
        return new CompleteCopy(FIRST_COPY, 1000, SlotCopies.text(copyNumbers), LastSteps.text(copyNumbers, previous, view));
    }

    @Test
    void anOwnerThatHasLostTheEndOfAMovedSlotIsIncomplete() {
        confirm(MOVED, FIRST_COPY + 1, BATCHES);
        assertThat(StandbyCoverage.of(stored(), List.of(), markers, view).incomplete()).isEqualTo(SlotSet.EMPTY);
        mark(MOVED, FIRST_COPY + 1, BATCHES - 1);
        assertThat(StandbyCoverage.of(stored(), List.of(), markers, view).incomplete()).isEqualTo(SlotSet.ALL);
    }

    @Test
    void aLaterCopyIsIncompleteUntilALinkHasFinishedIt() {
        CompleteCopy complete = stored();
        confirm(MOVED, FIRST_COPY + 1, BATCHES);
        assertThat(StandbyCoverage.of(complete, List.of(), markers, view).incomplete()).isEqualTo(SlotSet.of(MOVED));
        Applied link = new Applied("id", stored().checkpoint());
        assertThat(StandbyCoverage.of(complete, List.of(link), markers, view).incomplete()).isEqualTo(SlotSet.EMPTY);
    }
}
