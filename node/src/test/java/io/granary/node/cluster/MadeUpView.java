package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.HandOvers;
import io.granary.gossip.LinkView;
import io.granary.gossip.MessageCounts;
import io.granary.gossip.NodeView;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** Creates views of clusters for tests, without a gossip machine. */
public final class MadeUpView {

    private MadeUpView() {}

    /**
     * A view without links, counts and hand-overs.
     *
     * @param owners the owner of each slot; null for a slot without an owner
     */
    public static ClusterView of(
            NodeView myself, List<NodeView> nodes, NodeView[] owners, Map<Integer, NodeView> migrating,
            Map<Integer, NodeView> importing, boolean ok, long currentEpoch, int size) {
        return of(myself, nodes, owners, migrating, importing, ok, currentEpoch, size, List.of(), MessageCounts.NONE,
                HandOvers.NONE);
    }

    public static ClusterView of(
            NodeView myself, List<NodeView> nodes, NodeView[] owners, Map<Integer, NodeView> migrating,
            Map<Integer, NodeView> importing, boolean ok, long currentEpoch, int size, List<LinkView> links,
            MessageCounts counts, HandOvers handOvers) {
        List<NodeView> row = new ArrayList<>();
        // by identity, because computing the hash of a view 16,384 times is slow
        IdentityHashMap<NodeView, Short> known = new IdentityHashMap<>();
        short[] places = new short[Slot.COUNT];
        BitSet mine = new BitSet(Slot.COUNT);
        int end;
        for (int start = 0; start < places.length; start = end) {
            NodeView owner = owners[start];
            end = start + 1;
            while (end < places.length && owners[end] == owner) {
                end++;
            }
            short place = owner == null ? ClusterView.Owners.NO_OWNER : known.computeIfAbsent(owner, added -> {
                row.add(added);
                return (short) (row.size() - 1);
            });
            Arrays.fill(places, start, end, place);
            mine.set(start, end, owner == myself);
        }
        return new ClusterView(
                myself, nodes, new ClusterView.Owners(places, row.toArray(NodeView[]::new)), SlotSet.of(mine), migrating, importing,
                ok ? "" : "made up", currentEpoch, size, links, counts, handOvers);
    }
}
