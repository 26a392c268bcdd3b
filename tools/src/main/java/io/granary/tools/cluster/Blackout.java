package io.granary.tools.cluster;

import com.google.common.collect.ImmutableMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What a power cut of all nodes would do to a cluster with a write quorum, if one node stayed down afterwards.
 *
 * @param resumes whether all slots would take writes again without an operator
 * @param text continues "Power cut:"
 */
public record Blackout(boolean resumes, String text) {

    private static final String WAIT = "; if a data node stays down, its shard waits for an operator. ";

    /** Empty without a write quorum, and while a primary does not answer. */
    public static Optional<Blackout> of(Survey survey) {
        Survey members = survey.members();
        List<NodeReport> owners = members.owners();
        if (owners.isEmpty() || !owners.stream().allMatch(owner -> owner.reachable() && ClusterPromise.counted(owner) >= 0)) {
            return Optional.empty();
        }
        return Survival.of(members).map(survival -> of(survival, owners.stream().map(members::shardOf).toList()));
    }

    private static Blackout of(Survival survival, List<List<NodeReport>> shards) {
        // other servers confirm no writes
        List<Durability> weaker = shards.stream().flatMap(List::stream).filter(NodeReport::isGranary).map(Durability::of)
                .filter(durability -> durability != Durability.DISK).distinct().toList();
        if (weaker.equals(List.of(Durability.STARTING))) {
            return new Blackout(false, "can lose writes until the append-only files are complete");
        }
        if (!weaker.isEmpty()) {
            return new Blackout(false, "can lose writes" + WAIT + "To avoid both, use appendonly yes and appendfsync always"
                    + (shards.stream().allMatch(shard -> shard.size() > 1) ? "" : ", with a replica in each shard"));
        }
        if (!shards.stream().flatMap(List::stream).allMatch(NodeReport::isGranary)) {
            return new Blackout(false, "can lose writes if a replica with Redis or Valkey takes over");
        }
        String kept = "loses no acknowledged write";
        if (shards.stream().anyMatch(shard -> shard.stream().filter(Blackout::restartsIntact).count() < 2)) {
            return new Blackout(false, kept + WAIT + "To avoid this, each shard needs an in-sync replica");
        }
        // with release 0.7, a restarted node vouches for its data only in a shard of three or more members
        if (shards.stream().anyMatch(shard -> shard.stream().anyMatch(NodeReport::runsPreviousRelease)
                && shard.stream().filter(Blackout::restartsIntact).count() < 3)) {
            return new Blackout(false, kept + WAIT + "To avoid this, finish the upgrade of all nodes");
        }
        return survival.survived().isEmpty() ? new Blackout(false, kept + "; service may not resume until all nodes are back")
                : new Blackout(true, kept + "; service resumes even if one " + survival.survived().getLast() + " stays down");
    }

    private static boolean restartsIntact(NodeReport node) {
        return node.info().number("in_sync_durable") == 1 && node.info().text("in_sync_set").contains(node.id());
    }

    /** The same for programs. */
    public Map<String, Object> facts() {
        return ImmutableMap.of("resumes", resumes, "text", text);
    }
}
