package io.granary.node.features.following.link;

import static java.util.Objects.requireNonNull;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.UpstreamSlots.Moment;
import io.granary.node.features.following.link.UpstreamSlots.Question;
import io.granary.node.features.following.link.UpstreamSlots.Value;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.node.network.ByteConnection;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows the slots that move between the primaries of the upstream. The link of the former owner drops a slot. The link of the new owner
 * copies it, and goes on with the log:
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
 * <p>For one thread.
 */
final class MovedSlots {

    /** So many slots are read at a time. */
    private static final int SLOTS_AT_ONCE = 256;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LOG_WAIT_MS = 100;
    private static final int LOG_WAITS_MAX = 100;
    private static final int WAITS_MAX = 50;

    private final FollowPlan plan;
    private final UpstreamServers servers;
    private final Supplier<SlotSet> owned;
    private final CopyNumbers copyNumbers;
    private final Copy copy;
    private final Folder folder;
    private final Signal news;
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
     * @param owned the slots that the primary owns at present
     */
    MovedSlots(
            FollowPlan plan, UpstreamServers servers, Supplier<SlotSet> owned, CopyNumbers copyNumbers, Copy copy, Folder folder,
            Signal news, LinkServices services) {
        this.plan = plan;
        this.servers = servers;
        this.owned = owned;
        this.copyNumbers = copyNumbers;
        this.copy = copy;
        this.folder = folder;
        this.news = news;
        this.services = services;
        leftOut = new LeftOut(plan.leaveOut());
        failedNanos = services.clock().nanos() - RETRY_NANOS;
    }

    /**
     * Drops the slots that have moved away, and copies some of those that have come. Called between two units of the log. Returns whether
     * it has copied any.
     */
    boolean update(LogSteps log, Owners owners, Progress progress) throws IOException, CopyFailure, InterruptedException {
        SlotSet wanted = owned.get();
        SlotSet present = progress.slots();
        if (present.equals(wanted)) {
            problem = null;
            return false;
        }
        drop(progress);
        SlotSet missing = wanted.minus(present);
        if (missing.isEmpty() || services.clock().nanos() - failedNanos < RETRY_NANOS) {
            return false;
        }
        problem = "copying " + missing.size() + " slots that have moved to " + servers.present();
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
            List<Integer> some = missing.toBitSet().stream().limit(SLOTS_AT_ONCE).boxed().toList();
            // before the slots are read: if one moves on while this link works through its log, the copy of its next owner has to win
            long copyNumber = copyNumbers.next();
            for (Question question : requireNonNull(read(() -> upstream.ask(some)))) {
                Moment moment = read(() -> upstream.answer(question));
                if (moment == null) {
                    wait(question, upstream.reason());
                } else if (reach(moment, log, owners, progress) && owned.get().contains(question.slot())) {
                    waits = 0;
                    send(question.slot(), copyNumber, upstream, owners, progress);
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
        ByteConnection connection = services.nodes().openBytes(servers.present().address(), plan.tls());
        reading = connection;
        return new UpstreamSlots(connection, plan);
    }

    /** A step that reads from the upstream. */
    private interface Reading<T> {
        @Nullable T read() throws IOException;
    }

    /** The upstream could not be read. The owners of the slots have nothing to do with it, so the log goes on. */
    private static final class UpstreamFailure extends Exception {

        private static final long serialVersionUID = 1L;

        UpstreamFailure(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }

    private <T> @Nullable T read(Reading<T> step) throws CopyFailure, UpstreamFailure {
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

    private void wait(Question question, String reason) throws CopyFailure {
        if (reason.isEmpty()) {
            return;
        }
        problem = "slot " + question.slot() + " has moved, and waits: " + reason;
        if (reason.equals(UpstreamSlots.BUSY) && ++waits > WAITS_MAX) {
            throw new CopyFailure("slot " + question.slot() + " cannot be copied alone: " + reason);
        }
    }

    /**
     * Sends the log up to the moment at which a slot was read. Returns false if the upstream has failed over meanwhile: then the values may
     * be those of a lost history.
     */
    private boolean reach(Moment moment, LogSteps log, Owners owners, Progress progress)
            throws IOException, CopyFailure, InterruptedException {
        int idle = 0;
        while (log.place().offset() < moment.offset() && !copy.isClosed() && idle < LOG_WAITS_MAX) {
            boolean more = log.step(copy.log(), moment.offset());
            if (!more) {
                owners.flush();
                news.await(LOG_WAIT_MS);
            }
            idle = more ? 0 : idle + 1;
            progress.at(log.place(), owners, !more);
        }
        boolean reached = log.place().offset() >= moment.offset() && copy.id().equals(moment.id());
        if (!reached) {
            problem = "a slot that has moved waits for the log of " + servers.present();
        }
        return reached;
    }

    /** No checkpoint is made meanwhile, so none has only a part of the slot. */
    private void send(int slot, long copyNumber, UpstreamSlots upstream, Owners owners, Progress progress)
            throws IOException, CopyFailure, UpstreamFailure {
        try (ReceivedSlot received = new ReceivedSlot(folder)) {
            for (Value value = read(upstream::nextValue); value != null; value = read(upstream::nextValue)) {
                String module = DumpPayload.moduleType(value.payload());
                if ((module == null || !leftOut.hasType(module))
                        && !LeftOut.hasKey(MemorySegment.ofArray(value.key()), value.key().length)) {
                    received.add(value);
                }
            }
            received.flush();
            Outlet owner = owners.of(slot);
            received.sendNames(slot, owner);
            owner.clear(slot, copyNumber);
            progress.take(slot, copyNumber);
            // not only after a refusal: the next attempt begins with steps of the log, which a full owner refuses, too
            received.send(slot, true, owners, progress);
            received.send(slot, false, owners, progress);
        }
    }

    /** Another link has begun a copy with this number. The next copies of this link get higher ones. */
    void seen(long copyNumber) {
        copyNumbers.seen(copyNumber);
    }

    /** Why a slot that has moved is not copied yet; null if none waits. From any thread. */
    @Nullable String problem() {
        return problem;
    }

    /** Whether the thread waits for a large value, for example. The owners get nothing meanwhile, so they are silent. From any thread. */
    boolean awaitsUpstream() {
        return awaitsUpstream;
    }

    /** Ends the wait for a primary that has failed without closing its connection. From any thread. */
    void closeIfSilent() {
        ByteConnection open = reading;
        if (open != null && open.silentMs() > TimeUnit.SECONDS.toMillis(services.configuration().number("repl-timeout").value())) {
            open.close();
        }
    }

    /** The log comes over a new connection, so the primary may have restarted or failed over. The slots are read again. From any thread. */
    void reconnect() {
        ByteConnection open = reading;
        if (open != null) {
            open.close();
        }
    }
}
