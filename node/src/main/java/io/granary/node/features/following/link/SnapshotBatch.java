package io.granary.node.features.following.link;

import io.granary.resp.RequestEncoder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.util.Arrays;

/** Requests of the snapshot that wait to be sent: one step for each slot, because an owner stores its position with each step. */
final class SnapshotBatch implements AutoCloseable {

    private static final int REQUESTS_MAX = 1 << 16;
    private static final long BYTES_MAX = 8 << 20;
    private static final byte[] MULTI = RequestEncoder.encode("MULTI");
    private static final byte[] EXEC = RequestEncoder.encode("EXEC");

    private final NativeBytes requests = new NativeBytes();
    /** The slot of each request in the upper half, its number in the lower half. */
    private long[] slots = new long[1024];
    /** Where each request begins, followed by the end of the last one. */
    private long[] starts = new long[1024];
    private int count;
    private final boolean shrinks;

    /** @param shrinks whether the steps are sent early, only to free memory. The position of a slot is then unchanged */
    SnapshotBatch(boolean shrinks) {
        this.shrinks = shrinks;
    }

    /** The memory to which the caller appends the next request. */
    NativeBytes request(int slot) {
        if (count + 1 == slots.length) {
            slots = Arrays.copyOf(slots, 2 * count + 2);
            starts = Arrays.copyOf(starts, 2 * count + 2);
        }
        slots[count] = (long) slot << Integer.SIZE | count;
        starts[count] = requests.length();
        count++;
        return requests;
    }

    boolean isFull() {
        return count >= REQUESTS_MAX || requests.length() >= BYTES_MAX;
    }

    boolean isEmpty() {
        return count == 0;
    }

    /** Sends one step to each slot that the link still has, and forgets the requests. */
    void send(int database, long position, Owners owners, Progress progress) throws IOException {
        starts[count] = requests.length();
        Arrays.sort(slots, 0, count);
        int from = 0;
        while (from < count) {
            int slot = (int) (slots[from] >>> Integer.SIZE);
            int to = from + 1;
            while (to < count && slots[to] >>> Integer.SIZE == slot) {
                to++;
            }
            send(slot, from, to, database, position, owners, progress);
            from = to;
        }
        forget();
    }

    void forget() {
        count = 0;
        requests.clear();
    }

    private void send(int slot, int from, int to, int database, long position, Owners owners, Progress progress) throws IOException {
        if (!progress.has(slot)) {
            return;
        }
        StepConnection owner = owners.of(slot);
        if (shrinks) {
            owner.beginToShrink(slot, database, progress.copyNumber(slot), position);
        } else {
            owner.begin(slot, database, progress.copyNumber(slot), progress.previous(slot), position);
            progress.sent(slot, position);
        }
        if (to - from > 1) {
            owner.write(MULTI);
        }
        for (int i = from; i < to; i++) {
            int request = (int) slots[i];
            owner.write(requests.segment(), starts[request], starts[request + 1] - starts[request]);
        }
        if (to - from > 1) {
            owner.write(EXEC);
        }
    }

    @Override
    public void close() {
        requests.close();
    }
}
