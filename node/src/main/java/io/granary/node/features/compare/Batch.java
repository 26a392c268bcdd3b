package io.granary.node.features.compare;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The keys that one connection compares next, and the digests that this node has taken of them so far. */
final class Batch {

    /** One call of {@link #mark} ends after so much work, so that the tool gets an answer. */
    private static final long WORK_OF_CALL = 100L * KeyDigest.TURN;

    private final Keyspace keyspace;
    private final long token;
    private final long largestBytes;
    private final List<StoredKey> keys;
    private final long heapBytes;
    private final AtomicReferenceArray<String> digests;
    /** The first key without a mark. Only for the thread that marks. */
    private int next;

    /** @param keys those of one slot follow each other */
    Batch(Keyspace keyspace, long token, long largestBytes, List<StoredKey> keys) {
        this.keyspace = keyspace;
        this.token = token;
        this.largestBytes = largestBytes;
        this.keys = keys;
        heapBytes = keys.stream().mapToLong(StoredKey::heapBytes).sum();
        digests = new AtomicReferenceArray<>(keys.size());
    }

    long heapBytes() {
        return heapBytes;
    }

    /**
     * Digests further keys on a primary, and marks these moments in its log. After each turn it rests for about as long, without a lock.
     * Returns an error, or null.
     *
     * @param mayMark asked while the lock of the slot is held
     */
    @Nullable String mark(BackgroundCommands commands, IntPredicate mayMark) {
        KeyDigest digest = new KeyDigest(largestBytes);
        long rested = 0;
        while (next < keys.size() && digest.work() < WORK_OF_CALL) {
            int from = next;
            int slot = keys.get(from).slot();
            String tag = Mark.tags().of(slot);
            commands.inSlot(slot, () -> {
                if (mayMark.test(slot)) {
                    long end = digest.work() + KeyDigest.TURN;
                    while (next < keys.size() && keys.get(next).slot() == slot && digest.work() < end) {
                        take(next++, digest);
                    }
                    commands.onlyLog(Mark.COMMAND, new Mark(token, from, next).key(tag));
                }
            });
            if (next == from) {
                return "TRYAGAIN this node may not write to its log for slot " + slot + " at this moment";
            }
            if (digest.work() - rested >= KeyDigest.TURN) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos((digest.work() - rested) / KeyDigest.TURN));
                rested = digest.work();
            }
        }
        return null;
    }

    /** A copy is applying a mark, and holds the lock of this slot. */
    void reached(Mark mark, int slot) {
        if (mark.token() == token) {
            KeyDigest digest = new KeyDigest(largestBytes);
            IntStream.range(mark.from(), Math.min(mark.to(), keys.size())).filter(i -> keys.get(i).slot() == slot)
                    .forEach(i -> take(i, digest));
        }
    }

    private void take(int index, KeyDigest digest) {
        StoredKey key = keys.get(index);
        SlotStore store = key.database() == StoredKey.NO_DATABASE ? null : keyspace.storeIfPresent(key.database(), key.slot());
        digests.set(index, store == null ? "" : digest.of(store, store.find(key.name())));
    }

    /** The digests in the order of the keys; null while one is missing. */
    @Nullable List<String> digests() {
        boolean complete = IntStream.range(0, keys.size()).allMatch(i -> digests.get(i) != null);
        return complete ? IntStream.range(0, keys.size()).mapToObj(digests::get).toList() : null;
    }
}
