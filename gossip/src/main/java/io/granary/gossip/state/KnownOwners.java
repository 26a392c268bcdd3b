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
 * Anti-entropy for slot owners: two nodes find the owners that only one of them knows, without exchanging their tables.
 *
 * <p>PROBLEM. Each node counts a majority among the voters that it knows. If it has missed two changes of that set, its majority may not
 * intersect that of another node. Also, a decision that a majority has stored is lost when these voters leave, unless the remaining and the
 * new voters learn it.
 *
 * <p>RULE. A request to a voter contains a digest of the shards that vote. If the voter's digest differs, it neither pledges nor confirms.
 * The node then repeats the request with a fingerprint of each claim that it knows, and the voter sends an UPDATE for each other claim
 * before it replies. The node thus counts the reply only when it knows what the voter knows. A candidate always sends its fingerprints. So
 * do a primary whose claim changes the set of voters, and a node that may have started from an outdated file.
 *
 * <p>Digests and fingerprints are part of the protocol: all releases must compute the same ones.
 */
public final class KnownOwners {
    /** With more primaries than this, it is too much traffic for each voter to send a node the slots of all of them. */
    public static final int FULL_EXCHANGE_MAX_OWNERS = 25;

    private static final long ODD_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final ClusterState state;

    private long digest;
    private long digestedChanges = -1;

    KnownOwners(ClusterState state) {
        this.state = state;
    }

    /** The extensions about slot owners for a ping. {@code confirming} says whether the ping requests a confirmation. */
    List<PingExtension> ofPing(Node receiver, boolean confirming) {
        boolean wantsPledge = state.voters.includes(receiver) && state.myself.ownsSlots();
        if (!receiver.comparesOwners || (!confirming && !state.data.isRecovering() && !wantsPledge)) {
            return List.of();
        }
        // While a large cluster forms, all nodes know different voters, and none needs a lease.
        boolean needsReply = confirming || state.downReason.isEmpty() || state.ownerCount() <= FULL_EXCHANGE_MAX_OWNERS;
        boolean compares = state.data.isRecovering() || (confirming && state.changesVoters()) || (needsReply && knowsOtherVoters(receiver));
        return compares ? List.of(votingShards(), claims()) : List.of(votingShards());
    }

    /** The extensions about slot owners for the reply to a ping. {@code confirming} says whether the reply is a confirmation. */
    List<PingExtension> ofReply(BusMessage.Heartbeat ping, boolean confirming) {
        if (ping.extension(PingExtension.VotingShards.class) == null) {
            return List.of();
        }
        boolean compares = confirming && ping.extension(PingExtension.KnownClaims.class) != null;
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

    /** Like {@link #takeUnsent}, for the in-sync records and their fence. */
    List<PingExtension> takeUnsentRecords(Link link, PingExtension.KnownClaims ofPeer) {
        if (!state.records.areSentTo(link.node)) {
            return List.of();
        }
        Set<Long> known = new HashSet<>(ofPeer.fingerprints());
        List<PingExtension> unknown = recordsAndFence().filter(each -> !known.contains(fingerprint(each))).toList();
        List<PingExtension> unsent = unknown.stream().filter(each -> !link.sentRecords.contains(each)).toList();
        link.sentRecords = Set.copyOf(unknown);
        return unsent;
    }

    /**
     * The owners whose claims the peer of a link does not know. The caller must send them, because each claim is returned only once per
     * link: the peer may know a newer one, and would otherwise get the old one with each reply.
     */
    List<Node> takeUnsent(Link link, PingExtension.KnownClaims ofPeer) {
        Set<Long> known = new HashSet<>(ofPeer.fingerprints());
        SlotSet abandoned = state.abandoned();
        Set<Long> unknown = new HashSet<>();
        List<Node> unsent = new ArrayList<>();
        state.owners().stream().filter(owner -> owner != link.node && isPublishable(owner)).forEach(owner -> {
            long claim = fingerprint(owner, abandoned);
            if (!known.contains(claim) && unknown.add(claim) && !link.sentClaims.contains(claim)) {
                unsent.add(owner);
            }
        });
        link.sentClaims = unknown;
        return unsent;
    }

    private boolean isPublishable(Node owner) {
        return owner != state.myself || (owner.configEpoch() == state.storedConfigEpoch && state.failover.replacedPrimary == null);
    }

    private long fingerprint(Node owner, SlotSet abandoned) {
        long[] hash = {mix(mix(0, owner.id.hex().hashCode()), owner.configEpoch())};
        SlotSet unclaimed = owner == state.myself ? state.handOver.unannounced.plus(state.open.unannounced()) : abandoned;
        owner.slots().minus(unclaimed).forEachRange((first, end) -> hash[0] = mix(mix(hash[0], first), end));
        return hash[0];
    }

    private static long fingerprint(PingExtension extension) {
        return extension instanceof InSyncRecord record ? mix(mix(mix(1, record.shard().hashCode()), record.term()), record.version())
                : mix(2, ((PingExtension.Fence) extension).term());
    }

    private static long mix(long hash, long value) {
        long product = (hash + value) * ODD_MULTIPLIER;
        return product ^ product >>> Integer.SIZE;
    }
}
