package io.granary.modules.sketch;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.command.ByteKind;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.TreeGrowth;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;

/**
 * The bytes of a sketch under a key, for one call that holds the slot's lock. A value of up to {@link PackedValue#BYTES_MAX} lies in the
 * record, a larger one in a {@link ByteTree}. So a change during a snapshot copies only the leaves that it touches.
 *
 * <p>These copies need memory. Each method that runs out of memory has changed nothing. A command that writes to several places calls
 * {@link #own} for all of them first.
 *
 * <p>All values of a call share one tree object. So a value must not be used after another one was opened.
 */
public final class SketchValue {

    /** The {@linkplain SlotCall#buffer buffer} for the header of the open value. */
    public static final int HEADER_BUFFER = 0;

    public static final CommandException BAD_DATA = new CommandException("ERR received bad data");

    private static final int BYTE_MASK = 0xFF;

    private final SlotCall call;
    private final SlotStore store;
    private final MemorySegment memory;
    private final ByteTree tree;
    private final int key;
    private final Header header;

    private long record;
    private boolean large;

    /** Whether a running snapshot has got the value as it was before this call. */
    private boolean kept;

    /** The bytes from {@code start} to {@code end} lie together, each at the address {@code base} plus its position. */
    private long start;
    private long end;
    private long base;

    /**
     * Opens the value of a record, and reads its header.
     *
     * @param key the argument with the key
     * @throws CommandException if the value is incomplete
     */
    public SketchValue(SlotCall call, int key, long record, Header header) {
        this.call = call;
        this.store = call.store();
        this.memory = store.memory();
        this.tree = call.trees().bytes();
        this.key = key;
        this.header = header;
        select(record);
        if (!header.read(this::read, length()).describes(length())) {
            throw BAD_DATA;
        }
    }

    private void select(long selected) {
        record = selected;
        large = store.isLarge(record);
        start = 0;
        if (large) {
            tree.open(store, store.head(record));
            end = 0;
        } else {
            end = store.valueLength(record);
            base = store.valueOffset(record);
        }
    }

    // -- keys

    /** Whether a look-up has found a value of this type. */
    public static boolean isIn(SlotCall call, long record, ValueType type) {
        return record != SlotStore.NONE && call.store().type(record) == type.code;
    }

    /** Returns a record that has this type. Otherwise throws the error for a missing key or for another type. */
    public static long require(SlotCall call, long record, ValueType type, CommandException missing) {
        if (!call.isPresent(record, type)) {
            throw missing;
        }
        return record;
    }

    /** Whether {@code maxmemory} and the limit of the process leave room for more bytes. */
    public static boolean hasRoom(SlotCall call, long added) {
        try {
            call.requireMemory(added);
        } catch (CommandException _) {
            // the caller may have added items already, and has its own reply for the rest
            return false;
        }
        return fitsMaxmemory(call, added);
    }

    /**
     * Whether {@code maxmemory} leaves room for more bytes. If keys are evicted, the bytes only have to fit below the limit: the next
     * command makes room. A change that the primary has made is never refused.
     */
    private static boolean fitsMaxmemory(SlotCall call, long added) {
        CallSettings settings = call.settings();
        if (settings.streamed() || !settings.memoryLimited()) {
            return true;
        }
        long used = settings.policy() == EvictionPolicy.NOEVICTION ? call.keyspace().usedMemory() : 0;
        return added <= settings.memoryBytesMax() - used;
    }

    /**
     * Stores a header with blocks of zeros under the first key, which does not exist. Returns the record.
     *
     * @param tooLarge the error if the header is not valid, or if there is no memory for the blocks
     */
    public static long create(SlotCall call, ValueType type, Header header, CommandException tooLarge) {
        if (!header.isValid() || !fitsMaxmemory(call, header.valueLength() - header.length())) {
            throw tooLarge;
        }
        call.requireMemory(header.valueLength());
        try {
            return put(call, 1, SlotStore.NONE, type, header);
        } catch (MemoryExhaustedException _) {
            throw tooLarge;
        }
    }

    /**
     * Stores a header, the bytes after it in its buffer, and zeros for the rest of the value. Returns the record.
     *
     * @param previous the record of the key, which has this type and keeps its expiry, or {@link SlotStore#NONE}
     */
    public static long put(SlotCall call, int key, long previous, ValueType type, Header header) {
        SlotStore store = call.store();
        int kind = Encoding.RAW.kind(type);
        NativeBytes bytes = header.bytes();
        long known = bytes.length();
        long length = header.valueLength();
        if (length <= PackedValue.BYTES_MAX) {
            bytes.resize(length).asSlice(known, length - known).fill((byte) 0);
            long expiryMs = previous == SlotStore.NONE ? SlotCall.NO_EXPIRY : store.expiry(previous);
            return call.put(store, key, previous, bytes.segment(), 0, length, kind, expiryMs);
        }
        ByteTree tree = call.trees().bytes();
        long head = TreeGrowth.create(tree, store, () -> {
            tree.append(bytes.segment(), 0, known);
            tree.appendZeros(length - known);
        });
        return previous == SlotStore.NONE
                ? call.attach(store, key, head, kind, SlotCall.NO_EXPIRY) : store.attach(previous, call.hash(key), head, Encoding.RAW.code);
    }

    // -- reading

    public long length() {
        return large ? tree.size() : end;
    }

    private long address(long position) {
        if (position < start || position >= end) {
            start = tree.find(position);
            end = start + tree.leafBytes();
            base = tree.leafAddress() - start;
        }
        return base + position;
    }

    /** A byte, from 0 to 255. */
    public int getByte(long position) {
        return memory.get(BYTE, address(position)) & BYTE_MASK;
    }

    public int getInt(long position) {
        long address = address(position);
        return position + Integer.BYTES <= end ? memory.get(INT, address) : (int) getAcrossLeaves(position, Integer.BYTES);
    }

    public long getLong(long position) {
        long address = address(position);
        return position + Long.BYTES <= end ? memory.get(LONG, address) : getAcrossLeaves(position, Long.BYTES);
    }

    private long getAcrossLeaves(long position, int length) {
        long number = 0;
        for (int i = 0; i < length; i++) {
            number |= (long) getByte(position + i) << (Byte.SIZE * i);
        }
        return number;
    }

    /** Copies a part of the value. */
    public void read(long position, MemorySegment into, long offset, long length) {
        for (long done = 0; done < length; ) {
            long address = address(position + done);
            long count = Math.min(length - done, end - position - done);
            Layouts.copy(memory, address, into, offset + done, count);
            done += count;
        }
    }

    /** Appends the blocks to the buffer of the header. */
    public void readBlocks() {
        read(header.length(), header.bytes().resize(length()), header.length(), length() - header.length());
    }

    // -- changes

    /** Prepares a change. Returns whether a snapshot still needs leaves of the value, so that writes have to copy them. */
    public boolean isShared() {
        if (!kept) {
            store.keep(record);
            select(record);
            kept = true;
        }
        return large && tree.head().isNoted();
    }

    /** Makes sure that later writes to these bytes, or their removal, need no memory. */
    public void own(long position, long length) {
        if (isShared()) {
            end = 0;
            tree.own(position, length);
        }
    }

    public void setByte(long position, int number) {
        own(position, 1);
        memory.set(BYTE, address(position), (byte) number);
    }

    public void setInt(long position, int number) {
        own(position, Integer.BYTES);
        long address = address(position);
        if (position + Integer.BYTES <= end) {
            memory.set(INT, address, number);
        } else {
            setAcrossLeaves(position, Integer.BYTES, number);
        }
    }

    public void setLong(long position, long number) {
        own(position, Long.BYTES);
        long address = address(position);
        if (position + Long.BYTES <= end) {
            memory.set(LONG, address, number);
        } else {
            setAcrossLeaves(position, Long.BYTES, number);
        }
    }

    private void setAcrossLeaves(long position, int length, long number) {
        for (int i = 0; i < length; i++) {
            memory.set(BYTE, address(position + i), (byte) (number >>> (Byte.SIZE * i)));
        }
    }

    /** Overwrites a part of the value. */
    public void write(long position, MemorySegment from, long offset, long length) {
        own(position, length);
        for (long done = 0; done < length; ) {
            long address = address(position + done);
            long count = Math.min(length - done, end - position - done);
            Layouts.copy(from, offset + done, memory, address, count);
            done += count;
        }
    }

    /** Stores the changes of the header. It has not changed its length. */
    public void writeHeader() {
        write(0, header.bytes().segment(), 0, header.length());
    }

    /** Replaces a part of the value with other bytes, which may be more or fewer. */
    public void replace(long position, long removed, MemorySegment from, long offset, long added) {
        if (removed == added) {
            write(position, from, offset, added);
        } else if (fitsRecord(added - removed)) {
            select(store.splice(record, call.hash(key), position, removed, added));
            write(position, from, offset, added);
        } else {
            treeToChange().replace(position, removed, from, offset, added);
        }
    }

    public void appendZeros(long length) {
        if (fitsRecord(length)) {
            select(store.splice(record, call.hash(key), end, 0, length));
            memory.asSlice(base + end - length, length).fill((byte) 0);
        } else {
            treeToChange().appendZeros(length);
        }
    }

    /** Removes the bytes from a position on. */
    public void truncate(long position) {
        replace(position, length() - position, memory, 0, 0);
    }

    private boolean fitsRecord(long more) {
        return !large && (more < 0 || end + more <= PackedValue.BYTES_MAX);
    }

    /** The tree for a change that may move leaves. A value in the record becomes a tree first. */
    private ByteTree treeToChange() {
        if (large) {
            tree.open(store, store.headToChange(record));
            end = 0;
        } else {
            select(store.attach(record, call.hash(key), ByteKind.newTree(tree, store, memory, base, end), Encoding.RAW.code));
        }
        return tree;
    }
}
