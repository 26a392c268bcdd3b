package io.granary.slots.bitmap;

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
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.util.List;

/** The commands that set, read, count and find single bits of a string. */
public final class BitCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.BITMAP,
        Command.of("SETBIT", "key offset value:integer", BitCommands::setbit)
                .doc("2.2.0", "O(1)", "Sets or clears a bit of a string, which is created or padded if need be.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, UPDATE),
        Command.of("GETBIT", "key offset", BitCommands::getbit)
                .doc("2.2.0", "O(1)", "Returns a bit of a string.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("BITCOUNT", "key [start [end [BYTE | BIT]]]", BitCommands::bitcount)
                .doc("2.6.0", "O(N)", "Counts the bits of a string or a bitmap that are 1.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("7.0.0", "Added the `BYTE|BIT` option."),
        Command.of("BITPOS", "key bit [start [end [BYTE | BIT]]]", BitCommands::bitpos)
                .doc("2.8.7", "O(N)", "Finds the first bit of a string that is 1, or 0.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("7.0.0", "Added the `BYTE|BIT` option."),
        Command.of("BITRANGEINTARRAY", "key start end [BYTE | BIT] [LIMIT limit] [ZEROS]", BitCommands::positions)
                .doc("8.12.0", "O(N)", "Returns the offsets of the bits of a string that are 1, or 0.")
                .flags(READONLY)
                .keys(RO, ACCESS));

    /** The bits of a missing key. */
    static final BitString NOTHING = new BitString(MemorySegment.NULL, 0, 0);

    private static final CommandException NO_BIT = Errors.err("bit is not an integer or out of range");

    private BitCommands() {}

    private static void setbit(SlotCall call) {
        long bit = BitOffset.of(call, 2);
        long value = Arguments.between(0, 1, call.request(), 3, NO_BIT);
        long record = call.lookupWrite(1);
        Bits before = bits(call, record);
        boolean old = before.get(bit);
        boolean changes = bit >>> 3 >= before.length() || old != (value == 1);
        WrittenBits.keep(call.store(), record, bit);
        WrittenBits.change(call, record, bit, bits -> {
            bits.write(bit, 1, value);
            bits.extend(bit);
        });
        if (changes) {
            call.changed(1, "setbit");
        }
        call.reply().integer(old ? 1 : 0);
    }

    private static void getbit(SlotCall call) {
        long bit = BitOffset.of(call, 2);
        call.reply().integer(bits(call, lookupRead(call, 1)).get(bit) ? 1 : 0);
    }

    /** Looks up a key whose bits a command reads. */
    static long lookupRead(SlotCall call, int keyArg) {
        long record = call.lookupRead(keyArg);
        return record == SlotStore.NONE ? record : call.store().openToReadPart(record, call.hash(keyArg));
    }

    /** The bits that a look-up has found: those of a string or a compressed bitmap, or {@link #NOTHING}. */
    static Bits bits(SlotCall call, long record) {
        if (record == SlotStore.NONE) {
            return NOTHING;
        }
        if (CompressedBitmap.is(call.store(), record)) {
            return CompressedBitmap.only(call, record);
        }
        call.requireString(record);
        return BitString.of(call.store(), record);
    }

    private static void bitcount(SlotCall call) {
        if (call.argc() > 5) {
            throw Errors.SYNTAX;
        }
        long start = call.argc() > 2 ? call.integerArg(2) : 0;
        long end = call.argc() > 3 ? call.integerArg(3) : -1;
        boolean inBits = call.argc() == 5 && countsBits(call, 4);
        Bits bits = bits(call, lookupRead(call, 1));
        if (start < 0 && end < 0 && start > end) {
            call.reply().integer(0);
            return;
        }
        Range range = Range.of(bits, start, end, inBits);
        call.reply().integer(range.isEmpty() ? 0 : bits.count(range.first, range.last));
    }

    private static void bitpos(SlotCall call) {
        long wanted = call.integerArg(2);
        if (wanted != 0 && wanted != 1) {
            throw Errors.err("The bit argument must be 1 or 0.");
        }
        if (call.argc() > 6) {
            throw Errors.SYNTAX;
        }
        long start = call.argc() > 3 ? call.integerArg(3) : 0;
        boolean inBits = call.argc() == 6 && countsBits(call, 5);
        boolean ended = call.argc() > 4;
        long end = ended ? call.integerArg(4) : -1;
        long record = lookupRead(call, 1);
        if (record == SlotStore.NONE) {
            call.reply().integer(-wanted);
            return;
        }
        Bits bits = bits(call, record);
        Range range = Range.of(bits, start, end, inBits);
        long found = range.isEmpty() ? -1 : bits.find(wanted == 1, range.first, range.last);
        // if the command gives no end, zeros follow the string
        boolean behind = found < 0 && wanted == 0 && !ended && !range.isEmpty();
        call.reply().integer(behind ? bits.length() * Byte.SIZE : found);
    }

    private static void positions(SlotCall call) {
        long start = call.integerArg(2);
        long end = call.integerArg(3);
        boolean inBits = false;
        long limit = Long.MAX_VALUE;
        boolean zeros = false;
        for (int at = 4; at < call.argc(); at++) {
            if (call.is(at, "LIMIT") && at + 1 < call.argc()) {
                limit = Arguments.count(call.request(), ++at);
            } else if (call.is(at, "BIT") || call.is(at, "BYTE")) {
                inBits = call.is(at, "BIT");
            } else if (call.is(at, "ZEROS")) {
                zeros = true;
            } else {
                throw Errors.SYNTAX;
            }
        }
        long record = lookupRead(call, 1);
        if (record == SlotStore.NONE) {
            call.reply().array(0);
            return;
        }
        Bits bits = bits(call, record);
        Range range = Range.of(bits, start, end, inBits);
        long mark = call.reply().buffer().mark();
        long count = 0;
        long last = range.last;
        long found = range.isEmpty() || limit == 0 ? -1 : bits.find(!zeros, range.first, last);
        while (found >= 0) {
            call.reply().integer(found);
            count++;
            if (count == limit) {
                // with BYTE, the reply contains all bits of its last byte
                last = inBits ? found : found | (Byte.SIZE - 1);
            }
            found = found == last ? -1 : bits.find(!zeros, found + 1, last);
        }
        call.reply().arrayBefore(mark, count);
    }

    private static boolean countsBits(SlotCall call, int unitArg) {
        if (!call.is(unitArg, "BIT") && !call.is(unitArg, "BYTE")) {
            throw Errors.SYNTAX;
        }
        return call.is(unitArg, "BIT");
    }

    /** A part of a string, from its first bit to its last. */
    private record Range(long first, long last) {

        /** Negative numbers count from the end. */
        static Range of(Bits bits, long start, long end, boolean inBits) {
            long total = inBits ? bits.length() * Byte.SIZE : bits.length();
            long first = Math.max(0, start < 0 ? total + start : start);
            long last = Math.min(Math.max(0, end < 0 ? total + end : end), total - 1);
            if (first > last) {
                return new Range(0, -1);
            }
            return inBits ? new Range(first, last) : new Range(first * Byte.SIZE, last * Byte.SIZE + Byte.SIZE - 1);
        }

        boolean isEmpty() {
            return last < first;
        }
    }
}
