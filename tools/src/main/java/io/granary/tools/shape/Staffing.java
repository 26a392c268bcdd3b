package io.granary.tools.shape;

import io.granary.node.formation.Location;
import io.granary.node.formation.ReplicaPlacement;
import io.granary.node.formation.ReplicaPlacement.Exchange;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Turns the choices of {@link ReplicaPlacement} into safe steps: it knows which replicas their shards can spare.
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

    /** Moves one spare node. All are assigned together, because the best node for one shard may be the only suitable one for another. */
    Optional<Step> fillVacancy() {
        return placement().assign(spares()).entrySet().stream()
                .filter(choice -> layout.staying(choice.getValue().id()).size() < nodesPerShard).findFirst()
                .map(choice -> new Step.Replicate(choice.getKey().id(), choice.getValue().id()));
    }

    /** The first half of an exchange of two replicas that reduces the crowding. {@link #fillVacancy} is the second half. */
    Optional<Step> beginExchange() {
        if (kept.stream().anyMatch(primary -> layout.staying(primary).size() != nodesPerShard)
                || !layout.owners().stream().map(Member::id).allMatch(kept::contains)) {
            return Optional.empty();
        }
        return placement().nextExchange(exchange -> safeHalf(exchange).isPresent()).flatMap(this::safeHalf);
    }

    private Optional<Step> safeHalf(Exchange<Member> exchange) {
        return exchange.moves().stream().filter(move -> canBeLent(move.replica())).findFirst()
                .map(move -> new Step.Replicate(move.replica().id(), move.primary().id()));
    }

    private ReplicaPlacement<Member> placement() {
        return new ReplicaPlacement<>(kept.stream().map(layout::member).toList(), this::withoutSurplus, Member::location);
    }

    /** It does not matter which replicas are left out, because {@link #fillVacancy} may exchange them for all others of the shard. */
    private List<Member> withoutSurplus(Member primary) {
        List<Member> nodes = layout.staying(primary.id());
        return nodes.stream().sorted(Comparator.comparing(Member::isPrimary)).skip(Math.max(0, nodes.size() - nodesPerShard)).toList();
    }

    /** Whether the shard of a replica survives the same single failures without it. */
    private boolean canBeLent(Member replica) {
        String shard = replica.shard();
        Layout without = layout.after(new Step.Remove(replica.id()));
        return !layout.member(shard).ownsSlots() || (without.shard(shard).size() > 1
                && without.spans(shard, Location::host) == layout.spans(shard, Location::host)
                && without.spans(shard, Location::zone) == layout.spans(shard, Location::zone));
    }
}
