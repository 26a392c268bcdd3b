package io.granary.slots.sortedset;

import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;

/** Removes members with neighbouring ranks. If no member remains, removes the key. */
final class MemberRemoval {

    private MemberRemoval() {}

    /**
     * Removes {@code count} members from a rank on. The set must have this many.
     *
     * @param event the name of the event for keyspace notifications
     */
    static void remove(SlotCall call, int keyArg, SortedSetValue set, long first, long count, String event) {
        if (count == set.size()) {
            call.changed(keyArg, event, count);
            call.removeEmpty(keyArg, set.record());
            return;
        }
        long before = set.size();
        try {
            set.removeRanks(first, count);
        } catch (MemoryExhaustedException full) {
            // During a snapshot a removal needs memory, which may run out before the last member. Replicas get the removals so far.
            long removed = before - set.size();
            if (removed > 0) {
                call.changed(keyArg, event, removed);
                repeat(call, keyArg, first, removed);
            }
            throw full;
        }
        call.changed(keyArg, event, count);
    }

    /** Replicates a removal by its ranks, in place of the call. */
    static void repeat(SlotCall call, int keyArg, long first, long count) {
        if (call.recording()) {
            call.rewrite(4).arg("ZREMRANGEBYRANK").arg(call.request(), keyArg).arg(first).arg(first + count - 1);
        }
    }
}
