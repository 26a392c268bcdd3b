package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.formation.SeedReport.Told;
import java.util.List;

/**
 * Finds out after a start whether the cluster has forgotten this seed. That happens if the seed has run without its volume in between
 * ({@link SeedPlaces}). The check ends once the other seeds know this node, so CLUSTER FORGET of a running node lasts until its restart.
 */
final class Rejoin {
    private boolean settled;
    private boolean forgotten;

    /** Whether no further survey is needed. */
    boolean isSettled() {
        return settled;
    }

    /** This node still waits for its role or its vote. If it was forgotten, a delayed message can make a seed forget it again. */
    void stillForming() {
        settled &= !forgotten;
    }

    /** The seeds that this node has to meet again. */
    List<Told> strangers(ClusterView view, List<SeedReport> reports) {
        if (settled) {
            return List.of();
        }
        String me = view.myself().id().hex();
        List<Told> answers = SeedReport.answers(reports);
        List<Told> others = answers.stream().filter(seed -> !seed.is(view.myself())).toList();
        List<Told> strangers = others.stream().filter(seed -> !seed.knows(me) && isOfThisCluster(seed, view)).toList();
        forgotten |= !strangers.isEmpty();
        boolean allAnswer = answers.size() == reports.size();
        boolean isSeed = others.size() < answers.size();
        settled = view.nodes().size() == 1 || (allAnswer && !isSeed)
                || (strangers.isEmpty() && (allAnswer || others.stream().anyMatch(seed -> seed.knows(me))));
        // A former primary first loses its slots to the later claims in the pongs. Otherwise it could win them back with old data.
        return isSeed && view.ownedBy(view.myself()).isEmpty() ? strangers : List.of();
    }

    /** A seed that was reset and has joined another cluster may have kept its ID, but knows no second member of this one. */
    private static boolean isOfThisCluster(Told seed, ClusterView view) {
        List<Member> common = seed.members().stream().filter(member -> view.node(new NodeId(member.id())) != null).toList();
        return common.size() > 1 && common.contains(seed.self());
    }
}
