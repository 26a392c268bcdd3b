package io.granary.gossip.legacy;

import io.granary.gossip.BusHeader;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.failover.HigherEpoch;
import io.granary.gossip.failover.QuorumConfirmation;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.KnownOwners;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * How this primary gets the consent of the voters to go on without a silent replica ({@code cluster-replica-exclusion}).
 *
 * <p>THE DANGER. The replica still believes that it counts. If this primary acknowledges writes without it and then fails, the replica must
 * not be elected.
 *
 * <p>THE RULE. A replica counts only in the config epoch in which its primary has named it ({@link Completeness}). A voter refuses a
 * candidate that knows an older epoch of its primary than the voter does ({@code Votes}). So this primary takes a new epoch ({@link
 * HigherEpoch}), and does not name the replica in it. When a majority has that epoch on disk, each election has a voter that knows it. The
 * replica then either is refused, or learns that it does not count. The voters store nothing but the epoch.
 *
 * <p>A VOTER'S SUCCESSOR learns the epoch from its own voters. Only nodes with {@link BusHeader#TELLS_ALL_OWNERS} pass it on, and in a
 * large cluster only those with {@link BusHeader#COMPARES_OWNERS}. While any other node is a member, only a refused connection leads to
 * an exclusion.
 */
public final class Exclusion {

    private final ClusterState state;
    private final Messages messages;
    private final HigherEpoch higher;
    /** The nodes that run Redis, Valkey or release 0.2, according to their last messages. */
    private final Set<Node> tellingLittle = Collections.newSetFromMap(new WeakHashMap<>());
    /** Whether the write quorum waited for an exclusion at the last tick, and has not got it since. */
    private boolean wanted;
    /** The question whether the voters have stored {@code askedEpoch}; null if none is open. */
    private @Nullable QuorumConfirmation confirmation;
    private long askedEpoch;
    private String refusal = "";

    public Exclusion(ClusterState state, Messages messages, HigherEpoch higher) {
        this.state = state;
        this.messages = messages;
        this.higher = higher;
    }

    /** A node has sent a message that is newer than all before. */
    public void heard(Node sender, BusHeader header) {
        if (header.has(BusHeader.TELLS_ALL_OWNERS)) {
            tellingLittle.remove(sender);
        } else {
            tellingLittle.add(sender);
        }
    }

    /** A node has answered {@link Messages#askForConfirmation}. */
    public void answered(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.answered(node, pong);
        }
    }

    public void tick() {
        long silentEpoch = state.data.replication().silentEpoch();
        boolean needed = silentEpoch != ReplicationStatus.NO_EPOCH && state.myself.isPrimary() && state.data.mayChangeClaim();
        String reason = needed && !hasRefusingNode() ? findRefusal() : "";
        if (!reason.isEmpty() && !reason.equals(refusal)) {
            state.warning("A silent replica cannot be excluded: " + reason);
        }
        refusal = reason;
        wanted = needed && reason.isEmpty();
        if (!wanted) {
            return;
        }
        state.keepTicking();
        if (state.myself.configEpoch() <= silentEpoch) {
            higher.want();
        } else if (confirmation != null) {
            confirmation.ask();
        }
    }

    /** Why the cluster does not allow the exclusion that the write quorum waits for; empty if it does, or none is needed. */
    public String refusal() {
        return refusal;
    }

    /** Other servers and earlier releases weaken the exclusion, but each killed replica would stop its shard without it. */
    private boolean hasRefusingNode() {
        return state.nodes().stream().anyMatch(node -> node.refuses && node.shard().equals(state.myself.shard()));
    }

    private String findRefusal() {
        boolean large = state.ownerCount() > KnownOwners.ALL_TOLD_MOST;
        return state.nodes().stream()
                .filter(node -> tellingLittle.contains(node) || (large && node.newest != null && !node.comparesOwners)).findFirst()
                .map(node -> "node " + node + " runs another server or an earlier release").orElse("");
    }

    /** To be called after every input. */
    public void step() {
        Node me = state.myself;
        if (!wanted || !hasNewEpoch()) {
            confirmation = null;
        } else if (confirmation == null || askedEpoch != me.configEpoch()) {
            askedEpoch = me.configEpoch();
            confirmation = new QuorumConfirmation(state, messages, askedEpoch);
            confirmation.ask();
        } else if (confirmation.step()) {
            wanted = false;
            state.notice("A majority has stored config epoch " + askedEpoch + ": silent replicas cannot be elected any more");
            state.out.addLast(new Output.EpochConfirmed(askedEpoch));
        }
    }

    /** Whether the messages of this primary have an epoch in which no silent replica was named. */
    private boolean hasNewEpoch() {
        Node me = state.myself;
        return me.isPrimary()
                && me.configEpoch() > state.data.replication().silentEpoch()
                && me.configEpoch() == state.storedConfigEpoch
                && !UnresolvedElections.bars(me, me.configEpoch());
    }
}
