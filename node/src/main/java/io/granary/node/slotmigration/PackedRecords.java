package io.granary.node.slotmigration;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import java.lang.foreign.MemorySegment;

/**
 * The records of a slot as the source of a move packs them, one behind the other, for {@code CLUSTER SYNCSLOTS RECORDS slot
 * unit records}. The target puts them where they belong without running a command for each. If the records belong to a database of
 * the standalone server, the number of this database comes before them: {@code CLUSTER SYNCSLOTS RECORDS slot unit database
 * records}.
 *
 * <pre>
 * part 1 | key length 4 | value length 4 | expiry 8 | last use 4 | key | value
 *
 * part      0 a string or its beginning, 1 what is to be appended to it; else a value of another type, its type in the lower
 *           four bits, its encoding in the upper ones; 14 and 15 are sets and sorted sets whose members expire
 * expiry    unix time in milliseconds, -1 for none; the beginning tells it
 * last use  a number of the unit ({@link LastUse}), -1 where there is nothing to tell; the beginning tells it
 * </pre>
 *
 * A further piece of a string has its position in place of the expiry, and the length of the whole string in place of the last use. So the
 * target can allocate the string in a few steps. Numbers are little-endian.
 */
final class PackedRecords {

    static final int HEAD_BYTES = 21;

    private static final int ENCODING_SHIFT = 4;
    private static final int TYPE_MASK = 0xF;

    static final byte BEGINNING = 0;
    static final byte CONTINUED = 1;

    static final int PART = 0;
    static final int KEY_LENGTH = 1;
    static final int VALUE_LENGTH = 5;
    static final int EXPIRY = 9;
    static final int LAST_USE = 17;
    static final int PIECE_POSITION = EXPIRY;
    static final int STRING_LENGTH = LAST_USE;

    /**
     * The encodings of sets and sorted sets whose members have expiries. Versions without such sets refuse these numbers. They would
     * accept those of the records, and take the expiries for members or scores.
     */
    private static final int EXPIRING = 14;

    private static final int LARGE_EXPIRING = 15;

    private PackedRecords() {}

    /** The part for a value that is not a string, from type and encoding of its record. */
    static byte part(int kind) {
        Encoding encoding = Encoding.ofKind(kind);
        int type = kind & TYPE_MASK;
        if (!isSet(type) || !encoding.hasExpiries()) {
            return (byte) kind;
        }
        int number = encoding == encoding.hashtable() ? LARGE_EXPIRING : EXPIRING;
        return (byte) (type | number << ENCODING_SHIFT);
    }

    private static boolean isSet(int type) {
        return type == ValueType.SET.code || type == ValueType.SORTED_SET.code;
    }

    /** Type and encoding of the record for a part. They may be invalid. */
    static int kind(byte part) {
        int kind = part & 0xFF;
        int number = kind >>> ENCODING_SHIFT;
        if (!isSet(kind & TYPE_MASK) || number < EXPIRING) {
            return kind;
        }
        return (number == EXPIRING ? Encoding.LISTPACK_EXPIRING : Encoding.HASHTABLE_EXPIRING).kind(ValueType.ofKind(kind));
    }

    /** Writes everything before the key. */
    static void head(
            MemorySegment into, long at, byte part, int keyLength, int valueLength, long expiryMs, int lastUse) {
        into.set(BYTE, at + PART, part);
        into.set(INT, at + KEY_LENGTH, keyLength);
        into.set(INT, at + VALUE_LENGTH, valueLength);
        into.set(LONG, at + EXPIRY, expiryMs);
        into.set(INT, at + LAST_USE, lastUse);
    }
}
