package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.node.problem.ProblemSource;
import io.granary.node.problem.Problems;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;

/** Lists the parts of a node that report problems. */
final class NodeProblems {

    private NodeProblems() {}

    static Problems of(Parts node) {
        Foundation base = node.base();
        List<ProblemSource> sources = new ArrayList<>();
        sources.add(report -> node.peers().nodes().takenAddresses().report(node.peers().view(), report));
        node.features().forEach(feature -> sources.add(feature::report));
        return new Problems(sources, () -> ownSlots(node), base.clock(), base.faults());
    }

    private static SlotSet ownSlots(Parts node) {
        ClusterView view = node.peers().view();
        if (view != null) {
            return view.ownedBy(view.myself());
        }
        return node.base().condition().replica() ? SlotSet.EMPTY : SlotSet.ALL;
    }
}
