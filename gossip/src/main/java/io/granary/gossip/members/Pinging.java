package io.granary.gossip.members;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.failover.Lease;
import io.granary.gossip.failover.Pledges;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;

/**
 * Which nodes are pinged, and when. (1) Once a second, the node of five random ones that was silent longest. (2) Any node
 * that was silent for half the node timeout, so that each is asked at least once within a timeout. (3) All nodes, while
 * this node must find out whether its own claims still hold. (4) A primary pings the voters for their pledges
 * ({@link Lease}), three times as often as those run out. In a large cluster that is most of all traffic. So there such
 * pings rarely carry gossip, and go to a majority and a few more. While no client writes and the cluster does not change, the
 * primary asks for no pledges. (5) A named voter pings each primary that has stopped asking, so that it suspects a silent one early.
 */
public final class Pinging {

    private static final int CANDIDATES = 5;

    /** The greatest number of additional nodes that are pinged in one tick. */
    private static final int EXTRA_IN_A_TICK = 20;

    /** A cluster is small if it has at most this many primaries, or nodes. */
    static final int SMALL = 25;

    /**
     * Nodes count as joining together if they join within this time of each other. After the last of them, this node pings
     * others for ASKING_TICKS to hear of more.
     */
    private static final long CROWD_MS = 1000;

    private static final int ASKING_TICKS = 8;

    /** In a larger cluster, a primary asks half of the primaries for pledges, and one in this many more. */
    private static final int SPARE_SHARE = 10;

    /** After this time without a change in the cluster, a lease that no write needs is not renewed. */
    private static final long CALM_MS = 5000;

    private final ClusterState state;
    private final Messages messages;
    private final Links links;
    private final ClusterHealth health;
    private boolean news;
    private long grownMs;
    private int asking;
    private boolean leaseNeeded = true;
    private long seenChanges;
    private long changedMs;

    public Pinging(ClusterState state, Messages messages, Links links, ClusterHealth health) {
        this.state = state;
        this.messages = messages;
        this.links = links;
        this.health = health;
    }

    /**
     * A node has joined. This node pings some others with the next tick, so that all nodes of a new cluster know each other
     * within a second or two.
     */
    void announce() {
        news = true;
    }

    /**
     * Another node was added to the table. When many nodes join together, there may be more that this node has not heard of.
     * Each message is about only a tenth of the nodes, so normal heartbeats would take long to mention all of them. So this
     * node pings others until it has heard of no new node for so long that hardly any can be missing.
     */
    void grown() {
        if (state.nodes().size() > SMALL && state.nowMs - grownMs < CROWD_MS) {
            asking = ASKING_TICKS;
        }
        grownMs = state.nowMs;
    }

    /** Clients have begun to write, or write no more. */
    public void leaseDemand(boolean needed) {
        leaseNeeded = needed;
        if (needed) {
            renewLease();
        }
    }

    /** Whether this node has to ask the voters for new pledges with the next ticks. */
    public boolean renewsLease() {
        return state.myself.ownsSlots() && !leaseMayEnd();
    }

    private boolean leaseMayEnd() {
        if (state.changes() != seenChanges) {
            seenChanges = state.changes();
            changedMs = state.nowMs;
        }
        return !leaseNeeded && state.nowMs - changedMs > CALM_MS;
    }

    /** @param second whether a second has passed since the last time that this was true */
    public void tick(boolean second) {
        asking = Math.max(0, asking - 1);
        if (second) {
            pingTheMostSilentOfSome();
        }
        if (news || asking > 0 || health.confirming()) {
            pingSome();
            news = false;
        }
        if (!leaseMayEnd()) {
            renewLease();
        }
        for (Node node : state.nodes()) {
            Link link = node.link;
            if (link == null || node == state.myself || node.is(NodeFlag.NOADDR) || node.is(NodeFlag.HANDSHAKE)) {
                continue;
            }
            if (isStuck(link, node)) {
                links.replace(link);
            } else if (link.up && canBePinged(node) && isDue(node)) {
                messages.ping(link);
            }
        }
    }

    private boolean isDue(Node node) {
        return state.nowMs - node.pongReceivedMs > state.settings.nodeTimeoutMs() / 2
                || (node.renewsLease && node.askedMs <= node.pingReceivedMs && state.nowMs - node.pingReceivedMs > Pledges.lengthMs(state));
    }

    private void renewLease() {
        Node me = state.myself;
        if (!me.ownsSlots()) {
            return;
        }
        long pledgeMs = Pledges.lengthMs(state);
        int size = state.ownerCount();
        int left = size <= SMALL || state.voters.list().isNamed() ? Integer.MAX_VALUE : size / 2 + size / SPARE_SHARE;
        int count = state.nodes().size();
        int first = state.nodes().indexOf(me);
        for (int i = 1; i < count && left > 0; i++) {
            Node node = state.nodes().get((first + i) % count);
            Link link = node.openLink();
            if (link != null && state.voters.includes(node) && !node.isFailing()) {
                left -= node.askedSequence != 0 && state.nowMs - node.askedMs > pledgeMs ? 0 : 1;
                askForPledge(link, node, pledgeMs, size);
            }
        }
    }

    /**
     * Asks a voter for a new pledge if it is due. The answer of a redis-server or Valkey voter counts for a node timeout, so
     * it is asked less often. If an answer is late, the voter is asked again.
     */
    private void askForPledge(Link link, Node node, long pledgeMs, int size) {
        if (node.newest == null) {
            if (canBePinged(node) && state.nowMs - node.answeredPingSentMs > state.settings.nodeTimeoutMs() / 3) {
                messages.ping(link);
            }
        } else if (state.nowMs - node.askedMs >= (node.askedSequence == 0 ? pledgeMs / 3 : pledgeMs)) {
            boolean gossip = size <= SMALL || state.nowMs - node.gossipedMs > state.settings.nodeTimeoutMs() / 2;
            messages.inquire(link, gossip);
        }
    }

    private void pingTheMostSilentOfSome() {
        Link silent = null;
        for (int i = 0; i < CANDIDATES; i++) {
            Node node = state.randomNode();
            Link link = node.openLink();
            boolean moreSilent = silent == null || node.pongReceivedMs < silent.peer().pongReceivedMs;
            if (link != null && canBePinged(node) && moreSilent) {
                silent = link;
            }
        }
        if (silent != null) {
            messages.ping(silent);
        }
    }

    private void pingSome() {
        int count = state.nodes().size();
        int first = state.random.nextInt(count);
        int left = EXTRA_IN_A_TICK;
        for (int i = 0; i < count && left > 0; i++) {
            Node node = state.nodes().get((first + i) % count);
            Link link = node.openLink();
            if (link != null && canBePinged(node)) {
                messages.ping(link);
                left--;
            }
        }
    }

    /** Whether a node may be pinged on a link that is up. */
    private boolean canBePinged(Node node) {
        return node != state.myself && node.pingSentMs == 0 && !node.is(NodeFlag.HANDSHAKE);
    }

    /**
     * Whether a link hangs although its node may be alive, so that it should be replaced. This is so if nothing has come from
     * the node for half a node timeout. It is also so if a ping has been unanswered for a whole timeout, even if the node sends
     * pings itself: the link may have lost our ping, and this node sends no other one on it.
     */
    private boolean isStuck(Link link, Node node) {
        long timeoutMs = state.settings.nodeTimeoutMs();
        long unansweredMs = node.pingSentMs == 0 ? 0 : state.nowMs - node.pingSentMs;
        boolean silent = unansweredMs > timeoutMs / 2 && state.nowMs - node.dataReceivedMs > timeoutMs / 2;
        return state.nowMs - link.createdMs > timeoutMs && (silent || unansweredMs > timeoutMs);
    }
}
