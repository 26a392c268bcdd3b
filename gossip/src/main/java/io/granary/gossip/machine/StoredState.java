package io.granary.gossip.machine;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.StoredRecords;
import io.granary.gossip.handover.HandOver;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.gossip.ownership.Departures;
import io.granary.gossip.ownership.UnconfirmedClaims;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.gossip.voters.VoterChange;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Converts the state to a {@link NodesFile} and back. The file contains all that this node must remember across a restart. */
final class StoredState {

    private final ClusterState state;
    private final HandOver handOver;
    private final RemoteGrants grants;
    private final UnconfirmedClaims unconfirmed;
    private final Departures departures;
    private final VoterChange voters;

    StoredState(
            ClusterState state, HandOver handOver, RemoteGrants grants, UnconfirmedClaims unconfirmed, Departures departures,
            VoterChange voters) {
        this.state = state;
        this.handOver = handOver;
        this.grants = grants;
        this.unconfirmed = unconfirmed;
        this.departures = departures;
        this.voters = voters;
    }

    /** Returns the current content of the nodes file. */
    NodesFile save(@Nullable StoredRecords records) {
        List<NodesFile.Entry> entries = new ArrayList<>();
        for (Node node : state.nodes()) {
            if (!node.is(NodeFlag.HANDSHAKE)) {
                entries.add(entry(node));
            }
        }
        Map<Integer, NodeId> migrating = new HashMap<>();
        state.open.migrating.forEach((slot, target) -> migrating.put(slot, target.id));
        Map<Integer, NodeId> importing = new HashMap<>();
        state.open.importing.forEach((slot, source) -> importing.put(slot, source.id));
        Map<NodeId, Long> contested = new HashMap<>();
        state.contested().forEach(node -> contested.put(node.id, node.contestedEpoch));
        Map<NodeId, SlotSet> moved = new HashMap<>(unconfirmed.stored());
        departures.stored().forEach((target, slots) -> moved.merge(target, slots, SlotSet::plus));
        return new NodesFile(
                entries, migrating, importing, state.currentEpoch(), state.lastVoteEpoch(), contested, handOver.stored(),
                state.abandoned(), grants.stored(), moved, state.data.isNewcomer(), voters.stored(), records);
    }

    private NodesFile.Entry entry(Node node) {
        return new NodesFile.Entry(
                node.id,
                node.ip,
                node.port,
                node.tlsPort,
                node.busPort,
                node.hostname,
                node.humanName,
                node.zone,
                node.shard(),
                Set.copyOf(node.flags),
                node.primary == null ? null : node.primary.id,
                node.pingSentMs,
                node.meeting ? 0 : node.pongReceivedMs,
                node.configEpoch(),
                node == state.myself || node.openLink() != null,
                node == state.myself ? node.slots().minus(state.open.withheld) : node.slots());
    }

    /** Restores the state from the file. The state must contain no node but this one. */
    void restore(NodesFile file) {
        NodesFile.Entry own = file.myself();
        restore(own, state.myself);
        Map<Node, NodesFile.Entry> restored = new LinkedHashMap<>();
        for (NodesFile.Entry entry : file.nodes()) {
            Node node = state.myself;
            if (entry != own) {
                node = new Node(entry.id(), "", 0);
                restore(entry, node);
                state.add(node);
            }
            restored.put(node, entry);
        }
        restored.forEach((node, entry) -> {
            NodeId primary = entry.primary();
            if (primary != null && !primary.equals(entry.id())) {
                state.attach(node, state.node(primary));
            }
            if (node != state.myself || node.isPrimary()) {
                state.assign(entry.slots(), node);
            }
        });
        state.abandon(file.abandoned().filter(slot -> state.owner(slot) != null), true);
        restoreOpen(file.migrating(), state.open.migrating);
        restoreOpen(file.importing(), state.open.importing);
        file.contested().forEach((id, epoch) -> {
            Node node = state.node(id);
            if (node != null) {
                state.contest(node, epoch);
            }
        });
        state.storedConfigEpoch = own.configEpoch();
        state.loadEpochs(file.currentEpoch(), file.lastVoteEpoch());
        if (file.newcomer()) {
            state.data.becomeNewcomer();
        }
        voters.restore(file.voters());
        grants.restore(file.grants());
        file.arrivals().forEach(this::restoreMoved);
        handOver.restore(file.handOvers());
    }

    /** The slots that this shard owns have arrived from the peer. The others have left for it. */
    private void restoreMoved(NodeId id, SlotSet slots) {
        Node peer = state.node(id);
        if (peer != null) {
            SlotSet owned = state.shardPrimary().slots();
            unconfirmed.restore(peer, slots.and(owned));
            departures.record(peer, slots.minus(owned));
        }
    }

    private void restoreOpen(Map<Integer, NodeId> stored, Map<Integer, Node> open) {
        stored.forEach((slot, id) -> {
            Node other = state.node(id);
            if (other != null) {
                open.put(slot, other);
            }
        });
    }

    private void restore(NodesFile.Entry entry, Node node) {
        node.shard(entry.shard().isEmpty() ? NodeId.randomHex(state.random) : entry.shard());
        node.flags.addAll(entry.flags());
        node.ip = entry.ip();
        node.port = entry.port();
        node.tlsPort = entry.tlsPort();
        node.busPort = entry.busPort();
        node.hostname = entry.hostname();
        node.humanName = entry.humanName();
        node.zone = entry.zone();
        state.loadConfigEpoch(node, entry.configEpoch());
        node.pingSentMs = entry.pingSentMs();
        node.pongReceivedMs = entry.pongReceivedMs();
        node.meeting = node != state.myself && entry.pongReceivedMs() == 0;
    }
}
