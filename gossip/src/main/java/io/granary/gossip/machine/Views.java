package io.granary.gossip.machine;

import io.granary.gossip.ClusterView;
import io.granary.gossip.LinkView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.handover.HandOver;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.slots.Slot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/** Builds the immutable view of the cluster for readers outside the state machine. */
final class Views {

    private final ClusterState state;
    private final Messages messages;
    private final HandOver handOver;

    /**
     * The owner of each slot as an index into the list of nodes. Views share this array until {@code indexesVersion}, which counts the
     * changes of owners, is outdated.
     */
    private short[] ownerIndexes = {};

    private long indexesVersion = -1;

    /** The last view of each node. */
    private final Map<Node, NodeView> cached = new WeakHashMap<>();

    Views(ClusterState state, Messages messages, HandOver handOver) {
        this.state = state;
        this.messages = messages;
        this.handOver = handOver;
    }

    ClusterView view() {
        NodeView[] nodeViews = new NodeView[state.nodes().size()];
        List<NodeId> witnesses = new ArrayList<>();
        for (int i = 0; i < nodeViews.length; i++) {
            Node node = state.nodes().get(i);
            nodeViews[i] = view(node);
            cached.put(node, nodeViews[i]);
            if (node.witness) {
                witnesses.add(node.id);
            }
        }
        Map<Integer, NodeView> migrating = new HashMap<>();
        state.open.migrating.forEach((slot, target) -> migrating.put(slot, view(target)));
        Map<Integer, NodeView> importing = new HashMap<>();
        state.open.importing.forEach((slot, source) -> importing.put(slot, view(source)));
        return new ClusterView(
                view(state.myself),
                List.of(nodeViews),
                new ClusterView.Owners(ownerIndexes(), nodeViews),
                state.myself.slots(),
                migrating,
                importing,
                state.downReason,
                state.currentEpoch(),
                state.ownerCount(),
                linkViews(),
                messages.counts(),
                handOver.view(),
                state.voters.list(),
                witnesses);
    }

    private short[] ownerIndexes() {
        if (indexesVersion == state.ownerChanges()) {
            return ownerIndexes;
        }
        indexesVersion = state.ownerChanges();
        ownerIndexes = new short[Slot.COUNT];
        Arrays.fill(ownerIndexes, ClusterView.Owners.NO_OWNER);
        for (int i = 0; i < state.nodes().size(); i++) {
            short index = (short) i;
            state.nodes().get(i).slots().forEachRange((first, end) -> Arrays.fill(ownerIndexes, first, end, index));
        }
        return ownerIndexes;
    }

    private List<LinkView> linkViews() {
        List<LinkView> views = new ArrayList<>(2 * state.nodes().size());
        for (Node node : state.nodes()) {
            if (node.link != null) {
                views.add(view(node.link, node));
            }
            if (node.inbound != null) {
                views.add(view(node.inbound, node));
            }
        }
        return views;
    }

    private static LinkView view(Link link, Node node) {
        LinkView before = link.view;
        if (before != null && before.node().equals(node.id)) {
            return before;
        }
        LinkView view = new LinkView(link.number, node.id, link.inbound, link.createdMs);
        link.view = view;
        return view;
    }

    /** Returns the last view of the node if nothing has changed since, otherwise a new one. */
    private NodeView view(Node node) {
        NodeView before = cached.get(node);
        NodeId primary = node.primary == null ? null : node.primary.id;
        long configEpoch = node.primary == null ? node.configEpoch() : node.primary.configEpoch();
        boolean linked = node == state.myself || node.openLink() != null;
        if (before != null
                && before.configEpoch() == configEpoch
                && before.linked() == linked
                && before.primary() == primary
                && isCurrent(before, node)) {
            return before;
        }
        return new NodeView(
                node.id,
                node.ip,
                node.port,
                node.tlsPort,
                node.busPort,
                node.hostname,
                node.humanName,
                node.zone,
                node.shard(),
                before != null && before.flags().equals(node.flags) ? before.flags() : Set.copyOf(node.flags),
                primary,
                node.pingSentMs,
                node.pongReceivedMs,
                configEpoch,
                linked,
                node.offset,
                node.clientAddress,
                node.priority,
                (int) node.roundTrip.ms(),
                node.replicationMode);
    }

    /** Whether a view still matches the node's own data and the time of its last message. */
    private static boolean isCurrent(NodeView view, Node node) {
        return view.pongReceivedMs() == node.pongReceivedMs
                && view.pingSentMs() == node.pingSentMs
                && view.offset() == node.offset
                && view.id() == node.id
                && view.priority() == node.priority
                && view.roundTripMs() == node.roundTrip.ms()
                && view.replicationMode() == node.replicationMode
                && view.port() == node.port
                && view.tlsPort() == node.tlsPort
                && view.busPort() == node.busPort
                && view.clientAddress().isSame(node.clientAddress)
                && view.flags().equals(node.flags)
                && view.ip().equals(node.ip)
                && view.shard().equals(node.shard())
                && view.hostname().equals(node.hostname)
                && view.humanName().equals(node.humanName)
                && view.zone().equals(node.zone);
    }
}
