package io.granary.modules.bloom;

import static io.granary.slots.memory.Layouts.BYTE;

import io.granary.slots.command.CallSettings;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;

/**
 * The Bloom filters of the first key. A value of up to {@link PackedValue#BYTES_MAX} lies in the record, a larger one in a {@link
 * ByteTree}. So a change during a snapshot copies the few leaves with the bits of the item. The caller holds the slot's lock.
 */
final class BloomValue {

    /** Type and encoding of the value. OBJECT ENCODING names it as Redis names the values of modules. */
    static final int KIND = Encoding.RAW.kind(ValueType.BLOOM);

    static final CommandException NOT_FOUND = new CommandException("ERR not found");
    static final CommandException BAD_DATA = new CommandException("ERR received bad data");

    private static final CommandException NO_MEMORY = new CommandException("ERR Insufficient memory to create filter");

    private static final int KEY = 1;
    private static final int HEADER_BUFFER = 0;
    private static final int VALUE_BUFFER = 1;

    private final SlotCall call;
    private final SlotStore store;
    private final MemorySegment memory;
    private final ByteTree tree;
    private final ChainHeader header;

    private long record;
    private boolean large;

    /** Whether a running snapshot has got the value as it was before this call. */
    private boolean kept;

    private BloomValue(SlotCall call, long record, ChainHeader header) {
        this.call = call;
        this.store = call.store();
        this.memory = store.memory();
        this.tree = call.trees().bytes();
        this.header = header;
        select(record);
    }

    private void select(long newRecord) {
        record = newRecord;
        large = store.isLarge(record);
        kept = false;
        if (large) {
            tree.open(store, store.head(record));
        }
    }

    // -- keys

    /** The filters in the record that a look-up has found. */
    static BloomValue of(SlotCall call, long record) {
        if (!call.isPresent(record, ValueType.BLOOM)) {
            throw NOT_FOUND;
        }
        ChainHeader header = new ChainHeader(call.buffer(HEADER_BUFFER));
        BloomValue value = new BloomValue(call, record, header);
        value.readHeader();
        return value;
    }

    static boolean isIn(SlotCall call, long record) {
        return record != SlotStore.NONE && call.store().type(record) == ValueType.BLOOM.code;
    }

    private void readHeader() {
        long length = large ? tree.size() : store.valueLength(record);
        header.read(this::read, length);
        // A slot migration that has ended in the middle of a value may leave a part of it.
        if (header.missing() != 0 || header.valueLength() != length) {
            throw BAD_DATA;
        }
    }

    /** A header for {@link #create}. It has no filters yet. */
    static ChainHeader newHeader(SlotCall call) {
        return new ChainHeader(call.buffer(HEADER_BUFFER));
    }

    /**
     * Stores a chain of empty filters under the key, which does not exist.
     *
     * @throws CommandException if there is no memory for it
     */
    static BloomValue create(SlotCall call, ChainHeader header) {
        long bits = header.valueLength() - header.length();
        if (!hasRoom(call, header, bits)) {
            throw NO_MEMORY;
        }
        NativeBytes beginning = call.buffer(VALUE_BUFFER);
        beginning.append(header.bytes().segment(), 0, header.length());
        try {
            return new BloomValue(call, put(call, SlotStore.NONE, beginning, bits, SlotCall.NO_EXPIRY), header);
        } catch (MemoryExhaustedException _) {
            throw NO_MEMORY;
        }
    }

    /**
     * Whether {@code maxmemory} leaves room for new filters. If keys are evicted, the filters only have to fit below the limit: the
     * next command makes room. A change that the primary has made is never refused.
     */
    private static boolean hasRoom(SlotCall call, ChainHeader header, long added) {
        CallSettings settings = call.settings();
        if (header.valueLength() > ChainHeader.BYTES_MAX) {
            return false;
        }
        if (settings.streamed() || !settings.memoryLimited()) {
            return true;
        }
        long used = settings.policy() == EvictionPolicy.NOEVICTION ? call.keyspace().usedMemory() : 0;
        return added <= settings.memoryBytesMax() - used;
    }

    /** Stores a value that consists of some bytes and then zeros. Returns the record. */
    private static long put(SlotCall call, long previous, NativeBytes beginning, long zeros, long expiryMs) {
        long length = beginning.length() + zeros;
        if (length <= PackedValue.BYTES_MAX) {
            long at = beginning.length();
            beginning.resize(length).asSlice(at, zeros).fill((byte) 0);
            return call.put(call.store(), KEY, previous, beginning.segment(), 0, length, KIND, expiryMs);
        }
        ByteTree tree = call.trees().bytes();
        long head = tree.create(call.store());
        try {
            tree.append(beginning.segment(), 0, beginning.length());
            tree.appendZeros(zeros);
        } catch (MemoryExhaustedException e) {
            call.store().discard(head);
            throw e;
        }
        return call.attach(call.store(), KEY, head, KIND, expiryMs);
    }

    // -- items

    ChainHeader header() {
        return header;
    }

    /** Whether one of the filters has all bits of an item. */
    boolean contains(ItemHash item) {
        long at = header.valueLength();
        // The newest filter has the most items.
        for (int filter = header.newest(); filter >= 0; filter--) {
            at -= header.filterLength(filter);
            if (contains(item, filter, at)) {
                return true;
            }
        }
        return false;
    }

    private boolean contains(ItemHash item, int filter, long bitsAt) {
        int hashes = header.hashes(filter);
        long bits = header.usedBits(filter);
        for (int i = 0; i < hashes; i++) {
            long bit = item.position(i, bits);
            long position = bitsAt + (bit >>> 3);
            long address = large ? tree.address(position) : store.valueOffset(record) + position;
            if ((memory.get(BYTE, address) & mask(bit)) == 0) {
                return false;
            }
        }
        return true;
    }

    /** Redis counts the bits of a byte from the lowest. */
    private static int mask(long bit) {
        return 1 << (bit & 7);
    }

    /** Whether the newest filter has as many items as it was made for. */
    boolean isFull() {
        return header.items(header.newest()) >= header.capacity(header.newest());
    }

    /** Adds an item to the newest filter. If there is no memory for copies that a snapshot needs, nothing changes. */
    void add(ItemHash item) {
        keep();
        int filter = header.newest();
        int hashes = header.hashes(filter);
        long bits = header.usedBits(filter);
        long bitsAt = header.valueLength() - header.filterLength(filter);
        if (large) {
            tree.own(0, header.length());
            for (int i = 0; i < hashes; i++) {
                tree.own(bitsAt + (item.position(i, bits) >>> 3), 1);
            }
        }
        for (int i = 0; i < hashes; i++) {
            long bit = item.position(i, bits);
            long position = bitsAt + (bit >>> 3);
            long address = large ? tree.addressToWrite(position) : store.valueOffset(record) + position;
            memory.set(BYTE, address, (byte) (memory.get(BYTE, address) | mask(bit)));
        }
        header.count();
        writeHeader(0, Long.BYTES);
        writeHeader(header.itemsAt(filter), Long.BYTES);
    }

    private void writeHeader(long at, long length) {
        write(at, header.bytes().segment(), at, length);
    }

    /** Adds a filter to the chain. Returns false if the chain cannot grow or if there is no memory. Then nothing changes. */
    boolean grow() {
        long oldHeader = header.length();
        long oldLength = header.valueLength();
        if (!header.grow()) {
            return false;
        }
        long added = header.filterLength(header.newest());
        try {
            if (hasRoom(call, header, added)) {
                extend(oldHeader, oldLength, added);
                return true;
            }
        } catch (MemoryExhaustedException _) {
            // as without room below maxmemory
        }
        header.shrink();
        return false;
    }

    private void extend(long oldHeader, long oldLength, long added) {
        keep();
        if (!large) {
            NativeBytes value = call.buffer(VALUE_BUFFER);
            value.append(header.bytes().segment(), 0, header.length());
            value.append(memory, store.valueOffset(record) + oldHeader, oldLength - oldHeader);
            select(put(call, record, value, added, store.expiry(record)));
            return;
        }
        tree.appendZeros(added);
        try {
            tree.replace(0, oldHeader, header.bytes().segment(), 0, header.length());
        } catch (MemoryExhaustedException e) {
            tree.remove(oldLength, added);
            throw e;
        }
    }

    // -- bytes

    /** Lets a running snapshot have the value before it changes. */
    private void keep() {
        if (!kept) {
            store.keep(record);
            if (large) {
                tree.open(store, store.head(record));
            }
            kept = true;
        }
    }

    /** Copies a part of the value. */
    void read(long position, MemorySegment into, long offset, long length) {
        if (large) {
            tree.read(position, into, offset, length);
        } else {
            MemorySegment.copy(memory, store.valueOffset(record) + position, into, offset, length);
        }
    }

    /** Overwrites a part of the value. If there is no memory for copies that a snapshot needs, nothing changes. */
    void write(long position, MemorySegment from, long offset, long length) {
        keep();
        if (large) {
            tree.write(position, from, offset, length);
        } else {
            MemorySegment.copy(from, offset, memory, store.valueOffset(record) + position, length);
        }
    }
}
