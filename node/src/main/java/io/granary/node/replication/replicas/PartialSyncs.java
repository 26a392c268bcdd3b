package io.granary.node.replication.replicas;

import io.granary.node.log.NodeLog;
import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import org.jspecify.annotations.Nullable;

/**
 * Decides which replicas can continue from their offset without a full sync. As masterTryPartialResynchronization in Redis's
 * replication.c.
 */
final class PartialSyncs {

    private final ReplicationLog history;
    private final NodeLog log;

    PartialSyncs(ReplicationLog history, NodeLog log) {
        this.history = history;
        this.log = log;
    }

    /** The position in the log from which the replica continues. If it needs a full sync, logs the reason and returns null. */
    @Nullable LogReader place(ReplicaLink link, String historyId, long next) {
        ReplicationIds known = history.ids();
        if (historyId.startsWith("?")) {
            log.notice("Full resync requested by replica " + link.name());
            return null;
        }
        if (!known.knows(historyId)) {
            log.notice("Partial resynchronization not accepted: Replication ID mismatch (Replica asked for '" + historyId
                    + "', my replication IDs are '" + known.id() + "' and '" + known.previousId() + "')");
            return null;
        }
        if (!known.continues(historyId, next)) {
            log.notice("Partial resynchronization not accepted: Requested offset for second ID was " + next
                    + ", but I can reply up to " + known.endOf(historyId));
            return null;
        }
        if (!history.features().readable(link.level(), next)) {
            log.notice("Partial resynchronization not accepted: the backlog has commands that replica " + link.name()
                    + " does not know");
            return null;
        }
        if (!history.databases().readable(link.databases(), next)) {
            log.notice("Partial resynchronization not accepted: the backlog has changes of databases that replica " + link.name()
                    + " does not have");
            return null;
        }
        LogReader place = history.reader(known.id(), next - 1);
        if (place == null) {
            log.notice("Unable to partial resync with replica " + link.name()
                    + " for lack of backlog (Replica request was: " + next + ").");
            if (next > history.offset() + 1) {
                log.warning("Warning: replica " + link.name() + " tried to PSYNC with an offset that is greater than the"
                        + " master replication offset.");
            }
            return null;
        }
        log.notice("Partial resynchronization request from " + link.name() + " accepted. Sending " + place.behind()
                + " bytes of backlog starting from offset " + next + ".");
        return place;
    }
}
