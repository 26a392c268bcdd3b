package io.granary.slots.keyspace;

import io.granary.slots.SlotSet;
import io.granary.slots.compression.Codec;
import io.granary.slots.compression.Dictionaries;
import io.granary.slots.compression.Dictionary;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.Views;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The compression of a keyspace's values. Any thread may call the methods.
 *
 * <p>The <i>state</i> of a slot is a dictionary, which may be empty, or null if the slot is not compressed. No caller may change such an
 * array. The size of a value depends only on its bytes and on this state. The exceptions are the {@link OpenValues}, and the values that
 * the {@link #walk} has not reached since the state has changed.
 */
public final class Compression {
    private static final long ROUND_MS = 1000;

    /** The slots that have one dictionary. */
    @SuppressWarnings("ArrayRecordComponent") // equal dictionaries are the same array
    public record State(byte[] dictionary, SlotSet slots) {}

    private final Keyspace keyspace;
    private final Dictionaries dictionaries;
    private final OpenValues.Budget budget = new OpenValues.Budget();

    /** For each stripe; created on first use, with its lock held. */
    private final @Nullable OpenValues[] open;

    /** Belongs to the databases that are served. Replaced with all locks held. */
    private volatile CompressionWalk walk;

    private volatile Function<byte[], Codec> codecs = _ -> {
        throw new IllegalStateException("this keyspace has no codec");
    };

    // Only the thread that closes idle values uses these.
    private long roundMs;
    private int idleStripe;

    Compression(Keyspace keyspace, SlotDictionaries ofSlots) {
        this.keyspace = keyspace;
        dictionaries = keyspace.memory().dictionaries();
        open = new OpenValues[keyspace.stripes()];
        walk = new CompressionWalk(keyspace, ofSlots);
    }

    /** Sets what creates the codec of a new dictionary. */
    public void codecs(Function<byte[], Codec> factory) {
        codecs = factory;
    }

    // -- states

    /**
     * Sets the state of some slots, also during a walk. Takes their locks, one after the other. If the codec cannot be created, nothing
     * changes.
     *
     * @throws MemoryExhaustedException if {@value Dictionaries#COUNT_MAX} other dictionaries are in use
     */
    public void set(SlotSet slots, byte @Nullable [] content) {
        Dictionary dictionary = content == null ? null : acquire(content);
        walk.dictionaries().local = false;
        try {
            existing(slots).forEach(slot -> {
                StripeLock lock = keyspace.lock(slot);
                lock.lock();
                try {
                    walk.dictionaries().set(slot, dictionary, keyspace.sizeOfSlot(slot) > 0);
                } finally {
                    lock.unlock();
                }
            });
        } finally {
            if (dictionary != null) {
                dictionaries.release(dictionary.number());
            }
        }
    }

    public void set(int slot, byte @Nullable [] content) {
        set(SlotSet.of(slot), content);
    }

    SlotSet existing(SlotSet slots) {
        return keyspace.clustered() ? slots : slots.and(SlotSet.of(0));
    }

    Dictionary acquire(byte[] content) {
        Dictionary dictionary = dictionaries.acquire(content, codecs);
        if (dictionary == null) {
            throw new MemoryExhaustedException("a node can use at most " + Dictionaries.COUNT_MAX + " compression dictionaries at once");
        }
        return dictionary;
    }

    /** The state of a slot. Equal dictionaries are the same array. */
    public byte @Nullable [] dictionary(int slot) {
        Dictionary dictionary = of(slot);
        return dictionary == null ? null : dictionary.content();
    }

    @Nullable Dictionary of(int slot) {
        return walk.dictionaries().of(slot);
    }

    /** The states of all compressed slots. */
    public List<State> states() {
        return walk.dictionaries().states();
    }

    /** Whether any slot is compressed. */
    public boolean isOn() {
        return walk.dictionaries().isAnyCompressed();
    }

    /** Whether a load has chosen the states for data that came without any, and no state was {@linkplain #set set} since. */
    public boolean isLocal() {
        return walk.dictionaries().local;
    }

    /** Adopts the states of the databases that are served from now on. All locks are held. */
    void replaceBy(SlotDictionaries ofSlots) {
        SlotDictionaries old = walk.dictionaries();
        walk = new CompressionWalk(keyspace, ofSlots);
        old.clear();
        // a new cell may have the address of a freed one, and the shadow could not forget it here
        for (OpenValues values : open) {
            if (values != null) {
                values.views().clear();
            }
        }
    }

    // -- the walk

    /**
     * Brings some values to the state of their slot, for about a millisecond. Records may move, so the caller must not be inside a
     * command. Returns false if the walk is complete, or has to wait for a lock, for memory, or for a snapshot that reads a large value.
     */
    public boolean walk() {
        return walk.step();
    }

    public boolean isWalking() {
        return slotsToWalk() > 0;
    }

    public int slotsToWalk() {
        return walk.dictionaries().slotsToWalk();
    }

    // -- open values

    /** The views and open values of a slot, whose lock is held. They are settled at the latest when it is released. */
    OpenValues use(int slot) {
        StripeLock lock = keyspace.lock(slot);
        if (!lock.heldByCurrentThread()) {
            throw new IllegalStateException("compressed slot " + slot + " is used without its lock");
        }
        int stripe = slot & (open.length - 1);
        OpenValues values = open[stripe];
        if (values == null) {
            values = new OpenValues(budget, new Views(keyspace.removedTrees(slot).heap()));
            open[stripe] = values;
        }
        lock.settleLater(values);
        return values;
    }

    /** As {@link Views#forget}, for a locked slot. Unlike {@link #use}, it leaves nothing to settle. */
    void forgetView(int slot, long cell) {
        OpenValues values = open[slot & (open.length - 1)];
        if (values != null) {
            values.views().forget(cell);
        }
    }

    /** Sets how much memory the open values may take between two commands. With 0, each command compresses what it has edited. */
    public void openBytesMax(long bytes) {
        budget.bytesMax = bytes;
    }

    /** The part of this budget that is in use. */
    public long openBytes() {
        return budget.bytes.get();
    }

    /**
     * Compresses the open values that were not edited for one or two seconds. One thread at a time calls this method, several times a
     * second. Returns whether the time has run out.
     */
    public boolean closeIdle(long nowMs, BooleanSupplier outOfTime) {
        if (Math.abs(nowMs - roundMs) >= ROUND_MS) {
            roundMs = nowMs;
            long next = budget.round + 1;
            budget.round = next;
        }
        for (int i = 0; i < open.length && openBytes() > 0; i++) {
            idleStripe = (idleStripe + 1) % open.length;
            while (closeIdle(open[idleStripe], keyspace.stripe(idleStripe))) {
                if (outOfTime.getAsBoolean()) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean closeIdle(@Nullable OpenValues values, StripeLock lock) {
        // A command of this thread that holds the lock may still use its addresses.
        if (values == null || values.isEmpty() || lock.heldByCurrentThread() || !lock.tryLock()) {
            return false;
        }
        try {
            return values.closeIdle();
        } finally {
            lock.unlock();
        }
    }

    // -- figures

    /** How much more than {@link Keyspace#usedMemory} the keys that are served would take without compression. */
    public long savedBytes() {
        long sum = 0;
        for (int i = 0; i < keyspace.databases() && dictionaries() > 0; i++) {
            sum += keyspace.database(i).savedBytes();
        }
        return sum;
    }

    /** The number of dictionaries that slots, values, flushed keys or snapshots use. */
    public int dictionaries() {
        return dictionaries.count();
    }

    /** Their memory, which is a part of {@link Keyspace#usedMemory}. */
    public long dictionaryBytes() {
        return dictionaries.memoryBytes();
    }

    /** The plain bytes that writers and walks have passed to a codec so far. */
    public long attemptedBytes() {
        return dictionaries.attemptedBytes();
    }

    /** The output for {@link #attemptedBytes}. A value that has not become shorter counts with its plain length. */
    public long resultBytes() {
        return dictionaries.resultBytes();
    }

    /**
     * About so many bytes of random values, at most half as much again and one value ({@link ValueSample}). This may read all keys, with
     * short locks, so the caller is no event loop.
     */
    public List<byte[]> sample(RandomGenerator random, int bytes) {
        return new ValueSample(keyspace, random, bytes).take(keyspace.usedMemory() - dictionaryBytes() + savedBytes());
    }
}
