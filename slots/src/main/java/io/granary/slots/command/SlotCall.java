package io.granary.slots.command;

import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.RecordPrefetch;
import io.granary.slots.keyspace.Shadow;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.Trees;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One call of a command, from the point of view of the command's body. The superclasses are its parts, so that a call is a single
 * object: the arguments ({@link CallArguments}), the changes ({@link CallChanges}), and the look-up of keys ({@link KeyLookup}).
 * This class stores values under keys, and lets a client wait for a key.
 *
 * <p>Each thread that runs commands reuses one instance for all its calls, so that a call allocates nothing. The dispatcher holds
 * the locks of all keys that the request names while the body runs. {@code now} does not change during a call.
 */
public class SlotCall extends KeyLookup implements KeyRights {

    /** Strings up to this length have encoding {@code embstr}. */
    public static final int EMBEDDED_BYTES_MAX = 44;

    /** The expiry of a key without one. */
    public static final long NO_EXPIRY = -1;

    /** The most keys that are {@link #readAhead read ahead} at once. */
    public static final int KEYS_AHEAD = 32;

    private static final int SCRATCH_BYTES = 64;

    /** The number of {@link #buffer buffers}. */
    private static final int BUFFERS = 3;

    private @Nullable Shadow workbench;
    private @Nullable Trees trees;
    private @Nullable RecordPrefetch prefetch;
    private MemorySegment scratch = Arena.ofAuto().allocate(SCRATCH_BYTES);
    private final @Nullable NativeBytes[] buffers = new NativeBytes[BUFFERS];

    public SlotCall(Keyspace keyspace, ReplyWriter reply, CallSettings settings, RandomGenerator random) {
        this(keyspace, reply, settings, random, new Effects());
    }

    /** Creates a call that runs as a part of another call. Its changes become effects of that call. */
    protected SlotCall(
            Keyspace keyspace, ReplyWriter reply, CallSettings settings, RandomGenerator random, Effects effects) {
        super(keyspace, reply, settings, random, effects);
    }

    /**
     * Begins a call. The caller holds the locks of its keys.
     *
     * @param slot the index of the slot's store: 0 in standalone mode, and any number for a request without keys
     * @param nowMs unix time
     */
    public final void begin(Request request, int database, int slot, long nowMs) {
        take(request, database, slot, nowMs);
        setClock(nowMs);
        forgetChanges();
    }

    /** As the other method, for a request with one key whose hash is already known. */
    public final void begin(Request request, int database, int slot, long nowMs, int hashedArgument, long hash) {
        begin(request, database, slot, nowMs);
        takeHash(hashedArgument, hash);
    }

    /** Loads the records of the next {@value #KEYS_AHEAD} arguments into the processor's cache. These arguments must be keys. */
    public final void readAhead(int firstKeyArg) {
        if (prefetch == null) {
            prefetch = new RecordPrefetch(keyspace(), KEYS_AHEAD);
        }
        for (int i = firstKeyArg; i < Math.min(argc(), firstKeyArg + KEYS_AHEAD); i++) {
            prefetch.add(store(), hash(i));
        }
        prefetch.run();
    }

    // ---- values ----

    /** Whether a record of this call's store is a string. */
    public final boolean isString(long record) {
        return store().isString(record);
    }

    /** Whether a look-up has found a record. Throws an error if the record has another type. */
    public final boolean isPresent(long record, ValueType type) {
        if (record == SlotStore.NONE) {
            return false;
        }
        if (store().type(record) != type.code) {
            throw Errors.WRONG_TYPE;
        }
        requireUndamaged(record);
        return true;
    }

    /** Refuses a value that was found damaged, because a fault in a write to it would end the node. */
    public final void requireUndamaged(long record) {
        if (store().mayHaveNotes() && store().notes().isDamaged(record) && !settings().streamed()) {
            throw ValueCheck.error(store(), record);
        }
    }

    /** Throws an error if a look-up has found a record that is not a string. */
    public final void requireString(long record) {
        if (record != SlotStore.NONE && !isString(record)) {
            throw Errors.WRONG_TYPE;
        }
    }

    /** Writes the string in a record of this call's slot as the reply. */
    public final void replyString(long record) {
        store().reply(record, reply());
    }

    /** The encoding of a string that a client has set as a whole. */
    public static int encodingOf(MemorySegment bytes, long offset, long length) {
        if (length > EMBEDDED_BYTES_MAX) {
            return Encoding.RAW.code;
        }
        return IntegerText.is(bytes, offset, length) ? Encoding.INT.code : Encoding.EMBSTR.code;
    }

    /**
     * Stores an argument as a string under a key. Any old value of the key is replaced.
     *
     * @param previous the result of the look-up of the key
     * @param expiryMs unix time, or -1 for none
     */
    public final long putArgument(int keyArg, long previous, int valueArg, long expiryMs) {
        MemorySegment bytes = request().bytes();
        int offset = request().offset(valueArg);
        int length = request().length(valueArg);
        int formerType = formerType(store(), previous);
        long record = putString(keyArg, previous, bytes, offset, length, encodingOf(bytes, offset, length), expiryMs);
        replaced(store(), formerType, record);
        return record;
    }

    /** As {@link #putArgument} for the text of an integer. */
    public final long putInteger(int keyArg, long previous, long value, long expiryMs) {
        int length = IntegerText.write(value, scratch);
        return putString(keyArg, previous, scratch, 0, length, Encoding.INT.code, expiryMs);
    }

    /** As {@link #putArgument}, for bytes that may lie outside the request. */
    public final long putString(
            int keyArg, long previous, MemorySegment bytes, long offset, long length, int encoding, long expiryMs) {
        return put(store(), keyArg, previous, bytes, offset, length, Encoding.of(encoding).kind(ValueType.STRING), expiryMs);
    }

    /**
     * Stores a value of any type under a key. Any old value of the key is replaced.
     *
     * @param keys a store of this call's slot
     * @param previous the result of the look-up of the key in this store
     * @param kind type and encoding, from {@link Encoding#kind}
     * @param expiryMs unix time, or -1 for none
     */
    public final long put(
            SlotStore keys, int keyArg, long previous, MemorySegment bytes, long offset, long length, int kind, long expiryMs) {
        long hash = hash(keyArg);
        if (previous != SlotStore.NONE) {
            return keys.overwrite(previous, hash, bytes, offset, length, kind, expiryMs);
        }
        // An expired key may still have a record.
        long record = keys.put(
                request().bytes(), request().offset(keyArg), request().length(keyArg), hash, bytes, offset, length, kind, expiryMs);
        keys.accessClock(record, newClock(keys, record));
        return record;
    }

    /** Stores an empty listpack under a key that does not exist. The caller must add an element at once. */
    public final long putEmptyListpack(int keyArg, ValueType type) {
        Listpack.writeEmpty(scratch, 0);
        return put(store(), keyArg, SlotStore.NONE, scratch, 0, Listpack.EMPTY_BYTES, Encoding.LISTPACK.kind(type), NO_EXPIRY);
    }

    /** Reports that elements of the first key were removed, and deletes the key if it is empty. */
    public final void removed(long record, boolean empty, String event) {
        if (empty) {
            store().remove(record, hash(1));
        }
        alsoChanged(store(), 1, event);
        if (empty) {
            alsoChanged(store(), 1, "del");
        }
    }

    /** Deletes a key whose last element was removed. */
    public final void removeEmpty(int keyArg, long record) {
        store().remove(record, hash(keyArg));
        alsoChanged(store(), keyArg, "del");
    }

    /** Deletes the first key, and replicates its removal in place of this call. */
    public final void deleteFirstKey(long record, boolean lazily) {
        store().remove(record, hash(1));
        changed(1, "del");
        if (recording()) {
            rewriteAsDeletion(lazily);
        }
    }

    /**
     * Stores the value of a record under a key. Any old value of the key is replaced. The caller must then remove the old record:
     * a large value is not copied, but moved from the old record to the new one.
     *
     * @param from a store of this call's slot, or the workbench
     */
    public final long move(SlotStore from, long source, SlotStore keys, int keyArg, long expiryMs) {
        return take(from, source, keys, keyArg, expiryMs, Transfer.MOVE);
    }

    /** As {@link #move}, for a key of this call's store, which is removed. A long string is not copied either. */
    public final long rename(int sourceArg, long source, SlotStore keys, int keyArg) {
        SlotStore from = store();
        from.keepWithoutValue(source);
        if (keys.canAdopt(from, source, request().length(keyArg))) {
            long empty = take(from, source, keys, keyArg, from.expiry(source), Transfer.NO_BYTES);
            return keys.adopt(empty, hash(keyArg), from, source, hash(sourceArg));
        }
        long record = move(from, source, keys, keyArg, from.expiry(source));
        from.remove(source, hash(sourceArg));
        return record;
    }

    /** How a key gets the value of another record. */
    private enum Transfer { MOVE, COPY_OF_TREE, NO_BYTES }

    /**
     * Stores the result of a command, which lies in the workbench, under a key. Any old value of the key is replaced. If the result is
     * empty, removes the key. Replies the size.
     *
     * @param previous the result of the look-up of the key
     */
    public final void storeResult(int keyArg, long previous, long result, long size, String event) {
        if (size > 0) {
            int formerType = formerType(store(), previous);
            replaced(store(), formerType, move(workbench(), result, store(), keyArg, NO_EXPIRY));
            changed(keyArg, event);
        } else if (previous != SlotStore.NONE) {
            store().remove(previous, hash(keyArg));
            changed(keyArg, "del");
        }
        reply().integer(size);
    }

    /** As {@link #move}, but the record keeps its value. */
    public final long copy(SlotStore from, long source, SlotStore keys, int keyArg, long expiryMs) {
        return take(from, source, keys, keyArg, expiryMs, from.isLarge(source) ? Transfer.COPY_OF_TREE : Transfer.MOVE);
    }

    /**
     * Stores the value of a record under a key, together with its limit and its protection from eviction. The result of a command in the
     * workbench has neither, and the key keeps its own. If there is no memory, nothing changes.
     */
    private long take(SlotStore from, long source, SlotStore keys, int keyArg, long expiryMs, Transfer transfer) {
        boolean ofKey = workbench == null || from != workbench();
        if (ofKey) {
            keys.notes().reserve(hash(keyArg), from, source);
        }
        long record;
        try {
            int offset = request().offset(keyArg);
            int length = request().length(keyArg);
            record = switch (transfer) {
                case MOVE -> keys.move(from, source, request().bytes(), offset, length, hash(keyArg), expiryMs);
                case COPY_OF_TREE -> attach(keys, keyArg, trees().copy(from.head(source), keys), from.kind(source), expiryMs);
                case NO_BYTES -> keys.put(request().bytes(), offset, length, hash(keyArg), request().bytes(), 0, 0,
                        from.kind(source), expiryMs);
            };
        } catch (MemoryExhaustedException full) {
            if (ofKey) {
                keys.notes().release(hash(keyArg));
            }
            throw full;
        }
        keys.accessClock(record, newClock(keys, record));
        if (ofKey) {
            keys.notes().take(record, from, source);
        }
        return record;
    }

    /**
     * Stores a tree under a key. Any old value of the key is replaced. If there is no memory, the tree is freed.
     *
     * @param keys a store of this call's slot, for which the tree was made
     * @param head the head of the tree
     * @param kind type and encoding, from {@link Encoding#kind}
     */
    public final long attach(SlotStore keys, int keyArg, long head, int kind, long expiryMs) {
        long record = keys.putTree(
                request().bytes(), request().offset(keyArg), request().length(keyArg), hash(keyArg), head, kind, expiryMs);
        keys.accessClock(record, newClock(keys, record));
        return record;
    }

    /** The trees through which this call accesses large values. */
    public final Trees trees() {
        if (trees == null) {
            trees = keyspace().newTrees();
        }
        return trees;
    }

    /**
     * A store that clients cannot see. Commands build results there before they store them under a key. A command must remove
     * everything that it puts there before it ends.
     */
    public final SlotStore workbench() {
        if (workbench == null) {
            workbench = keyspace().shadow();
        }
        return workbench.workbench(slot());
    }

    /**
     * Native memory of at least {@code bytes} bytes, for values that are passed to the store. The next call returns the same
     * memory.
     */
    public final MemorySegment scratch(int bytes) {
        if (scratch.byteSize() < bytes) {
            scratch = Arena.ofAuto().allocate(bytes);
        }
        return scratch;
    }

    /** Copies bytes to the start of the {@link #scratch(int)} memory, and returns this memory. */
    public final MemorySegment scratchCopy(byte[] bytes) {
        MemorySegment copy = scratch(bytes.length);
        MemorySegment.copy(bytes, 0, copy, ValueLayout.JAVA_BYTE, 0, bytes.length);
        return copy;
    }

    /** An empty string that the body may fill. The next call with the same number returns the same string. */
    public final NativeBytes buffer(int number) {
        NativeBytes buffer = buffers[number];
        if (buffer == null) {
            buffer = NativeBytes.lasting();
            buffers[number] = buffer;
        }
        buffer.clear();
        return buffer;
    }

    /** Frees the memory of long {@link #buffer buffers}. */
    public final void clearBuffers() {
        for (NativeBytes buffer : buffers) {
            if (buffer != null) {
                buffer.clear();
            }
        }
    }

    // ---- pops ----

    /** Whether a pop of this call gets a {@link Delivery delivery record}. If so, the call is {@link #recording}. */
    protected boolean recordsPops() {
        return false;
    }

    /** Whether the replicas may get delivery records. */
    protected boolean logsDeliveries() {
        return false;
    }

    /** Takes the record of a pop whose elements are in the reply. */
    protected void delivers(Delivery record) {
        // Subclasses override this if they record pops.
    }

    // ---- waiting ----

    /**
     * Blocks the client until a key has data. The body must not have written a reply, and must return at once. Returns false if
     * the client must not block, for example in EXEC. In this case the body replies as it does after a timeout.
     */
    public boolean await(KeyWait wait) {
        return false;
    }

    /** Blocks the client until a key has data. If it must not block, it gets a null array at once. */
    public final void awaitOrReply(KeyWait wait) {
        if (!await(wait)) {
            reply().nullArray();
        }
    }

    /**
     * Ends a step of a long command, so that other clients are served before the next step. The body must not have written a reply.
     * It then runs again with the same request, and finds the given object in {@link #progress}. This method does not return in this case.
     * It returns at once if the command has to end in one step, for example in EXEC.
     */
    public void pause(Progress progress) {}

    /**
     * Ends a step of a command that has removed many expired members and would now remove further ones. Other clients are served, and then
     * the command begins again. This method does not return in this case. It returns at once if the command has to end in one step, or has
     * already changed anything else.
     */
    public void beginAgain() {}

    /** Whether the body runs only to measure its memory. No client gets the reply, so the body must keep nothing for a later request. */
    public boolean isDryRun() {
        return false;
    }

    /** A time for measuring how long something takes. Without a clock, it is that of {@link #nowMs}. */
    public long nanos() {
        return nowMs() * 1_000_000;
    }

    /** How far the earlier steps of this command have come; null if there were none. Asked once for each step. */
    public @Nullable Progress progress() {
        return null;
    }

    /**
     * Whether the request concerns a search index over all slots of a cluster. Then the client gets its reply from there, and the body
     * returns at once.
     */
    public boolean isForCluster() {
        return false;
    }

    /** Whether a script has sent the request. */
    public boolean isOfScript() {
        return false;
    }

    /** Whether the caller has permission to run the request and to read every key. The patterns of SORT need this. */
    public boolean mayReadAllKeys() {
        return true;
    }

    // ---- for commands whose reach is FILTERED ----

    /** The keys that the caller may read in the selected database. A reply must not contain any other name. */
    @Override
    public NameFilter readableKeys() {
        return NameFilter.ALL;
    }

    @Override
    public NameFilter queryableKeys() {
        return NameFilter.ALL;
    }

    /** The keys that the caller may change with this request. Other named objects belong to the caller if their names match. */
    @Override
    public NameFilter writableKeys() {
        return NameFilter.ALL;
    }

    /** The keys that statistics count: the readable ones, or all for a user without any key pattern, such as a monitoring agent. */
    public NameFilter countedKeys() {
        return NameFilter.ALL;
    }

    /** The channels that the caller may use. */
    public NameFilter usableChannels() {
        return NameFilter.ALL;
    }

    /** Whether the caller could run this request if its reach were {@link Reach#SHARED}. */
    public boolean mayChangeShared() {
        return true;
    }

    /** Records in ACL LOG that the caller has no permission for a key, and returns the error to throw. */
    public final CommandException denied(String key) {
        return denied(key, "a key");
    }

    @Override
    public CommandException denied(String name, String kind) {
        return KeyRights.refusal(kind);
    }
}
