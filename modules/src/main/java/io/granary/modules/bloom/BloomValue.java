package io.granary.modules.bloom;

import io.granary.modules.sketch.Header;
import io.granary.modules.sketch.SketchValue;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;

/** The Bloom filters of the first key. The caller holds the slot's lock. */
final class BloomValue {

    private static final CommandException NOT_FOUND = new CommandException("ERR not found");
    private static final CommandException NO_MEMORY = new CommandException("ERR Insufficient memory to create filter");

    private final SlotCall call;
    private final ChainHeader header;
    private final SketchValue bytes;

    private BloomValue(SlotCall call, long record) {
        this.call = call;
        header = newHeader(call);
        bytes = new SketchValue(call, 1, record, header);
    }

    // -- keys

    /** The filters in the record that a look-up has found. */
    static BloomValue of(SlotCall call, long record) {
        return new BloomValue(call, SketchValue.require(call, record, ValueType.BLOOM, NOT_FOUND));
    }

    /** A header for {@link #create}. It has no filters yet. */
    static ChainHeader newHeader(SlotCall call) {
        return new ChainHeader(call.buffer(SketchValue.HEADER_BUFFER));
    }

    /**
     * Stores a chain of empty filters under the key, which does not exist.
     *
     * @throws CommandException if there is no memory for it
     */
    static BloomValue create(SlotCall call, ChainHeader header) {
        return new BloomValue(call, SketchValue.create(call, ValueType.BLOOM, header, NO_MEMORY));
    }

    ChainHeader header() {
        return header;
    }

    SketchValue bytes() {
        return bytes;
    }

    // -- items

    /** Whether one of the filters has all bits of an item. */
    boolean contains(ItemHash item) {
        long at = bytes.length();
        // The newest filter has the most items.
        for (int filter = header.newest(); filter >= 0; filter--) {
            at -= header.blockLength(filter);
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
            if ((bytes.getByte(bitsAt + (bit >>> 3)) & mask(bit)) == 0) {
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
        int filter = header.newest();
        int hashes = header.hashes(filter);
        long bits = header.usedBits(filter);
        long bitsAt = bytes.length() - header.blockLength(filter);
        if (bytes.isShared()) {
            bytes.own(0, header.length());
            for (int i = 0; i < hashes; i++) {
                bytes.own(bitsAt + (item.position(i, bits) >>> 3), 1);
            }
        }
        for (int i = 0; i < hashes; i++) {
            long bit = item.position(i, bits);
            long position = bitsAt + (bit >>> 3);
            bytes.setByte(position, bytes.getByte(position) | mask(bit));
        }
        header.count();
        bytes.writeHeader();
    }

    /** Adds a filter to the chain. Returns false if the chain cannot grow or if there is no memory. Then nothing changes. */
    boolean grow() {
        long oldHeader = header.length();
        long oldLength = bytes.length();
        if (!header.grow()) {
            return false;
        }
        long added = header.blockLength(header.newest());
        try {
            if (header.valueLength() <= Header.BYTES_MAX && SketchValue.hasRoom(call, added)) {
                bytes.appendZeros(added);
                bytes.replace(0, oldHeader, header.bytes().segment(), 0, header.length());
                return true;
            }
        } catch (MemoryExhaustedException _) {
            bytes.truncate(oldLength);
        }
        header.shrink();
        return false;
    }
}
