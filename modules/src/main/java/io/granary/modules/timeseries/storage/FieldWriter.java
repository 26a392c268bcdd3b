package io.granary.modules.timeseries.storage;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Writes numbers and texts in a compact format, which {@link FieldReader} reads. Each character of a text is a byte. */
public final class FieldWriter {

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    /** Writes a number as LEB128. */
    public FieldWriter number(long number) {
        long rest = number;
        while ((rest & ~0x7FL) != 0) {
            bytes.write((int) rest | 0x80);
            rest >>>= 7;
        }
        bytes.write((int) rest);
        return this;
    }

    /** Writes the first words of an array, without their number. */
    public FieldWriter words(long[] words, int count) {
        ByteBuffer buffer = ByteBuffer.allocate(count * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        buffer.asLongBuffer().put(words, 0, count);
        bytes.writeBytes(buffer.array());
        return this;
    }

    public FieldWriter text(String text) {
        return bytes(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public FieldWriter bytes(byte[] content) {
        number(content.length);
        bytes.writeBytes(content);
        return this;
    }

    public byte[] toBytes() {
        return bytes.toByteArray();
    }

    /** The bytes, padded with zeros. */
    long[] toWords() {
        long[] words = new long[Math.ceilDiv(bytes.size(), Long.BYTES)];
        ByteBuffer.wrap(Arrays.copyOf(toBytes(), words.length * Long.BYTES)).order(ByteOrder.LITTLE_ENDIAN).asLongBuffer().get(words);
        return words;
    }
}
