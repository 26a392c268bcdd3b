package io.granary.node.replay;

import static io.granary.resp.Segments.getByte;

import io.granary.node.client.Caller;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.OpenGate;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies large chunks of a primary's stream on several event loops. The event loop of the connection is the <i>reader</i>.
 *
 * <h2>Finding the requests</h2>
 * Each worker indexes a piece of the chunk. It guesses where the first request of its piece begins, and a value may mislead it. So the
 * reader takes a piece only if the requests before it end exactly there, and otherwise indexes the piece again.
 *
 * <h2>Rounds</h2>
 * A round is a long row of {@linkplain SlotWrites usual units}. All other requests, and short rows, go to the reader's
 * {@link StreamApplication}, between the rounds. The reader takes all locks of a round, and divides its units into parts by their stripes.
 * A worker takes over the locks of a part, applies its units in their order, and releases the locks. At last the reader moves the offset.
 *
 * <h2>Why no other thread sees a difference</h2>
 * No unit runs before all locks are taken, and no lock is free before all its units have run. So for clients a round is like one
 * transaction. The reader also keeps the {@linkplain StreamApplication#OFFSET_STRIPE lock of the offset} until the end, so snapshots and
 * promotions come between rounds. Only messages about keys of different slots may change their order, as they do on a primary.
 */
public final class ParallelStream implements AppliedStream {

    /** A power of two. The slots of one heap belong to one part, so that workers do not meet there. */
    private static final int PARTS = 16;

    /** Limits the index, and the time for which a round keeps its locks. */
    private static final int CHUNK_BYTES_MAX = 512 * 1024;
    private static final int GATHERED_BYTES_MAX = 384 * 1024;
    private static final int GATHERED_BYTES_OF_WORKER = 128 * 1024;
    private static final int PIECES_OF_WORKER = 4;

    /** A worker searches no further for the first request of its piece. The reader passes long values faster. */
    private static final int GUESS_BYTES_MAX = 2048;

    private final Keyspace keyspace;
    private final Clock clock;
    private final Caller caller;
    private final StreamFollower follower;
    private final StreamApplication serial;
    private final StreamWorkers workers;
    private final LongSupplier leastBytes;
    private final ParallelMetrics metrics;
    private final StreamIndex index = new StreamIndex();
    private final StreamIndex[] pieces;
    private final BitSet stripes = new BitSet();
    /** The requests of the round, sorted by their parts. */
    private int[] order = {};
    /** Where each part begins in {@link #order}. */
    private final int[] bounds = new int[PARTS + 1];
    private final int[] usedParts = new int[PARTS];
    private volatile @Nullable StreamException failure;

    /** @param leastBytes the length of the shortest round; 0 for no rounds */
    public ParallelStream(
            DispatchServices services, Caller caller, StreamFollower follower, StreamApplication serial, StreamWorkers workers,
            LongSupplier leastBytes, ParallelMetrics metrics) {
        this.keyspace = services.keyspace();
        this.clock = services.clock();
        this.caller = caller;
        this.follower = follower;
        this.serial = serial;
        this.workers = workers;
        this.leastBytes = leastBytes;
        this.metrics = metrics;
        pieces = new StreamIndex[PIECES_OF_WORKER * workers.count()];
        Arrays.setAll(pieces, _ -> new StreamIndex());
    }

    @Override
    public int wantedBytes() {
        return leastBytes.getAsLong() == 0 ? 0 : Math.min(GATHERED_BYTES_MAX, GATHERED_BYTES_OF_WORKER * workers.count());
    }

    @Override
    public int apply(MemorySegment in, int from, int to) throws StreamException {
        long least = leastBytes.getAsLong();
        int done = from;
        if (least > 0 && to - from >= least && to - from <= CHUNK_BYTES_MAX && hasSlots()) {
            index(in, serial.restartRequest(from), to);
            for (int first = 0; first < index.count(); ) {
                int end = endOfRow(first);
                if (index.start(end) - index.start(first) >= least) {
                    done = serial.apply(in, done, index.start(first));
                    // the row may be the inside of an unusual transaction, or follow a SELECT
                    if (serial.takesSlotWrites() && hasSlots()) {
                        round(in, first, end);
                        done = index.start(end);
                    }
                }
                first = end + 1;
            }
        }
        return serial.apply(in, done, to);
    }

    private boolean hasSlots() {
        return keyspace.numbers().areDistributed(caller.database());
    }

    private int endOfRow(int first) {
        int end = first;
        for (int next = index.endOfUnit(end); next > end; next = index.endOfUnit(end)) {
            end = next;
        }
        return end;
    }

    private void share(int parts, ObjIntConsumer<StreamWorker> work) {
        workers.run(parts, (worker, part) -> {
            long began = clock.nanos();
            work.accept(worker, part);
            metrics.worked(clock.nanos() - began);
        });
    }

    // ---- finding the requests ----

    private void index(MemorySegment in, int from, int to) {
        int step = Math.ceilDiv(to - from, pieces.length);
        share(pieces.length, (worker, i) -> {
            int limit = Math.min(to, from + (i + 1) * step);
            pieces[i].begin(i == 0 ? from : guessStart(in, from + i * step, limit));
            worker.index(in, pieces[i], limit, to);
        });
        index.begin(from);
        for (int i = 0; i < pieces.length && index.end() >= from + i * step; i++) {
            if (pieces[i].start(0) == index.end()) {
                index.addAll(pieces[i]);
            } else {
                workers.own().index(in, index, Math.min(to, from + (i + 1) * step), to);
            }
        }
    }

    /** The first position that looks like the beginning of a request, or else {@code limit}. */
    private static int guessStart(MemorySegment in, int from, int limit) {
        for (int at = from; at < Math.min(limit, from + GUESS_BYTES_MAX); at++) {
            if (getByte(in, at) == '*' && getByte(in, at - 1L) == '\n') {
                return at;
            }
        }
        return limit;
    }

    // ---- rounds ----

    private void round(MemorySegment in, int first, int end) throws StreamException {
        int parts = divide(first, end);
        serial.lockForUnits(stripes);
        try {
            share(parts, (worker, i) -> applyPart(worker, in, usedParts[i]));
            StreamException failed = failure;
            if (failed != null) {
                // later units are applied, so the stream cannot continue at the failed one
                throw StreamException.diverged(String.valueOf(failed.getMessage()));
            }
            follower.applied(in, index.start(first), index.start(end) - index.start(first), caller.database());
        } catch (StreamException | RuntimeException | Error broken) {
            follower.diverged();
            throw broken;
        } finally {
            StripeLock ofOffset = keyspace.stripe(StreamApplication.OFFSET_STRIPE);
            ofOffset.takeOver();
            ofOffset.unlock();
        }
    }

    /** Sorts the requests by their parts, and finds their stripes. Returns how many parts have requests. */
    private int divide(int first, int end) {
        int mask = keyspace.stripes() - 1;
        order = order.length < end - first ? new int[2 * (end - first)] : order;
        Arrays.fill(bounds, 0);
        stripes.clear();
        stripes.set(StreamApplication.OFFSET_STRIPE);
        for (int i = first; i < end; i++) {
            int stripe = index.slot(i) & mask;
            stripes.set(stripe);
            keyspace.stripe(stripe).prefetch();
            bounds[stripe & (PARTS - 1)]++;
        }
        int parts = 0;
        for (int part = 0, sum = 0; part <= PARTS; part++) {
            if (bounds[part] > 0) {
                usedParts[parts++] = part;
            }
            sum += bounds[part];
            bounds[part] = sum;
        }
        for (int i = end - 1; i >= first; i--) {
            order[--bounds[index.slot(i) & mask & (PARTS - 1)]] = i;
        }
        return parts;
    }

    private void applyPart(StreamWorker worker, MemorySegment in, int part) {
        for (int stripe = part; stripe < keyspace.stripes(); stripe += PARTS) {
            if (stripes.get(stripe)) {
                keyspace.stripe(stripe).takeOver();
            }
        }
        AllocationGate previous = AllocationGate.install(OpenGate.INSTANCE);
        try {
            StreamException failed = worker.apply(in, index, caller.database(), order, bounds[part], bounds[part + 1]);
            if (failed != null) {
                failure = failed;
            }
            if (worker != workers.own()) {
                metrics.assisted(bounds[part + 1] - bounds[part]);
            }
        } finally {
            AllocationGate.install(previous);
            for (int stripe = part; stripe < keyspace.stripes(); stripe += PARTS) {
                if (stripe == StreamApplication.OFFSET_STRIPE) {
                    keyspace.stripe(stripe).passOn();
                } else if (stripes.get(stripe)) {
                    keyspace.stripe(stripe).unlock();
                }
            }
        }
    }
}
