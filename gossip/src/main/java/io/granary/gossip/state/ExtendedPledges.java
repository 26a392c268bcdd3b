package io.granary.gossip.state;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeFlag;

/**
 * The pledges that this primary requests from distant voters, which last longer than the default.
 *
 * <p>A pledge counts from when its ping was sent. It must therefore outlast the round trip of that ping, and the wait for the next reply.
 * A new voter cannot know how long the pledges of its predecessor were, so each reply of this node says when the last of them expires.
 */
public final class ExtendedPledges {

    /** A pledge lasts at least this long without a request. */
    public static final long MIN_DURATION_MS = 250;

    /** A request is for this many round trips, which allows for jitter, plus the tick with which the next ping is sent. */
    private static final int ROUND_TRIPS = 3;
    private static final long RENEWAL_MS = 100;

    private final ClusterState state;
    private long expiryMs;

    ExtendedPledges(ClusterState state) {
        this.state = state;
    }

    /** No pledge lasts longer. */
    public long maxDurationMs() {
        return Math.min(state.settings.nodeTimeoutMs(), BusHeader.Stamp.PLEDGE_LIMIT_MS);
    }

    /** Whether no running member has release 0.7.0. As a new voter, it would wait only for pledges of the default duration. */
    public boolean areAllowed() {
        return state.nodes().stream().allMatch(node -> node.lastStamp == null || node.extendsPledges || node.is(NodeFlag.FAIL));
    }

    /** Returns the duration to request in a ping to this node; 0 for the default. */
    int request(Node voter) {
        long durationMs = Math.min(ROUND_TRIPS * voter.roundTrip.ms() + RENEWAL_MS, maxDurationMs());
        if (durationMs <= MIN_DURATION_MS || !state.myself.ownsSlots() || !state.voters.includes(voter) || !areAllowed()) {
            return 0;
        }
        expiryMs = Math.max(expiryMs, state.nowMs + durationMs);
        return (int) durationMs;
    }

    /** The time after which all pledges that this node has requested so far have expired. */
    int remainingMs() {
        return (int) Math.max(0, expiryMs - state.nowMs);
    }
}
