package io.granary.tools.move;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import io.granary.resp.Frame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The bytes in the slots of a server that does not report them.
 *
 * <p>The size of the dataset, as a server reports it, can be divided by the number of keys. But some hundred KB of it are the
 * server's own memory, and this amount changes from one moment to the next. With few keys it is most of the dataset. So if the
 * dataset is small, the size of every key is queried.
 */
final class KeySizes {

    private static final long SMALL_BYTES = 32 * 1024 * 1024;
    private static final int SLOTS_AT_ONCE = 256;

    private final Connection node;
    private final long datasetBytes;

    KeySizes(Connection node, long datasetBytes) {
        this.node = node;
        this.datasetBytes = datasetBytes;
    }

    /** Whether the sizes are estimates from the average size of a key, and not the sizes of the keys in the slot. */
    boolean areEstimated() {
        return datasetBytes > SMALL_BYTES;
    }

    /** Replaces the number of keys of each slot by their size in bytes. */
    void replace(SlotSet slots, long[] keys) throws IOException {
        if (areEstimated()) {
            shareOut(slots, keys);
            return;
        }
        int[] filled = slots.filter(slot -> keys[slot] > 0).toArray();
        for (List<Integer> some : Lists.partition(Ints.asList(filled), SLOTS_AT_ONCE)) {
            ask(some, keys);
        }
    }

    private void shareOut(SlotSet slots, long[] keys) {
        long[] all = new long[1];
        slots.forEach(slot -> all[0] += keys[slot]);
        double each = (double) datasetBytes / Math.max(1, all[0]);
        slots.forEach(slot -> keys[slot] = Math.round(keys[slot] * each));
    }

    private void ask(List<Integer> slots, long[] costs) throws IOException {
        List<Frame> names = node.callAll(slots.stream()
                .map(slot -> new Object[] {"CLUSTER", "GETKEYSINSLOT", slot, costs[slot]}).toList());
        List<Object[]> questions = new ArrayList<>();
        for (Frame inSlot : names) {
            inSlot.items().forEach(name -> questions.add(new Object[] {
                "MEMORY", "USAGE", name.text().getBytes(StandardCharsets.ISO_8859_1)}));
        }
        List<Frame> sizes = node.callAll(questions);
        int next = 0;
        for (int i = 0; i < slots.size(); i++) {
            int count = names.get(i).items().size();
            costs[slots.get(i)] = sum(sizes.subList(next, next + count));
            next += count;
        }
    }

    /** Adds up the sizes. A key that was deleted meanwhile has no size. */
    private static long sum(List<Frame> sizes) throws ErrorReply {
        long sum = 0;
        for (Frame size : sizes) {
            sum += ErrorReply.check(size) instanceof IntegerFrame(long bytes) ? bytes : 0;
        }
        return sum;
    }
}
