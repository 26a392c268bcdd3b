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
import io.granary.gossip.failover.EpochBump;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Connects the stored in-sync sets with the bus, the nodes file and replication. */
public final class InSyncSets {

    /** Jitter below this step publishes no new state. */
    private static final long ROUND_TRIP_STEP_MS = 250;

    private final ClusterState state;
    private final Messages messages;
    private final Integrity integrity;
    private final Leadership leadership;
    private final UnreachableReplicas unreachable;
    private InSyncState published = InSyncState.NONE;
    private long publishedChanges = -1;

    public InSyncSets(ClusterState state, Messages messages, EpochBump epochBump) {
        this.state = state;
        this.messages = messages;
        this.integrity = new Integrity(state, messages);
        this.leadership = new Leadership(state, messages, epochBump);
        this.unreachable = new UnreachableReplicas(state, messages);
    }

    /**
     * Called when the nodes and epochs of the file have been restored.
     *
     * @param latest false for the previous generation of the file, whose mark may have been removed since
     */
    public void restore(@Nullable StoredRecords stored, boolean latest) {
        leadership.restored();
        if (stored != null) {
            state.records.learn(new PingExtension.Fence(stored.fence()));
            stored.records().forEach(state.records::learn);
            state.records.authored(stored.author() ? state.records.own() : null);
            integrity.restore(latest && isMarkValid(stored) ? stored.mark() : Intact.Mark.NONE);
        } else if (state.nodes().size() > 1) {
            state.records.voidAll();
        }
    }

    /** Up to release 0.7, a replica in a shard of two kept confirming writes after it had begun its final save. */
    private boolean isMarkValid(StoredRecords stored) {
        InSyncRecord record = state.records.own();
        return stored.strictMark() || stored.mark() != Intact.Mark.SAVED || state.myself.isPrimary()
                || (record != null && record.members().size() > 2);
    }

    public @Nullable StoredRecords stored() {
        return !state.records.areUsed() ? null
                : new StoredRecords(state.records.fence(), integrity.mark(), true, state.records.isAuthor(), state.records.all());
    }

    /** Called when this node has loaded its data files. {@code cleanShutdown} says whether they are those of a clean shutdown. */
    public void started(boolean cleanShutdown) {
        integrity.started(cleanShutdown);
    }

    /** Called when this node has left its cluster. */
    public void reset() {
        state.records.clear();
        leadership.resign();
    }

    /** Called for each message of a member, after its epochs. {@code lastStamp} says whether it is the newest message of its sender. */
    public void onMessage(Node sender, BusMessage message, boolean newest) {
        BusHeader header = message.header();
        if (newest) {
            onSupport(sender, header.has(BusHeader.KEEPS_RECORDS));
        }
        if (message instanceof BusMessage.Heartbeat heartbeat) {
            for (PingExtension extension : heartbeat.extensions()) {
                switch (extension) {
                    case PingExtension.Fence fence -> state.records.learn(fence);
                    case InSyncRecord record -> onRecord(sender, record, header);
                    case PingExtension.Copy copy when newest -> onCopy(sender, copy, header);
                    case PingExtension.Machine(String name) when newest -> sender.machine = name;
                    default -> { }
                }
            }
        }
    }

    private void onSupport(Node sender, boolean keepsRecords) {
        boolean changed = sender.keepsRecords != keepsRecords;
        sender.keepsRecords = keepsRecords;
        if (keepsRecords || !state.records.areUsed()) {
            return;
        }
        if (changed) {
            state.changed();
            requestRecord();
        }
        // The record does not cover the writes of this primary, and would only prevent its replicas from taking over.
        InSyncRecord record = sender.ownsSlots() ? state.records.of(sender.shard()) : null;
        if (record != null && state.successorOf(sender, 0) == null) {
            state.records.learn(record.closed());
        }
    }

    /** A node that now runs Redis or Valkey may have been the only other voter with the latest record. */
    private void requestRecord() {
        state.nodes().forEach(node -> node.recordEpoch = ReplicationStatus.NO_EPOCH);
        Link link = state.myself.primary == null ? null : state.myself.primary.openLink();
        if (link != null) {
            messages.probe(link);
        }
    }

    private void onRecord(Node sender, InSyncRecord record, BusHeader header) {
        state.records.learn(record);
        if (header.isPrimary() && record.shard().equals(sender.shard())) {
            sender.recordEpoch = Math.max(sender.recordEpoch, header.configEpoch());
        }
    }

    private void onCopy(Node sender, PingExtension.Copy copy, BusHeader header) {
        Intact before = state.records.intact(sender);
        sender.copy = copy;
        if (before != state.records.intact(sender)) {
            state.changed();
        }
        integrity.onCopy(sender, copy, header);
    }

    /** Handles the reply to {@link Messages#requestConfirmation}. */
    public void onConfirmation(Node node, BusHeader pong) {
        leadership.onConfirmation(node, pong);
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
            publishedChanges = -1;
        }
    }

    /** Called after every input, before an election or a vote can depend on the log position of this node. */
    public void updateOwnCopy() {
        if (state.records.areUsed() || integrity.mark() != Intact.Mark.NONE) {
            integrity.step(leadership.isComplete());
        }
    }

    /** Called after every input, once an election may have been won. */
    public void step() {
        leadership.step();
        updateOwnCopy();
        InSyncState.Mandate mandate = leadership.mandate();
        Map<NodeId, Unreachable> absent = unreachable.all();
        if (publishedChanges == state.changes() && published.marked() == integrity.isMarked() && published.mandate().equals(mandate)
                && published.unreachable().equals(absent)) {
            return;
        }
        publishedChanges = state.changes();
        InSyncState now = new InSyncState(state.records.own(), copies(), absent, colocated(), roundTripMs(),
                integrity.isMarked(), mandate);
        if (!now.equals(published)) {
            published = now;
            state.out.addLast(new Output.InSyncChanged(now));
        }
    }

    private Map<NodeId, Intact> copies() {
        return shard().collect(Collectors.toUnmodifiableMap(node -> node.id, state.records::intact));
    }

    /** Empty while a running node does not report its machine, as with the previous release, because it may be the only one elsewhere. */
    private Set<NodeId> colocated() {
        if (shard().anyMatch(node -> node.copy != null && node.machine == null && !node.isFailing())) {
            return Set.of();
        }
        return shard().filter(node -> node != state.myself && node.sharesMachine(state.myself)).map(node -> node.id)
                .collect(Collectors.toUnmodifiableSet());
    }

    private long roundTripMs() {
        long longestMs = shard().filter(node -> !node.isFailing()).mapToLong(node -> node.roundTrip.ms()).max().orElse(0);
        return longestMs / ROUND_TRIP_STEP_MS * ROUND_TRIP_STEP_MS;
    }

    /** The Granary nodes of this node's shard, if the cluster has records. */
    private Stream<Node> shard() {
        return !state.records.areUsed() ? Stream.empty()
                : state.nodes().stream().filter(node -> node.shard().equals(state.myself.shard()) && !node.isForeign());
    }
}
