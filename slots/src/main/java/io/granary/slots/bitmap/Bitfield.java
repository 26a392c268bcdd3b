package io.granary.slots.bitmap;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.IntegerText;

/**
 * The operations of one BITFIELD call. An instance holds the last operation that it has read. The command reads all operations
 * twice: first to check them, then to perform them.
 */
final class Bitfield {
    /** What is done with an integer. */
    enum Action { GET, SET, INCRBY }

    /** What happens to a number that does not fit its integer: the argument of OVERFLOW. */
    private enum Overflow { WRAP, SAT, FAIL }

    private static final CommandException INVALID_OVERFLOW = Errors.err("Invalid OVERFLOW type specified");
    private static final CommandException INVALID_TYPE = Errors.err(
            "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");

    private final SlotCall call;
    private int next = 2;
    /** The argument with which the operation begins. */
    private int started;
    private Overflow overflow = Overflow.WRAP;
    private Action action = Action.GET;
    private boolean signed;
    private int width;
    private long first;
    private long operand;

    Bitfield(SlotCall call) {
        this.call = call;
    }

    /** Reads the next operation; returns false if there is none. */
    boolean next() {
        while (next < call.argc()) {
            int behind = call.argc() - next - 1;
            if (call.is(next, "OVERFLOW") && behind >= 1) {
                overflow = Arguments.named(call.request(), next + 1, Overflow.values(), INVALID_OVERFLOW);
                next += 2;
                continue;
            }
            started = next;
            action = action(next, behind);
            readType(next + 1);
            first = BitOffset.ofInteger(call, next + 2, width);
            if (writes() && last() >>> 3 >= CompressedBitmap.BYTES_MAX) {
                // only in the stream of a primary: the number of the last bit may even be negative
                throw BitOffset.INVALID;
            }
            operand = action == Action.GET ? 0 : call.integerArg(next + 3);
            next += action == Action.GET ? 3 : 4;
            return true;
        }
        return false;
    }

    private Action action(int arg, int behind) {
        if (call.is(arg, "GET") && behind >= 2) {
            return Action.GET;
        } else if (call.is(arg, "SET") && behind >= 3) {
            return Action.SET;
        } else if (call.is(arg, "INCRBY") && behind >= 3) {
            return Action.INCRBY;
        }
        throw Errors.SYNTAX;
    }

    private void readType(int arg) {
        Request request = call.request();
        long offset = request.offset(arg);
        int length = request.length(arg);
        int sign = length == 0 ? 0 : getByte(request.bytes(), offset);
        signed = sign == 'i';
        if ((sign != 'i' && sign != 'u') || !IntegerText.is(request.bytes(), offset + 1, length - 1L)) {
            throw INVALID_TYPE;
        }
        long bits = IntegerText.parse(request.bytes(), offset + 1, length - 1L);
        if (bits < 1 || bits > (signed ? Long.SIZE : Long.SIZE - 1)) {
            throw INVALID_TYPE;
        }
        width = (int) bits;
    }

    boolean writes() {
        return action != Action.GET;
    }

    /** The last bit of the integer. */
    long last() {
        return first + width - 1;
    }

    long value(Bits bits) {
        return signed ? bits.signed(first, width) : bits.unsigned(first, width);
    }

    /** Performs a SET or INCRBY and replies. Returns whether the integer has changed, or was written into new bits. */
    boolean write(Bits bits, boolean grown) {
        long old = value(bits);
        long base = action == Action.SET ? operand : old;
        long added = action == Action.SET ? 0 : operand;
        int beyond = signed ? beyondSigned(base, added) : beyondUnsigned(base, added);
        if (beyond != 0 && overflow == Overflow.FAIL) {
            call.reply().nullBulk();
            return false;
        }
        long value = beyond != 0 && overflow == Overflow.SAT ? limit(beyond) : wrapped(base + added);
        bits.write(first, width, value);
        call.reply().integer(action == Action.SET ? old : value);
        return grown || value != old;
    }

    /** Adds an operation to a request that sets the present value of the integer. */
    void repeat(Effects effects, Bits bits) {
        effects.arg("SET").arg(call.request(), started + 1).arg(call.request(), started + 2).arg(value(bits));
    }

    /**
     * Returns 1 if the sum is too large for the integer, -1 if it is too small, else 0. A very low negative argument of SET
     * counts as too large: this happens if its distance from the largest value does not fit 64 bits. Redis returns the same
     * result.
     */
    private int beyondSigned(long base, long added) {
        if (width < Long.SIZE) {
            return added > limit(1) - base ? 1 : added < limit(-1) - base ? -1 : 0;
        }
        long sum = base + added;
        return ((base ^ sum) & (added ^ sum)) >= 0 ? 0 : added > 0 ? 1 : -1;
    }

    /** As {@link #beyondSigned}. A negative argument of SET counts as a large number, as in Redis. */
    private int beyondUnsigned(long base, long added) {
        long max = limit(1);
        if (base < 0 || base > max || added > max - base) {
            return 1;
        }
        return added < -base ? -1 : 0;
    }

    /** The largest value of the integer, or for direction -1 the smallest. */
    private long limit(int direction) {
        if (!signed) {
            return direction > 0 ? (1L << width) - 1 : 0;
        }
        long max = Long.MAX_VALUE >>> (Long.SIZE - width);
        return direction > 0 ? max : ~max;
    }

    private long wrapped(long value) {
        int unused = Long.SIZE - width;
        return signed ? value << unused >> unused : value << unused >>> unused;
    }
}
