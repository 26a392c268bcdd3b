package io.granary.slots.array;

import io.granary.resp.Request;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;

/**
 * The part of ARRING that gives a ring another size. The ring so far is the whole array. Its newest elements are kept, up to the first
 * empty index behind them, and then begin at index 0.
 */
final class RingResize {

    private RingResize() {}

    /** Whether elements have to move before more are added. After ARSEEK 0 they do not if the ring grows: the client has chosen index 0. */
    static boolean isNecessary(ArrayValue array, long size) {
        long span = array.length();
        long next = array.cursor();
        return Long.compareUnsigned(size, span) < 0
                || (size != span && next != 0 && Long.compareUnsigned(next, span) < 0);
    }

    /** Replaces the array by one with the kept elements and those of the request. Returns the last index that was written. */
    static long replace(SlotCall call, ArrayValue array, long size) {
        SlotStore store = call.store();
        // a second tree, because the first one shows the old array
        IndexTree made = store.newTrees().indexed();
        long head = made.create(store);
        long last = 0;
        try {
            long span = array.length();
            long kept = keep(array, Long.compareUnsigned(span, size) < 0 ? span : size, made);
            Request request = call.request();
            for (int i = 3; i < call.argc(); i++) {
                last = Long.remainderUnsigned(kept + i - 3, size);
                made.put(last, request.bytes(), request.offset(i), request.length(i));
            }
            made.note(last + 1);
        } catch (RuntimeException e) {
            store.discard(head);
            throw e;
        }
        array.replace(call, head);
        return last;
    }

    /** Copies the newest elements, at most {@code max}, from index 0 on. Returns their number. */
    private static long keep(ArrayValue array, long max, IndexTree into) {
        IndexTree tree = array.tree();
        long span = array.length();
        long newest = array.cursor() == 0 ? span - 1 : Long.remainderUnsigned(array.cursor() - 1, span);
        long count = 0;
        long oldest = newest;
        boolean more = tree.find(newest);
        while (more && count < max) {
            count++;
            oldest = tree.index();
            long before = oldest == 0 ? span - 1 : oldest - 1;
            more = oldest == 0 ? tree.find(before) : tree.previous() && tree.index() == before;
        }
        more = count > 0 && tree.find(oldest);
        for (long i = 0; i < count; i++) {
            PackedElement element = tree.element();
            into.put(i, element.bytes(), element.offset(), element.length());
            more = (more && tree.next()) || tree.find(0);
        }
        return count;
    }
}
