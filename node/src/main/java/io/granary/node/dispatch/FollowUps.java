package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * What follows from the changes of a client's command: their keys go to the queues of their sources, and collections above their limit
 * lose elements. It runs after the command, while the locks of its keys are held, and belongs to the same unit in the log. A command
 * only notes its keys, so changes without consequences cost two comparisons.
 *
 * <p>To add a consequence, note the key in {@link #changed} or {@link #absent}, and run it in {@link #run}.
 */
final class FollowUps {

    private final SlotCall call;
    private final BooleanSupplier inside;
    private final @Nullable SourcedKeys sources;
    /** The changed keys that are written to a source; null if there are none. */
    private @Nullable List<byte[]> sourced;
    /** Null if there are none. */
    private @Nullable List<LimitedCollection> limited;

    /** @param inside whether the command is part of an EXEC or a script */
    FollowUps(SlotCall call, BooleanSupplier inside, @Nullable SourcedKeys sources) {
        this.call = call;
        this.inside = inside;
        this.sources = sources;
    }

    /** A command has changed a key. */
    void changed(Caller caller, SlotStore keys, int keyArg) {
        noteSourced(caller, keys, keyArg);
        if (keys.mayHaveNotes() && !caller.trusted() && call.request().length(keyArg) <= Request.COPY_BYTES_MAX
                && keys.notes().isLimited(call.hash(keyArg))) {
            limited = limited == null ? new ArrayList<>() : limited;
            limited.add(new LimitedCollection(keys, call.request().toBytes(keyArg)));
        }
    }

    /** A command has deleted a key that this node does not have. The row of the key has to be deleted, too. */
    void absent(Caller caller, int keyArg) {
        noteSourced(caller, call.store(), keyArg);
    }

    private void noteSourced(Caller caller, SlotStore keys, int keyArg) {
        if (sources != null && caller.trusted()) {
            sources.noteRepeated(call.request(), keyArg);
        } else if (sources != null && sources.noteChange(caller, inside.getAsBoolean(), keys, call.request(), keyArg)) {
            sourced = sourced == null ? new ArrayList<>() : sourced;
            byte[] key = call.request().toBytes(keyArg);
            // SET with an expiry reports its key twice
            if (sourced.isEmpty() || !Arrays.equals(sourced.getLast(), key)) {
                sourced.add(key);
            }
        }
    }

    /**
     * Runs what follows from the latest command.
     *
     * @param completed whether the command itself belongs into the log. What a refused command has changed before remains
     * @param added runs commands in a database, as a part of the same unit
     */
    void run(Caller caller, Command<?> command, Request request, boolean completed, IntFunction<InternalCommands> added) {
        List<byte[]> forSources = sourced;
        List<LimitedCollection> toShorten = limited;
        if (forSources == null && toShorten == null) {
            return;
        }
        sourced = null;
        limited = null;
        if (completed && call.recording() && (command.flagBits() & CommandTraits.WRITES) != 0) {
            // What follows comes after the command in the log. For example, a key that its source cannot get is deleted again.
            call.recordChanges();
            call.repeatNothing();
        }
        if (forSources != null && sources != null) {
            sources.enqueue(caller, command, forSources, call.store().slot(), added.apply(0));
        }
        // the next command on the key of a refused one shortens it
        if (toShorten != null && completed) {
            shorten(added, command, request, toShorten);
        }
    }

    private static void shorten(IntFunction<InternalCommands> added, Command<?> command, Request request,
            List<LimitedCollection> collections) {
        try {
            for (LimitedCollection each : collections) {
                LimitedCollections.shorten(added.apply(each.store().database()), command, request, each);
            }
        } catch (MemoryExhaustedException _) {
            // During a snapshot, removals need memory. The command itself has succeeded, and the next one on the key removes the rest.
        }
    }
}
