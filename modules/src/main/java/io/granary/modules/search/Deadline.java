package io.granary.modules.search;

import io.granary.slots.command.CommandException;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SearchSettings;
import io.granary.slots.command.SlotCall;

/**
 * When the time of a search is over.
 *
 * @param fails whether the client then gets an error, not the rows so far
 */
record Deadline(long endMs, boolean fails) {
    static final Deadline NONE = new Deadline(Long.MAX_VALUE, false);

    /** That of a search which begins now. */
    static Deadline of(SlotCall call, SearchOptions options) {
        SearchSettings settings = call.settings().search();
        int timeoutMs = options.timeoutMs == SearchOptions.NOT_GIVEN ? settings.timeoutMs() : options.timeoutMs;
        return timeoutMs == 0 ? NONE : new Deadline(call.nowMs() + timeoutMs, settings.failsOnTimeout());
    }

    /** Whether the search has to end with the rows so far. Throws as {@link #check}. */
    boolean isOver(SlotCall call, Progress search) {
        check(call, search);
        return call.nowMs() > endMs;
    }

    /** Closes a search that has to fail now, and throws its error. */
    void check(SlotCall call, Progress search) {
        if (fails && call.nowMs() > endMs) {
            search.close();
            throw new CommandException("Timeout limit was reached");
        }
    }
}
