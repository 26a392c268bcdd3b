package io.granary.node.replication.replicas;

import io.granary.node.client.ReplyGate;
import io.granary.node.replication.ReplicationLog;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Tells the replicas of a primary without cluster mode which writes it has acknowledged, if it syncs each write before the reply. So they
 * can tell its crash from a rollback of its directory. Any other primary may lose each acknowledged write, and announces nothing.
 */
final class LocalCommits {

    private final ReplicationLog history;
    private final ReplicaLinks links;
    private final CommitNotices notices;
    private final Supplier<ReplyGate> gate;
    private final BooleanSupplier syncsEachWrite;

    LocalCommits(
            ReplicationLog history, ReplicaLinks links, CommitNotices notices, Supplier<ReplyGate> gate, BooleanSupplier syncsEachWrite) {
        this.history = history;
        this.links = links;
        this.notices = notices;
        this.gate = gate;
        this.syncsEachWrite = syncsEachWrite;
    }

    /** Called periodically, always on the same event loop. */
    void tick() {
        // a client of SYNC never acknowledges, and expects only writes and pings
        if (history.active() && Arrays.stream(links.replicas()).anyMatch(ReplicaLink::hasAcknowledged) && syncsEachWrite.getAsBoolean()) {
            notices.update(gate.get());
        } else {
            notices.clear();
        }
    }

    /** The committed offset for the snapshot of a full sync. It is positive if, and only if, this node announces its commits. */
    long offsetInSnapshot() {
        return syncsEachWrite.getAsBoolean() ? Math.max(1, history.committedOffset()) : 0;
    }
}
