package io.granary.gossip.members;

import io.granary.gossip.Backoff;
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
 * The connections of the cluster bus: an outbound link to every other node, and their inbound links. A node sends its pings on its outbound
 * links, and receives the pongs on them.
 *
 * <p>A failed connection is retried with exponential backoff, and the number of attempts per tick is limited, so that hundreds of nodes do
 * not reconnect at the same moment when a switch comes back. Any message from the peer resets the backoff.
 *
 * <p>The host of an overloaded or stopped process still accepts connections. Each abandoned one stays in its accept queue, as work that the
 * process must do before it can reply. Until the peer replies, each new connection is therefore kept twice as long as the previous one. If
 * the peer connects meanwhile, it is running again, and the older connection may be broken. That connection is then replaced early, but
 * never twice in a row: two overloaded nodes would otherwise respond to each other's connections with new ones forever.
 */
public final class Links {

    private static final Backoff RETRY_MS = new Backoff(100, 1600);
    private static final int MAX_CONNECTS_PER_TICK = 64;

    /** A broken connection is replaced at once if it has lasted for this time, otherwise with the next tick. */
    private static final long STABLE_MS = 500;

    /** A peer that connects must identify itself within this time, or within a node timeout if that is longer. */
    private static final long IDENTIFY_TIMEOUT_MS = 15000;

    /** An unanswered connection is kept for at most this many node timeouts, because the fault may be in the connection. */
    private static final int MAX_UNANSWERED_TIMEOUTS = 16;

    /**
     * The backoff before the next connection attempt to a node.
     *
     * @param afterMs the earliest time of the attempt
     * @param delayMs the delay since the last failure; it doubles with the next one
     */
    private record Retry(long afterMs, long delayMs) {

        static final Retry AT_ONCE = new Retry(0, 0);

        Retry next(long nowMs) {
            long nextMs = RETRY_MS.after(delayMs);
            return new Retry(nowMs + nextMs, nextMs);
        }
    }

    /**
     * How long the link to a node is kept without a reply.
     *
     * @param timeouts the number of node timeouts
     * @param replacedEarly whether the previous link was closed before its timeout
     */
    private record Unanswered(int timeouts, boolean replacedEarly) {

        static final Unanswered FIRST = new Unanswered(1, false);

        Unanswered next(boolean early) {
            return new Unanswered(Math.min(2 * timeouts, MAX_UNANSWERED_TIMEOUTS), early);
        }
    }

    private final ClusterState state;
    private final Messages messages;
    private final Map<Long, Link> links = new HashMap<>();
    private final Map<Node, Retry> retries = new WeakHashMap<>();
    private final Map<Node, Unanswered> unanswered = new WeakHashMap<>();
    private final Set<Link> unidentified = new LinkedHashSet<>();
    private long lastNumber;
    private long lastOrder;
    private int connectsLeft = MAX_CONNECTS_PER_TICK;
    private int cursor;

    public Links(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** The link with this number; null if it is closed. */
    public @Nullable Link link(long number) {
        return links.get(number);
    }

    public void tick() {
        connectsLeft = MAX_CONNECTS_PER_TICK;
        int count = state.nodes().size();
        for (int i = 0; i < count && connectsLeft > 0; i++) {
            cursor = (cursor + 1) % count;
            connect(state.nodes().get(cursor));
        }
        long timeoutMs = Math.max(IDENTIFY_TIMEOUT_MS, state.settings.nodeTimeoutMs());
        for (Link link : unidentified.toArray(Link[]::new)) {
            if (state.nowMs - link.createdMs > timeoutMs) {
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
        // A connection that never opens counts as silence, too. The connect timeout may be longer than the node timeout.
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
        state.changedLazyView();
        // The ping is sent at once, because silence proves nothing without a pending ping. If a ping was pending when the last link broke,
        // the silence is still measured from that one. Otherwise a node whose links keep breaking would never be suspected.
        long openSinceMs = node.pingSentMs;
        if (node.meet) {
            meet(node, link);
            node.meet = false;
        } else {
            messages.ping(link);
        }
        node.pingSentMs = openSinceMs == 0 ? state.nowMs : openSinceMs;
    }

    /** Sends a MEET. The next replies of the node show whether it has added this one to its table. */
    void meet(Node node, Link link) {
        messages.meet(link);
        node.meeting = true;
        node.metMs = state.nowMs;
    }

    /**
     * Handles a closed or failed connection. An established one is retried at once, which shows whether the peer is alive. Returns the node
     * if its host has refused the connection, it had been connected before, and it has no inbound link either. Otherwise returns null.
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
        if (link.up && state.nowMs - link.createdMs > STABLE_MS) {
            connect(node);
        }
        return refused && !link.up && isDisconnected(node) ? node : null;
    }

    /** Whether a node has sent messages before, but no longer has a connection to this node. */
    public boolean isDisconnected(Node node) {
        return node.inbound == null && node.dataReceivedMs > 0;
    }

    public void accepted(long number, String peerIp, String localIp) {
        Link link = new Link(number, true, state.nowMs, peerIp, localIp);
        link.up = true;
        link.order = ++lastOrder;
        links.put(number, link);
        unidentified.add(link);
    }

    /**
     * Assigns an inbound link to the peer that has identified itself. Only the newest connection of a peer is kept. Returns false if this
     * link is an older one, and was closed: a process with a backlog of connections reads them in any order.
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
        unidentified.remove(link);
        state.changedLazyView();
        Link outbound = node.openLink();
        if (outbound != null && node.pingSentMs == 0 && link.createdMs - outbound.createdMs > STABLE_MS) {
            // The peer may have lost power. Its host then resets the outbound link only when data arrives, and that data is lost.
            messages.ping(outbound);
        }
        return true;
    }

    public void resetBackoff(Node node) {
        retries.remove(node);
    }

    /** Handles a pong on the outbound link to a node. */
    public void onPong(Node node) {
        unanswered.remove(node);
    }

    /**
     * Closes a link on which a ping is overdue, so that the next tick opens a new one. If earlier links got no reply either, the ping is
     * repeated for a while instead: it may have been lost, and a rebooted host resets the connection only when data arrives.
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
        } else if (state.nowMs - node.lastPingMs > timeoutMs) {
            messages.probe(link, false);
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

    /** Closes all inbound connections. The peers will reconnect. */
    public void closeInbound() {
        for (Link link : links.values().toArray(Link[]::new)) {
            if (link.inbound) {
                close(link);
            }
        }
    }

    private void detach(Link link) {
        unidentified.remove(link);
        Node node = link.node;
        if (node == null) {
            return;
        }
        state.changedLazyView();
        if (node.inbound == link) {
            node.inbound = null;
        } else if (node.link == link) {
            node.link = null;
            // No pong can arrive any more, so the silence is measured from now.
            if (node.pingSentMs == 0) {
                node.pingSentMs = state.nowMs;
            }
            if (!link.up) {
                retries.put(node, retries.getOrDefault(node, Retry.AT_ONCE).next(state.nowMs));
            }
        }
    }
}
