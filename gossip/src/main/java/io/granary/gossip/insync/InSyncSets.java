package io.granary.gossip.insync;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Intact;
import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.StoredRecords;
import io.granary.gossip.Unreachable;
import io.granary.gossip.failover.HigherEpoch;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.KnownRecords;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Connects the stored in-sync sets with the bus, the nodes file and replication. */
public final class InSyncSets {

    private final ClusterState state;
    private final Messages messages;
    private final Integrity integrity;
    private final Leadership leadership;
    private final UnreachableReplicas unreachable;
    private InSyncState told = InSyncState.NONE;
    private long toldChanges = -1;

    public InSyncSets(ClusterState state, Messages messages, HigherEpoch higher) {
        this.state = state;
        this.messages = messages;
        this.integrity = new Integrity(state, messages);
        this.leadership = new Leadership(state, messages, higher);
        this.unreachable = new UnreachableReplicas(state, messages);
    }

    /**
     * To be called when the nodes and the epochs of the file are known.
     *
     * @param latest false for the previous generation of the file, whose mark may have been removed since
     */
    public void restore(@Nullable StoredRecords stored, boolean latest) {
        boolean member = state.nodes().size() > 1;
        leadership.restore(stored == null ? member : stored.logged());
        if (stored != null) {
            state.records.learn(new PingExtension.Fence(stored.fence()));
            stored.records().forEach(state.records::learn);
            integrity.restore(latest ? stored.mark() : Intact.Mark.NONE);
        } else if (member) {
            state.records.voidAll();
        }
    }

    public @Nullable StoredRecords stored() {
        return !state.records.areUsed() ? null
                : new StoredRecords(state.records.fence(), integrity.mark(), leadership.hasLogged(), state.records.all());
    }

    /** This node knows its data files. {@code whole}: they are those of an orderly shutdown. */
    public void started(boolean whole) {
        integrity.started(whole);
    }

    /** This node has left its cluster. */
    public void reset() {
        state.records.clear();
        leadership.resign();
    }

    /** To be called for each message of a member, after its epochs. {@code news}: it is the newest one of its sender. */
    public void heard(Node sender, BusMessage message, boolean news) {
        BusHeader header = message.header();
        if (news) {
            heard(sender, KnownRecords.Support.of(header));
        }
        if (message instanceof BusMessage.Heartbeat heartbeat) {
            for (PingExtension extension : heartbeat.extensions()) {
                switch (extension) {
                    case PingExtension.Fence fence -> state.records.learn(fence);
                    case InSyncRecord record -> heard(sender, record, header);
                    case PingExtension.Copy copy when news -> heard(sender, copy, header);
                    default -> { }
                }
            }
        }
    }

    private void heard(Node sender, KnownRecords.Support support) {
        boolean changed = sender.recordSupport != support;
        sender.recordSupport = support;
        if (support != KnownRecords.Support.NONE || !state.records.areUsed()) {
            return;
        }
        if (changed) {
            state.changed();
            askForRecord();
        }
        // The record says nothing about the writes of this primary, and would only keep its replicas from taking over.
        InSyncRecord record = sender.ownsSlots() ? state.records.of(sender.shard()) : null;
        if (record != null && state.successorOf(sender, 0) == null) {
            state.records.learn(record.closed());
        }
    }

    /** A node that now runs Redis or Valkey may have been the only other voter with the latest record. */
    private void askForRecord() {
        state.nodes().forEach(node -> node.recordEpoch = ReplicationStatus.NO_EPOCH);
        Link link = state.myself.primary == null ? null : state.myself.primary.openLink();
        if (link != null) {
            messages.inquire(link);
        }
    }

    private void heard(Node sender, InSyncRecord record, BusHeader header) {
        state.records.learn(record);
        if (header.isPrimary() && record.shard().equals(sender.shard())) {
            sender.recordEpoch = Math.max(sender.recordEpoch, header.configEpoch());
        }
    }

    private void heard(Node sender, PingExtension.Copy copy, BusHeader header) {
        Intact before = state.records.intact(sender);
        sender.copy = copy;
        if (before != state.records.intact(sender)) {
            state.changed();
        }
        integrity.heard(sender, copy, header);
    }

    /** A node has answered {@link Messages#askForConfirmation}. */
    public void confirmed(Node node, BusHeader pong) {
        leadership.confirmed(node, pong);
    }

    public void proposed(InSyncRecord record) {
        leadership.proposed(record);
    }

    /** @param renewsLease whether this primary pings the voters regularly */
    public void tick(boolean renewsLease) {
        leadership.tick();
        unreachable.tick(renewsLease);
        if (state.records.areUsed()) {
            integrity.tick();
            state.records.dropOrphans();
            toldChanges = -1;
        }
    }

    /** To be called after every input, before an election or a vote may depend on the position of this node. */
    public void updateOwnCopy() {
        if (state.records.areUsed() || integrity.mark() != Intact.Mark.NONE) {
            integrity.step(leadership.isComplete());
        }
    }

    /** To be called after every input, when an election may have been won. */
    public void step() {
        leadership.step();
        updateOwnCopy();
        InSyncState.Mandate mandate = leadership.mandate();
        Map<NodeId, Unreachable> absent = unreachable.all();
        if (toldChanges == state.changes() && told.marked() == integrity.isMarked() && told.mandate().equals(mandate)
                && told.unreachable().equals(absent)) {
            return;
        }
        toldChanges = state.changes();
        InSyncState now = new InSyncState(state.records.own(), copies(), absent, integrity.isMarked(), mandate);
        if (!now.equals(told)) {
            told = now;
            state.out.addLast(new Output.InSyncChanged(now));
        }
    }

    private Map<NodeId, Intact> copies() {
        return !state.records.areUsed() ? Map.of() : state.nodes().stream()
                .filter(node -> node.shard().equals(state.myself.shard()) && !node.isForeign())
                .collect(Collectors.toUnmodifiableMap(node -> node.id, state.records::intact));
    }
}
