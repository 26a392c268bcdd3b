package io.granary.slots.roster;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Any bytes with their keyed hash, which {@link TableMemory#name} computes before the caller takes a lock. */
public final class Name {

    /** A heap segment would do the same, but would make the JIT compile its slow case into the hot path of keys. */
    private static final VarHandle WORD = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final byte[] bytes;
    private final int hash;

    Name(byte[] bytes, int hash) {
        this.bytes = bytes;
        this.hash = hash;
    }

    /** The eight bytes at an index, padded with zeros after the end. */
    static long word(byte[] bytes, int at) {
        if (at + Long.BYTES <= bytes.length) {
            return (long) WORD.get(bytes, at);
        }
        if (bytes.length > Long.BYTES) {
            return (long) WORD.get(bytes, bytes.length - Long.BYTES) >>> (Byte.SIZE * (at + Long.BYTES - bytes.length));
        }
        long word = 0;
        for (int i = bytes.length - 1; i >= at; i--) {
            word = (word << Byte.SIZE) | Byte.toUnsignedLong(bytes[i]);
        }
        return word;
    }

    public byte[] bytes() {
        return bytes;
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Name name && hash == name.hash && Arrays.equals(bytes, name.bytes);
    }
}
