package io.granary.slots.keyspace;

import io.granary.slots.SlotSet;
import io.granary.slots.compression.Codec;
import io.granary.slots.compression.Dictionaries;
import io.granary.slots.compression.Dictionary;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.Views;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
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
    private static final int IDLE_ROUNDS_OF_REOPENED = 30;
    private static final long DEFAULT_OPEN_BYTES = 1 << 20;
    private static final int OPEN_VALUES_MAX = 1 << 16;

    /** So reopened values take at most a tenth of their budget from the Java heap. */
    private static final int REOPENED_BYTES_MIN = 1000;

    /** Two dictionaries for the same data differ by chance. A growth below this part of the data, or below so many bytes, is noise. */
    private static final int NOISE_DIVISOR = 128;
    private static final long NOISE_BYTES_MIN = 256 << 10;

    /** The slots that have one dictionary. */
    @SuppressWarnings("ArrayRecordComponent") // equal dictionaries are the same array
    public record State(byte[] dictionary, SlotSet slots) {}

    private final Keyspace keyspace;
    private final Dictionaries dictionaries;
    private final OpenValues.Budget recent = new OpenValues.Budget(1);
    private final OpenValues.Budget reopened = new OpenValues.Budget(IDLE_ROUNDS_OF_REOPENED);

    /** For each stripe; created on first use, with its lock held. */
    private final @Nullable OpenValues[] open;

    /** Belongs to the databases that are served. Replaced with all locks held. */
    private volatile CompressionWalk walk;

    private volatile Function<byte[], Codec> codecs = _ -> {
        throw new IllegalStateException("this keyspace has no codec");
    };

    /** Only the thread that closes idle values uses it. */
    private long roundMs;

    /** Where the next search for values to close begins. */
    private volatile int nextStripe;

    Compression(Keyspace keyspace, SlotDictionaries ofSlots) {
        this.keyspace = keyspace;
        dictionaries = keyspace.memory().dictionaries();
        open = new OpenValues[keyspace.stripes()];
        walk = new CompressionWalk(keyspace, ofSlots);
        openBytesMax(DEFAULT_OPEN_BYTES);
        reopened.valueBytesMin = REOPENED_BYTES_MIN;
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

    /** By how much the running walk has enlarged the values that it has converted; 0 if they have shrunk, or the growth is noise. */
    public long grownBytes() {
        return aboveNoise(walk.dictionaries().grownBytes());
    }

    /** As {@link #grownBytes}, but since the walk's lowest point, because writes may have taken the memory that it has freed before. */
    public boolean isGrowing() {
        return aboveNoise(walk.dictionaries().regrownBytes()) > 0;
    }

    private long aboveNoise(long bytes) {
        return bytes > NOISE_BYTES_MIN && bytes > keyspace.usedMemory() / NOISE_DIVISOR ? bytes : 0;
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
            values = new OpenValues(recent, reopened, new Views(keyspace.removedTrees(slot).heap()));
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

    /** Sets the small budget of the {@link OpenValues}. With 0, each command compresses what it has edited, whatever the other budget. */
    public void openBytesMax(long bytes) {
        recent.bytesMax = bytes;
        recent.valueBytesMin = bytes / OPEN_VALUES_MAX;
    }

    /** The part of the small budget that is not in use. */
    public long unusedOpenBytes() {
        return Math.max(0, recent.bytesMax - recent.bytes.get());
    }

    /**
     * Sets the budget for reopened values. {@link #closeIdle} compresses those that exceed it.
     *
     * @param growthBytes how much may be decompressed into it until the next call
     */
    public void reopenedBytesMax(long bytes, long growthBytes) {
        reopened.allowedBytes.set(growthBytes);
        reopened.bytesMax = recent.bytesMax == 0 ? 0 : bytes;
    }

    public long reopenedBytes() {
        return reopened.bytes.get();
    }

    /** The parts of both budgets that are in use. */
    public long openBytes() {
        return recent.bytes.get() + reopenedBytes();
    }

    /**
     * Compresses the open values that are idle. One thread at a time calls this method, several times a second. Returns whether the time
     * has run out.
     */
    public boolean closeIdle(long nowMs, BooleanSupplier outOfTime) {
        if (Math.abs(nowMs - roundMs) >= ROUND_MS) {
            roundMs = nowMs;
            long next = recent.round + 1;
            recent.round = next;
            reopened.round = next;
        }
        return openBytes() > 0 && close(OpenValues::closeIdle, outOfTime);
    }

    /** Compresses reopened values, because their memory is needed. Returns whether the condition has stopped it. */
    public boolean closeReopened(BooleanSupplier enough) {
        return reopenedBytes() > 0 && close(OpenValues::closeReopened, enough);
    }

    private boolean close(Predicate<OpenValues> closeOne, BooleanSupplier enough) {
        int first = nextStripe;
        for (int i = 0; i < open.length; i++) {
            int stripe = (first + i) % open.length;
            while (close(closeOne, open[stripe], keyspace.stripe(stripe))) {
                if (enough.getAsBoolean()) {
                    nextStripe = stripe + 1;
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean close(Predicate<OpenValues> closeOne, @Nullable OpenValues values, StripeLock lock) {
        // A command of this thread that holds the lock may still use its addresses.
        if (values == null || values.isEmpty() || lock.heldByCurrentThread() || !lock.tryLock()) {
            return false;
        }
        try {
            return closeOne.test(values);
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
     * Passes about so many bytes of random values to a consumer, at most half as much again and one value ({@link ValueSample}). The
     * consumer runs without a lock. This may read all keys, with short locks, so the caller is no event loop.
     */
    public void sample(RandomGenerator random, int bytes, Consumer<byte[]> consumer) {
        new ValueSample(keyspace, random, bytes, consumer).take(keyspace.usedMemory() - dictionaryBytes() + savedBytes());
    }

    /** The same sample as a list. */
    public List<byte[]> sample(RandomGenerator random, int bytes) {
        List<byte[]> values = new ArrayList<>();
        sample(random, bytes, values::add);
        return values;
    }
}
