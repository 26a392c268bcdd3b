package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setShort;

import io.granary.resp.Segments;
import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * The format of a leaf with the fields of a hash, or with members. The entries have no order. Each entry has one of three forms:
 *
 * <pre>
 * {@link #FIELD}       expires 1 bit, tag 7 bits | length of the field 1 | length of the value 1 | expiry 6 | field | value
 * {@link #MEMBER}      expires 1 bit, tag 7 bits | length 1 | expiry 6 | member
 * {@link #REFERENCE}   tag | reference 5 to the cell of a member
 *
 * cell of a long field, value or member:   flags 1 | - 3 | length 4 | position 4 | bytes
 * </pre>
 *
 * <p>A field or member without an expiry has no room for one. The tag consists of some bits of the hash. Bytes that are too long for a leaf
 * lie in a cell of their own. The length in the entry is then 255, and a reference replaces the bytes. The position in
 * such a cell is the position of the field.
 */
final class FieldLayout {
    // The forms of entries. The value of each constant is the number of bytes in the entry's header.
    static final int REFERENCE = 1;
    static final int MEMBER = 2;
    static final int FIELD = 3;

    /** The most bytes of a leaf. A larger leaf is split, unless it has only one entry. */
    static final int LEAF_BYTES_MAX = 512;

    /** The header of an entry is read as four bytes. So a read may include two bytes after the used part of a leaf. */
    static final int LEAF_SLACK_BYTES = 2;

    static final int CELL_HEADER_BYTES = 12;
    static final int EXPIRES = 1;

    private static final int CELL_LENGTH = 4;
    private static final int CELL_POSITION = 8;
    private static final int EXPIRY_BYTES = 6;
    private static final int IN_CELL = 255;
    private static final int TAG_MASK = 0xFE;
    private static final int SOUGHT_MASK = 0xFFFE;
    private static final long EACH_BYTE = 0x0101010101010101L;

    private FieldLayout() {}

    // -- entries

    /** The header of an entry as one number: expiry flag, tag, length of the field, and length of the value or 0. */
    static int header(MemorySegment memory, long entry, int form) {
        int word = getInt(memory, entry);
        return form == FIELD ? word & 0xFFFFFF : form == MEMBER ? word & 0xFFFF : (word & 0xFF) | IN_CELL << 8;
    }

    static int header(long hash, int fieldLength, int valueLength, boolean expires) {
        return ((int) hash & TAG_MASK) | stored(fieldLength) << 8 | stored(valueLength) << 16 | (expires ? EXPIRES : 0);
    }

    private static int stored(int length) {
        return Math.min(length, IN_CELL);
    }

    /** The part of a header that is the same for all entries whose fields have the same tag and length. */
    static int sought(int header) {
        return header & SOUGHT_MASK;
    }

    static boolean isInCell(int length) {
        return length >= IN_CELL;
    }

    static int fieldLength(int header) {
        return header >>> 8 & 0xFF;
    }

    static int valueLength(int header) {
        return header >>> 16;
    }

    /** The number of bytes that a field or value with this length in its header takes in a leaf. */
    static int bytes(int length) {
        return length == IN_CELL ? Reference.BYTES : length;
    }

    /** The number of bytes that an entry takes in a leaf. */
    static int entryBytes(int header, int form) {
        return fieldStart(header, form) + bytes(fieldLength(header)) + bytes(valueLength(header));
    }

    /** Where the field begins, counted from the beginning of the entry. */
    static int fieldStart(int header, int form) {
        return form + (header & EXPIRES) * EXPIRY_BYTES;
    }

    static void writeHeader(MemorySegment memory, long entry, int header, int form) {
        setShort(memory, entry, (short) header);
        if (form == FIELD) {
            setByte(memory, entry + MEMBER, (byte) (header >>> 16));
        }
    }

    /** The expiry as unix time in milliseconds. The entry must have an expiry. */
    static long expiryMs(MemorySegment memory, long entry, int form) {
        long start = entry + form;
        return (getInt(memory, start) & 0xFFFFFFFFL) | (getShort(memory, start + 4) & 0xFFFFL) << 32;
    }

    static void expiryMs(MemorySegment memory, long entry, int form, long expiryMs) {
        long start = entry + form;
        setInt(memory, start, (int) expiryMs);
        setShort(memory, start + 4, (short) (expiryMs >>> 32));
    }

    /**
     * False if no place of a leaf has the tag of a member, and its last byte at the right distance. Tests eight places at once. The member
     * must be neither empty nor in a cell, and must have no expiry.
     */
    static boolean mayHaveMember(MemorySegment memory, long leaf, int header, byte last) {
        long tags = (header & TAG_MASK) * EACH_BYTE;
        long lasts = (last & 0xFF) * EACH_BYTE;
        int distance = MEMBER + fieldLength(header) - 1;
        long end = leaf + BlockTree.used(memory, leaf);
        if (end > memory.byteSize() - Long.BYTES) {
            return true;
        }
        for (long at = leaf + BlockTree.LEAF_HEADER_BYTES; at < end - distance; at += Long.BYTES) {
            long differences = (Segments.getLong(memory, at) ^ tags) | (Segments.getLong(memory, at + distance) ^ lasts);
            if (((differences - EACH_BYTE) & ~differences & (EACH_BYTE << 7)) != 0) {
                return true;
            }
        }
        return false;
    }

    // -- cells of long fields and values

    static int cellLength(MemorySegment memory, long cell) {
        return getInt(memory, cell + CELL_LENGTH);
    }

    static int cellPosition(MemorySegment memory, long cell) {
        return getInt(memory, cell + CELL_POSITION);
    }

    static void writeCell(MemorySegment memory, long cell, int position, MemorySegment bytes, long offset, int length) {
        setInt(memory, cell + CELL_LENGTH, length);
        setInt(memory, cell + CELL_POSITION, position);
        Segments.copy(bytes, offset, memory, cell + CELL_HEADER_BYTES, length);
    }

    static void addMemberReferences(CellList places, MemorySegment memory, long leaf) {
        addReferences(places, memory, leaf, MEMBER);
    }

    static void addFieldReferences(CellList places, MemorySegment memory, long leaf) {
        addReferences(places, memory, leaf, FIELD);
    }

    private static void addReferences(CellList places, MemorySegment memory, long leaf, int form) {
        long end = leaf + BlockTree.used(memory, leaf);
        long entry = leaf + BlockTree.LEAF_HEADER_BYTES;
        while (entry < end) {
            int header = header(memory, entry, form);
            long field = entry + fieldStart(header, form);
            if (fieldLength(header) == IN_CELL) {
                places.add(field);
            }
            if (valueLength(header) == IN_CELL) {
                places.add(field + bytes(fieldLength(header)));
            }
            entry += entryBytes(header, form);
        }
    }
}
