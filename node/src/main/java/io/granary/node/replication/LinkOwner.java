package io.granary.node.replication;

import io.granary.node.fault.NodeThreads;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.snapshot.ShadowLoad;
import java.lang.foreign.MemorySegment;

/** Gets the events of a link to the primary. The methods are called on the link's event loop, unless they say otherwise. */
interface LinkOwner {

    /**
     * Whether the link is still the current one. If the caller holds a slot's lock, the answer stays true until it releases the
     * lock.
     */
    boolean current(PrimaryLink link);

    /** The link has reached another phase. */
    void reached(PrimaryLink link, LinkPhase phase);

    /** The primary has accepted this node as its replica, with a full or a partial sync. */
    void accepted(PrimaryLink link);

    /**
     * A partial sync was accepted: the stream continues after this node's offset. {@code id} is the new replication ID, or null.
     * Returns false if the link is no longer the current one.
     */
    boolean goesOn(PrimaryLink link, String id);

    /** Loads the snapshot of a full sync. */
    SnapshotIntake intake();

    NodeThreads threads();

    /** Makes a checked file this node's copy. Returns false if the link is no longer the current one. Called by the loading thread. */
    boolean claim(PrimaryLink link, ReceivedFile file, ReceivedFile.Content content, Handshake.Step.FullSync place);

    /**
     * Replaces this node's data by a snapshot. Returns false if the link is no longer the current one. Called by the loading
     * thread.
     */
    boolean swapIn(PrimaryLink link, ShadowLoad data, LoadedRdb rdb, Handshake.Step.FullSync place);

    /** The database that is selected where the stream continues. */
    int streamDatabase();

    /** The offset of the last byte that was applied. From any thread. */
    long offset();

    /** The offset of the last byte that is on disk; -1 without an append-only file. From any thread. */
    long offsetOnDisk();

    /** Whether a write is safe on this node only when it is on disk: {@code appendfsync always}. From any thread. */
    boolean syncsEachWrite();

    /** Whether an offset that was read before this call may be acknowledged. */
    boolean mayConfirm();

    /** The {@code maxmemory} of this node; 0 for none. */
    long maxMemory();

    /** See {@link SyncCapacity#expansionLimit}. */
    long expansionLimit();

    /** The {@code replica-priority} of this node. */
    long priority();

    /** Whether this node has no memory for further changes. */
    boolean isFull();

    /** As {@link io.granary.node.condition.NodeCondition#diskStallMs()}. */
    long diskStallMs();

    /** Units of the stream (commands or transactions) were applied. The lock of a slot has been held since. */
    void applied(MemorySegment bytes, long from, long length, int database);

    /** The data have changes that the offset does not describe. The lock of a slot has been held since. */
    void diverged();

    /** The complete requests of one socket read were applied. No lock is held. */
    void appliedSome();

    /** A request of the stream has caused an error. */
    void erred(String command, String error);

    /** This node has left out the definition of a search index. */
    void leftOut(String definition);

    /** The link has ended and its memory is free. Called once, from any thread. */
    void ended(PrimaryLink link, LinkEnd end);

    /** For the log. */
    void notice(String line);
}
