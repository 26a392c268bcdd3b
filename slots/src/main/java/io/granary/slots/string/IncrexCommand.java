package io.granary.slots.string;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;
import static io.granary.slots.command.SlotCall.NO_EXPIRY;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.ElementExpiry;
import io.granary.slots.command.Errors;
import io.granary.slots.command.ExtendedDouble;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** INCREX of Redis 8.8: an increment with bounds that also sets the expiry. NX and XX are from Valkey 9.2. */
public final class IncrexCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STRING,
        Command.of("INCREX",
                "key [BYFLOAT increment:double | BYINT increment:integer] [LBOUND lowerbound:string] [UBOUND upperbound:string] "
                        + "[SATURATE] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | "
                        + "PERSIST] [ENX] [NX | XX]", (SlotCall call) -> new IncrexCommand(call).run())
                .doc("8.8.0", "O(1)", "Adds to a number within bounds, and sets or removes the expiry of its key.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, ACCESS, UPDATE));

    private static final CommandException WRONG_BOUNDS = Errors.err("LBOUND can't be greater than UBOUND");

    private final SlotCall call;
    private int incrementArg;
    private boolean byFloat;
    private int lowerArg;
    private int upperArg;
    private boolean saturates;
    private boolean persists;
    private boolean onlyIfAbsent;
    private boolean onlyIfPresent;
    private boolean onlyWithoutExpiry;
    private int expiryArg;
    /** The new expiry if an option gives one, else {@link SlotCall#NO_EXPIRY}. */
    private long expiryMs = NO_EXPIRY;

    private IncrexCommand(SlotCall call) {
        this.call = call;
        int expiryOption = 0;
        for (int i = 2; i < call.argc(); i++) {
            boolean more = i + 1 < call.argc();
            if ((call.is(i, "BYINT") || call.is(i, "BYFLOAT")) && more && incrementArg == 0) {
                byFloat = call.is(i, "BYFLOAT");
                incrementArg = ++i;
                if (byFloat) {
                    increment();
                } else {
                    integer(incrementArg, "Increment");
                }
            } else if (call.is(i, "LBOUND") && more && lowerArg == 0) {
                lowerArg = ++i;
            } else if (call.is(i, "UBOUND") && more && upperArg == 0) {
                upperArg = ++i;
            } else if (call.is(i, "NX") && !onlyIfPresent) {
                onlyIfAbsent = true;
            } else if (call.is(i, "XX") && !onlyIfAbsent) {
                onlyIfPresent = true;
            } else if (call.is(i, "SATURATE") && !saturates) {
                saturates = true;
            } else if (call.is(i, "ENX") && !onlyWithoutExpiry && !persists) {
                onlyWithoutExpiry = true;
            } else if (call.is(i, "PERSIST") && !persists && expiryArg == 0 && !onlyWithoutExpiry) {
                persists = true;
            } else if (ElementExpiry.isOption(call, i) && more && expiryArg == 0 && !persists) {
                expiryOption = i;
                expiryArg = ++i;
            } else {
                throw Errors.SYNTAX;
            }
        }
        checkBounds();
        if (onlyWithoutExpiry && expiryArg == 0) {
            throw Errors.err("ENX flag requires an expiration");
        }
        if (expiryArg != 0) {
            boolean seconds = call.is(expiryOption, "EX") || call.is(expiryOption, "EXAT");
            boolean relative = call.is(expiryOption, "EX") || call.is(expiryOption, "PX");
            expiryMs = StringOptions.expiryMs(call, expiryArg, seconds ? 1000 : 1, relative ? call.nowMs() : 0, "increx");
        }
    }

    private void checkBounds() {
        if (byFloat) {
            ExtendedDouble lower = bound(lowerArg, "LBOUND");
            ExtendedDouble upper = bound(upperArg, "UBOUND");
            if (lower != null && upper != null && lower.compareTo(upper) > 0) {
                throw WRONG_BOUNDS;
            }
        } else if (lower() > upper()) {
            throw WRONG_BOUNDS;
        }
    }

    private void run() {
        long record = call.lookupWrite(1);
        call.requireString(record);
        if (byFloat) {
            addFloat(record);
        } else {
            addInteger(record);
        }
    }

    private boolean isSkipped(long record) {
        return record == SlotStore.NONE ? onlyIfPresent : onlyIfAbsent;
    }

    // -- integers

    private long integer(int arg, String name) {
        return Arguments.integer(call.request(), arg, Errors.err(name + " is not an integer or out of range"));
    }

    private long lower() {
        return lowerArg == 0 ? Long.MIN_VALUE : integer(lowerArg, "LBOUND");
    }

    private long upper() {
        return upperArg == 0 ? Long.MAX_VALUE : integer(upperArg, "UBOUND");
    }

    private void addInteger(long record) {
        long before = record == SlotStore.NONE ? 0 : CounterCommands.integerIn(call, record);
        long increment = incrementArg == 0 ? 1 : integer(incrementArg, "Increment");
        long sum = before + increment;
        boolean overflow = ((before ^ sum) & (increment ^ sum)) < 0;
        if (isSkipped(record) || overflow || sum < lower() || sum > upper()) {
            if (isSkipped(record) || !saturates) {
                call.reply().array(2);
                call.reply().integer(before);
                call.reply().integer(0);
                return;
            }
            sum = (overflow ? increment >= 0 : sum > upper()) ? upper() : lower();
        }
        long applied = sum - before;
        if (((sum ^ before) & (sum ^ applied)) < 0) {
            throw Errors.err("applied increment would overflow");
        }
        call.reply().array(2);
        call.reply().integer(sum);
        call.reply().integer(applied);
        store(record, Long.toString(sum), Encoding.INT, "incrby");
    }

    // -- floating point numbers

    private ExtendedDouble increment() {
        return switch (ExtendedDouble.parse(call.request().toText(incrementArg))) {
            case ExtendedDouble.Finite(ExtendedDouble value) -> value;
            case ExtendedDouble.Infinite _ -> throw Errors.err("BYFLOAT increment cannot be Infinity");
            case ExtendedDouble.Invalid _ -> throw Errors.err("Increment is not a valid float");
        };
    }

    /** A bound, or null if there is none. */
    private @Nullable ExtendedDouble bound(int arg, String name) {
        if (arg == 0) {
            return null;
        }
        String text = call.request().toText(arg);
        return switch (ExtendedDouble.parse(text)) {
            case ExtendedDouble.Finite(ExtendedDouble value) -> value;
            case ExtendedDouble.Infinite _ -> {
                boolean negative = text.startsWith("-");
                if (negative != name.equals("LBOUND")) {
                    // no finite number is within such a bound
                    throw WRONG_BOUNDS;
                }
                yield null;
            }
            case ExtendedDouble.Invalid _ -> throw Errors.err(name + " is not a valid float");
        };
    }

    private void addFloat(long record) {
        ExtendedDouble before = switch (record == SlotStore.NONE
                ? new ExtendedDouble.Finite(ExtendedDouble.ZERO) : CounterCommands.floatIn(call.store(), record)) {
            case ExtendedDouble.Finite(ExtendedDouble value) -> value;
            case ExtendedDouble.Infinite _ -> throw Errors.err("value cannot be Infinity");
            case ExtendedDouble.Invalid _ -> throw Errors.NOT_A_FLOAT;
        };
        ExtendedDouble increment = increment();
        ExtendedDouble lower = bound(lowerArg, "LBOUND");
        ExtendedDouble upper = bound(upperArg, "UBOUND");
        ExtendedDouble sum = before.plus(increment);
        boolean tooHigh = sum == null ? increment.compareTo(ExtendedDouble.ZERO) >= 0 : upper != null && sum.compareTo(upper) > 0;
        if (isSkipped(record) || sum == null || tooHigh || (lower != null && sum.compareTo(lower) < 0)) {
            if (isSkipped(record) || !saturates) {
                replyFloats(before, ExtendedDouble.ZERO);
                return;
            }
            sum = tooHigh ? upper : lower;
        }
        ExtendedDouble applied = sum == null ? null : sum.minus(before);
        if (sum == null || applied == null) {
            throw Errors.err("applied increment would be Infinity");
        }
        replyFloats(sum, applied);
        String text = sum.toString();
        store(record, text, text.length() <= SlotCall.EMBEDDED_BYTES_MAX ? Encoding.EMBSTR : Encoding.RAW, "incrbyfloat");
    }

    private void replyFloats(ExtendedDouble value, ExtendedDouble applied) {
        call.reply().array(2);
        call.reply().dbl(value.toString());
        call.reply().dbl(applied.toString());
    }

    // -- the key

    private void store(long record, String text, Encoding encoding, String event) {
        SlotStore keys = call.store();
        long present = record == SlotStore.NONE ? NO_EXPIRY : keys.expiry(record);
        boolean expires = expiryArg != 0 && !(onlyWithoutExpiry && present != NO_EXPIRY);
        if (expires && expiryMs <= call.nowMs() && !call.settings().keepExpired()) {
            if (record != SlotStore.NONE) {
                call.deleteFirstKey(record, call.settings().lazyExpire());
            }
            return;
        }
        byte[] digits = text.getBytes(StandardCharsets.US_ASCII);
        MemorySegment bytes = call.scratchCopy(digits);
        call.putString(1, record, bytes, 0, digits.length, encoding.code, expires ? expiryMs : persists ? NO_EXPIRY : present);
        call.changed(1, event);
        if (expires) {
            call.alsoChanged(keys, 1, "expire");
        } else if (persists && present != NO_EXPIRY) {
            call.alsoChanged(keys, 1, "persist");
        }
        if (call.recording()) {
            Effects effects = call.rewrite(expires ? 5 : persists ? 3 : 4).arg("SET").arg(call.request(), 1)
                    .argCopy(bytes, 0, digits.length);
            if (expires) {
                effects.arg("PXAT").arg(expiryMs);
            } else if (!persists) {
                effects.arg("KEEPTTL");
            }
        }
    }
}
