package io.granary.gossip.members;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.failover.Lease;
import io.granary.gossip.failover.Pledges;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;

/**
 * Decides which nodes are pinged, and when.
 * <ol>
 * <li>Once per second, the node with the oldest pong among five random ones.
 * <li>Any node that has been silent for half the node timeout, so that each is pinged at least once per timeout.
 * <li>All nodes, while this node needs its claims confirmed.
 * <li>A primary pings the voters three times per pledge duration, to renew its {@link Lease}. In a large cluster this is most of the bus
 *     traffic, so these pings rarely carry gossip there, and go to only slightly more than a majority. While no client writes and the
 *     cluster does not change, the primary does not renew its lease.
 * <li>A named voter pings each primary that has stopped renewing its lease, so that it detects a failure early.
 * <li>A voter or a node of this shard, if its round trip seems to have changed.
 * </ol>
 */
public final class PingScheduler {

    private static final int CANDIDATES = 5;

    /** The maximum number of additional nodes that are pinged per tick. */
    private static final int MAX_EXTRA_PINGS_PER_TICK = 20;

    /** A cluster is small if it has at most this many primaries, or nodes. */
    static final int SMALL_CLUSTER = 25;

    /**
     * Nodes that join within this time of each other count as one burst. After the last of them, this node pings others for DISCOVERY_TICKS
     * to discover more.
     */
    private static final long JOIN_BURST_MS = 1000;

    private static final int DISCOVERY_TICKS = 8;

    /** In a larger cluster, a primary requests pledges from half of the primaries, plus their number divided by this. */
    private static final int SPARE_DIVISOR = 10;

    /** After this time without a change in the cluster, a lease that no write needs is not renewed. */
    private static final long IDLE_AFTER_MS = 5000;

    private final ClusterState state;
    private final Messages messages;
    private final Links links;
    private final ClusterHealth health;
    private boolean announcing;
    private long lastJoinMs;
    private int discoveryTicks;
    private boolean leaseNeeded = true;
    private long seenChanges;
    private long changedMs;

    public PingScheduler(ClusterState state, Messages messages, Links links, ClusterHealth health) {
        this.state = state;
        this.messages = messages;
        this.links = links;
        this.health = health;
    }

    /**
     * Called when a node has joined or moved. This node pings some others with the next tick, so that all nodes of a cluster find each
     * other within a second or two.
     */
    void announce() {
        announcing = true;
    }

    /**
     * Called when a node was added to the table. When many nodes join together, this node may not know all of them yet. Each message covers
     * only a tenth of the nodes, so normal heartbeats would take long to mention all. This node therefore pings others until it has
     * discovered no new node for so long that hardly any can be missing.
     */
    void onNodeAdded() {
        if (state.nodes().size() > SMALL_CLUSTER && state.nowMs - lastJoinMs < JOIN_BURST_MS) {
            discoveryTicks = DISCOVERY_TICKS;
        }
        lastJoinMs = state.nowMs;
    }

    /** Called when clients start or stop writing. */
    public void leaseDemand(boolean needed) {
        leaseNeeded = needed;
        if (needed) {
            renewLease();
        }
    }

    /** Whether this node must renew its lease with the next ticks. */
    public boolean renewsLease() {
        return state.myself.ownsSlots() && !leaseMayEnd();
    }

    private boolean leaseMayEnd() {
        if (state.changes() != seenChanges) {
            seenChanges = state.changes();
            changedMs = state.nowMs;
        }
        return !leaseNeeded && state.nowMs - changedMs > IDLE_AFTER_MS;
    }

    /** @param second whether a second has passed since the last time that this was true */
    public void tick(boolean second) {
        discoveryTicks = Math.max(0, discoveryTicks - 1);
        if (second) {
            pingOldestOfSample();
        }
        if (announcing || discoveryTicks > 0 || health.confirming()) {
            pingSome();
            announcing = false;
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
                || (node.roundTrip.isUncertain() && (state.voters.includes(node) || node.shard().equals(state.myself.shard())))
                || (node.renewsLease && node.lastPingMs <= node.pingReceivedMs
                        && state.nowMs - node.pingReceivedMs > Pledges.durationMs(state));
    }

    private void renewLease() {
        Node me = state.myself;
        if (!me.ownsSlots()) {
            return;
        }
        long pledgeMs = Pledges.durationMs(state);
        int size = state.ownerCount();
        int left = size <= SMALL_CLUSTER || state.voters.list().isNamed() ? Integer.MAX_VALUE : size / 2 + size / SPARE_DIVISOR;
        int count = state.nodes().size();
        int first = state.nodes().indexOf(me);
        for (int i = 1; i < count && left > 0; i++) {
            Node node = state.nodes().get((first + i) % count);
            Link link = node.openLink();
            if (link != null && state.voters.includes(node) && !node.isFailing()) {
                left -= !node.pendingPings.isEmpty() && state.nowMs - node.lastPingMs > pledgeMs ? 0 : 1;
                requestPledge(link, node, pledgeMs, size);
            }
        }
    }

    /**
     * Requests a new pledge from a voter if one is due. The reply of a Redis or Valkey voter counts for a node timeout, so it is pinged
     * less often. If a reply is late, the request is repeated, so a distant voter has several in flight.
     */
    private void requestPledge(Link link, Node node, long pledgeMs, int size) {
        if (node.lastStamp == null) {
            if (canBePinged(node) && state.nowMs - node.answeredPingSentMs > state.settings.nodeTimeoutMs() / 3) {
                messages.ping(link);
            }
        } else if (state.nowMs - node.lastPingMs >= (node.pendingPings.isEmpty() ? pledgeMs / 3 : pledgeMs)) {
            boolean gossip = size <= SMALL_CLUSTER || state.nowMs - node.gossipedMs > state.settings.nodeTimeoutMs() / 2;
            messages.probe(link, gossip);
        }
    }

    private void pingOldestOfSample() {
        Link oldest = null;
        for (int i = 0; i < CANDIDATES; i++) {
            Node node = state.randomNode();
            Link link = node.openLink();
            boolean older = oldest == null || node.pongReceivedMs < oldest.peer().pongReceivedMs;
            if (link != null && canBePinged(node) && older) {
                oldest = link;
            }
        }
        if (oldest != null) {
            messages.ping(oldest);
        }
    }

    private void pingSome() {
        int count = state.nodes().size();
        int first = state.random.nextInt(count);
        int left = MAX_EXTRA_PINGS_PER_TICK;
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
     * Whether a link hangs although its node may be alive, so that it should be replaced. This is the case if the node has sent nothing for
     * half a node timeout. It is also the case if a ping has been unanswered for a whole timeout, even if the node sends pings itself: the
     * link may have lost the ping, and this node sends no other one on it.
     */
    private boolean isStuck(Link link, Node node) {
        long timeoutMs = state.settings.nodeTimeoutMs();
        long unansweredMs = node.pingSentMs == 0 ? 0 : state.nowMs - node.pingSentMs;
        boolean quiet = unansweredMs > timeoutMs / 2 && state.nowMs - node.dataReceivedMs > timeoutMs / 2;
        return state.nowMs - link.createdMs > timeoutMs && (quiet || unansweredMs > timeoutMs);
    }
}
