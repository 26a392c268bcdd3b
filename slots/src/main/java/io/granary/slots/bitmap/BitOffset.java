package io.granary.slots.bitmap;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.IntegerText;

/** Parses arguments that are the number of a bit. */
final class BitOffset {
    static final CommandException INVALID = Errors.err("bit offset is not an integer or out of range");

    private BitOffset() {}

    /** Parses the number of a bit. Refuses numbers beyond the longest string. */
    static long of(SlotCall call, int arg) {
        return checked(call, number(call.request(), arg, 0));
    }

    /** As {@link #of}. The argument may also be {@code #n}, which is the start of the {@code n}th integer of this width. */
    static long ofInteger(SlotCall call, int arg, int width) {
        Request request = call.request();
        boolean counted = request.length(arg) > 0 && getByte(request.bytes(), request.offset(arg)) == '#';
        if (!counted) {
            return of(call, arg);
        }
        long index = number(request, arg, 1);
        return index > Long.MAX_VALUE / width ? checked(call, -1) : checked(call, index * width);
    }

    private static long number(Request request, int arg, int skipped) {
        long offset = (long) request.offset(arg) + skipped;
        long length = (long) request.length(arg) - skipped;
        return IntegerText.is(request.bytes(), offset, length) ? IntegerText.parse(request.bytes(), offset, length) : -1;
    }

    private static long checked(SlotCall call, long bit) {
        // the primary may allow longer bitmaps
        long bytesMax = call.settings().streamed() ? CompressedBitmap.BYTES_MAX : call.settings().stringBytesMax();
        if (bit < 0 || bit >>> 3 >= bytesMax) {
            throw INVALID;
        }
        return bit;
    }
}
