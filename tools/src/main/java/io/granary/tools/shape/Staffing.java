package io.granary.tools.shape;

import io.granary.node.formation.Location;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The planner's rules that assign replicas to shards, so that the nodes of a shard share few machines and zones. Roles do not count,
 * because the next failover changes them.
 *
 * @param kept the primaries of the shards to keep
 */
record Staffing(Layout layout, List<String> kept, int nodesPerShard) {

    /** How much of its location a node shares with others. */
    static long crowding(Member node, List<Member> others) {
        return node.location().crowding(others.stream().filter(other -> !other.id().equals(node.id())).map(Member::location).toList());
    }

    /** The nodes that stay in the cluster, and that their shards do not need. */
    List<Member> spares() {
        return layout.members().stream().filter(node -> node.stays() && node.kind() != Member.Kind.WITNESS && isSpare(node)).toList();
    }

    private boolean isSpare(Member node) {
        if (kept.contains(node.shard())) {
            return !node.isPrimary() && layout.staying(node.shard()).size() > nodesPerShard;
        }
        return !layout.member(node.shard()).ownsSlots() && layout.shard(node.id()).size() <= 1;
    }

    /** Assigns a spare node. It looks ahead, because the best node for one shard may be the only suitable node for another. */
    Optional<Step> fillVacancy() {
        List<Step.Replicate> moves = new ArrayList<>();
        Staffing filled = this;
        for (Optional<Step.Replicate> move = greedyMove(); move.isPresent(); move = filled.greedyMove()) {
            moves.add(move.get());
            filled = new Staffing(filled.layout.after(move.get()), kept, nodesPerShard);
        }
        Staffing result = filled;
        return moves.stream().max(Comparator.comparingLong(move -> result.gainOfExchange(moves.getFirst().node(), move.node())))
                .map(best -> new Step.Replicate(moves.getFirst().node(), best.primary()));
    }

    /** The best spare node for the smallest shard. */
    private Optional<Step.Replicate> greedyMove() {
        String smallest = Collections.min(kept, Comparator.comparingInt(primary -> layout.staying(primary).size()));
        List<Member> nodes = layout.staying(smallest);
        return nodes.size() >= nodesPerShard ? Optional.empty() : spares().stream()
                .min(Comparator.comparingLong(node -> crowding(node, nodes) - crowdingInKeptShard(node)))
                .map(node -> new Step.Replicate(node.id(), smallest));
    }

    private long crowdingInKeptShard(Member node) {
        return kept.contains(node.shard()) ? crowding(node, layout.staying(node.shard())) : 0;
    }

    /** The first half of an exchange of two replicas that reduces the crowding. {@link #fillVacancy} is the second half. */
    Optional<Step> beginExchange() {
        if (kept.stream().anyMatch(primary -> layout.staying(primary).size() != nodesPerShard)
                || !layout.owners().stream().map(Member::id).allMatch(kept::contains)) {
            return Optional.empty();
        }
        List<Member> replicas = layout.members().stream().filter(node -> node.stays() && !node.isPrimary()).toList();
        return replicas.stream().filter(this::canBeLent)
                .flatMap(one -> replicas.stream().filter(other -> gainOfExchange(one.id(), other.id()) > 0)
                        .<Step>map(other -> new Step.Replicate(one.id(), other.shard())))
                .findFirst();
    }

    /** Whether the shard of a replica survives the same single failures without it. */
    private boolean canBeLent(Member replica) {
        String shard = replica.shard();
        Layout without = layout.after(new Step.Remove(replica.id()));
        return !layout.member(shard).ownsSlots() || (without.shard(shard).size() > 1
                && without.spans(shard, Location::host) == layout.spans(shard, Location::host)
                && without.spans(shard, Location::zone) == layout.spans(shard, Location::zone));
    }

    private long gainOfExchange(String oneId, String otherId) {
        Member one = layout.member(oneId);
        Member other = layout.member(otherId);
        return one.shard().equals(other.shard()) ? 0 : gainOfReplacing(one, other) + gainOfReplacing(other, one);
    }

    private long gainOfReplacing(Member node, Member replacement) {
        List<Member> rest = layout.staying(node.shard()).stream().filter(each -> !each.id().equals(node.id())).toList();
        return crowding(node, rest) - crowding(replacement, rest);
    }
}
