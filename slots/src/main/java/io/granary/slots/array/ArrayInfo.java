package io.granary.slots.array;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.tree.IndexTree;

/**
 * The reply of ARINFO. Redis divides an array into slices of 4096 indexes, and stores a slice with few elements as pairs of an index
 * and a value. Granary stores all elements so. So all slices of the reply are sparse ones, and they take no more memory than their
 * elements.
 */
final class ArrayInfo {

    private static final int SLICE_INDEXES = 4096;

    private ArrayInfo() {}

    static void reply(SlotCall call) {
        boolean full = call.argc() == 3 && call.is(2, "FULL");
        if (call.argc() > 2 && !full) {
            throw Errors.SYNTAX;
        }
        ArrayValue array = ArrayValue.toRead(call);
        if (array == null) {
            throw Errors.NO_SUCH_KEY;
        }
        ReplyWriter reply = call.reply();
        long slices = slices(array.tree());
        reply.map(full ? 12 : 7);
        number(reply, "count", array.count());
        number(reply, "len", array.length());
        number(reply, "next-insert-index", array.cursor() == ArrayIndex.NONE ? 0 : array.cursor());
        number(reply, "slices", slices);
        number(reply, "directory-size", slices);
        number(reply, "super-dir-entries", 0);
        number(reply, "slice-size", SLICE_INDEXES);
        if (full) {
            number(reply, "dense-slices", 0);
            number(reply, "sparse-slices", slices);
            decimal(reply, "avg-dense-size", 0);
            decimal(reply, "avg-dense-fill", 0);
            decimal(reply, "avg-sparse-size", (double) array.count() / slices);
        }
    }

    /** The number of slices with at least one element. */
    private static long slices(IndexTree tree) {
        long slices = 0;
        boolean more = tree.seekFrom(0);
        while (more) {
            slices++;
            long next = (tree.index() | (SLICE_INDEXES - 1)) + 1;
            more = next != 0 && tree.seekFrom(next);
        }
        return slices;
    }

    private static void number(ReplyWriter reply, String name, long value) {
        reply.bulk(name);
        ArrayIndex.reply(reply, value);
    }

    private static void decimal(ReplyWriter reply, String name, double value) {
        reply.bulk(name);
        reply.dbl(value);
    }
}
