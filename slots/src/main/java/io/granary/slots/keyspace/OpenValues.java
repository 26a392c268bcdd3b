package io.granary.slots.keyspace;

import io.granary.slots.tree.Views;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * What is plain in the compressed slots of one stripe: its views, and the values that were edited recently. These stay <i>open</i>, so
 * that a busy counter or queue is not compressed after each command. The lock of the stripe guards this object.
 *
 * <p>Open values are in one of two LRU queues, and each queue has a budget that all stripes share. A value that a command has to
 * decompress is <i>reopened</i>: it will probably be edited again, so it gets the large budget and a long idle timeout. New values, and
 * those that do not fit there, get the small budget. So a bulk load cannot displace the values that keep being edited.
 *
 * <p>When the small budget is nearly used up, a command compresses as much as it has opened, beginning with the least recently edited
 * values of its own stripe. The last quarter is for stripes that have no older values. Beyond a budget, a command also compresses its own
 * values.
 */
final class OpenValues {

    /** The bytes of one queue in all stripes. */
    static final class Budget {
        /** Sizes are rounded up, so that most edits do not write to the shared counter. */
        private static final int UNIT_BYTES = 256;

        final AtomicLong bytes = new AtomicLong();
        volatile long bytesMax;

        /** How much may still be decompressed. The charges do not show this, because they remain after an overwrite. */
        final AtomicLong allowedBytes = new AtomicLong();

        /** The least charge for a value. It limits their number, because each takes about 100 bytes of the Java heap. */
        volatile long valueBytesMin;

        /** A value is compressed when it has not been edited for so many whole rounds. */
        private final int idleRounds;

        /** Advances about once a second. */
        volatile long round;

        Budget(int idleRounds) {
            this.idleRounds = idleRounds;
        }

        long charge(long valueBytes) {
            return (Math.max(valueBytes, valueBytesMin) / UNIT_BYTES + 1) * UNIT_BYTES;
        }

        boolean isExceeded() {
            return bytes.get() > bytesMax;
        }

        long threeQuarters() {
            return bytesMax / 4 * 3;
        }
    }

    /** It has no address, so anything may happen to the key while it is open. */
    private static final class Value {
        final SlotStore store;
        final long hash;
        long chargedBytes;
        long round;
        boolean isEdited;
        boolean isReopened;

        Value(SlotStore store, long hash) {
            this.store = store;
            this.hash = hash;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Value value && value.hash == hash && value.store.equals(store);
        }

        @Override
        public int hashCode() {
            return Long.hashCode(hash);
        }
    }

    private final Queue recent;
    private final Queue reopened;
    private final Views views;
    private @Nullable Value latest;

    OpenValues(Budget ofRecent, Budget ofReopened, Views views) {
        recent = new Queue(ofRecent);
        reopened = new Queue(ofReopened);
        this.views = views;
    }

    Views views() {
        return views;
    }

    /** Without the lock, this is a hint. */
    boolean isEmpty() {
        return recent.values.isEmpty() && reopened.values.isEmpty();
    }

    /** Whether a value of this size can be opened without the compression of another one. */
    boolean fits(long valueBytes) {
        return fitsReopened(valueBytes) || recent.budget.bytes.get() + recent.budget.charge(valueBytes) <= recent.budget.threeQuarters();
    }

    private boolean fitsReopened(long valueBytes) {
        Budget budget = reopened.budget;
        return budget.allowedBytes.get() > 0 && budget.bytes.get() + budget.charge(valueBytes) <= budget.bytesMax;
    }

    /**
     * Notes that the running command edits a value.
     *
     * @param reopenedBytes the plain size of a value that was compressed; 0 for any other
     */
    void note(SlotStore store, long hash, long reopenedBytes) {
        Value value = latest;
        if (value == null || value.hash != hash || !value.store.equals(store)) {
            value = findOrAdd(new Value(store, hash), reopenedBytes);
            latest = value;
        }
        if (!value.isEdited) {
            value.isEdited = true;
            queueOf(value).edited.add(value);
        }
    }

    private Value findOrAdd(Value value, long reopenedBytes) {
        Value known = reopened.values.get(value);
        known = known == null ? recent.values.get(value) : known;
        if (known != null) {
            if (reopenedBytes == 0 || known.isEdited) {
                return known;
            }
            // an overwrite has compressed it since
            queueOf(known).values.remove(known);
            queueOf(known).budget.bytes.addAndGet(-known.chargedBytes);
        }
        value.isReopened = reopenedBytes > 0 && fitsReopened(reopenedBytes);
        queueOf(value).values.put(value, value);
        if (reopenedBytes > 0) {
            // at once, because one command may open many values
            queueOf(value).charge(value, reopenedBytes);
            reopened.budget.allowedBytes.addAndGet(value.isReopened ? -reopenedBytes : 0);
        }
        return value;
    }

    private Queue queueOf(Value value) {
        return value.isReopened ? reopened : recent;
    }

    /** Enforces the budgets, and ends the views. Any record of the stripe may move. */
    void settle() {
        if (!recent.edited.isEmpty()) {
            recent.settle(recent.budget.threeQuarters());
        }
        if (!reopened.edited.isEmpty()) {
            reopened.settle(reopened.budget.bytesMax);
        }
        views.clear();
    }

    /** Compresses a value that is idle, or whose budget has shrunk. Returns whether there was one. */
    boolean closeIdle() {
        return recent.closeIdle() || reopened.closeIdle() || (reopened.budget.isExceeded() && closeReopened());
    }

    /** Compresses a reopened value. Returns whether there was one. */
    boolean closeReopened() {
        return !reopened.values.isEmpty() && reopened.closeOldest() > 0;
    }

    /** The values of one budget. */
    private final class Queue {
        final Budget budget;

        /** The least recently edited value comes first. */
        LinkedHashMap<Value, Value> values = emptyMap();

        /** The values that the running command has edited, and by how much it has raised their charges. */
        final List<Value> edited = new ArrayList<>();
        long debt;

        Queue(Budget budget) {
            this.budget = budget;
        }

        private static LinkedHashMap<Value, Value> emptyMap() {
            return new LinkedHashMap<>(4, 0.75f, true);
        }

        /** The charge never shrinks, because a list that is empty now will soon be as long as before. */
        void charge(Value value, long valueBytes) {
            long growth = budget.charge(valueBytes) - value.chargedBytes;
            if (growth > 0) {
                value.chargedBytes += growth;
                debt += growth;
                budget.bytes.addAndGet(growth);
            }
        }

        /** @param olderBytesMax above this, values of earlier commands are compressed */
        void settle(long olderBytesMax) {
            int own = edited.size();
            while (!edited.isEmpty()) {
                Value value = edited.removeLast();
                long record = value.store.table().find(value.hash);
                charge(value, record == SlotStore.NONE ? 0 : value.store.openBytes(record));
                value.round = budget.round;
                value.isEdited = false;
            }
            while (debt > 0 && budget.bytes.get() > (values.size() > own ? olderBytesMax : budget.bytesMax)) {
                debt -= closeOldest();
            }
            debt = 0;
        }

        boolean closeIdle() {
            return !values.isEmpty() && values.firstEntry().getKey().round < budget.round - budget.idleRounds && closeOldest() > 0;
        }

        long closeOldest() {
            Value value = values.pollFirstEntry().getKey();
            if (latest != null && latest.equals(value)) {
                latest = null;
            }
            if (values.isEmpty()) {
                // a map never shrinks, and each stripe may once have had most of the budget
                values = emptyMap();
            }
            budget.bytes.addAndGet(-value.chargedBytes);
            long record = value.store.table().find(value.hash);
            if (record != SlotStore.NONE) {
                value.store.compress(record, value.hash);
            }
            return value.chargedBytes;
        }
    }
}
