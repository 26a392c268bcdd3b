package io.granary.node.replication.replicas;

import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.snapshot.ChunkSink;
import io.granary.node.snapshot.TooNewValueException;
import io.granary.persistence.RdbOrigin;
import io.granary.persistence.rdb.UnknownDialectException;
import io.granary.slots.command.FeatureLevel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * One snapshot that is sent to one or more replicas. The cut is the moment of the snapshot. At the cut, each replica gets a
 * position in the log, from which it continues after it has loaded the snapshot.
 *
 * <p>The cut happens on the thread of the snapshot, while the locks of all slots are held. So nothing is sent at that moment. The
 * replicas are told the offset when the first bytes of the snapshot are there.
 */
abstract class FullSync implements ChunkSink {

    private final Replicas replicas;
    private final List<ReplicaLink> links;
    private final FeatureLevel level;
    private final int databases;
    private final List<LogReader> places = new ArrayList<>();
    /** The offset and the replication ID of the snapshot; null before the cut. */
    private RdbOrigin.ReplicationPoint cut;
    private boolean announced;
    private boolean over;

    FullSync(Replicas replicas, List<ReplicaLink> links) {
        this.replicas = replicas;
        this.links = new CopyOnWriteArrayList<>(links);
        level = links.stream().map(ReplicaLink::level).min(Comparator.naturalOrder()).orElse(FeatureLevel.LATEST);
        databases = links.stream().mapToInt(ReplicaLink::databases).min().orElse(Integer.MAX_VALUE);
    }

    /** How many databases of the cluster each of these replicas has. */
    final int databases() {
        return databases;
    }

    /** The lowest feature level of the replicas with which this full sync has begun. */
    final FeatureLevel level() {
        return level;
    }

    Replicas replicas() {
        return replicas;
    }

    /** The replicas that are still connected. */
    List<ReplicaLink> links() {
        return links;
    }

    /** Begins a history if there is none, and keeps a position in the log for each replica. The locks of all slots are held. */
    synchronized RdbOrigin.ReplicationPoint cut() {
        ReplicationLog log = replicas.history();
        replicas.backlog().prepare();
        long offset = log.offset();
        for (int i = 0; i < links.size(); i++) {
            places.add(log.reader(offset));
        }
        cut = new RdbOrigin.ReplicationPoint(log.ids().id(), offset, Math.max(0, log.databaseInFile()), log.ids().ancestors(),
                replicas.committedOffsetInSnapshot());
        replicas.syncBegins();
        return cut;
    }

    /** Tells the replicas the offset of the snapshot. Called when the first bytes of the snapshot are there. */
    final synchronized void announce() {
        if (announced) {
            return;
        }
        announced = true;
        for (int i = 0; i < places.size(); i++) {
            links.get(i).announce(cut.id(), cut.offset(), places.get(i));
        }
        places.clear();
        removeGone();
    }

    /**
     * Adds a replica. Returns false if the log no longer has the offset of the snapshot. A replica that joins before the
     * announcement gets its reply with the others.
     */
    final synchronized boolean admit(ReplicaLink link) {
        if (cut != null) {
            LogReader place = replicas.history().reader(cut.id(), cut.offset());
            if (place == null) {
                return false;
            }
            if (announced) {
                link.announce(cut.id(), cut.offset(), place);
            } else {
                places.add(place);
            }
        }
        links.add(link);
        return true;
    }

    private void removeGone() {
        links.removeIf(ReplicaLink::isGone);
    }

    /** Stops the snapshot if no replica waits for it any more. */
    final void requireReplicas() throws IOException {
        removeGone();
        if (links.isEmpty()) {
            throw new IOException("the last replica that waited for it is gone");
        }
    }

    /** Whether the snapshot has ended, successfully or not. */
    final synchronized boolean isOver() {
        return over;
    }

    final synchronized void end() {
        over = true;
    }

    @Override
    public void failed(Throwable reason) {
        end();
        places.forEach(LogReader::close);
        places.clear();
        if (reason instanceof TooNewValueException value) {
            replicas.levels().failedAt(value);
        } else if (reason instanceof UnknownDialectException value) {
            replicas.levels().failedAt(value, replicas.nanos());
        } else if (links.stream().allMatch(ReplicaLink::isGone)) {
            replicas.log().notice("The snapshot for replicas was given up: " + reason.getMessage());
        } else {
            replicas.log().warning("SYNC failed. The snapshot for replicas ended early: " + reason);
        }
        links.forEach(ReplicaLink::close);
    }
}
