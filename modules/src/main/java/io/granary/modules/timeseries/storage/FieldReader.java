package io.granary.modules.timeseries.storage;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Reads what a {@link FieldWriter} has written. The methods throw {@link BufferUnderflowException} if the bytes are corrupt. */
public final class FieldReader {

    private final ByteBuffer bytes;

    public FieldReader(byte[] encoded) {
        bytes = ByteBuffer.wrap(encoded).order(ByteOrder.LITTLE_ENDIAN);
    }

    FieldReader(long[] words) {
        this(new byte[words.length * Long.BYTES]);
        bytes.asLongBuffer().put(words);
    }

    public long number() {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes.get();
            number |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return number;
            }
        }
    }

    /** Reads the number of the following items, each of which has at least one byte. */
    public int count() {
        long count = number();
        if (count < 0 || count > bytes.remaining()) {
            throw new BufferUnderflowException();
        }
        return (int) count;
    }

    public long[] words(int count) {
        long[] words = new long[count];
        Arrays.setAll(words, _ -> bytes.getLong());
        return words;
    }

    public byte[] bytes() {
        byte[] content = new byte[count()];
        bytes.get(content);
        return content;
    }

    public String text() {
        int length = count();
        bytes.position(bytes.position() + length);
        return new String(bytes.array(), bytes.position() - length, length, StandardCharsets.ISO_8859_1);
    }
}
