package io.granary.slots.hash;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.ExtendedDouble;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** HINCRBY and HINCRBYFLOAT. */
public final class HashNumberCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.HASH,
        Command.of("HINCRBY", "key field increment", HashNumberCommands::hincrby)
                .doc("2.0.0", "O(1)", "Adds to the integer in a field; a missing field counts as 0.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, ACCESS, UPDATE),
        Command.of("HINCRBYFLOAT", "key field increment:double", HashNumberCommands::hincrbyfloat)
                .doc("2.6.0", "O(1)", "Adds to the floating point number in a field; a missing field counts as 0.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, ACCESS, UPDATE));

    private HashNumberCommands() {}

    private static void hincrby(SlotCall call) {
        long increment = call.integerArg(3);
        HashValue hash = HashValue.toWriteOrCreate(call, 1);
        boolean created = hash.size() == 0;
        long value = 0;
        long expiryMs = HashValue.NO_EXPIRY;
        if (LiveFields.findToSet(call, hash, 2)) {
            PackedElement present = hash.value();
            if (!present.isInteger()) {
                throw Errors.err("hash value is not an integer");
            }
            value = present.integer();
            expiryMs = hash.expiryMs();
        }
        long sum = value + increment;
        if (((value ^ sum) & (increment ^ sum)) < 0) {
            throw Errors.OVERFLOW;
        }
        MemorySegment text = call.scratch(IntegerText.BYTES_MAX);
        put(call, hash, created, text, IntegerText.write(sum, text), expiryMs);
        call.field(2);
        call.changed(1, "hincrby");
        call.reply().integer(sum);
    }

    private static void put(SlotCall call, HashValue hash, boolean created, MemorySegment text, int length, long expiryMs) {
        Request request = call.request();
        hash.expect(1, Math.max(length, request.length(2)), call.settings().limits());
        try {
            hash.put(request.bytes(), request.offset(2), request.length(2), text, 0, length, expiryMs, call.settings().limits());
        } catch (MemoryExhaustedException full) {
            hash.removeIfLeftEmpty(call, created);
            throw full;
        }
    }

    private static void hincrbyfloat(SlotCall call) {
        ExtendedDouble.Parsed increment = ExtendedDouble.parse(call.request().toText(3));
        if (increment instanceof ExtendedDouble.Invalid) {
            throw Errors.NOT_A_FLOAT;
        }
        if (!(increment instanceof ExtendedDouble.Finite(ExtendedDouble added))) {
            throw Errors.err("value is NaN or Infinity");
        }
        HashValue hash = HashValue.toWriteOrCreate(call, 1);
        boolean created = hash.size() == 0;
        ExtendedDouble value = ExtendedDouble.ZERO;
        long expiryMs = HashValue.NO_EXPIRY;
        if (LiveFields.findToSet(call, hash, 2)) {
            value = floatIn(hash.value());
            expiryMs = hash.expiryMs();
        }
        ExtendedDouble sum = value.plus(added);
        if (sum == null) {
            throw Errors.NAN_OR_INFINITY;
        }
        byte[] text = sum.toString().getBytes(StandardCharsets.US_ASCII);
        MemorySegment bytes = call.scratchCopy(text);
        put(call, hash, created, bytes, text.length, expiryMs);
        call.field(2);
        call.changed(1, "hincrbyfloat");
        if (call.recording()) {
            // replicas get the result, because another machine might round differently
            call.rewrite(4).arg("HSET").arg(call.request(), 1).arg(call.request(), 2).arg(bytes, 0, text.length);
            if (expiryMs != HashValue.NO_EXPIRY) {
                // HSET removes the expiry
                call.rewrite(6).arg("HPEXPIREAT").arg(call.request(), 1).arg(expiryMs).arg("FIELDS").arg(1).arg(call.request(), 2);
            }
        }
        call.reply().bulk(text);
    }

    private static ExtendedDouble floatIn(PackedElement value) {
        if (value.length() < ExtendedDouble.TEXT_BYTES_MAX
                && ExtendedDouble.parse(value.text()) instanceof ExtendedDouble.Finite(ExtendedDouble number)) {
            return number;
        }
        throw Errors.err("hash value is not a float");
    }
}
