package io.granary.persistence.rdb;

import io.granary.modules.json.document.DocumentBuilder;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * Reads JSON documents that Redis 8.8 and later have written as CBOR (RFC 8949). An array of numbers of one type may be a byte
 * string whose tag tells this type (RFC 8746).
 */
final class CborReader {

    // The major types, in the upper three bits of the first byte.
    private static final int UNSIGNED = 0;
    private static final int NEGATIVE = 1;
    private static final int BYTES = 2;
    private static final int TEXT = 3;
    private static final int ARRAY = 4;
    private static final int MAP = 5;
    private static final int TAG = 6;

    /** The lower bits of the first byte: up to this number they are the argument itself. */
    private static final int ARGUMENT_MAX = 23;

    private static final int ARGUMENT_OF_8_BYTES = 27;

    // Whole first bytes of simple values.
    private static final int FALSE = 0xF4;
    private static final int TRUE = 0xF5;
    private static final int NULL = 0xF6;
    private static final int HALF = 0xF9;
    private static final int FLOAT = 0xFA;
    private static final int DOUBLE = 0xFB;

    /** A tag that only Redis uses: numbers with the upper half of a float's bits. */
    private static final int BFLOAT_TAG = 0x10000;

    private final MemorySegment bytes;
    private final long end;
    private final DocumentBuilder document;
    private final RdbInput in;
    private long at;

    private CborReader(NativeBytes cbor, DocumentBuilder document, RdbInput in) {
        this.bytes = cbor.segment();
        this.end = cbor.length();
        this.document = document;
        this.in = in;
    }

    /** Adds the value in a string to a document. The input only tells where the string was in the RDB. */
    static void read(NativeBytes cbor, DocumentBuilder document, RdbInput in) throws IOException {
        CborReader reader = new CborReader(cbor, document, in);
        reader.value();
        if (reader.at != reader.end) {
            throw reader.damaged();
        }
    }

    private RdbException damaged() {
        return in.refusal("the CBOR of a JSON document is damaged at its byte " + at);
    }

    private long take(long count) throws IOException {
        if (count < 0 || count > end - at) {
            throw damaged();
        }
        long from = at;
        at += count;
        return from;
    }

    private int first() throws IOException {
        return bytes.get(Layouts.BYTE, take(1)) & 0xFF;
    }

    /** A number with the highest byte first. */
    private long bigEndian(int count) throws IOException {
        long from = take(count);
        long number = 0;
        for (int i = 0; i < count; i++) {
            number = number << Byte.SIZE | (bytes.get(Layouts.BYTE, from + i) & 0xFF);
        }
        return number;
    }

    private long argument(int first) throws IOException {
        int low = first & 0x1F;
        if (low > ARGUMENT_OF_8_BYTES) {
            throw damaged();
        }
        return low <= ARGUMENT_MAX ? low : bigEndian(1 << (low - ARGUMENT_MAX - 1));
    }

    private void value() throws IOException {
        int first = first();
        switch (first) {
            case NULL -> document.nothing();
            case FALSE, TRUE -> document.bool(first == TRUE);
            case HALF -> number(Float.float16ToFloat((short) bigEndian(Short.BYTES)));
            case FLOAT -> number(Float.intBitsToFloat((int) bigEndian(Integer.BYTES)));
            case DOUBLE -> number(Double.longBitsToDouble(bigEndian(Long.BYTES)));
            default -> value(first >>> 5, argument(first));
        }
    }

    private void value(int type, long argument) throws IOException {
        switch (type) {
            case UNSIGNED -> unsigned(argument);
            case NEGATIVE -> {
                if (argument < 0) {
                    throw damaged();
                }
                document.integer(-1 - argument);
            }
            case TEXT -> {
                long from = text(argument);
                document.string(bytes, from, (int) argument);
            }
            case ARRAY, MAP -> elements(type == MAP, argument);
            case TAG -> numbers(argument);
            default -> throw damaged();
        }
    }

    private void unsigned(long number) {
        if (number < 0) {
            document.unsigned(number);
        } else {
            document.integer(number);
        }
    }

    /** Adds a double. As in Redis, null takes the place of a number that JSON does not have. */
    private void number(double value) {
        if (Double.isFinite(value)) {
            document.number(value);
        } else {
            document.nothing();
        }
    }

    private long text(long length) throws IOException {
        long from = take(length);
        if (!DocumentBuilder.isText(bytes, from, length)) {
            throw damaged();
        }
        return from;
    }

    private void elements(boolean object, long count) throws IOException {
        begin(object);
        for (long left = count; left != 0; left--) {
            if (object) {
                int first = first();
                if (first >>> 5 != TEXT) {
                    throw damaged();
                }
                long length = argument(first);
                long from = text(length);
                document.name(bytes, from, (int) length);
            }
            value();
        }
        document.end();
    }

    private void begin(boolean object) throws IOException {
        if (!document.mayBegin()) {
            throw damaged();
        }
        if (object) {
            document.beginObject();
        } else {
            document.beginArray();
        }
    }

    /** An array of numbers that are all as long as the tag says. */
    private void numbers(long tag) throws IOException {
        int first = first();
        int size = switch ((int) tag) {
            case 64, 72 -> 1;
            case 69, 77, 84, BFLOAT_TAG -> Short.BYTES;
            case 70, 78, 85 -> Integer.BYTES;
            case 71, 79, 86 -> Long.BYTES;
            default -> throw damaged();
        };
        long length = first >>> 5 == BYTES ? argument(first) : -1;
        long from = take(length);
        if (length % size != 0 || tag != (int) tag) {
            throw damaged();
        }
        begin(false);
        for (long next = from; next < from + length; next += size) {
            number((int) tag, next);
        }
        document.end();
    }

    private void number(int tag, long from) {
        switch (tag) {
            case 64 -> document.integer(bytes.get(Layouts.BYTE, from) & 0xFF);
            case 72 -> document.integer(bytes.get(Layouts.BYTE, from));
            case 69 -> document.integer(bytes.get(Layouts.SHORT, from) & 0xFFFF);
            case 77 -> document.integer(bytes.get(Layouts.SHORT, from));
            case 84 -> number(Float.float16ToFloat(bytes.get(Layouts.SHORT, from)));
            case BFLOAT_TAG -> number(Float.intBitsToFloat(bytes.get(Layouts.SHORT, from) << Short.SIZE));
            case 70 -> document.integer(Integer.toUnsignedLong(bytes.get(Layouts.INT, from)));
            case 78 -> document.integer(bytes.get(Layouts.INT, from));
            case 85 -> number(Float.intBitsToFloat(bytes.get(Layouts.INT, from)));
            case 71 -> unsigned(bytes.get(Layouts.LONG, from));
            case 79 -> document.integer(bytes.get(Layouts.LONG, from));
            default -> number(Double.longBitsToDouble(bytes.get(Layouts.LONG, from)));
        }
    }
}
