package io.granary.node.dispatch;

import io.granary.slots.command.Effects;

/** Collects the changes of consecutive units, and appends them to the log together before their locks are released. */
interface ChangeGatherer {

    /** Keeps the changes of a unit for the log. Returns false if they have to be appended there at once. */
    boolean gather(Effects unit);
}
