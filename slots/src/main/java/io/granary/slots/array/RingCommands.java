package io.granary.slots.array;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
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

/** The commands that write behind the cursor of an array, and return what was written last. */
public final class RingCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.ARRAY,
        Command.of("ARINSERT", "key value:string [value:string ...]", RingCommands::insert)
                .doc("8.8.0", "O(N) where N is the number of values.", "Adds elements to an array after its cursor.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("ARRING", "key size:integer value:string [value:string ...]", RingCommands::ring)
                .doc("8.8.0", "O(N) where N is the number of values; O(N+M) if the size changes, where M is the larger size.",
                        "Adds elements to an array that holds only the newest ones.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("ARNEXT", "key", RingCommands::next)
                .doc("8.8.0", "O(1)", "Returns the index where ARINSERT writes next.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("ARSEEK", "key index:integer", RingCommands::seek)
                .doc("8.8.0", "O(1)", "Sets the index where ARINSERT writes next.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("ARLASTITEMS", "key count:integer [REV]", RingCommands::last)
                .doc("8.8.0", "O(N) where N is the count.", "Returns the elements that were added to an array last.")
                .flags(READONLY)
                .keys(RO, ACCESS));

    private RingCommands() {}

    private static void insert(SlotCall call) {
        ArrayValue found = ArrayValue.toWrite(call);
        long start = found == null ? 0 : found.cursor();
        long last = start + call.argc() - 3;
        if (start == ArrayIndex.NONE || Long.compareUnsigned(last, start) < 0 || last == ArrayIndex.NONE) {
            throw Errors.err("insert index overflow");
        }
        ArrayValue array = found != null ? found : ArrayValue.toWriteOrCreate(call);
        int i = 2;
        try {
            for (; i < call.argc(); i++) {
                array.put(start + i - 2, call.request(), i);
                array.cursor(start + i - 1);
                call.changedMany(1);
            }
        } catch (MemoryExhaustedException full) {
            array.keepPart(call, i, "arinsert", full);
        }
        call.alsoChanged(call.store(), 1, "arinsert");
        ArrayIndex.reply(call.reply(), last);
    }

    private static void ring(SlotCall call) {
        long size = Arguments.integer(call.request(), 2, Errors.err("invalid size"));
        if (size <= 0) {
            throw Errors.err("size must be positive");
        }
        ArrayValue found = ArrayValue.toWrite(call);
        if (found != null && RingResize.isNecessary(found, size)) {
            // all values go to the new array at once, so that a lack of memory changes nothing
            long last = RingResize.replace(call, found, size);
            call.changed(1, "arring", call.argc() - 3L);
            ArrayIndex.reply(call.reply(), last);
            return;
        }
        ArrayValue array = found != null ? found : ArrayValue.toWriteOrCreate(call);
        long at = 0;
        int i = 3;
        try {
            for (; i < call.argc(); i++) {
                at = Long.remainderUnsigned(array.cursor(), size);
                array.put(at, call.request(), i);
                array.cursor(at + 1);
                call.changedMany(1);
            }
        } catch (MemoryExhaustedException full) {
            array.keepPart(call, i, "arring", full);
        }
        call.alsoChanged(call.store(), 1, "arring");
        ArrayIndex.reply(call.reply(), at);
    }

    private static void next(SlotCall call) {
        ArrayValue array = ArrayValue.toRead(call);
        long next = array == null ? 0 : array.cursor();
        if (next == ArrayIndex.NONE) {
            call.reply().nullBulk();
        } else {
            ArrayIndex.reply(call.reply(), next);
        }
    }

    private static void seek(SlotCall call) {
        long index = ArrayIndex.orNone(call, 2);
        ArrayValue array = ArrayValue.toWrite(call);
        if (array == null) {
            call.reply().integer(0);
            return;
        }
        array.cursor(index);
        call.changed(1, "arseek");
        call.reply().integer(1);
    }

    private static void last(SlotCall call) {
        long count = Arguments.integer(call.request(), 2, Errors.err("invalid COUNT"));
        if (count <= 0) {
            call.reply().array(0);
            return;
        }
        if (call.argc() > 4) {
            throw Errors.wrongArity("arlastitems");
        }
        boolean reversed = call.argc() == 4 && call.is(3, "REV");
        if (call.argc() == 4 && !reversed) {
            throw Errors.SYNTAX;
        }
        ArrayValue array = ArrayValue.toRead(call);
        if (array == null) {
            call.reply().array(0);
            return;
        }
        long length = array.length();
        // as many positions as there are elements at most, so that the reply cannot be larger than the array
        long replied = Math.min(count, array.count());
        long next = array.cursor();
        long newest = next == 0 || Long.compareUnsigned(next, length) > 0 ? length - 1 : next - 1;
        // the positions up to the newest one, and before them those at the end of the array
        long direct = Long.compareUnsigned(replied, newest + 1) > 0 ? newest + 1 : replied;
        long wrapped = replied - direct;
        call.reply().array(replied);
        if (reversed) {
            ArrayRangeCommands.replyAll(call.reply(), array, newest, newest - direct + 1);
            if (wrapped > 0) {
                ArrayRangeCommands.replyAll(call.reply(), array, length - 1, length - wrapped);
            }
        } else {
            if (wrapped > 0) {
                ArrayRangeCommands.replyAll(call.reply(), array, length - wrapped, length - 1);
            }
            ArrayRangeCommands.replyAll(call.reply(), array, newest - direct + 1, newest);
        }
    }
}
