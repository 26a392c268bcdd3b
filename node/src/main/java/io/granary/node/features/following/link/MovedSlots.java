package io.granary.node.features.following.link;

import static java.util.Objects.requireNonNull;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.UpstreamSlots.Moment;
import io.granary.node.features.following.link.UpstreamSlots.SlotQuery;
import io.granary.node.features.following.link.UpstreamSlots.Value;
import io.granary.node.network.ByteConnection;
import io.granary.node.system.Signal;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows the slots that move between the primaries of the upstream. The link of the former owner drops a slot. The link of the new owner
 * copies it, and continues with the log:
 *
 * <pre>
 * 1. read the slot from the upstream, together with the offset ({@link UpstreamSlots})
 * 2. send the log up to this offset, without the slot
 * 3. when all its keys have arrived ({@link ReceivedSlot}), clear the slot for a copy with a new number, and send its keys
 * 4. send the log after the offset, with the slot
 * </pre>
 *
 * <p>WHY THIS IS EXACT. The log of a primary has all changes of the keys that it stores, also those that a slot move makes. So the copy at
 * one offset and the log after it always give the slot as this primary has it. It does not matter when the runner learns of a move, and
 * whether it learns of each. The copy number decides between two links that send changes of the same slot: the owner refuses the older
 * copy.
 *
 * <p>Not thread-safe.
 */
final class MovedSlots {

    /** The number of slots that are read at a time. */
    private static final int SLOT_BATCH = 256;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LOG_WAIT_MS = 100;
    private static final int LOG_WAITS_MAX = 100;
    private static final int WAITS_MAX = 50;

    private final FollowPlan plan;
    private final UpstreamServers servers;
    private final Supplier<SlotSet> owned;
    private final CopyNumbers copyNumbers;
    private final Copy copy;
    private final Directory directory;
    private final Signal wakeup;
    private final LinkServices services;
    private final LeftOut leftOut;
    private long failedNanos;
    /** How often clients have changed the names of the keys of a slot that was read. */
    private int waits;
    private volatile @Nullable String problem;
    /** Null while no slot is read. */
    private volatile @Nullable ByteConnection reading;
    private volatile boolean awaitsUpstream;

    /**
     * Follows the slots of one primary.
     *
     * @param owned the slots that the primary currently owns
     */
    MovedSlots(
            FollowPlan plan, UpstreamServers servers, Supplier<SlotSet> owned, CopyNumbers copyNumbers, Copy copy, Directory directory,
            Signal wakeup, LinkServices services) {
        this.plan = plan;
        this.servers = servers;
        this.owned = owned;
        this.copyNumbers = copyNumbers;
        this.copy = copy;
        this.directory = directory;
        this.wakeup = wakeup;
        this.services = services;
        leftOut = new LeftOut(plan.leaveOut());
        failedNanos = services.clock().nanos() - RETRY_NANOS;
    }

    /**
     * Drops the slots that have moved away, and copies some of those that have arrived. Called between two units of the log. Returns
     * whether it has copied any.
     */
    boolean update(LogSteps log, Owners owners, Progress progress) throws IOException, CopyFailure, InterruptedException {
        SlotSet wanted = owned.get();
        SlotSet current = progress.slots();
        if (current.equals(wanted)) {
            problem = null;
            return false;
        }
        drop(progress);
        SlotSet missing = wanted.minus(current);
        if (missing.isEmpty() || services.clock().nanos() - failedNanos < RETRY_NANOS) {
            return false;
        }
        problem = "copying " + missing.size() + " slots that have moved to " + servers.current();
        boolean copied = copy(missing, log, owners, progress);
        if (!copied) {
            failedNanos = services.clock().nanos();
        }
        return copied;
    }

    /** Drops the slots that have moved away. */
    void drop(Progress progress) {
        progress.slots().minus(owned.get()).forEach(progress::drop);
    }

    private boolean copy(SlotSet missing, LogSteps log, Owners owners, Progress progress)
            throws IOException, CopyFailure, InterruptedException {
        boolean copied = false;
        try (UpstreamSlots upstream = requireNonNull(read(this::connect))) {
            List<Integer> some = missing.toBitSet().stream().limit(SLOT_BATCH).boxed().toList();
            // before the slots are read: if one moves on while this link works through its log, the copy of its next owner has to win
            long copyNumber = copyNumbers.next();
            for (SlotQuery query : requireNonNull(read(() -> upstream.query(some)))) {
                Moment moment = read(() -> upstream.readReply(query));
                if (moment == null) {
                    wait(query, upstream.reason());
                } else if (reach(moment, log, owners, progress) && owned.get().contains(query.slot())) {
                    waits = 0;
                    send(query.slot(), copyNumber, upstream, owners, progress);
                    copied = true;
                }
            }
        } catch (UpstreamFailure failure) {
            problem = "a slot that has moved waits: " + failure.getMessage();
        } finally {
            reading = null;
        }
        return copied;
    }

    private UpstreamSlots connect() throws IOException {
        ByteConnection connection = services.nodes().openBytes(servers.current().address(), plan.tls());
        reading = connection;
        return new UpstreamSlots(connection, plan);
    }

    /** A step that reads from the upstream. */
    private interface UpstreamRead<T> {
        @Nullable T read() throws IOException;
    }

    /** The upstream could not be read. The owners of the slots are not affected, so the log continues. */
    private static final class UpstreamFailure extends Exception {

        private static final long serialVersionUID = 1L;

        UpstreamFailure(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }

    private <T> @Nullable T read(UpstreamRead<T> step) throws CopyFailure, UpstreamFailure {
        awaitsUpstream = true;
        try {
            return step.read();
        } catch (UpstreamSlots.TooLarge slot) {
            throw new CopyFailure(slot.getMessage() + ", so it cannot be copied alone");
        } catch (IOException failure) {
            throw new UpstreamFailure(failure);
        } finally {
            awaitsUpstream = false;
        }
    }

    private void wait(SlotQuery query, String reason) throws CopyFailure {
        if (reason.isEmpty()) {
            return;
        }
        problem = "slot " + query.slot() + " has moved, and waits: " + reason;
        if (reason.equals(UpstreamSlots.BUSY) && ++waits > WAITS_MAX) {
            throw new CopyFailure("slot " + query.slot() + " cannot be copied alone: " + reason);
        }
    }

    /**
     * Sends the log up to the moment at which a slot was read. Returns false if the upstream has failed over meanwhile: then the values may
     * be those of a lost history.
     */
    private boolean reach(Moment moment, LogSteps log, Owners owners, Progress progress)
            throws IOException, CopyFailure, InterruptedException {
        int idle = 0;
        while (log.point().offset() < moment.offset() && !copy.isClosed() && idle < LOG_WAITS_MAX) {
            boolean more = log.step(copy.log(), moment.offset());
            if (!more) {
                owners.flush();
                wakeup.await(LOG_WAIT_MS);
            }
            idle = more ? 0 : idle + 1;
            progress.at(log.point(), owners, !more);
        }
        boolean reached = log.point().offset() >= moment.offset() && copy.id().equals(moment.id());
        if (!reached) {
            problem = "a slot that has moved waits for the log of " + servers.current();
        }
        return reached;
    }

    /** No checkpoint is made meanwhile, so none has only a part of the slot. */
    private void send(int slot, long copyNumber, UpstreamSlots upstream, Owners owners, Progress progress)
            throws IOException, CopyFailure, UpstreamFailure {
        try (ReceivedSlot received = new ReceivedSlot(directory)) {
            for (Value value = read(upstream::nextValue); value != null; value = read(upstream::nextValue)) {
                String module = DumpPayload.moduleType(value.payload());
                if ((module == null || !leftOut.hasType(module))
                        && !LeftOut.hasKey(MemorySegment.ofArray(value.key()), value.key().length)) {
                    received.add(value);
                }
            }
            received.flush();
            StepConnection owner = owners.of(slot);
            received.sendNames(slot, owner);
            owner.clear(slot, copyNumber);
            progress.take(slot, copyNumber);
            // not only after a refusal: the next attempt begins with steps of the log, which a full owner refuses, too
            received.send(slot, true, owners, progress);
            received.send(slot, false, owners, progress);
        }
    }

    /** Records the number of another link's copy. The next copies of this link get higher ones. */
    void seen(long copyNumber) {
        copyNumbers.seen(copyNumber);
    }

    /** Why a slot that has moved is not copied yet; null if none waits. Thread-safe. */
    @Nullable String problem() {
        return problem;
    }

    /**
     * Whether the thread waits for the upstream, for example for a large value. The owners get nothing meanwhile, so they are silent.
     * Thread-safe.
     */
    boolean awaitsUpstream() {
        return awaitsUpstream;
    }

    /** Ends the wait for a primary that has failed without closing its connection. Thread-safe. */
    void closeIfSilent() {
        ByteConnection open = reading;
        if (open != null && open.silentMs() > TimeUnit.SECONDS.toMillis(services.configuration().number("repl-timeout").value())) {
            open.close();
        }
    }

    /**
     * Called when the log arrives over a new connection. The primary may have restarted or failed over, so the slots are read again.
     * Thread-safe.
     */
    void reconnect() {
        ByteConnection open = reading;
        if (open != null) {
            open.close();
        }
    }
}
