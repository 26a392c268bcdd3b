package io.granary.modules.search;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.slots.command.Body;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import org.jspecify.annotations.Nullable;

/** How commands get an index that has all writes before them. */
final class SearchAccess {

    /** How long FT.INFO waits for an index that still reads the keys which were there before it. */
    private static final long INFO_TIMEOUT_MS = 500;

    /** A command that waits until the index has all writes. It begins again in each step. */
    private record CatchingUp(long sinceMs) implements Progress {}

    private SearchAccess() {}

    /** The body of a command whose index lies in one slot, or in all slots of a cluster. */
    static Body<SlotCall> anywhere(Body<SlotCall> inSlot) {
        return call -> {
            if (!call.isForCluster()) {
                inSlot.run(call);
            }
        };
    }

    /** The indexes of the call's slot; null if there are none. */
    static @Nullable Indexes indexes(SlotCall call) {
        return Indexes.of(call.keyspace(), call.store(), call.nowMs());
    }

    /** Whether an index still exists that an earlier step has used. If not, the search has to begin again. */
    static boolean has(SlotCall call, Index index) {
        Indexes indexes = indexes(call);
        boolean exists = indexes != null && indexes.all().contains(index);
        if (exists) {
            index.continueReading(call.nowMs());
        }
        return exists;
    }

    /** The index in the first argument, or the error that this command has for a missing one. */
    static Index find(SlotCall call, String refusal) {
        Indexes indexes = indexes(call);
        Index index = indexes == null ? null : indexes.find(SearchText.of(call.request(), 1));
        if (index == null) {
            throw new CommandException(refusal);
        }
        SearchRights.requireRead(call, index.definition());
        index.use(call.nowMs());
        return index;
    }

    /** As {@link #find}, for a command that changes the index. */
    static Index findToChange(SlotCall call, String refusal) {
        Index index = find(call, refusal);
        SearchRights.requireChange(call, index.definition());
        return index;
    }

    /** The error of queries for a missing index. */
    static String noSuchIndex(SlotCall call) {
        return SearchText.of(call.request(), 1) + ": no such index";
    }

    /** As {@link #find}, with all writes before this command. Other clients are served meanwhile. */
    static Index upToDate(SlotCall call, String refusal) {
        Index index = upToDateOrUnfit(call, refusal);
        index.requireDocuments();
        return index;
    }

    /** As {@link #upToDate}, but also returns an index that stays empty for lack of memory. */
    static Index upToDateOrUnfit(SlotCall call, String refusal) {
        try {
            return upToDate(call, refusal, Long.MAX_VALUE);
        } catch (MemoryExhaustedException full) {
            throw IndexMemory.NO_ROOM.equals(full.getMessage()) ? new CommandException(IndexMemory.NO_ROOM) : full;
        }
    }

    /** As {@link #upToDate}, but returns an index that is not complete if this takes long, or needs more memory than there is. */
    static Index soonUpToDate(SlotCall call, String refusal) {
        try {
            return upToDate(call, refusal, INFO_TIMEOUT_MS);
        } catch (MemoryExhaustedException _) {
            return find(call, refusal);
        }
    }

    private static Index upToDate(SlotCall call, String refusal, long timeoutMs) {
        find(call, refusal);
        Indexes indexes = indexes(call);
        long sinceMs = timeoutMs < Long.MAX_VALUE && call.progress() instanceof CatchingUp earlier ? earlier.sinceMs : call.nowMs();
        while (indexes != null && (call.nowMs() - sinceMs <= timeoutMs || !indexes.areNew()) && indexes.catchUpForSearch()) {
            call.pause(new CatchingUp(sinceMs));
        }
        return find(call, refusal);
    }
}
