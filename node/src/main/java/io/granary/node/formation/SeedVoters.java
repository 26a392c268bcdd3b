package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.VoterList;
import io.granary.node.formation.SeedReport.Told;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides what a starting node does for {@code cluster-init-voters}. It only proposes lists, as an operator would. So a mistake here can
 * cost a node its vote, but no write.
 *
 * <p>The first seeds all propose themselves, unless the cluster has ever had a list. Later, one of them may start without a vote,
 * because it has lost its volume and its ID. It then takes the seat of a voter that has failed, and that is none of the seeds. If that
 * seat was removed, it proposes all seeds again. Otherwise an operator has chosen other voters, and they stay.
 */
final class SeedVoters {

    private SeedVoters() {}

    /**
     * Empty if this node has nothing to do or to wait for.
     *
     * @param place this node's index among the seeds and their reports; -1 if it has not answered for any seed yet
     */
    static Optional<Step> next(FormationSettings settings, int place, ClusterView view, List<SeedReport> reports) {
        if (settings.voters() == 0 || place >= settings.voters()) {
            return Optional.empty();
        }
        VoterList list = view.voters().list();
        NodeId me = view.myself().id();
        if (list.isChanging()) {
            return waiting("the voters are changing");
        }
        List<Told> seeds = reports.stream().limit(settings.voters()).filter(Told.class::isInstance).map(Told.class::cast).toList();
        List<NodeId> lost = list.voters().stream().filter(id -> !isLinked(id, view)).toList();
        // while an update brings the directive to one seed after the other, each must become ready
        boolean first = list.version() == 0 && seeds.stream().allMatch(seed -> seed.plan().equals(settings.text()));
        boolean shrunk = list.isNamed() && list.voters().size() < settings.voters();
        if (!first && (list.names(me) || (lost.isEmpty() && !shrunk))) {
            return Optional.empty();
        }
        List<NodeId> ids = seeds.stream().map(seed -> new NodeId(seed.self().id())).distinct().toList();
        if (place < 0 && ids.size() == settings.voters()) {
            return Optional.empty();
        }
        if (ids.size() < settings.voters() || !ids.stream().allMatch(id -> isLinked(id, view))) {
            return waiting("this node has no vote, and needs all of the first " + settings.voters() + " seeds to get one");
        }
        if (first || ids.containsAll(list.voters())) {
            return naming(ids.stream());
        }
        if (lost.isEmpty()) {
            return Optional.empty();
        }
        return lost.stream().filter(id -> seeds.stream().noneMatch(seed -> hears(seed, id))).findFirst()
                .flatMap(former -> naming(list.voters().stream().map(id -> id.equals(former) ? me : id)))
                .or(() -> waiting("this node has no vote, and the voter " + lost.getFirst() + " has not failed yet"));
    }

    private static boolean isLinked(NodeId id, ClusterView view) {
        NodeView node = view.node(id);
        return node != null && !FormationPlan.isLost(node) && !hasAddressOf(node, view.myself());
    }

    /** The link to a former ID of this node leads to this node itself, and is up until the first pong. */
    private static boolean hasAddressOf(NodeView node, NodeView me) {
        return !node.id().equals(me.id()) && !me.ip().isEmpty() && node.ip().equals(me.ip()) && node.busPort() == me.busPort();
    }

    private static boolean hears(Told seed, NodeId id) {
        return seed.members().stream().anyMatch(member -> member.id().equals(id.hex()) && !member.failing());
    }

    private static Optional<Step> waiting(String reason) {
        return Optional.of(new Step.Wait(reason));
    }

    private static Optional<Step> naming(Stream<NodeId> voters) {
        return Optional.of(new Step.NameVoters(voters.map(NodeId::hex).toList()));
    }
}
