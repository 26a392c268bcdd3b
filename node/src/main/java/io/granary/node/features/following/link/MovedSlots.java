package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.SourceSlots.Content;
import io.granary.node.features.following.link.SourceSlots.Question;
import io.granary.node.features.following.link.SourceSlots.Value;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows the slots that move between the primaries of the source. The link of the former owner drops a slot. The link of the new owner
 * copies it, and goes on with the log:
 *
 * <pre>
 * 1. read the slot from the source, together with the offset ({@link SourceSlots})
 * 2. send the log up to this offset, without the slot
 * 3. empty the slot for a copy with a new term, and send its keys
 * 4. send the log behind the offset, with the slot
 * </pre>
 *
 * <p>WHY THIS IS EXACT. The log of a primary has all changes of the keys that it stores, also those that a slot move makes. So the copy at one
 * offset and the log behind it always give the slot as this primary has it. It does not matter when the runner learns of a move, and
 * whether it learns of each. The term decides between two links that send changes of the same slot: the owner refuses the older copy.
 *
 * <p>For one thread.
 */
final class MovedSlots implements AutoCloseable {

    /** So many slots are read at a time. */
    private static final int SLOTS_AT_ONCE = 256;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LOG_WAIT_MS = 100;
    private static final int LOG_WAITS_MAX = 100;
    private static final int WAITS_MAX = 50;

    private final FollowPlan plan;
    private final SourceServers servers;
    private final Supplier<SlotSet> owned;
    private final Terms terms;
    private final Copy copy;
    private final Signal news;
    private final LinkServices services;
    private final LeftOut leftOut;
    private final SlotParts parts = new SlotParts();
    private long failedNanos;
    /** How often clients have changed the names of the keys of a slot that was read. */
    private int waits;
    private volatile @Nullable String problem;

    /**
     * Follows the slots of one primary.
     *
     * @param owned the slots that the primary owns at present
     */
    MovedSlots(
            FollowPlan plan, SourceServers servers, Supplier<SlotSet> owned, Terms terms, Copy copy, Signal news, LinkServices services) {
        this.plan = plan;
        this.servers = servers;
        this.owned = owned;
        this.terms = terms;
        this.copy = copy;
        this.news = news;
        this.services = services;
        leftOut = new LeftOut(plan.leaveOut());
        failedNanos = services.clock().nanos() - RETRY_NANOS;
    }

    /**
     * Drops the slots that have moved away, and copies some of those that have come. Called between two units of the log. Returns whether it
     * has copied any.
     */
    boolean look(LogSteps log, Owners owners, Progress progress) throws IOException, CopyFailure, InterruptedException {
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
        SourceSlots source = read(() -> new SourceSlots(servers.present(), plan, services));
        if (source == null) {
            return false;
        }
        boolean copied = false;
        try (source) {
            List<Integer> some = missing.toBitSet().stream().limit(SLOTS_AT_ONCE).boxed().toList();
            List<Question> questions = read(() -> source.ask(some));
            for (Question question : questions == null ? List.<Question>of() : questions) {
                Content content = read(() -> source.answer(question));
                if (content == null) {
                    wait(question, source.reason());
                } else if (reach(content, log, owners, progress)) {
                    waits = 0;
                    copied = true;
                    send(question.slot(), content, owners, progress);
                }
            }
        }
        return copied;
    }

    /** A step that reads from the source. */
    private interface Reading<T> {
        @Nullable T read() throws IOException;
    }

    /** Reads from the source. If it fails, the owners of the slots have nothing to do with it, and this tries again later. */
    private <T> @Nullable T read(Reading<T> reading) throws CopyFailure {
        try {
            return reading.read();
        } catch (SourceSlots.TooLarge slot) {
            throw new CopyFailure(slot.getMessage() + ", so it cannot be copied alone");
        } catch (IOException failure) {
            problem = "a slot that has moved waits: " + failure.getMessage();
            return null;
        }
    }

    private void wait(Question question, String reason) throws CopyFailure {
        if (reason.isEmpty()) {
            return;
        }
        problem = "slot " + question.slot() + " has moved, and waits: " + reason;
        if (reason.equals(SourceSlots.BUSY) && ++waits > WAITS_MAX) {
            throw new CopyFailure("slot " + question.slot() + " cannot be copied alone: " + reason);
        }
    }

    /**
     * Sends the log up to the offset of a slot's content. Returns false if the source has failed over meanwhile: then the content may be that
     * of a lost history.
     */
    private boolean reach(Content content, LogSteps log, Owners owners, Progress progress) throws IOException, CopyFailure, InterruptedException {
        int idle = 0;
        while (log.place().offset() < content.offset() && !copy.isClosed() && idle < LOG_WAITS_MAX) {
            boolean more = log.step(copy.log(), content.offset());
            if (!more) {
                owners.flush();
                news.await(LOG_WAIT_MS);
            }
            idle = more ? 0 : idle + 1;
            progress.at(log.place(), owners, !more);
        }
        boolean reached = log.place().offset() >= content.offset() && copy.id().equals(content.id());
        if (!reached) {
            problem = "a slot that has moved waits for the log of " + servers.present();
        }
        return reached;
    }

    private void send(int slot, Content content, Owners owners, Progress progress) throws IOException {
        long term = terms.next();
        owners.of(slot).clear(slot, term);
        progress.take(slot, term);
        for (Value value : content.values()) {
            String module = DumpPayload.moduleType(MemorySegment.ofArray(value.payload()));
            if (module != null && leftOut.hasType(module)) {
                continue;
            }
            Requests.restore(
                    parts.request(slot, value.database()), MemorySegment.ofArray(value.key()), MemorySegment.ofArray(value.payload()),
                    value.expiryMs(), 0);
        }
        parts.send(1, owners, progress);
    }

    /**
     * The owner of a slot has refused a step. If the slot has another copy by now, or only a part of its copy, it is copied again as long as it
     * belongs to this source. Returns false for other refusals.
     */
    boolean refused(StepRefusal refusal, Progress progress) {
        String[] words = refusal.text().split(" ");
        boolean isLost = words.length > 2 && (words[0].equals("TERM") || words[0].equals("LOST") || words[0].equals("GAP") && words[2].equals("-1"));
        if (isLost) {
            terms.seen(words[0].equals("TERM") ? Long.parseLong(words[2]) : 0);
            progress.lose(SlotSet.of(Integer.parseInt(words[1])));
        }
        return isLost;
    }

    /** Why a slot that has moved is not copied yet; null if none waits. From any thread. */
    @Nullable String problem() {
        return problem;
    }

    @Override
    public void close() {
        parts.close();
    }
}
