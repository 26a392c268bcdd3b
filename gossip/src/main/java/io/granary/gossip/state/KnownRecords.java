package io.granary.gossip.state;

import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Intact;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The latest known {@link InSyncRecord} of each shard. Every node keeps all of them, because it may become a voter.
 *
 * <p>THE FENCE is the first term whose records are valid. It is sent with the records, so a node that was down cannot bring a void record
 * back. A node raises it when it starts from a nodes file without records, because Redis or an old release may have dropped them.
 */
public final class KnownRecords {

    /** A record may arrive before the nodes of its shard are known. It is kept for this time without any. */
    private static final long ORPHAN_MS = 600_000;

    /** With this many records, this node accepts none of unknown shards. The fingerprints of all must fit into one heartbeat. */
    private static final int RECORDS_MAX = 4096;

    private final ClusterState state;
    private final Map<String, InSyncRecord> records = new TreeMap<>();
    private final Map<String, Long> orphanedMs = new HashMap<>();
    private long fence;

    /** The generation of the save that contains the fence. */
    private long voidedFrom;
    private boolean used;

    /** The last record that this node has proposed; null if there is none since it became a primary. */
    private @Nullable InSyncRecord authored;

    KnownRecords(ClusterState state) {
        this.state = state;
    }

    /** Whether a node of this cluster has had a write quorum. Otherwise neither messages nor the nodes file mention records. */
    public boolean areUsed() {
        return used || state.settings.replicas().writeQuorum();
    }

    /** The record of a shard; null if there is none, or it is closed. */
    public @Nullable InSyncRecord of(String shard) {
        InSyncRecord record = latest(shard);
        return record == null || record.isClosed() ? null : record;
    }

    /** Like {@link #of}, for the shard of this node. */
    public @Nullable InSyncRecord own() {
        return of(state.myself.shard());
    }

    /** Like {@link #of}, but the record may be closed. */
    public @Nullable InSyncRecord latest(String shard) {
        return records.get(shard);
    }

    public List<InSyncRecord> all() {
        return List.copyOf(records.values());
    }

    public void learn(InSyncRecord record) {
        used = true;
        boolean fits = records.size() < RECORDS_MAX || state.nodes().stream().anyMatch(node -> node.shard().equals(record.shard()));
        if (fits && record.term() >= fence && record.supersedes(latest(record.shard()))) {
            records.put(record.shard(), record);
            state.learned(false);
        }
    }

    /** Notes which record this primary has proposed; null when it becomes a replica. */
    public void authored(@Nullable InSyncRecord record) {
        authored = record;
    }

    /** Whether this primary has proposed the record of its shard. Each write under that record has then needed this node. */
    public boolean isAuthor() {
        return authored != null && authored.equals(own());
    }

    /** The first term whose records are valid. */
    public long fence() {
        return fence;
    }

    public void learn(PingExtension.Fence received) {
        used = true;
        raiseFence(received.term());
    }

    /** Voids the records of all terms that this node has seen. */
    public void voidAll() {
        raiseFence(state.currentEpoch() + 1);
    }

    private void raiseFence(long term) {
        if (term <= fence) {
            return;
        }
        fence = term;
        if (records.values().removeIf(record -> record.term() < term)) {
            state.notice("The stored in-sync sets are void, because a node has run another server or an earlier release");
        }
        if (areUsed()) {
            voidedFrom = state.out.nextGeneration();
            state.changedDurably();
        }
    }

    /** Whether no crash can bring a void record back. Until then, a primary that ignores the record must get no lease. */
    public boolean isFenceStored() {
        return state.out.isStored(voidedFrom);
    }

    /** Drops the records of shards that have left the cluster. */
    public void dropOrphans() {
        Set<String> orphans = new HashSet<>(records.keySet());
        state.nodes().forEach(node -> orphans.remove(node.shard()));
        // the shard ID of a node that has sent no message is a placeholder
        records.values().stream().filter(record -> orphans.contains(record.shard())
                && record.members().stream().anyMatch(this::hasNotReported))
                .forEach(record -> orphans.remove(record.shard()));
        orphanedMs.keySet().retainAll(orphans);
        for (String shard : orphans) {
            if (state.nowMs - orphanedMs.computeIfAbsent(shard, _ -> state.nowMs) > ORPHAN_MS) {
                records.remove(shard);
            }
        }
    }

    private boolean hasNotReported(NodeId id) {
        Node node = state.node(id);
        return node != null && node.copy == null;
    }

    /** Called when this node has left its cluster. */
    public void clear() {
        records.clear();
        fence = 0;
        used = false;
    }

    // -- messages

    boolean areSentTo(@Nullable Node receiver) {
        return areUsed() && receiver != null && receiver.lastStamp != null && receiver.keepsRecords;
    }

    /** The extensions for a heartbeat. With {@code withRecords}, they include the records of the sender's and the receiver's shard. */
    List<PingExtension> extensionsFor(@Nullable Node receiver, boolean withRecords) {
        if (receiver == null || !areSentTo(receiver)) {
            return List.of();
        }
        List<PingExtension> extensions = new ArrayList<>(List.of(new PingExtension.Fence(fence)));
        extensions.add(new PingExtension.Copy(state.myself.shard(), state.data.position(), intact(state.myself)));
        extensions.add(new PingExtension.Machine(state.settings.machine()));
        if (withRecords) {
            Stream.of(state.myself.shard(), receiver.shard()).distinct().map(records::get).filter(Objects::nonNull)
                    .forEach(extensions::add);
        }
        return Collections.unmodifiableList(extensions);
    }

    // -- the copies

    /** What a node has reported about its copy of this node's shard. */
    public Intact intact(Node node) {
        return node.copy != null && node.copy.shard().equals(state.myself.shard()) ? node.copy.intact() : Intact.NO;
    }

    /** Whether two nodes have reported their log positions in a shard with a record. The offsets in their headers are irrelevant then. */
    public boolean havePositions(Node node, Node other) {
        return node.copy != null && other.copy != null && node.copy.shard().equals(other.copy.shard()) && of(node.copy.shard()) != null;
    }

    /** Whether a node may have acknowledged writes that the other one lacks. */
    public boolean hasMore(Node node, Node other) {
        return node.copy != null && other.copy != null && havePositions(node, other) ? node.copy.position().isAfter(other.copy.position())
                : node.hasMoreThan(other);
    }

    /**
     * Whether the log of this replica has a later term than its primary. A winner starts its term before its nodes file says so, and may
     * crash in between. Its log supersedes all further writes of the old term, so its election must not count as lost.
     */
    boolean hasUnclaimedTerm() {
        InSyncRecord record = state.myself.isReplica() ? own() : null;
        Node primary = state.myself.primary;
        // a reserved term is in neither the record nor the config epoch at first
        long primaryTerm = primary == null || primary.copy == null ? 0 : primary.copy.position().term();
        return record != null && state.data.position().term() > Math.max(Math.max(record.term(), primaryTerm), state.myConfigEpoch());
    }
}
