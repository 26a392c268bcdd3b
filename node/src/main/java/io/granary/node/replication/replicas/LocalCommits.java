package io.granary.node.replication.replicas;

import io.granary.node.client.ReplyGate;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.Configuration;
import io.granary.node.replication.ReplicationLog;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Tells the replicas of a primary without cluster mode which writes it has acknowledged, if it syncs each write before the reply. So they
 * can tell its crash from a rollback of its directory. Any other primary may lose each acknowledged write. It announces nothing, and
 * revokes the earlier notices of its history. From any thread.
 */
final class LocalCommits {

    private final ReplicationLog history;
    private final ReplicaLinks links;
    private final CommitNotices notices;
    private final Supplier<ReplyGate> gate;
    private final BooleanSupplier syncsAlways;
    private final BooleanSetting appendOnly;
    private final BooleanSetting skipsSyncs;
    /** Whether a replica may rely on a notice that the log of this node does not have. */
    private volatile boolean replicaRelies;

    LocalCommits(
            ReplicationLog history, ReplicaLinks links, CommitNotices notices, Supplier<ReplyGate> gate, BooleanSupplier syncsAlways,
            Configuration configuration) {
        this.history = history;
        this.links = links;
        this.notices = notices;
        this.gate = gate;
        this.syncsAlways = syncsAlways;
        appendOnly = configuration.flag("appendonly");
        skipsSyncs = configuration.flag("no-appendfsync-on-rewrite");
        // the next tick would come after the first writes
        ChangeListener changed = this::revokeIfDue;
        appendOnly.onChange(changed);
        skipsSyncs.onChange(changed);
        configuration.choice("appendfsync").onChange(changed);
    }

    private boolean syncsEachWrite() {
        return appendOnly.value() && !skipsSyncs.value() && syncsAlways.getAsBoolean();
    }

    /** Called periodically. */
    synchronized void tick() {
        // a client of SYNC never acknowledges, and expects only writes and pings
        if (history.active() && Arrays.stream(links.replicas()).anyMatch(ReplicaLink::hasAcknowledged) && syncsEachWrite()) {
            notices.update(gate.get());
        } else {
            notices.clear();
            revokeIfDue();
        }
    }

    /** A replica continues the stream after a partial sync. */
    void resumes(ReplicaCapabilities terms) {
        if (terms.committedOffset() > 0) {
            replicaRelies = true;
        }
        revokeIfDue();
    }

    private synchronized void revokeIfDue() {
        if (history.active() && (replicaRelies || history.committedOffset() > 0) && !syncsEachWrite() && notices.revoke()) {
            replicaRelies = false;
        }
    }

    /** The committed offset for the snapshot of a full sync. It is positive if, and only if, the primary announces its commits. */
    long offsetInSnapshot() {
        if (!history.active()) {
            // a replica passes on the notices of its primary, whatever its own files do
            return history.committedOffset();
        }
        if (!syncsEachWrite()) {
            return 0;
        }
        replicaRelies = true;
        return Math.max(1, history.committedOffset());
    }
}
