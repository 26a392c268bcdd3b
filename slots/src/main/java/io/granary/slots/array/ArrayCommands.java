package io.granary.slots.array;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that set, return and delete elements of an array by their index. */
public final class ArrayCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.ARRAY,
        Command.of("ARSET", "key index:integer value:string [value:string ...]", ArrayCommands::set)
                .doc("8.8.0", "O(N) where N is the number of values.", "Sets neighbouring elements of an array, from an index on.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("ARMSET", "key index:integer value:string [index:integer value:string ...]", ArrayCommands::setMany)
                .doc("8.8.0", "O(N) where N is the number of values.", "Sets elements of an array.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("ARDEL", "key index:integer [index:integer ...]", ArrayCommands::delete)
                .doc("8.8.0", "O(N) where N is the number of indexes.", "Deletes elements of an array.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("ARDELRANGE", "key start:integer end:integer [start:integer end:integer ...]", ArrayCommands::deleteRanges)
                .doc("8.8.0", "O(N) where N is the number of deleted elements.", "Deletes the elements of an array in ranges of indexes.")
                .flags(WRITE)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("ARGET", "key index:integer", ArrayCommands::get)
                .doc("8.8.0", "O(1)", "Returns an element of an array.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("ARMGET", "key index:integer [index:integer ...]", ArrayCommands::getMany)
                .doc("8.8.0", "O(N) where N is the number of indexes.", "Returns elements of an array.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("ARLEN", "key", ArrayCommands::length)
                .doc("8.8.0", "O(1)", "Returns the highest index of an array plus 1.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("ARCOUNT", "key", ArrayCommands::count)
                .doc("8.8.0", "O(1)", "Returns the number of elements of an array.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("ARINFO", "key [FULL]", ArrayInfo::reply)
                .doc("8.8.0", "O(N) where N is the number of slices.", "Returns facts about an array and its memory.")
                .flags(READONLY)
                .keys(RO, ACCESS));

    private ArrayCommands() {}

    // -- changes

    private static void set(SlotCall call) {
        long start = ArrayIndex.of(call, 2);
        long last = start + call.argc() - 4;
        if (Long.compareUnsigned(last, start) < 0 || last == ArrayIndex.NONE) {
            throw Errors.err("array index overflow");
        }
        ArrayValue array = ArrayValue.toWriteOrCreate(call);
        long added = 0;
        int i = 3;
        try {
            for (; i < call.argc(); i++) {
                added += array.put(start + i - 3, call.request(), i) ? 1 : 0;
                call.changedMany(1);
            }
        } catch (MemoryExhaustedException full) {
            array.keepPart(call, i, "arset", full);
        }
        call.alsoChanged(call.store(), 1, "arset");
        call.reply().integer(added);
    }

    private static void setMany(SlotCall call) {
        Arguments.requirePairs(call.request(), 2, "armset");
        ArrayIndex.requireAll(call, 2, 2);
        ArrayValue array = ArrayValue.toWriteOrCreate(call);
        long added = 0;
        int i = 2;
        try {
            for (; i < call.argc(); i += 2) {
                added += array.put(ArrayIndex.of(call, i), call.request(), i + 1) ? 1 : 0;
                call.changedMany(1);
            }
        } catch (MemoryExhaustedException full) {
            array.keepPart(call, i, "armset", full);
        }
        call.alsoChanged(call.store(), 1, "armset");
        call.reply().integer(added);
    }

    private static void delete(SlotCall call) {
        ArrayIndex.requireAll(call, 2, 1);
        ArrayValue array = ArrayValue.toWrite(call);
        if (array == null) {
            call.reply().integer(0);
            return;
        }
        int i = 2;
        try {
            for (; i < call.argc(); i++) {
                if (array.tree().find(ArrayIndex.of(call, i))) {
                    array.tree().remove();
                    call.changedMany(1);
                }
            }
        } catch (MemoryExhaustedException full) {
            array.keepPart(call, i, "ardel", full);
        }
        endDeletion(call, array, "ardel");
    }

    private static void deleteRanges(SlotCall call) {
        Arguments.requirePairs(call.request(), 2, "ardelrange");
        ArrayIndex.requireAll(call, 2, 1);
        ArrayValue array = ArrayValue.toWrite(call);
        if (array == null) {
            call.reply().integer(0);
            return;
        }
        int i = 2;
        try {
            for (; i < call.argc(); i += 2) {
                long one = ArrayIndex.of(call, i);
                long other = ArrayIndex.of(call, i + 1);
                boolean backwards = Long.compareUnsigned(one, other) > 0;
                call.changedMany(array.tree().remove(backwards ? other : one, backwards ? one : other));
            }
        } catch (MemoryExhaustedException full) {
            array.keepPart(call, i, "ardelrange", full);
        }
        endDeletion(call, array, "ardelrange");
    }

    private static void endDeletion(SlotCall call, ArrayValue array, String event) {
        long deleted = call.changes();
        if (deleted > 0) {
            array.removed(call, event);
        }
        call.reply().integer(deleted);
    }

    // -- look-ups

    private static void get(SlotCall call) {
        ArrayValue array = ArrayValue.toRead(call);
        reply(call, array, ArrayIndex.of(call, 2));
    }

    private static void getMany(SlotCall call) {
        ArrayValue array = ArrayValue.toRead(call);
        ArrayIndex.requireAll(call, 2, 1);
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            reply(call, array, ArrayIndex.of(call, i));
        }
    }

    private static void reply(SlotCall call, @Nullable ArrayValue array, long index) {
        if (array != null && array.tree().find(index)) {
            array.tree().element().reply(call.reply());
        } else {
            call.reply().nullBulk();
        }
    }

    private static void length(SlotCall call) {
        ArrayValue array = ArrayValue.toRead(call);
        ArrayIndex.reply(call.reply(), array == null ? 0 : array.length());
    }

    private static void count(SlotCall call) {
        ArrayValue array = ArrayValue.toRead(call);
        call.reply().integer(array == null ? 0 : array.count());
    }
}
