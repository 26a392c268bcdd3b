package io.granary.node.replication;

import io.granary.gossip.LogPosition;
import io.granary.gossip.ReplicationStatus;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.snapshot.ShadowLoad;
import io.granary.node.system.Clock;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All data of a node and the history that they belong to: the replication IDs, and whether the data are complete.
 *
 * <p>Data and history are replaced together, while the locks of all slots are held. So a thread that holds any of these locks sees
 * both as they were before the change, or both as they are after it. This node's replicas are told when the locks are released,
 * because they have to ask again where they may continue.
 *
 * <p>A replica always has one complete copy, and the history is that of this copy. Usually the copy is in memory. From {@link #claim} to
 * {@link #fill} it is a checked file, and the node cannot become a primary.
 */
public final class Dataset {

    private final Keyspace keyspace;
    private final ReplicationLog history;
    private final NodeCondition condition;
    private final ObsoleteFiles files;
    private final HistoryIds ids;
    private final Clock clock;
    private final NodeLog log;
    private final List<Consumer<String>> onHistoryChange = new CopyOnWriteArrayList<>();
    private final List<Runnable> onReplacing = new CopyOnWriteArrayList<>();
    private final List<Runnable> onReplaced = new CopyOnWriteArrayList<>();
    private final List<Consumer<SlotSet>> onSwap = new CopyOnWriteArrayList<>();

    private DataFiles dataFiles = _ -> null;

    private volatile boolean synced;
    private volatile boolean inFile;
    private volatile boolean claimFailed;
    /**
     * The replication ID and offset of the file that this primary was started with. Null if there was no such file, or once this
     * node has become a replica or was elected anew.
     */
    private volatile @Nullable ReplicationPoint begunAt;
    /** Whether a replica may have more than the files of this primary. Until that is decided, the data keep the epoch of the files. */
    private volatile boolean behind;
    private volatile boolean newcomer;

    Dataset(
            Keyspace keyspace, ReplicationLog history, NodeCondition condition, ObsoleteFiles files, HistoryIds ids,
            Clock clock, NodeLog log) {
        this.keyspace = keyspace;
        this.history = history;
        this.condition = condition;
        this.files = files;
        this.ids = ids;
        this.clock = clock;
        this.log = log;
    }

    /** Adds a listener that is called when the history gets another ID or begins anew, so that replicas must ask again. */
    public void onHistoryChange(Consumer<String> told) {
        onHistoryChange.add(told);
    }

    /** Adds a listener that is called before a primary's data replace this node's, on the thread that has loaded them. */
    public void onReplacing(Runnable told) {
        onReplacing.add(told);
    }

    /** Adds a listener that gets the slots of a primary at the moment when its data replace this node's. All slots are locked. */
    public void onSwap(Consumer<SlotSet> told) {
        onSwap.add(told);
    }

    /**
     * Adds a listener that is called when a primary's data have replaced this node's, on the thread that has loaded them.
     */
    public void onReplaced(Runnable told) {
        onReplaced.add(told);
    }

    /** Sets the files that keep a snapshot which this node has received as a file. */
    public void storeIn(DataFiles kept) {
        dataFiles = kept;
    }

    private void tell(String change) {
        onHistoryChange.forEach(told -> told.accept(change));
    }

    /** The epoch of the data up to an offset of a history: see {@link HistoryIds}. */
    public long epochOf(@Nullable String id, long offset) {
        return ids.epochOf(id, offset);
    }

    /** As {@link #epochOf}, but that of the former history if a replica has not reached the beginning of its present one. */
    public long termOf(ReplicationIds known, long offset) {
        long epoch = epochOf(known.id(), offset);
        return epoch != ReplicationStatus.NO_EPOCH ? epoch : Stream.of(known.ancestors().split("=[^,]*,?"))
                .mapToLong(id -> epochOf(id, offset)).filter(former -> former != ReplicationStatus.NO_EPOCH).findFirst().orElse(epoch);
    }

    /** Where the log of this primary ends. */
    public LogPosition position() {
        ReplicationIds known = history.ids();
        long offset = history.offset();
        return new LogPosition(epochOf(known.id(), offset), offset);
    }

    /**
     * Whether this history is known to have left another one before an offset, and no operator has forced it to since. The next ID tells
     * where that was at the latest. The end of the former ID does not, because a lagging replica renames its history at its own offset.
     */
    public boolean hasLost(String other, long offset) {
        List<String> later = history.ids().after(other).stream().filter(id -> !ids.isAliasOf(id, other)).toList();
        return offset > 0 && !later.isEmpty() && epochOf(later.getLast(), offset - 1) != ReplicationStatus.NO_EPOCH
                && later.stream().noneMatch(HistoryIds::isForced);
    }

    /** The branch of this node's history; empty for none. See {@link HistoryIds}. */
    public String branch() {
        return ids.branch();
    }

    /** Sets whether the data may be those of another shard. The shard ID does not tell, because a replica takes that of its primary. */
    public void newcomer(boolean on) {
        newcomer = on;
    }

    /** Whether this replica has keys of its shard, and a write quorum promises that they are not lost. */
    boolean hasPromisedData() {
        return condition.linearizable() && !newcomer && files.claim(history.offset()) > ObsoleteFiles.CLAIM && keyspace.size() > 0;
    }

    ReplicationLog history() {
        return history;
    }

    /** On a replica: whether the data are complete. They come from a full sync, from the node's file, or from its time as a primary. */
    boolean synced() {
        return synced;
    }

    /** Whether the data are in memory. */
    boolean present() {
        return !condition.emptied();
    }

    /** Whether the only copy is a file that is being loaded. */
    boolean inFile() {
        return inFile;
    }

    /** Whether the node has claimed a file that it could not load, and has got no other copy since. */
    boolean lostItsClaim() {
        return claimFailed && !synced;
    }

    // ---- a change of the role; all locks are held ----

    /** Continues a history that is being read from the append-only file. The log keeps the part that it already has. */
    void replay(String id, long offset) {
        if (!history.hasHistory() || history.offset() != offset) {
            history.follow(ReplicationIds.of(id), offset);
        } else if (!history.ids().id().equals(id)) {
            history.rename(id);
        }
    }

    /**
     * Continues the history of the node's files, if the files name one. So a replica can continue with a partial sync, and so can
     * the replicas of a primary, as in Redis 7.
     */
    void restore(@Nullable ReplicationPoint point, boolean replica) {
        if (point == null) {
            if (history.hasHistory()) {
                history.giveUp(ids.get());
            }
            return;
        }
        replay(point.id(), point.offset());
        history.inherit(point.ancestors());
        history.committedUpTo(point.committedOffset());
        history.select(point.database());
        if (!replica) {
            history.lead(ids.from(point.offset(), behind ? ids.epochOf(point.id(), point.offset()) : ids.configEpoch()));
            begunAt = point;
        }
        synced = true;
    }

    /**
     * The node was a primary and becomes a replica. It may be able to continue with a partial sync, because the new primary may
     * have been its replica. Returns whether the history has another ID now. If so, call {@link #tellOfFilesHistory}.
     */
    boolean demoted() {
        // if the history was given up in the meantime, it has other changes before this offset, and does not contain all of them
        ReplicationPoint file = begunAt;
        boolean unchanged = false;
        if (file != null && history.offset() == file.offset() && history.ids().previousId().equals(file.id())) {
            unchanged = true;
            history.follow(ReplicationIds.of(file.id()).inheriting(history.ids().beforeRenaming().ancestors()));
            history.select(file.database());
        } else if (history.hasHistory()) {
            log.notice("Before turning into a replica, using my own master parameters to synthesize a cached master: I may"
                    + " be able to synchronize with the new master with just a partial transfer.");
            history.follow();
        }
        begunAt = null;
        ids.followBranch();
        synced = history.hasHistory();
        return unchanged;
    }

    /** The node leads from this config epoch on, and continues the history under a new ID. Call {@link #tellOfNewName} afterwards. */
    void promoted(long epoch) {
        if (history.hasHistory()) {
            history.lead(ids.from(history.offset(), epoch));
        }
        condition.restrictions().set(Restriction.EMPTIED, false);
    }

    // ---- what is told of it; no lock is held ----

    void tellOfFilesHistory() {
        tell("this node goes on with the history of its file");
    }

    void tellOfNewName() {
        if (history.hasHistory()) {
            log.notice("Setting secondary replication ID to " + history.ids().previousId() + ", valid up to offset: "
                    + history.ids().previousEnd() + ". New replication ID is " + history.ids().id());
            tell("this node has become a primary, and the history has a new name");
        }
    }

    // ---- what a primary sends, and DEBUG; takes the locks ----

    /**
     * Makes a checked file the copy of this node, if the link is still the current one. The node deletes its data, and takes the history of
     * the file. No client and no snapshot may read the data before {@link #fill} or {@link #lose}.
     */
    boolean claim(BooleanSupplier current, ReceivedFile file, ReceivedFile.Content content, Handshake.Step.FullSync place) {
        onReplacing.forEach(Runnable::run);
        boolean continues = continues(place);
        ReplicationPoint point = content.point();
        boolean precedes = precedes(point, place);
        boolean claimed = replace(current, () -> {
            condition.restrictions().set(Restriction.EMPTIED, true);
            keyspace.replaceBy(keyspace.shadow(), clock.unixMs());
            follow(point, content.ownedSlots(), place);
            inFile = true;
        });
        if (!claimed) {
            return false;
        }
        // a restart knows only what the file itself says
        boolean named = point != null && point.id().equals(place.id()) && point.offset() == place.offset();
        ObsoleteFiles.Files renewed = named ? keep(file) : null;
        if (renewed == null ? !precedes : !continues) {
            files.replacingAllBut(renewed);
        }
        return true;
    }

    private ObsoleteFiles.@Nullable Files keep(ReceivedFile file) {
        try {
            return dataFiles.adopt(file);
        } catch (IOException reason) {
            log.warning("MASTER <-> REPLICA sync: The snapshot cannot be kept, and will be saved after the load: " + DiskReason.of(reason));
            return null;
        }
    }

    /** The claimed file is loaded. Its link may have ended meanwhile. */
    void fill(ShadowLoad data) {
        data.swapIn(() -> {
            condition.filled();
            inFile = false;
        });
    }

    /** The files of this replica cannot be loaded. It has no data and no history until its next full sync. */
    void lose() {
        keyspace.lockAll();
        try {
            empty();
            condition.restrictions().set(Restriction.EMPTIED, true);
            inFile = false;
        } finally {
            keyspace.unlockAll();
        }
        tell("this node has no data");
    }

    /** Deletes data and history for good. The replicas of this node need a full sync. */
    void discard() {
        keyspace.lockAll();
        try {
            empty();
        } finally {
            keyspace.unlockAll();
        }
        tell("all data of this node were discarded");
    }

    private void empty() {
        claimFailed = inFile;
        synced = false;
        history.giveUp(ids.get());
        keyspace.replaceBy(keyspace.shadow(), clock.unixMs());
    }

    /**
     * A partial sync was accepted: the stream continues at this node's offset, if the link is still the current one. {@code newId}
     * is null if the replication ID stays the same.
     */
    boolean goesOn(BooleanSupplier current, @Nullable String newId) {
        keyspace.lockAll();
        try {
            if (!current.getAsBoolean()) {
                return false;
            }
            if (newId != null) {
                history.rename(newId);
            }
            files.confirmed();
            synced = true;
        } finally {
            keyspace.unlockAll();
        }
        if (newId != null) {
            log.notice("Master replication ID changed to " + newId);
            tell("the master's history has a new name");
        }
        return true;
    }

    /**
     * Replaces data and history of this node by those of the primary, if the link is still the current one. Before that, the files of
     * this node are marked as obsolete, unless they precede the new data.
     */
    boolean swapIn(BooleanSupplier current, ShadowLoad data, LoadedRdb rdb, Handshake.Step.FullSync place) {
        onReplacing.forEach(Runnable::run);
        boolean marked = !precedes(rdb.replication(), place) && files.replacing();
        boolean swapped = replace(current, () -> data.swapIn(() -> {
            follow(rdb.replication(), data.ownedSlots(), place);
            condition.filled();
        }));
        if (marked && !swapped) {
            files.keep();
        }
        return swapped;
    }

    /** Whether the data of this node are the beginning of the new data. */
    private boolean continues(Handshake.Step.FullSync place) {
        return history.hasHistory() && history.ids().id().equals(place.id()) && history.offset() <= place.offset();
    }

    /**
     * Whether the data of this node are an earlier state of the shard, which an election ranks below the new data. Then their files keep
     * their claim until new ones exist: they may be the second copy of writes that another replica lacks.
     */
    private boolean precedes(@Nullable ReplicationPoint point, Handshake.Step.FullSync place) {
        if (!history.hasHistory() || newcomer) {
            return continues(place);
        }
        String id = history.ids().id();
        long offset = history.offset();
        long epoch = epochOf(id, offset);
        long newEpoch = epochOf(place.id(), place.offset());
        boolean comparable = epoch != ReplicationStatus.NO_EPOCH && HistoryIds.branchOf(id).equals(HistoryIds.branchOf(place.id()));
        return comparable && epoch < newEpoch
                || offset <= place.offset() && (comparable && epoch == newEpoch || idsOf(point, place).includes(id, offset + 1));
    }

    private static ReplicationIds idsOf(@Nullable ReplicationPoint point, Handshake.Step.FullSync place) {
        return ReplicationIds.of(place.id()).inheriting(point == null ? "" : point.ancestors());
    }

    private boolean replace(BooleanSupplier current, Runnable change) {
        keyspace.lockAll();
        try {
            if (!current.getAsBoolean()) {
                return false;
            }
            change.run();
        } finally {
            keyspace.unlockAll();
        }
        tell("all data of this node were replaced by its master's");
        onReplaced.forEach(Runnable::run);
        return true;
    }

    private void follow(@Nullable ReplicationPoint point, SlotSet ownedSlots, Handshake.Step.FullSync place) {
        history.follow(idsOf(point, place), place.offset());
        history.select(point == null ? 0 : point.database());
        history.committedUpTo(point == null ? 0 : point.committedOffset());
        synced = true;
        files.replaced();
        onSwap.forEach(told -> told.accept(ownedSlots));
    }

    /** This node has restarted, and knows no other one. To be called before its files are loaded. */
    public void restartedAlone() {
        ids.beginBranch();
    }

    /** An operator has forced the next promotion of this node. */
    public void forced() {
        ids.markForced();
    }

    /** The files of this node may lack writes. To be called before they are loaded. */
    public void startedBehind() {
        behind = true;
    }

    /**
     * No replica has more, so this primary serves its files. They may be older than its election. Its writes have to count as later than
     * those of its predecessor. To be called before any replica may sync.
     *
     * @param alone whether no other node could be asked
     */
    public void serveBehind(boolean alone) {
        boolean branches = alone && ids.beginBranch();
        if (!behind && !branches) {
            return;
        }
        boolean served = !behind;
        keyspace.lockAll();
        try {
            ReplicationPoint file = begunAt;
            if (file != null) {
                if (!served && history.offset() == file.offset() && history.ids().previousId().equals(file.id())) {
                    // the ID of the start has named no write, and the second ID stays that of the file
                    history.unrename();
                }
                history.rename(ids.from(history.offset(), ids.configEpoch()));
            }
            behind = false;
        } finally {
            keyspace.unlockAll();
        }
        if (served) {
            // a standby or a backup may already read the log
            tell("no other node answers, and the history has a new name");
        }
    }

    /** This primary has a new term. Its history has to count as later than those of its former process and of other candidates. */
    public void reelected(long epoch) {
        keyspace.lockAll();
        try {
            if (condition.replica()) {
                return;
            }
            if (!history.hasHistory()) {
                // the first history takes its epoch from this ID
                history.renameAlone(ids.from(0, epoch));
                return;
            }
            history.rename(ids.from(history.offset(), epoch));
            begunAt = null;
        } finally {
            keyspace.unlockAll();
        }
        tell("this node has been elected anew, and the history has a new name");
    }

    /** As {@link #changeId}, for the thread that applies the stream. Its lock of one slot keeps out all other changes of the history. */
    void leaveHistory() {
        // The config epoch may be later than the data of a replica. With it, they would outrank the writes that the replica misses.
        long epoch = condition.replica() ? ids.epochOf(history.ids().id(), history.offset()) : ids.configEpoch();
        history.renameAlone(ids.alias(epoch));
    }

    /** Gives the history a new ID, so that no replica can continue with it. */
    public void changeId() {
        keyspace.lockAll();
        try {
            leaveHistory();
        } finally {
            keyspace.unlockAll();
        }
    }
}
