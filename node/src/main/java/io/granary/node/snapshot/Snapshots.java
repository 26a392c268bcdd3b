package io.granary.node.snapshot;

import io.granary.node.fault.NodeThreads;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.MemoryPart;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Runs the snapshots of a node, one at a time, for replicas and for files. Each snapshot has its own thread. */
public final class Snapshots implements AutoCloseable {

    private final SnapshotServices services;
    private final NodeThreads threads;
    private final List<Runnable> onEnd = new CopyOnWriteArrayList<>();

    /** The running snapshot, or null. Changed under the monitor. */
    private volatile RdbStream current;
    private Thread thread;
    /** Cancels the slot migration that is reading the keyspace now; null if there is none. Changed under the monitor. */
    private volatile Runnable borrower;
    private volatile long lastCopiedBytes;
    /** How many calls of {@link #bar} have not been taken back. */
    private int bars;
    /** Whether no snapshot may begin any more, because the node shuts down or the data may be wrong. */
    private boolean closed;
    /** Whether a save to the file is due. */
    private BooleanSupplier saveDue = () -> false;
    /** Whether a slot migration was the last to read the keyspace. */
    private boolean lentLast;

    public Snapshots(SnapshotServices services) {
        this.services = services;
        threads = services.faults().threads().with(ThreadPriority.BATCH);
        services.spools().budget().ledger().count(MemoryPart.SNAPSHOT, () -> {
            RdbStream stream = current;
            return stream == null ? 0 : stream.waitingBytes();
        });
    }

    /** Lets snapshots name the imports and the slots of a node in a cluster, and tells it of the imports in the snapshots that it loads. */
    public void record(OpenImports imports, Supplier<SlotSet> ownedSlots) {
        services.record(imports, ownedSlots);
    }

    public FileCodecs codecs() {
        return services.codecs();
    }

    /** Whether this node or its primary is importing slots. */
    public boolean slotsArrive() {
        return !services.keyspace().hidden().isEmpty();
    }

    /** Whether a snapshot is running. */
    public boolean running() {
        return current != null || borrower != null;
    }

    /** Whether no snapshot can begin now. */
    synchronized boolean busy() {
        return closed || bars > 0 || running();
    }

    /** The running snapshot, or null. */
    RdbStream current() {
        return current;
    }

    /** The most memory that the copies of the last snapshot took at a time, in bytes. */
    long lastCopiedBytes() {
        return lastCopiedBytes;
    }

    /**
     * Starts a snapshot on its own thread, and returns at once. Empty while another snapshot is running.
     *
     * @param atTheCut called on that thread, with all slots locked, at the moment that the snapshot shows; returns the replication
     *     ID and offset of that moment. If it throws, the snapshot fails
     */
    public synchronized Optional<RdbStream> stream(RdbForm form, Supplier<ReplicationPoint> atTheCut, ChunkSink sink) {
        if (busy()) {
            return Optional.empty();
        }
        RdbStream stream = new RdbStream(services, form);
        thread = threads.unstarted("snapshot", () -> run(stream, atTheCut, sink));
        thread.start();
        current = stream;
        return Optional.of(stream);
    }

    /**
     * As {@link #stream}, but on this thread, which may hold locks of slots. Works even while {@link #bar} keeps other snapshots
     * out.
     */
    boolean streamHere(RdbForm form, Supplier<ReplicationPoint> atTheCut, ChunkSink sink) {
        RdbStream stream = new RdbStream(services, form);
        synchronized (this) {
            if (closed || running()) {
                return false;
            }
            current = stream;
        }
        run(stream, atTheCut, sink);
        return true;
    }

    private void run(RdbStream stream, Supplier<ReplicationPoint> atTheCut, ChunkSink sink) {
        try {
            stream.run(atTheCut, sink);
        } finally {
            lastCopiedBytes = stream.copiedBytesMost();
            synchronized (this) {
                current = null;
                lentLast = false;
            }
            sink.released();
            onEnd.forEach(Runnable::run);
        }
    }

    /** Sets the function that tells whether a save is due. Saves then take turns with slot migrations. */
    synchronized void onTurn(BooleanSupplier due) {
        saveDue = due;
    }

    /** Whether a slot migration or a rewrite of the append-only file is reading the keyspace. */
    boolean lent() {
        RdbStream stream = current;
        return borrower != null || stream != null && stream.aofBase();
    }

    /**
     * Lets a slot migration read the keyspace until {@link #handBack}. Returns false if that cannot begin now.
     *
     * @param giveUp makes the migration stop reading soon; called from any thread, whatever locks it holds
     */
    public synchronized boolean lend(Runnable giveUp) {
        if (busy() || lentLast && saveDue.getAsBoolean()) {
            return false;
        }
        borrower = giveUp;
        lentLast = true;
        return true;
    }

    /** Creates a pace for work that begins now. */
    public Pace pace(Pace.Purpose purpose) {
        return services.pace(purpose);
    }

    /** Ends the use of the keyspace that {@link #lend} has allowed. The calling thread holds no lock. */
    public void handBack() {
        synchronized (this) {
            borrower = null;
            notifyAll();
        }
        onEnd.forEach(Runnable::run);
    }

    /** Adds a task that runs after each snapshot, on the snapshot's thread. Another snapshot can begin then. */
    public void onEnd(Runnable task) {
        onEnd.add(task);
    }

    /** Cancels the running snapshot soon. From any thread, whatever locks it holds. */
    public void abort() {
        RdbStream stream = current;
        if (stream != null) {
            stream.abort();
        }
        Runnable other = borrower;
        if (other != null) {
            other.run();
        }
    }

    /** Prevents all further snapshots for good, and cancels the running one soon. From any thread, whatever locks it holds. */
    public void halt() {
        synchronized (this) {
            closed = true;
        }
        abort();
    }

    /**
     * Prevents all further snapshots except {@link #streamHere}, cancels the running one and waits for its end. Returns false, and cancels
     * nothing, if they are barred already.
     */
    public boolean bar() {
        synchronized (this) {
            if (bars++ > 0) {
                return false;
            }
        }
        endRunning();
        return true;
    }

    private void endRunning() {
        Thread last;
        synchronized (this) {
            last = thread;
        }
        abort();
        if (last != null) {
            NodeThreads.joinUninterruptibly(last);
        }
        awaitReturn();
    }

    private synchronized void awaitReturn() {
        boolean interrupted = false;
        while (borrower != null) {
            try {
                wait();
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Takes one call of {@link #bar} back, whatever it has returned. */
    public synchronized void unbar() {
        bars--;
    }

    /** Cancels the running snapshot. All snapshot threads have ended when this method returns. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        endRunning();
    }
}
