package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.node.features.following.StepException;
import io.granary.node.system.Clock;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a copy: which slots the link has, what was sent, and what the owners have confirmed. Not thread-safe.
 *
 * <p>EXACTLY-ONCE DELIVERY. The steps of a slot have increasing positions, and each names its predecessor. The owner stores the position
 * with the change, skips what it has, and rejects a step if an earlier one is missing. After any failure, the runner resends everything
 * after the last checkpoint. It then names exactly the steps that the owners had confirmed at this checkpoint. An owner that has lost some
 * of them therefore reports a gap, and the runner rewinds to an older checkpoint.
 *
 * <p>The link of a shard gains and loses slots as they move at the upstream. A slot that it gains has its own copy, with another number.
 */
final class Progress {

    /** A checkpoint costs a copy of the positions, so the runner makes few of them while it is busy. */
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** An owner that was killed may come back with the data of some seconds ago. */
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long KEPT_APART_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Clock clock;
    private final Consumer<Checkpoint> confirmed;
    /** Whether this object has seen all steps of the copy. */
    private final boolean fromBeginning;
    /** Oldest first. Never empty. */
    private final List<Checkpoint> checkpoints = new ArrayList<>();
    private long[] previous;
    private long[] copyNumbers;
    /** Whether the copy numbers have changed since the last checkpoint, which shares them otherwise. */
    private boolean changed;
    private long[] latestCopyNumbers;
    /** The slots with a copy number; null after a change. */
    private @Nullable SlotSet slots;
    private @Nullable Checkpoint awaited;
    private Owners.@Nullable Mark mark;
    private @Nullable ResumePoint marked;

    /** @param confirmed gets each new checkpoint up to which the owners have everything */
    Progress(Checkpoint start, Clock clock, Consumer<Checkpoint> confirmed) {
        this.clock = clock;
        this.confirmed = confirmed;
        fromBeginning = start.point().stage() == ResumePoint.Stage.CLEAR;
        previous = start.previous().clone();
        copyNumbers = start.copyNumbers().clone();
        latestCopyNumbers = start.copyNumbers();
        checkpoints.add(start);
    }

    /** Whether the link delivers the changes of a slot. */
    boolean has(int slot) {
        return copyNumbers[slot] != 0;
    }

    /** The number of the copy of a slot. */
    long copyNumber(int slot) {
        return copyNumbers[slot];
    }

    /** The slots that the link has now. */
    SlotSet slots() {
        if (slots == null) {
            slots = SlotSet.ALL.filter(this::has);
        }
        return slots;
    }

    /** Records that the slot was cleared for its own copy. */
    void take(int slot, long copyNumber) {
        copyNumbers[slot] = copyNumber;
        slots = null;
        previous[slot] = 0;
        changed = true;
        marked = null;
    }

    /** Stops delivering the changes of a slot. */
    void drop(int slot) {
        take(slot, 0);
    }

    /** Records that the owner has lost the copies of some slots. They must be copied again, wherever the runner rewinds to. */
    void lose(SlotSet lost) {
        lost.forEach(this::drop);
        checkpoints.replaceAll(each -> each.without(lost));
    }

    /** The position of the last step that each owner has received, by slot. */
    Map<Integer, Long> lastSteps(ClusterView view) {
        return LastSteps.of(copyNumbers, previous, view);
    }

    /** The position of the last step that was sent for a slot. */
    long previous(int slot) {
        return previous[slot];
    }

    /** Whether a slot may have keys: it has none if it was cleared for this copy and had no step since. */
    boolean mayHaveKeys(int slot) {
        return previous[slot] != 0 || !fromBeginning;
    }

    /** Records that a step was sent. */
    void sent(int slot, long position) {
        previous[slot] = position;
    }

    /** The latest point up to which the owners have everything. */
    ResumePoint confirmed() {
        return checkpoints.getLast().point();
    }

    /** Rewinds to the latest checkpoint, because the connections were lost. */
    ResumePoint rewind() {
        Checkpoint latest = checkpoints.getLast();
        previous = latest.previous().clone();
        copyNumbers = latest.copyNumbers().clone();
        slots = null;
        latestCopyNumbers = latest.copyNumbers();
        changed = false;
        awaited = null;
        mark = null;
        marked = latest.point();
        return latest.point();
    }

    /**
     * Forgets the checkpoints after an owner has lost a step.
     *
     * @param position the last step that the owner has in this slot
     * @return false if there is no checkpoint that is old enough
     */
    boolean forgetAfter(int slot, long position) {
        if (checkpoints.stream().noneMatch(checkpoint -> reaches(checkpoint, slot, position))) {
            return false;
        }
        while (!reaches(checkpoints.getLast(), slot, position)) {
            checkpoints.removeLast();
        }
        return true;
    }

    private static boolean reaches(Checkpoint checkpoint, int slot, long position) {
        return checkpoint.point().stage() == ResumePoint.Stage.CLEAR || checkpoint.previous()[slot] <= position;
    }

    /** The oldest point to which the runner may have to rewind. */
    ResumePoint oldest() {
        return checkpoints.getFirst().point();
    }

    /** No step up to this position of the log is sent again. */
    long oldestPosition() {
        ResumePoint point = oldest();
        return point.stage() == ResumePoint.Stage.LOG ? ResumePoint.position(point.offset()) : 0;
    }

    /**
     * Called between two steps. Makes a checkpoint if one is due.
     *
     * @param idle whether there is nothing more to send at the moment, and everything was flushed
     */
    void at(ResumePoint point, Owners owners, boolean idle) throws StepException {
        owners.check();
        confirmIfDone();
        if (mark != null || point.equals(marked)) {
            return;
        }
        long now = clock.nanos();
        if (idle || now - checkpoints.getLast().timeNanos() > BUSY_NANOS) {
            marked = point;
            awaited = new Checkpoint(point, changed ? copyNumbers.clone() : latestCopyNumbers, previous.clone(), now);
            latestCopyNumbers = awaited.copyNumbers();
            changed = false;
            mark = owners.mark();
            confirmIfDone();
        }
    }

    /** Whether the owners have not confirmed everything yet. */
    boolean isAwaited() {
        return mark != null;
    }

    private void confirmIfDone() {
        Owners.Mark open = mark;
        Checkpoint next = awaited;
        if (open == null || next == null || !open.isDone()) {
            return;
        }
        mark = null;
        awaited = null;
        keep(next);
        confirmed.accept(next);
    }

    /** Adds the latest checkpoint. Of the older ones, it keeps one for each few seconds. */
    private void keep(Checkpoint next) {
        Checkpoint last = checkpoints.removeLast();
        if (checkpoints.isEmpty() || last.timeNanos() - checkpoints.getLast().timeNanos() >= KEPT_APART_NANOS) {
            checkpoints.add(last);
        }
        checkpoints.add(next);
        while (checkpoints.size() > 2 && next.timeNanos() - checkpoints.get(1).timeNanos() > KEPT_NANOS) {
            checkpoints.removeFirst();
        }
    }
}
