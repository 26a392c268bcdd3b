package io.granary.lua;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * An immutable string of bytes. Its hash determines its place in a table, and therefore the order of {@code pairs}. Conversions
 * from and to Java strings use ISO 8859-1, so that messages preserve every byte.
 */
public final class LuaString implements Comparable<LuaString> {

    /** The most bytes that {@link #toString} returns. */
    public static final int TEXT_BYTES_MAX = 1 << 20;

    private final byte[] bytes;

    /** The hash, or 0 if it has not been computed yet. */
    private int hash;

    private LuaString(byte[] bytes) {
        this.bytes = bytes;
    }

    /** A string with these bytes. The caller must not change the array afterwards. */
    public static LuaString of(byte[] bytes) {
        return new LuaString(bytes);
    }

    /** A string with a copy of some bytes. */
    public static LuaString copyOf(byte[] bytes, int from, int to) {
        return new LuaString(Arrays.copyOfRange(bytes, from, to));
    }

    public static LuaString of(String text) {
        return new LuaString(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public int length() {
        return bytes.length;
    }

    /** The byte at an index from 0, as a number from 0 to 255. */
    public int at(int index) {
        return bytes[index] & 0xff;
    }

    /** The bytes of the string. The caller must not change them. */
    public byte[] bytes() {
        return bytes;
    }

    /** The text up to the first zero byte, where it ends for C functions. */
    public String upToZero() {
        String all = toString();
        int zero = all.indexOf(0);
        return zero < 0 ? all : all.substring(0, zero);
    }

    public LuaString substring(int from, int to) {
        return from == 0 && to == bytes.length ? this : copyOf(bytes, from, to);
    }

    @Override
    public boolean equals(Object other) {
        return other == this || (other instanceof LuaString string && string.hashCode() == hashCode()
                && Arrays.equals(string.bytes, bytes));
    }

    /** The hash function of Redis's Lua. It uses all bytes and no seed. */
    @Override
    public int hashCode() {
        int known = hash;
        return known != 0 ? known : computeHash();
    }

    private int computeHash() {
        int result = bytes.length;
        for (int i = bytes.length - 1; i >= 0; i--) {
            result ^= (result << 5) + (result >>> 2) + (bytes[i] & 0xff);
        }
        hash = result;
        return result;
    }

    /**
     * The order of the operator {@code <}: by unsigned bytes. This is also the result of strcoll in the C locale, which Lua
     * calls for each piece between zero bytes.
     */
    @Override
    public int compareTo(LuaString other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    /** The text for a name or a message. It has only the beginning of a very long string, because no host is asked for its memory. */
    @Override
    public String toString() {
        return new String(bytes, 0, Math.min(bytes.length, TEXT_BYTES_MAX), StandardCharsets.ISO_8859_1);
    }
}
