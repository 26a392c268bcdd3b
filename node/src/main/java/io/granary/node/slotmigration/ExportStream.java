package io.granary.node.slotmigration;

import io.granary.node.changes.CompressionEntry;
import io.granary.node.network.ConnectionCompressor;
import io.granary.node.network.NodeConnection;
import io.granary.node.snapshot.Pace;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.SlotSet;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.SnapshotWalk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The requests of one {@link Export} after BEGIN: the snapshot of the slots, their changes, SYNC and END. One thread uses it at a time. */
final class ExportStream {

    static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * If fewer bytes than this wait to be sent, and the last SYNC was answered within the time below, writes are paused for the
     * hand-over.
     */
    private static final long NEARLY_EVEN_BYTES = 32 * 1024;
    private static final long NEARLY_EVEN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    /**
     * If answers keep taking longer, because the network or the machine is slow, more time is allowed after every so many rounds. More
     * rounds would not make the pause shorter.
     */
    private static final int PATIENT_ROUNDS = 8;
    private static final int ROUNDS_MAX = 500;
    /**
     * A distant target never answers in time. It has caught up when so many rounds in a row took as long as the previous one, within an
     * eighth, and at least the time below.
     */
    private static final int STEADY_ROUNDS = 2;
    private static final long DISTANT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The size of the first turn, in bytes, and of each turn if a delay per key is configured ({@link #slowDown}). */
    private static final int SMALL_TURN_BYTES = 1024;

    private static final long KEEPALIVE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MigrationServices services;
    private final MigrationSettings settings;
    private final MigrationJob job;
    private final NodeConnection connection;
    private final SlotExportQueue queue;
    /** Null if the stream is plain. */
    private final @Nullable ConnectionCompressor compressor;
    private final TargetTimeout timeout;
    private final Cancellation cancellation;
    private long keepaliveNanos;
    /** The dictionary of the first slot when the target last got the dictionaries. */
    private byte @Nullable [] sentDictionary;
    /** The answers to SYNC that have taken too long. */
    private int slowRounds;
    private int steadyRounds;
    private long lastRoundNanos;

    /** Throws if another thread has ended the migration. */
    interface Cancellation {
        void check() throws GivenUp;
    }

    ExportStream(
            MigrationServices services, MigrationSettings settings, MigrationJob job, NodeConnection connection, SlotExportQueue queue,
            @Nullable ConnectionCompressor compressor, TargetTimeout timeout, Cancellation cancellation) {
        this.services = services;
        this.settings = settings;
        this.job = job;
        this.connection = connection;
        this.queue = queue;
        this.compressor = compressor;
        this.timeout = timeout;
        this.cancellation = cancellation;
    }

    /** Tells the target the memory usage of the slots, if it understands that. */
    void sendSize() {
        if (queue.level().includes(FeatureLevel.V0_7_0)) {
            long bytes = IntStream.of(job.slots().toArray()).mapToLong(services.keyspace()::bytesOfSlot).sum();
            long saved = IntStream.of(job.slots().toArray()).mapToLong(services.keyspace()::savedBytesOfSlot).sum();
            queue.append(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "BYTES", Long.toString(bytes), Long.toString(bytes + saved)));
        }
    }

    /** Sends the keys of the slots, and begins to follow their changes. No other snapshot may run. */
    void sendSnapshot() throws GivenUp, IOException, InterruptedException {
        SnapshotWalk walk = services.keyspace().snapshotSlotBySlot(job.slots(), queue);
        walk.begin(() -> services.propagation().follow(queue));
        try {
            sendDictionaries();
            Pace pace = services.snapshots().pace(Pace.Purpose.MOVE);
            int bytes = SMALL_TURN_BYTES;
            boolean more = true;
            while (more) {
                // a new dictionary applies to all slots
                if (services.keyspace().compression().dictionary(job.slots().next(0)) != sentDictionary) {
                    sendDictionaries();
                }
                more = walk.step(settings.keyDelayMicros() > 0 ? SMALL_TURN_BYTES : bytes);
                pace.turned();
                drain();
                int keys = queue.takeShown();
                job.copied(queue.slotsReached(), keys);
                slowDown(keys);
                bytes = more ? pace.rest() : 0;
            }
        } finally {
            walk.abort();
        }
    }

    /** No further changes of the slots enter the stream. */
    void stopFollowing() {
        services.propagation().leave(queue, services.keyspace());
    }

    /** A target with a Redis or Valkey replica stores the values uncompressed, and refuses the slots if they do not fit. */
    private void sendDictionaries() {
        Compression compression = services.keyspace().compression();
        sentDictionary = compression.dictionary(job.slots().next(0));
        for (Compression.State state : compression.states()) {
            SlotSet slots = state.slots().and(job.slots());
            if (!slots.isEmpty() && queue.level().includes(FeatureLevel.V0_7_0)) {
                queue.append(RequestEncoder.encode(new CompressionEntry(slots, state.dictionary()).words()));
            }
        }
    }

    /** Pauses while this migration waits for others. It sends a request now and then, so that the target does not time out. */
    void idle() throws GivenUp, IOException {
        if (services.clock().nanos() - keepaliveNanos > KEEPALIVE_NANOS) {
            keepaliveNanos = services.clock().nanos();
            String slot = Integer.toString(job.slots().next(0));
            queue.append(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "KEYS", slot, "0"));
        }
        drain();
        LockSupport.parkNanos(POLL_NANOS);
    }

    /** Waits as long as {@code rdb-key-save-delay} demands. The setting may change meanwhile. */
    private void slowDown(int records) throws GivenUp {
        long began = services.clock().nanos();
        while (services.clock().nanos() - began < TimeUnit.MICROSECONDS.toNanos(records * settings.keyDelayMicros())) {
            cancellation.check();
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** Sends everything in the queue. */
    private void drain() throws GivenUp, IOException {
        for (ByteBuf next = next(); next != null; next = next()) {
            timeout.start();
            connection.send(encoded(next));
            timeout.stop();
            job.heard(services.clock().unixMs());
        }
        job.waiting(queue.waiting());
        cancellation.check();
        String broken = queue.broken();
        if (broken != null) {
            throw GivenUp.failed(broken);
        }
    }

    /** The bytes for the connection. Releases the plain ones if they differ. */
    private ByteBuf encoded(ByteBuf plain) {
        if (compressor == null) {
            return plain;
        }
        ByteBuf compressed = services.allocator().get().directBuffer();
        compressor.write(plain, compressed);
        compressor.flush(compressed);
        plain.release();
        return compressed;
    }

    private @Nullable ByteBuf next() throws GivenUp {
        timeout.start();
        ByteBuf next;
        while ((next = queue.next()) == null && queue.awaitsDisk()) {
            cancellation.check();
            LockSupport.parkNanos(POLL_NANOS);
        }
        timeout.stop();
        return next;
    }

    /** Repeats SYNC until the target is so close behind that the rest takes only a moment. Returns the target's epoch. */
    long catchUp() throws GivenUp, IOException {
        long epoch = 0;
        for (int round = 0; round < ROUNDS_MAX; round++) {
            queue.append(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "SYNC", Integer.toString(round)));
            drain();
            long began = services.clock().nanos();
            epoch = awaitNumber("SYNCED ");
            job.heard(services.clock().unixMs());
            if (hasCaughtUp(services.clock().nanos() - began)) {
                return epoch;
            }
        }
        return epoch;
    }

    /** Records the duration of a round. Returns whether further rounds would not make the pause shorter. */
    private boolean hasCaughtUp(long roundNanos) {
        boolean steady = roundNanos >= DISTANT_NANOS && Math.abs(roundNanos - lastRoundNanos) <= lastRoundNanos / 8;
        steadyRounds = steady ? steadyRounds + 1 : 0;
        lastRoundNanos = roundNanos;
        boolean slow = roundNanos >= NEARLY_EVEN_NANOS * (1 + slowRounds / PATIENT_ROUNDS);
        slowRounds += slow ? 1 : 0;
        return steadyRounds >= STEADY_ROUNDS || (!slow && queue.waiting() < NEARLY_EVEN_BYTES);
    }

    /** The number that follows {@code word} in the target's answer. */
    static long number(String answer, String word) throws IOException {
        if (!answer.startsWith(word)) {
            throw new IOException("the target answers " + answer);
        }
        return Long.parseLong(answer.substring(word.length()));
    }

    /** Sends the remaining changes and END. Returns the target's answer, or null if it has not come within the time. */
    @Nullable Frame sendEnd(int timeoutMs) throws GivenUp, IOException {
        drain();
        // Keys may still expire here, as they do on the target. Their deletions stay in the queue for a further try.
        ByteBuf end = encoded(Unpooled.wrappedBuffer(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "END", job.name())));
        byte[] request = ByteBufUtil.getBytes(end);
        end.release();
        connection.begin(request);
        return connection.poll(timeoutMs);
    }

    /** Waits for the target's next answer, and returns the number that follows {@code word} in it. */
    long awaitNumber(String word) throws IOException {
        return number(timeout.await(() -> connection.answer(settings.patienceMs())), word);
    }
}
