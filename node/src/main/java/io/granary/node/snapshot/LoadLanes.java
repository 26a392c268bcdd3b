package io.granary.node.snapshot;

import io.granary.persistence.rdb.RdbException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Lets other threads store the keys that one thread reads from an RDB. Each slot belongs to one lane, and each lane stores its batches in
 * their order. So the stores need no locks. A lane gets its thread with its first full batch. Only the reading thread calls the methods.
 */
final class LoadLanes implements AutoCloseable {

    /** The reader cannot feed more. */
    private static final int THREADS_MAX = 4;
    private static final int BATCHES_OF_LANE = 4;

    private final SnapshotServices services;
    private final KeyBatch.Taker taker;
    private final boolean parallel;
    private final int batchBytes;
    private final Lane[] lanes;
    private volatile @Nullable Throwable failure;

    LoadLanes(SnapshotServices services, KeyBatch.Taker taker) {
        this.services = services;
        this.taker = taker;
        int parallelBytes = services.parallelBytes();
        parallel = parallelBytes > 0;
        batchBytes = parallel ? 4 * parallelBytes : KeyBatch.SMALL_BYTES;
        // with a power of two, no two lanes use the same heap
        lanes = new Lane[parallel ? Integer.highestOneBit(Math.min(services.loops(), THREADS_MAX)) : 1];
        Arrays.setAll(lanes, _ -> new Lane());
    }

    /** The batch for the next key of a slot. It is not full. */
    KeyBatch batch(int slot) throws RdbException {
        return lanes[slot & (lanes.length - 1)].withRoom();
    }

    /** Stores all earlier keys of a slot. The caller may use the stores of the slot until it asks for the next batch. */
    void settle(int slot) throws RdbException {
        lanes[slot & (lanes.length - 1)].settle();
    }

    void settleAll() throws RdbException {
        for (Lane lane : lanes) {
            lane.settle();
        }
    }

    /** Waits until no other thread uses the stores. */
    @Override
    public void close() {
        for (Lane lane : lanes) {
            lane.close();
        }
    }

    private void throwFailure() throws RdbException {
        switch (failure) {
            case null -> { }
            case RdbException refusal -> throw refusal;
            case Error error -> throw error;
            case Throwable fault -> throw (RuntimeException) fault;
        }
    }

    private final class Lane {

        /** Used in turn, and made when they are first needed. */
        private final List<KeyBatch> batches = new ArrayList<>();
        /** Counts the empty batches beside the current one. */
        private final Semaphore spare = new Semaphore(BATCHES_OF_LANE - 1);
        private int current;
        private @Nullable ExecutorService thread;

        KeyBatch withRoom() throws RdbException {
            if (current == batches.size()) {
                batches.add(new KeyBatch(batchBytes));
            }
            KeyBatch batch = batches.get(current);
            if (!batch.isFull()) {
                return batch;
            }
            if (parallel) {
                handOver(batch);
            } else {
                batch.empty(taker);
            }
            return withRoom();
        }

        private void handOver(KeyBatch batch) throws RdbException {
            thread = thread == null ? services.faults().threads().serial("load-keys") : thread;
            thread.execute(() -> store(batch));
            spare.acquireUninterruptibly();
            current = (current + 1) % BATCHES_OF_LANE;
            throwFailure();
        }

        private void store(KeyBatch batch) {
            try {
                if (failure == null) {
                    batch.empty(taker);
                }
            } catch (RdbException | RuntimeException | Error thrown) {
                failure = thrown;
            } finally {
                spare.release();
            }
        }

        private void awaitIdle() {
            spare.acquireUninterruptibly(BATCHES_OF_LANE - 1);
            spare.release(BATCHES_OF_LANE - 1);
        }

        void settle() throws RdbException {
            awaitIdle();
            throwFailure();
            if (current < batches.size()) {
                batches.get(current).empty(taker);
            }
        }

        void close() {
            awaitIdle();
            if (thread != null) {
                thread.shutdown();
            }
            batches.forEach(KeyBatch::close);
        }
    }
}
