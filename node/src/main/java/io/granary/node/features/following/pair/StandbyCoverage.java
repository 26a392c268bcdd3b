package io.granary.node.features.following.pair;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.features.following.Loss;
import io.granary.node.features.following.SlotMarkers;
import io.granary.node.features.following.link.Applied;
import io.granary.node.features.following.link.Checkpoint;
import io.granary.node.features.following.link.ResumePoint;
import io.granary.node.features.following.link.RunnerStore.CompleteCopy;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which data of the other site a standby has, according to the markers of its owners.
 *
 * @param incomplete the slots that may lack a write from before the time of the loss
 */
record StandbyCoverage(Loss loss, SlotSet incomplete) {

    /**
     * A slot is complete if it still has the copy that {@link Completeness} has stored, or a later copy that a link has finished. The first
     * case includes a slot that has moved at the other site, and that no link has at the moment.
     *
     * @param complete as {@link Completeness#stored}
     */
    static StandbyCoverage of(@Nullable CompleteCopy complete, List<Applied> links, SlotMarkers markers, ClusterView view) {
        Checkpoint stored = complete == null ? null : complete.checkpoint();
        SlotSet whole = stored == null ? SlotSet.EMPTY : kept(stored, markers, view);
        SlotSet placed = SlotSet.EMPTY;
        List<Loss.Position> positions = new ArrayList<>();
        for (Applied link : links) {
            SlotSet slots = kept(link.checkpoint(), markers, view).minus(placed);
            whole = whole.plus(slots.filter(slot -> stored == null || markers.copyNumber(slot) > stored.copyNumbers()[slot]));
            placed = placed.plus(slots);
            if (!slots.isEmpty()) {
                ResumePoint point = link.checkpoint().point();
                positions.add(new Loss.Position(link.id(), point.offset(), point.database(), slots));
            }
        }
        return new StandbyCoverage(new Loss(complete == null ? 0 : complete.upToMs(), positions), SlotSet.ALL.minus(whole));
    }

    /** The slots of a checkpoint that have its copy. An owner that has lost a step may have lost others, in any of its slots. */
    static SlotSet kept(Checkpoint checkpoint, SlotMarkers markers, ClusterView view) {
        long[] copyNumbers = checkpoint.copyNumbers();
        SlotSet kept = checkpoint.slots().filter(slot -> markers.copyNumber(slot) == copyNumbers[slot]);
        SlotSet behind = checkpoint.slots().filter(
                slot -> checkpoint.previous()[slot] > 0 && markers.lacks(slot, copyNumbers[slot], checkpoint.previous()[slot]));
        for (NodeView node : view.nodes()) {
            if (view.ownedBy(node).intersects(behind)) {
                kept = kept.minus(view.ownedBy(node));
            }
        }
        return kept;
    }
}
