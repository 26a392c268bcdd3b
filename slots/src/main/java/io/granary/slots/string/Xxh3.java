package io.granary.slots.string;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;

import java.lang.foreign.MemorySegment;
import java.util.HexFormat;

/**
 * The 64-bit hash XXH3 with seed 0, which DIGEST replies. Source: the specification of xxHash, section XXH3.
 *
 * <p>Each range of lengths has its own formula. Above 240 bytes, the input is read in stripes of 64 bytes: eight accumulators
 * take one word of a stripe each, and are scrambled after every block of 16 stripes.
 */
public final class Xxh3 {
    private static final long PRIME32_1 = 0x9E3779B1L;
    private static final long PRIME32_2 = 0x85EBCA77L;
    private static final long PRIME32_3 = 0xC2B2AE3DL;
    private static final long PRIME64_1 = 0x9E3779B185EBCA87L;
    private static final long PRIME64_2 = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME64_3 = 0x165667B19E3779F9L;
    private static final long PRIME64_4 = 0x85EBCA77C2B2AE63L;
    private static final long PRIME64_5 = 0x27D4EB2F165667C5L;
    private static final long PRIME_MX1 = 0x165667919E3779F9L;
    private static final long PRIME_MX2 = 0x9FB21C651E98DF25L;

    private static final MemorySegment SECRET = MemorySegment.ofArray(HexFormat.of().parseHex(
            "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221"
            + "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
            + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb"
            + "170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e"));

    private static final int SHORT_MAX = 16;
    private static final int MEDIUM_MAX = 128;
    private static final int LONG_MIN = 241;
    private static final int STRIPE_BYTES = 64;
    private static final int STRIPES_A_BLOCK = 16;
    private static final int SECRET_BYTES_A_STRIPE = 8;
    private static final int ACCUMULATORS = 8;
    /** The offsets in the secret for scrambling, for the last stripe and for merging. */
    private static final int SCRAMBLE_SECRET = 128;
    private static final int LAST_STRIPE_SECRET = 121;
    private static final int MERGE_SECRET = 11;

    private Xxh3() {}

    public static long hash(MemorySegment bytes, long offset, long length) {
        if (length <= SHORT_MAX) {
            return ofShort(bytes, offset, (int) length);
        }
        if (length <= MEDIUM_MAX) {
            return ofMedium(bytes, offset, length);
        }
        return length < LONG_MIN ? ofLonger(bytes, offset, length) : ofStripes(bytes, offset, length);
    }

    private static long secret(long at) {
        return getLong(SECRET, at);
    }

    /** The hash of up to 16 bytes. */
    private static long ofShort(MemorySegment bytes, long offset, int length) {
        if (length > 8) {
            long low = getLong(bytes, offset) ^ secret(24) ^ secret(32);
            long high = getLong(bytes, offset + length - 8) ^ secret(40) ^ secret(48);
            return avalanche(length + Long.reverseBytes(low) + high + foldedProduct(low, high));
        }
        if (length >= 4) {
            long first = getInt(bytes, offset);
            long last = Integer.toUnsignedLong(getInt(bytes, offset + length - 4));
            long hash = (last + (first << 32)) ^ secret(8) ^ secret(16);
            hash ^= Long.rotateLeft(hash, 49) ^ Long.rotateLeft(hash, 24);
            hash *= PRIME_MX2;
            hash = (hash ^ ((hash >>> 35) + length)) * PRIME_MX2;
            return hash ^ hash >>> 28;
        }
        if (length == 0) {
            return avalanche64(secret(56) ^ secret(64));
        }
        int first = getByte(bytes, offset) & 0xFF;
        int middle = getByte(bytes, offset + (length >> 1)) & 0xFF;
        int last = getByte(bytes, offset + length - 1) & 0xFF;
        int combined = first << 16 | middle << 24 | last | length << 8;
        return avalanche64(Integer.toUnsignedLong(combined ^ getInt(SECRET, 0) ^ getInt(SECRET, 4)));
    }

    /** The hash of 17 to 128 bytes, from pairs of words at both ends. */
    private static long ofMedium(MemorySegment bytes, long offset, long length) {
        long hash = length * PRIME64_1;
        for (long i = (length - 1) / 32; i >= 0; i--) {
            hash += mixed(bytes, offset + 16 * i, 32 * i);
            hash += mixed(bytes, offset + length - 16 * (i + 1), 32 * i + 16);
        }
        return avalanche(hash);
    }

    /** The hash of 129 to 240 bytes. */
    private static long ofLonger(MemorySegment bytes, long offset, long length) {
        long hash = length * PRIME64_1;
        for (long i = 0; i < 8; i++) {
            hash += mixed(bytes, offset + 16 * i, 16 * i);
        }
        hash = avalanche(hash);
        for (long i = 8; i < length / 16; i++) {
            hash += mixed(bytes, offset + 16 * i, 16 * (i - 8) + 3);
        }
        return avalanche(hash + mixed(bytes, offset + length - 16, 119));
    }

    private static long ofStripes(MemorySegment bytes, long offset, long length) {
        long[] sums = {PRIME32_3, PRIME64_1, PRIME64_2, PRIME64_3, PRIME64_4, PRIME32_2, PRIME64_5, PRIME32_1};
        long stripes = (length - 1) / STRIPE_BYTES;
        for (long i = 0; i < stripes; i++) {
            int inBlock = (int) (i % STRIPES_A_BLOCK);
            accumulate(sums, bytes, offset + i * STRIPE_BYTES, (long) inBlock * SECRET_BYTES_A_STRIPE);
            if (inBlock == STRIPES_A_BLOCK - 1) {
                scramble(sums);
            }
        }
        accumulate(sums, bytes, offset + length - STRIPE_BYTES, LAST_STRIPE_SECRET);
        long hash = length * PRIME64_1;
        for (int i = 0; i < ACCUMULATORS; i += 2) {
            long at = MERGE_SECRET + (long) i * Long.BYTES;
            hash += foldedProduct(sums[i] ^ secret(at), sums[i + 1] ^ secret(at + Long.BYTES));
        }
        return avalanche(hash);
    }

    private static void accumulate(long[] sums, MemorySegment bytes, long offset, long secretOffset) {
        for (int i = 0; i < ACCUMULATORS; i++) {
            long word = getLong(bytes, offset + (long) i * Long.BYTES);
            long keyed = word ^ secret(secretOffset + (long) i * Long.BYTES);
            sums[i ^ 1] += word;
            sums[i] += (keyed & 0xFFFF_FFFFL) * (keyed >>> 32);
        }
    }

    private static void scramble(long[] sums) {
        for (int i = 0; i < ACCUMULATORS; i++) {
            long sum = sums[i] ^ sums[i] >>> 47 ^ secret(SCRAMBLE_SECRET + (long) i * Long.BYTES);
            sums[i] = sum * PRIME32_1;
        }
    }

    private static long mixed(MemorySegment bytes, long offset, long secretOffset) {
        return foldedProduct(getLong(bytes, offset) ^ secret(secretOffset),
                getLong(bytes, offset + Long.BYTES) ^ secret(secretOffset + Long.BYTES));
    }

    /** The XOR of both halves of the 128-bit product. */
    private static long foldedProduct(long a, long b) {
        return (a * b) ^ Math.unsignedMultiplyHigh(a, b);
    }

    private static long avalanche(long value) {
        long hash = (value ^ value >>> 37) * PRIME_MX1;
        return hash ^ hash >>> 32;
    }

    private static long avalanche64(long value) {
        long hash = (value ^ value >>> 33) * PRIME64_2;
        hash = (hash ^ hash >>> 29) * PRIME64_3;
        return hash ^ hash >>> 32;
    }
}
