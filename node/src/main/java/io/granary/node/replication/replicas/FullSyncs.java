package io.granary.node.replication.replicas;

import io.granary.node.snapshot.RdbForm;
import io.granary.node.snapshot.RdbStream;
import io.granary.node.snapshot.Snapshots;
import io.granary.persistence.rdb.RdbWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that wait for a full sync. Decides when a full sync begins. All replicas that can share a snapshot get the same one.
 * No replica can join a snapshot that is sent while it is made. So such a snapshot begins a little later, to let more replicas
 * connect.
 *
 * <p>As shouldStartChildReplication and syncCommand in Redis's replication.c.
 */
final class FullSyncs {

    private final Replicas replicas;
    private final Snapshots snapshots;
    private final Supplier<String> marks;
    private final List<ReplicaLink> waiting = new ArrayList<>();
    /** The last full sync that has begun, and its snapshot, which is set first. Both are null before the first one. */
    private volatile @Nullable FullSync latest;
    private volatile @Nullable RdbStream snapshot;

    /** @param marks creates random marks for the end of a snapshot */
    FullSyncs(Replicas replicas, Snapshots snapshots, Supplier<String> marks) {
        this.replicas = replicas;
        this.snapshots = snapshots;
        this.marks = marks;
    }

    synchronized void add(ReplicaLink link) {
        if (latest instanceof FiledSync filed && filed.join(link)) {
            replicas.log().notice("Waiting for end of BGSAVE for SYNC");
            return;
        }
        waiting.add(link);
        if (snapshots.running()) {
            replicas.log().notice("Another snapshot is under way. The one for SYNC is delayed");
        } else if (!due(group())) {
            replicas.log().notice("Delay next BGSAVE for diskless SYNC");
        }
        look();
    }

    /** Begins a full sync if one is due. */
    synchronized void look() {
        waiting.removeIf(ReplicaLink::isGone);
        List<ReplicaLink> group = group();
        if (!group.isEmpty() && due(group) && !snapshots.running()) {
            begin(group);
        }
    }

    /**
     * The replicas that can share the next snapshot. The first one is the longest waiting replica that {@link SlowReplicas} does
     * not delay. If all are delayed, it is the longest waiting one.
     */
    private List<ReplicaLink> group() {
        if (waiting.isEmpty()) {
            return List.of();
        }
        ReplicaLink first = waiting.stream().filter(link -> replicas.waitNanos(link) <= 0).findFirst()
                .orElse(waiting.getFirst());
        return waiting.stream().filter(link -> link.terms().filtered() == first.terms().filtered()
                && link.terms().distant() == first.terms().distant() && link.terms().dialect() == first.terms().dialect()
                && link.terms().standaloneServer() == first.terms().standaloneServer()
                && link.snapshotCodec() == first.snapshotCodec()).toList();
    }

    private boolean due(List<ReplicaLink> group) {
        if (group.stream().allMatch(link -> replicas.waitNanos(link) > 0)) {
            return false;
        }
        // a backup begins at all primaries at once, so it cannot wait for replicas
        if (!streams(group) || group.stream().anyMatch(link -> link.terms().snapshotOnly() || link.terms().backup())) {
            return true;
        }
        long together = replicas.settings().together();
        long longest = group.stream().mapToLong(link -> replicas.nanos() - link.sinceNanos()).max().orElse(0);
        return together > 0 && group.size() >= together || longest >= replicas.settings().delayNanos();
    }

    private boolean streams(List<ReplicaLink> group) {
        boolean wanted = replicas.settings().diskless() || group.stream().anyMatch(link -> link.terms().filtered())
                || group.stream().allMatch(link -> link.terms().snapshotOnly());
        return wanted && group.stream().allMatch(link -> link.terms().endMark() && !link.terms().distant());
    }

    private void begin(List<ReplicaLink> group) {
        boolean filtered = group.getFirst().terms().filtered();
        boolean streams = streams(group);
        FullSync sync = streams ? new StreamedSync(replicas, group, marks.get()) : new FiledSync(replicas, group, filtered);
        RdbForm form = new RdbForm(version(group), !filtered, false, false, sync.level(), sync.databases(),
                group.getFirst().terms().standaloneServer(), group.getFirst().terms().dialect(), group.getFirst().snapshotCodec());
        Optional<RdbStream> begun = snapshots.stream(form, sync::cut, sync);
        if (begun.isPresent()) {
            replicas.log().notice("Starting BGSAVE for SYNC with target: " + (streams ? "replicas sockets" : "disk"));
            snapshot = begun.get();
            latest = sync;
            waiting.removeAll(group);
        }
    }

    /**
     * The newest version of RDB that all these replicas can read. Redis does not tell its version. So it gets the version of Redis
     * 7.0, without the times at which the consumers of streams were active. Granary, and Valkey from version 8 on, say that they
     * understand moves of slots, and can read more. Valkey has an RDB format of its own since version 9.
     */
    static int version(List<ReplicaLink> group) {
        if (group.stream().allMatch(link -> link.terms().isValkey9())) {
            return RdbWriter.VERSION_OF_VALKEY;
        }
        return group.stream().allMatch(link -> link.terms().movesSlots()) ? RdbForm.FILE.version() : RdbForm.REPLICA.version();
    }

    /** A replica has disconnected. A snapshot for which no replica waits any more is stopped, so that the next one can begin. */
    synchronized void left() {
        if (latest != null && !latest.isOver() && latest.links().stream().allMatch(ReplicaLink::isGone)) {
            Objects.requireNonNull(snapshot).abort();
        }
    }

    /**
     * All data has been deleted. A running snapshot is stopped, because the old data is no longer needed and takes memory. The
     * replicas ask again. The caller may hold locks.
     */
    void flushed() {
        FullSync sync = latest;
        if (sync != null && !sync.isOver()) {
            Objects.requireNonNull(snapshot).abort();
        }
    }

    /** Sends newlines to the waiting replicas, so that they do not time out. */
    synchronized void keepAlive() {
        waiting.forEach(ReplicaLink::keepAlive);
        if (latest instanceof FiledSync && !latest.isOver()) {
            latest.links().forEach(ReplicaLink::keepAlive);
        }
    }
}
