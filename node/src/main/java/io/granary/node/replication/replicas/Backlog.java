package io.granary.node.replication.replicas;

import io.granary.node.condition.NodeCondition;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.granary.resp.RequestEncoder;
import io.granary.slots.keyspace.Keyspace;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Decides when the history of a primary begins, and when it is dropped: {@code repl-backlog-ttl}. */
final class Backlog {

    private final ReplicationLog history;
    private final ReplicaLinks links;
    private final ReplicaSettings settings;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Supplier<String> ids;
    private final Clock clock;
    private final NodeLog log;

    /** @param ids random names for histories, 40 hexadecimal digits each */
    Backlog(
            ReplicationLog history, ReplicaLinks links, ReplicaSettings settings, Keyspace keyspace,
            NodeCondition condition, Supplier<String> ids, Clock clock, NodeLog log) {
        this.history = history;
        this.links = links;
        this.settings = settings;
        this.keyspace = keyspace;
        this.condition = condition;
        this.ids = ids;
        this.clock = clock;
        this.log = log;
    }

    /**
     * Begins or continues the history at the offset of a full sync. The next change names its database again. The locks of all
     * slots are held.
     */
    void prepare() {
        if (condition.replica()) {
            if (!history.hasHistory()) {
                throw new IllegalStateException("the data of this replica are not its primary's yet");
            }
            return;
        }
        boolean begins = !history.hasHistory();
        history.activate(begins ? ids.get() : "");
        if ((begins || history.offset() == 0) && keyspace.slots() > 1 && keyspace.size() > 0) {
            // No offset has counted these keys. In a cluster, their copy must claim more than a primary that returns without them.
            history.append(RequestEncoder.encode("PING"));
        }
        if (begins) {
            log.notice("Replication backlog created, my new replication IDs are '" + history.ids().id() + "' and '"
                    + history.ids().previousId() + "'");
        }
    }

    /** Drops the history if there has been no replica for a long time. This frees its memory, and writes become cheaper. */
    void giveUpUnused() {
        if (condition.replica()) {
            // The replicas of a node that has just become primary may need some time to connect.
            links.emptySinceNow();
            return;
        }
        boolean old = settings.backlogNanos() > 0 && clock.nanos() - links.emptySinceNanos() > settings.backlogNanos();
        // the other site of a pair may return, and after its take-over the log holds the writes that never reached it
        if (!old || condition.paired() || !links.isEmpty() || !history.active() || history.recorded() || history.confirmed()) {
            return;
        }
        keyspace.lockAll();
        try {
            if (links.isEmpty() && !condition.replica() && !history.recorded()) {
                history.free(ids.get());
                log.notice("Replication backlog freed after " + TimeUnit.NANOSECONDS.toSeconds(settings.backlogNanos())
                        + " seconds without connected replicas.");
            }
        } finally {
            keyspace.unlockAll();
        }
    }
}
