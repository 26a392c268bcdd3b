package io.granary.node.features.following.link;

import io.granary.node.features.following.link.ResumePoint.Stage;
import io.granary.slots.SlotSet;
import org.jspecify.annotations.Nullable;

/**
 * The copy with which a link works, and the progress of the owners. Three threads share it, so it is immutable.
 *
 * @param confirmed the checkpoint up to which the owners have everything; at first, the beginning of the copy
 * @param complete the slots for which the owners have confirmed that to this runner
 * @param steps sends the copy; null until its snapshot has arrived
 * @param repetitions how often this link had to copy all keys again before this copy
 * @param repetitionReason why it had to do so the last time, or null
 */
record CurrentCopy(
        Copy copy, Checkpoint confirmed, SlotSet complete, @Nullable CopySteps steps, int repetitions, @Nullable String repetitionReason) {

    /** The first copy of a link. */
    CurrentCopy(Copy copy, Checkpoint start) {
        this(copy, start, SlotSet.EMPTY, null, 0, null);
    }

    /** The copy that replaces this one. */
    CurrentCopy next(Copy next, Checkpoint start) {
        String failure = copy.failure();
        return new CurrentCopy(next, start, SlotSet.EMPTY, null, repetitions + 1,
                failure == null ? "the source no longer had the changes since the connection was lost" : failure);
    }

    CurrentCopy sentBy(CopySteps sender) {
        return new CurrentCopy(copy, confirmed, complete, sender, repetitions, repetitionReason);
    }

    CurrentCopy at(Checkpoint checkpoint) {
        return new CurrentCopy(copy, checkpoint, checkpoint.slots(), steps, repetitions, repetitionReason);
    }

    /** The offset of the upstream up to which the owners have everything; -1 as long as they do not have the whole snapshot. */
    long offset() {
        return confirmed.point().stage() == Stage.LOG ? confirmed.point().offset() : -1;
    }

    /** Whether the owners could confirm more without further bytes from the upstream. */
    boolean awaitsOwners() {
        return steps != null && offset() < copy.log().end();
    }

    /** The bytes that have arrived, plus the offset at which the log begins. */
    long arrivedBytes() {
        ReceivedSnapshot snapshot = copy.snapshot();
        return copy.log().end() + (snapshot == null ? 0 : snapshot.received());
    }
}
