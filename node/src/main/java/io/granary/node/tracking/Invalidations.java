package io.granary.node.tracking;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The invalidations that wait to be sent to one client. If there are too many, they are replaced by one that invalidates all
 * keys. That is always correct: the client just reads the keys again.
 */
final class Invalidations {

    /** Invalidates all keys. */
    static final List<byte[]> ALL = List.of(new byte[0]);

    static final long BYTES_MAX = 1 << 20;

    /** The approximate memory of a key on the heap, in bytes, beside its name. */
    private static final int KEY_BYTES = 80;

    /** The memory of the waiting invalidations of all clients. */
    private final AtomicLong sum;
    private final long sumMax;
    private final List<List<byte[]>> messages = new ArrayList<>(1);
    private long bytes;
    /** Whether a message waits. The client reads it twice for each command, without the monitor. */
    private volatile boolean any;

    Invalidations(AtomicLong sum, long sumMax) {
        this.sum = sum;
        this.sumMax = sumMax;
    }

    /** Copies the name of a key, but no more of it than turns its message into {@link #ALL}. */
    static byte[] name(MemorySegment key, long offset, int length) {
        return key.asSlice(offset, Math.min(length, BYTES_MAX)).toArray(ValueLayout.JAVA_BYTE);
    }

    /** Adds the keys of one message, or {@link #ALL}. Returns whether no message was waiting before. From any thread. */
    synchronized boolean add(List<byte[]> keys) {
        boolean first = messages.isEmpty();
        if (!first && messages.getLast() == ALL) {
            return false;
        }
        long added = 0;
        for (byte[] key : keys) {
            added += KEY_BYTES + key.length;
        }
        boolean tooMany = bytes + added > BYTES_MAX || sum.get() + added > sumMax;
        if (keys == ALL || tooMany) {
            forget();
            messages.add(ALL);
        } else {
            bytes += added;
            sum.addAndGet(added);
            messages.add(keys);
        }
        any = true;
        return first;
    }

    /** Takes all waiting messages, in their order. */
    List<List<byte[]>> take() {
        return any ? takeAll() : List.of();
    }

    private synchronized List<List<byte[]>> takeAll() {
        any = false;
        List<List<byte[]>> taken = List.copyOf(messages);
        forget();
        return taken;
    }

    private void forget() {
        sum.addAndGet(-bytes);
        bytes = 0;
        messages.clear();
    }
}
