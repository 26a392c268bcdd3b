package io.granary.node.replication;

import io.granary.node.network.PeerRefusal;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of a replica in INFO: the link to its primary, and the current full sync.
 *
 * @param linkUp whether the primary's stream is being applied
 * @param silentSeconds the time since the last data from the primary; -1 while the link is down
 * @param offset the applied offset of the primary's stream
 * @param sync null if no full sync is running
 * @param downSeconds how long the link has been down; -1 if it has never been up
 * @param downReason why the last link was closed, on one line; empty if there was none
 * @param refusal the same reason as a value
 */
public record ReplicaMetrics(
        String primaryHost, int primaryPort, boolean linkUp, long silentSeconds, long offset, @Nullable Sync sync, long downSeconds,
        String downReason, PeerRefusal refusal, long priority, boolean readOnly, boolean announced) {

    /** The progress of a full sync. Both sizes are 0 before the snapshot begins. The expected size is also 0 if it is unknown. */
    public record Sync(long expectedBytes, long receivedBytes, long silentSeconds) {

        private static Sync of(ReplicationClient client) {
            SnapshotTransfer transfer = client.transfer();
            return new Sync(
                    transfer == null ? 0 : transfer.expected(), transfer == null ? 0 : transfer.received(),
                    TimeUnit.MILLISECONDS.toSeconds(client.transferSilentMs()));
        }
    }

    /** The current metrics; null on a primary. */
    public static @Nullable ReplicaMetrics of(Replication replication) {
        ReplicationState state = replication.state();
        ReplicationClient client = replication.following();
        if (!state.isReplica() || client == null) {
            return null;
        }
        long silentMs = client.silentMs();
        long downMs = replication.linkDownMs();
        PrimarySettings settings = replication.settings();
        LinkEnd end = client.lastEnd();
        return new ReplicaMetrics(
                state.host(), state.port(), state.connected(), silentMs < 0 ? -1 : TimeUnit.MILLISECONDS.toSeconds(silentMs),
                replication.offset(), state.phase() == LinkPhase.SYNC ? Sync.of(client) : null,
                downMs == Long.MAX_VALUE ? -1 : TimeUnit.MILLISECONDS.toSeconds(downMs),
                end == null ? "" : end.reason().replaceAll("\\p{Cntrl}", " "), end == null ? PeerRefusal.OTHER : end.refusal(),
                settings.priority(), settings.readOnly(), settings.announced());
    }
}
