package io.granary.gossip.members;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The connections of the bus: one that this node makes to every other, and those that others make. Pings go out on our
 * own links and their pongs come back on them.
 *
 * <p>A connection that fails is tried again after a delay that doubles, and only so many are begun in one tick: when a
 * switch comes back, hundreds of nodes must not dial each other in the same moment. A sign of life from the peer ends the
 * delay.
 *
 * <p>The host of an overloaded or stopped process still accepts connections. Each one that is given up remains in its queue, and is work
 * that the process has to do before it can answer. So until the peer answers, each new connection is kept twice as long as the one before.
 * If the peer connects meanwhile, it runs again, and the older connection may be broken. It is then replaced early, but never twice in a
 * row: two overloaded nodes would otherwise answer each connection of the other with a new one.
 */
public final class Links {

    private static final long FIRST_DELAY_MS = 100;
    private static final long LONGEST_DELAY_MS = 1600;
    private static final int CONNECTS_IN_A_TICK = 64;

    /** A broken connection is replaced at once if it has lasted for this time, otherwise with the next tick. */
    private static final long STEADY_MS = 500;

    /** A peer that connects must identify itself within this time, or within a node timeout if that is longer. */
    private static final long STRANGER_MS = 15000;

    /** An unanswered connection is kept for at most this many node timeouts. Then it may be broken, and not the peer. */
    private static final int UNANSWERED_TIMEOUTS_MOST = 16;

    /**
     * When this node tries again to connect to a node.
     *
     * @param afterMs not before this time
     * @param delayMs the delay since the last failure; it doubles with the next one
     */
    private record Retry(long afterMs, long delayMs) {

        static final Retry AT_ONCE = new Retry(0, 0);

        Retry next(long nowMs) {
            long nextMs = Math.clamp(delayMs * 2, FIRST_DELAY_MS, LONGEST_DELAY_MS);
            return new Retry(nowMs + nextMs, nextMs);
        }
    }

    /**
     * How long the link to a node is kept without an answer.
     *
     * @param timeouts the number of node timeouts
     * @param replacedEarly whether the link before it was closed before its time
     */
    private record Unanswered(int timeouts, boolean replacedEarly) {

        static final Unanswered FIRST = new Unanswered(1, false);

        Unanswered next(boolean early) {
            return new Unanswered(Math.min(2 * timeouts, UNANSWERED_TIMEOUTS_MOST), early);
        }
    }

    private final ClusterState state;
    private final Messages messages;
    private final Map<Long, Link> links = new HashMap<>();
    private final Map<Node, Retry> retries = new WeakHashMap<>();
    private final Map<Node, Unanswered> unanswered = new WeakHashMap<>();
    private final Set<Link> strangers = new LinkedHashSet<>();
    private long lastNumber;
    private long lastOrder;
    private int connectsLeft = CONNECTS_IN_A_TICK;
    private int cursor;

    public Links(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** The link of that number, null when it is gone. */
    public @Nullable Link link(long number) {
        return links.get(number);
    }

    public void tick() {
        connectsLeft = CONNECTS_IN_A_TICK;
        int count = state.nodes().size();
        for (int i = 0; i < count && connectsLeft > 0; i++) {
            cursor = (cursor + 1) % count;
            connect(state.nodes().get(cursor));
        }
        long patienceMs = Math.max(STRANGER_MS, state.settings.nodeTimeoutMs());
        for (Link link : strangers.toArray(Link[]::new)) {
            if (state.nowMs - link.createdMs > patienceMs) {
                close(link);
            }
        }
    }

    /**
     * Connects to a node. Nothing happens if there is a link already, if the address is unknown, if the delay after a failure
     * has not passed, or if too many connections were begun in this tick.
     */
    void connect(Node node) {
        if (node == state.myself || node.link != null || node.is(NodeFlag.NOADDR) || node.ip.isEmpty()) {
            return;
        }
        if (connectsLeft <= 0 || state.nowMs < retries.getOrDefault(node, Retry.AT_ONCE).afterMs) {
            return;
        }
        connectsLeft--;
        lastNumber++;
        Link link = new Link(lastNumber, false, state.nowMs, node.ip, "");
        link.node = node;
        node.link = link;
        links.put(lastNumber, link);
        // A connection that never opens is silence, too. Its own timeout may be longer than the node timeout.
        if (node.pingSentMs == 0) {
            node.pingSentMs = state.nowMs;
        }
        state.out.add(new Output.Connect(lastNumber, node.ip, node.busPort));
    }

    public void up(long number, String localIp) {
        Link link = links.get(number);
        if (link == null) {
            return;
        }
        link.up = true;
        link.localIp = localIp;
        link.order = ++lastOrder;
        Node node = link.peer();
        node.refuses = false;
        retries.remove(node);
        state.changedSoon();
        // The ping is sent at once, because silence proves nothing before a ping is open. If a ping was open when the last link
        // broke, the silence is still measured from that one. Otherwise a node whose links break again and again would never be
        // suspected.
        long openSinceMs = node.pingSentMs;
        if (node.meet) {
            meet(node, link);
            node.meet = false;
        } else {
            messages.ping(link);
        }
        node.pingSentMs = openSinceMs == 0 ? state.nowMs : openSinceMs;
    }

    /** Asks a node to add this one to its table. Its next answers show whether it has done so. */
    void meet(Node node, Link link) {
        messages.meet(link);
        node.meeting = true;
        node.metMs = state.nowMs;
    }

    /**
     * A connection is gone, or was not made. If it was established before, it is tried again at once, which shows whether
     * the peer lives. Returns the node if its host has said that no process listens on the port, the node had been
     * connected before, and it has no connection to this node either. Otherwise returns null.
     */
    public @Nullable Node down(long number, boolean refused) {
        Link link = links.remove(number);
        if (link == null) {
            return null;
        }
        detach(link);
        Node node = link.node;
        if (node == null || link.inbound || node.is(NodeFlag.HANDSHAKE)) {
            return null;
        }
        node.refuses = refused && !link.up;
        if (link.up && state.nowMs - link.createdMs > STEADY_MS) {
            connect(node);
        }
        return refused && !link.up && isGone(node) ? node : null;
    }

    /** Whether this node has heard a node before, but that node has no connection to it any more. */
    public boolean isGone(Node node) {
        return node.inbound == null && node.dataReceivedMs > 0;
    }

    public void accepted(long number, String peerIp, String localIp) {
        Link link = new Link(number, true, state.nowMs, peerIp, localIp);
        link.up = true;
        link.order = ++lastOrder;
        links.put(number, link);
        strangers.add(link);
    }

    /**
     * The peer of an inbound link has said who it is. The newest connection of a peer counts; an older one is a leftover.
     * Returns false if this link is the leftover, and was closed: a process that has many connections to catch up with reads them in any
     * order.
     */
    public boolean identify(Link link, Node node) {
        if (link.node == node) {
            return true;
        }
        if (node.inbound != null && node.inbound.order > link.order) {
            close(link);
            return false;
        }
        if (link.node != null) {
            link.node.inbound = null;
        }
        if (node.inbound != null) {
            close(node.inbound);
        }
        node.inbound = link;
        link.node = node;
        strangers.remove(link);
        state.changedSoon();
        Link own = node.openLink();
        if (own != null && node.pingSentMs == 0 && link.createdMs - own.createdMs > STEADY_MS) {
            // The peer may have lost its power. Then its host resets the own link only when data arrives, which is lost.
            messages.ping(own);
        }
        return true;
    }

    public void signOfLife(Node node) {
        retries.remove(node);
    }

    /** A node has answered a ping on this node's link to it. */
    public void answered(Node node) {
        unanswered.remove(node);
    }

    /**
     * Closes a link on which a ping is overdue, so that the next tick makes a new one. If earlier links had no answer either, the ping is
     * repeated for a while instead: it may have been lost, and a host that has restarted resets the connection only when data arrives.
     */
    void replace(Link link) {
        Node node = link.peer();
        long timeoutMs = state.settings.nodeTimeoutMs();
        Unanswered kept = unanswered.getOrDefault(node, Unanswered.FIRST);
        boolean expired = state.nowMs - link.createdMs > kept.timeouts * timeoutMs;
        boolean peerIsBack = node.inbound != null && node.inbound.order > link.order;
        if (!link.up) {
            close(link);
        } else if (expired || (peerIsBack && !kept.replacedEarly)) {
            unanswered.put(node, kept.next(!expired));
            close(link);
        } else if (state.nowMs - node.askedMs > timeoutMs) {
            messages.inquire(link, false);
        }
    }

    public void close(Link link) {
        if (links.remove(link.number) != null) {
            state.out.add(new Output.Close(link.number));
            detach(link);
        }
    }

    /** Closes both connections of a node that is being forgotten. */
    void closeAll(Node node) {
        node.refuses = false;
        if (node.link != null) {
            close(node.link);
        }
        if (node.inbound != null) {
            close(node.inbound);
        }
    }

    /** Closes all connections that other nodes have made. They will connect again. */
    public void closeInbound() {
        for (Link link : links.values().toArray(Link[]::new)) {
            if (link.inbound) {
                close(link);
            }
        }
    }

    private void detach(Link link) {
        strangers.remove(link);
        Node node = link.node;
        if (node == null) {
            return;
        }
        state.changedSoon();
        if (node.inbound == link) {
            node.inbound = null;
        } else if (node.link == link) {
            node.link = null;
            // From now on no pong can come: the silence is measured from here.
            if (node.pingSentMs == 0) {
                node.pingSentMs = state.nowMs;
            }
            if (!link.up) {
                retries.put(node, retries.getOrDefault(node, Retry.AT_ONCE).next(state.nowMs));
            }
        }
    }
}
