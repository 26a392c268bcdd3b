package io.granary.gossip.state;

import io.granary.gossip.BusMessage;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.PingExtension;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * How two nodes find out which owners of slots only one of them knows, without sending their tables to each other.
 *
 * <p>THE DANGER. Each node counts a majority among the voters that it knows. If it has missed two changes of that set, its majority may
 * have no member in common with that of another node. And a decision that a majority has stored is forgotten when these voters leave,
 * unless the remaining and the new voters learn it.
 *
 * <p>THE RULE. A question to a voter has a digest of the shards that vote. If the voter knows other shards, it neither pledges nor
 * confirms. The node then asks again, with a fingerprint of each claim that it knows. The voter sends an UPDATE for each other claim before
 * it answers. So the node counts the answer only when it knows what the voter knows. A candidate always sends its fingerprints, and so do
 * a primary whose claim changes the set of voters, and a node that may have started from an older file.
 *
 * <p>Digests and fingerprints are part of the protocol: all releases must compute the same ones.
 */
public final class KnownOwners {
    /** In a cluster with more primaries, it is too much traffic if each voter tells a node the slots of all of them. */
    public static final int ALL_TOLD_MOST = 25;

    private static final long ODD_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final ClusterState state;

    private long digest;
    private long digestedChanges = -1;

    KnownOwners(ClusterState state) {
        this.state = state;
    }

    /** What a ping to a node says about the owners. {@code sure}: the ping asks for a confirmation. */
    List<PingExtension> ofPing(Node receiver, boolean sure) {
        boolean wantsPledge = state.voters.includes(receiver) && state.myself.ownsSlots();
        if (!receiver.comparesOwners || (!sure && !state.data.recalls() && !wantsPledge)) {
            return List.of();
        }
        // While a large cluster forms, all nodes know different voters, and none needs a lease.
        boolean needsAnswer = sure || state.downReason.isEmpty() || state.ownerCount() <= ALL_TOLD_MOST;
        boolean compares = state.data.recalls() || (sure && state.changesVoters()) || (needsAnswer && knowsOtherVoters(receiver));
        return compares ? List.of(votingShards(), claims()) : List.of(votingShards());
    }

    /** What the answer to a ping says about the owners. {@code sure}: the answer is a confirmation. */
    List<PingExtension> ofAnswer(BusMessage.Heartbeat ping, boolean sure) {
        if (ping.extension(PingExtension.VotingShards.class) == null) {
            return List.of();
        }
        boolean compares = sure && ping.extension(PingExtension.KnownClaims.class) != null;
        return compares ? List.of(votingShards(), claims()) : List.of(votingShards());
    }

    /** Whether the last digest of a node differs from that of this node. */
    public boolean knowsOtherVoters(Node node) {
        return node.votingShards != null && node.votingShards.digest() != votingShards().digest();
    }

    /** A failover does not change the digest. */
    private PingExtension.VotingShards votingShards() {
        long changes = state.changes() + state.ownerChanges();
        if (digestedChanges != changes) {
            digestedChanges = changes;
            digest = state.owners().stream().mapToLong(owner -> mix(0, owner.shard().hashCode())).distinct().sum();
        }
        return new PingExtension.VotingShards(digest);
    }

    PingExtension.KnownClaims claims() {
        SlotSet abandoned = state.abandoned();
        return new PingExtension.KnownClaims(Stream.concat(
                state.owners().stream().map(owner -> fingerprint(owner, abandoned)),
                recordsAndFence().map(KnownOwners::fingerprint)).toList());
    }

    private Stream<PingExtension> recordsAndFence() {
        long fence = state.records.areUsed() ? state.records.fence() : 0;
        return Stream.concat(fence > 0 ? Stream.of(new PingExtension.Fence(fence)) : Stream.empty(), state.records.all().stream());
    }

    /** As {@link #takeUntold}, for the in-sync records and their fence. */
    List<PingExtension> takeUntoldRecords(Link link, PingExtension.KnownClaims ofPeer) {
        if (!state.records.areToldTo(link.node)) {
            return List.of();
        }
        Set<Long> known = new HashSet<>(ofPeer.fingerprints());
        List<PingExtension> unknown = recordsAndFence().filter(each -> !known.contains(fingerprint(each))).toList();
        List<PingExtension> untold = unknown.stream().filter(each -> !link.toldRecords.contains(each)).toList();
        link.toldRecords = Set.copyOf(unknown);
        return untold;
    }

    /**
     * The owners whose claims the peer of a link does not know. The caller must tell them, because each claim is returned only once for a
     * link: the peer may know a better one, and would get the old one with each answer.
     */
    List<Node> takeUntold(Link link, PingExtension.KnownClaims ofPeer) {
        Set<Long> known = new HashSet<>(ofPeer.fingerprints());
        SlotSet abandoned = state.abandoned();
        Set<Long> unknown = new HashSet<>();
        List<Node> untold = new ArrayList<>();
        state.owners().stream().filter(owner -> owner != link.node && mayBeTold(owner)).forEach(owner -> {
            long claim = fingerprint(owner, abandoned);
            if (!known.contains(claim) && unknown.add(claim) && !link.toldClaims.contains(claim)) {
                untold.add(owner);
            }
        });
        link.toldClaims = unknown;
        return untold;
    }

    private boolean mayBeTold(Node owner) {
        return owner != state.myself || (owner.configEpoch() == state.storedConfigEpoch && state.failover.succeeded == null);
    }

    private long fingerprint(Node owner, SlotSet abandoned) {
        long[] hash = {mix(mix(0, owner.id.hex().hashCode()), owner.configEpoch())};
        SlotSet unclaimed = owner == state.myself ? state.handOver.untold.plus(state.open.unstored) : abandoned;
        owner.slots().minus(unclaimed).forEachRange((first, end) -> hash[0] = mix(mix(hash[0], first), end));
        return hash[0];
    }

    private static long fingerprint(PingExtension told) {
        return told instanceof InSyncRecord record ? mix(mix(mix(1, record.shard().hashCode()), record.term()), record.version())
                : mix(2, ((PingExtension.Fence) told).term());
    }

    private static long mix(long hash, long value) {
        long product = (hash + value) * ODD_MULTIPLIER;
        return product ^ product >>> Integer.SIZE;
    }
}
