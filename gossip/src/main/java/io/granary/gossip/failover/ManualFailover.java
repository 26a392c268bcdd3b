package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.FailoverOrder;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import org.jspecify.annotations.Nullable;

/**
 * The failover that an operator starts with CLUSTER FAILOVER while the primary is healthy (clusterHandleManualFailover and its
 * neighbours in Redis's cluster_legacy.c). The replica takes over without the loss of a single write, although replication is
 * asynchronous.
 *
 * <p>STEPS. (1) The replica holds an election in which the others vote although the primary is up (FORCE_ACK). (2) After it has
 * won, it sends MFSTART to its primary. (3) The primary pauses its writes. When the last running write has ended, the
 * replication stream ends at a fixed offset. From then on the primary's messages carry that offset and the flag PAUSED. (4) The
 * replica applies the stream up to that offset and takes over. (5) When the primary hears of its successor, it becomes a
 * replica and redirects the clients whose writes it had paused.
 *
 * <p>WHY THE VOTES COME FIRST. Redis pauses first, so writes wait during the whole failover. Here they wait only during the
 * last steps. The request for votes says that the candidate does not take over before its primary has paused. So a pledge to
 * the primary does not forbid the vote ({@link Pledges}), and the primary continues to acknowledge writes under its lease
 * ({@link Lease}). If a voter is a redis-server or Valkey node, the pause comes first here as well. Such a node pledges
 * nothing. After a vote it also refuses to vote about the same primary for two node timeouts, even if the first election came
 * to nothing.
 *
 * <p>TIMEOUTS. Each side gives up five seconds after the request for the pause. The replica gives up first, since it began
 * first. The pause itself may last twice as long, so that it outlives any election that began during it. If the replica dies,
 * the primary resumes its writes after those five seconds, as soon as its role is no longer contested ({@link Reelection}).
 *
 * <p>WITH FORCE, the replica does not ask its primary, which may be gone. It stands for election at once with the data that it
 * has. Only an operator can judge which writes may be lost.
 */
public final class ManualFailover {

    private static final long TIMEOUT_MS = 5000;
    private static final long PAUSE_MS = 2 * TIMEOUT_MS;

    private final ClusterState state;
    private final Messages messages;

    /** When this side gives up; -1 while there is no manual failover. */
    private long endMs = -1;

    /** On a replica: the offset at which the stream of its paused primary ends; -1 until the primary has sent it. */
    private long primaryOffset = -1;

    private boolean forced;

    /** On a replica: whether its primary has to pause its writes before the election. */
    private boolean pausesFirst;

    /**
     * On a replica: the link on which it has asked its primary to pause, null before that. {@code askedEpoch} is the current
     * epoch when it began to wait for the pause.
     */
    private @Nullable Link asked;

    private long askedEpoch;

    /** On a replica: whether it now takes its primary's word that the writes are paused. */
    private boolean awaitsPause;

    /** On a replica: whether it has all that its primary had. */
    private boolean complete;

    private boolean resume;

    public ManualFailover(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /**
     * The failover that an operator has ordered, if this replica may stand for election for it now. If the primary fails before
     * this replica has all of its data, there is no such failover any more. The replica then stands in a normal election, in
     * which the voters keep their pledges to the primary.
     */
    FailoverOrder order() {
        if (endMs < 0 || state.nowMs > endMs || state.failover.successor != null) {
            return FailoverOrder.NONE;
        }
        if (forced) {
            return FailoverOrder.FORCED;
        }
        Node primary = state.myself.primary;
        boolean stands = complete || (!pausesFirst && primary != null && !primary.is(NodeFlag.FAIL));
        return stands ? FailoverOrder.AGREED : FailoverOrder.NONE;
    }

    /** An operator wants this replica to take over in agreement with its primary, to which there is a link. */
    void begin() {
        reset();
        endMs = state.nowMs + TIMEOUT_MS;
        state.notice("Manual failover user request accepted.");
        pausesFirst = state.voters.all().stream().anyMatch(node -> node != state.myself && node.isForeign());
        if (pausesFirst) {
            askForPause();
        }
    }

    /** An operator wants this replica to take over without asking its primary. */
    void force() {
        reset();
        endMs = state.nowMs + TIMEOUT_MS;
        forced = true;
        state.notice("Forced failover user request accepted.");
    }

    /**
     * This replica has the votes of a majority. Returns whether it may take over now. If its primary has to pause its writes
     * first, the replica asks it to.
     */
    boolean mayLead() {
        if (!forced && !complete) {
            askForPause();
        }
        return forced || complete;
    }

    /**
     * This replica does not have the votes of a majority, or has lost them. Only these votes keep a primary that restarts from getting a
     * new lease. So an earlier pause proves nothing in the next election, and the primary has to tell of its pause again.
     */
    void lacksMajority() {
        if (!pausesFirst) {
            forgetPause();
        }
    }

    private void forgetPause() {
        awaitsPause = false;
        primaryOffset = -1;
        complete = false;
    }

    /** Asks the primary to pause its writes, once on each connection. */
    private void askForPause() {
        Node primary = state.myself.primary;
        Link link = primary == null ? null : primary.openLink();
        if (link == null || (link == asked && awaitsPause)) {
            return;
        }
        awaitsPause = true;
        askedEpoch = state.currentEpoch();
        // A paused primary repeats its offset by itself. Another request would make its pause longer.
        if (link != asked) {
            endMs = asked == null ? state.nowMs + TIMEOUT_MS : endMs;
            asked = link;
            messages.startManualFailover(link);
        }
    }

    /** A node asks this primary to pause its writes. Only requests of its own replicas are accepted. */
    public void requested(Node replica) {
        if (replica.primary != state.myself || !state.myself.isPrimary()) {
            return;
        }
        reset();
        endMs = state.nowMs + TIMEOUT_MS;
        state.failover.successor = replica;
        resume = false;
        state.notice("Manual failover requested by replica " + replica + ".");
        state.out.add(new Output.PauseWrites(PAUSE_MS));
    }

    /** All running writes have ended. The replication stream ends at this offset. */
    public void paused(long offset) {
        if (state.failover.successor != null) {
            state.failover.pausedOffset = offset;
            pingSuccessor();
        }
    }

    /**
     * A node has sent a message. If this replica has asked its primary to pause and the primary has done so, its message
     * contains the offset that the replica has to reach.
     */
    public void heard(Node sender, BusHeader header) {
        boolean awaited = awaitsPause && primaryOffset < 0 && sender == state.myself.primary;
        if (awaited && header.has(BusHeader.PAUSED) && header.currentEpoch() >= askedEpoch) {
            primaryOffset = header.offset();
            state.notice("Received replication offset for paused master manual failover: " + primaryOffset);
            state.out.add(new Output.AwaitOffset(primaryOffset));
            step();
        }
    }

    /** To be called when this replica may have applied more of the replication stream. */
    public void step() {
        ReplicationStatus own = state.data.replication();
        if (!complete && primaryOffset >= 0 && own.linked() && own.offset() >= primaryOffset) {
            complete = true;
            state.notice("All master replication stream processed, manual failover can start.");
        }
    }

    public void tick() {
        if (endMs >= 0 && state.nowMs > endMs) {
            state.warning("Manual failover timed out.");
            reset();
        } else if (state.failover.pausedOffset >= 0) {
            pingSuccessor();
        }
    }

    private void pingSuccessor() {
        Node successor = state.failover.successor;
        Link link = successor == null ? null : successor.openLink();
        if (link != null) {
            messages.ping(link);
        }
    }

    /** Ends the manual failover on this node, whether it has succeeded or not. */
    void reset() {
        resume |= state.failover.successor != null;
        endMs = -1;
        state.failover.successor = null;
        forced = false;
        pausesFirst = false;
        asked = null;
        forgetPause();
        state.failover.pausedOffset = -1;
    }

    /** Resumes paused writes. To be called after the view was updated, because the new view may redirect them to another node. */
    public void tellResumption() {
        if (resume) {
            resume = false;
            state.out.add(new Output.ResumeWrites());
        }
    }
}
