package io.granary.node.changes;

import io.granary.slots.command.Effects;

/** The log of a node whose changes have no readers. */
public final class UnreadLog implements UnitLog {

    @Override
    public boolean active() {
        return false;
    }

    @Override
    public long append(Effects unit) {
        throw new IllegalStateException("the log is not active");
    }

    @Override
    public void wake() {
        // It has no readers.
    }
}
