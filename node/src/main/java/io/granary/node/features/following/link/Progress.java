package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.node.features.following.StepException;
import io.granary.node.system.Clock;
import io.granary.slots.SlotSet;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * How far a copy has come: which slots the link has, what was sent, and up to where the owners have it. For one thread.
 *
 * <p>WHY EACH CHANGE IS DONE ONCE. All steps of a slot have growing positions, and each names the one before it. The owner stores the
 * position with the change, skips what it has, and refuses a step if an earlier one is missing. After any failure, the runner sends
 * everything after the last checkpoint again. Then it names exactly the steps that the owners had confirmed at this checkpoint. So an owner
 * that has lost some of them says so, and the runner goes back to an older checkpoint.
 *
 * <p>The link of a shard gets and loses slots as they move at the upstream. A slot that it gets has a copy of its own, with another number.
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
    private final Deque<Checkpoint> checkpoints = new ArrayDeque<>();
    private long[] previous;
    private long[] copyNumbers;
    /** Whether the copy numbers have changed since the last checkpoint, which shares them otherwise. */
    private boolean changed;
    private long[] latestCopyNumbers;
    /** The slots with a copy number; null after a change. */
    private @Nullable SlotSet slots;
    private @Nullable Checkpoint awaited;
    private Owners.@Nullable Mark mark;
    private @Nullable Place marked;

    /** @param confirmed gets each new checkpoint up to which the owners have everything */
    Progress(Checkpoint start, Clock clock, Consumer<Checkpoint> confirmed) {
        this.clock = clock;
        this.confirmed = confirmed;
        fromBeginning = start.place().stage() == Place.Stage.CLEAR;
        previous = start.previous().clone();
        copyNumbers = start.copyNumbers().clone();
        latestCopyNumbers = start.copyNumbers();
        checkpoints.add(start);
    }

    /** Whether the link brings the changes of a slot. */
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

    /** The slot was cleared for a copy of its own. */
    void take(int slot, long copyNumber) {
        copyNumbers[slot] = copyNumber;
        slots = null;
        previous[slot] = 0;
        changed = true;
        marked = null;
    }

    /** The link no longer brings the changes of a slot. */
    void drop(int slot) {
        copyNumbers[slot] = 0;
        slots = null;
        previous[slot] = 0;
        changed = true;
        marked = null;
    }

    /** The owner no longer has the copies of some slots: they have to be copied again, whatever the place to which the runner returns. */
    void lose(SlotSet lost) {
        lost.forEach(this::drop);
        List<Checkpoint> all = List.copyOf(checkpoints);
        checkpoints.clear();
        for (Checkpoint each : all) {
            long[] otherCopyNumbers = each.copyNumbers().clone();
            long[] otherSteps = each.previous().clone();
            lost.forEach(slot -> {
                otherCopyNumbers[slot] = 0;
                otherSteps[slot] = 0;
            });
            checkpoints.add(new Checkpoint(each.place(), otherCopyNumbers, otherSteps, each.timeNanos()));
        }
    }

    /** The last step that each owner has got: the position by slot. */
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

    /** A step was sent. */
    void sent(int slot, long position) {
        previous[slot] = position;
    }

    /** The latest place up to which the owners have everything. */
    Place confirmed() {
        return checkpoints.getLast().place();
    }

    /** Returns to the latest checkpoint, because the connections were lost. */
    Place rewind() {
        Checkpoint latest = checkpoints.getLast();
        previous = latest.previous().clone();
        copyNumbers = latest.copyNumbers().clone();
        slots = null;
        latestCopyNumbers = latest.copyNumbers();
        changed = false;
        awaited = null;
        mark = null;
        marked = latest.place();
        return latest.place();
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
        return checkpoint.place().stage() == Place.Stage.CLEAR || checkpoint.previous()[slot] <= position;
    }

    /** The oldest place to which the runner may have to return. */
    Place oldest() {
        return checkpoints.getFirst().place();
    }

    /** No step up to this position of the log is sent again. */
    long oldestPosition() {
        Place place = oldest();
        return place.stage() == Place.Stage.LOG ? Place.position(place.offset()) : 0;
    }

    /**
     * The runner is between two steps. Makes a checkpoint if it is time for one.
     *
     * @param idle whether nothing more is to be sent at the moment, and everything was flushed
     */
    void at(Place place, Owners owners, boolean idle) throws StepException {
        owners.check();
        confirmIfDone();
        if (mark != null || place.equals(marked)) {
            return;
        }
        long now = clock.nanos();
        if (idle || now - checkpoints.getLast().timeNanos() > BUSY_NANOS) {
            marked = place;
            awaited = new Checkpoint(place, changed ? copyNumbers.clone() : latestCopyNumbers, previous.clone(), now);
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
        while (checkpoints.size() > 2 && next.timeNanos() - secondTime() > KEPT_NANOS) {
            checkpoints.removeFirst();
        }
    }

    private long secondTime() {
        Checkpoint first = checkpoints.removeFirst();
        long time = checkpoints.getFirst().timeNanos();
        checkpoints.addFirst(first);
        return time;
    }
}
