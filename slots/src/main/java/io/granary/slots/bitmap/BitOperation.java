package io.granary.slots.bitmap;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/** The operations of BITOP. Shorter strings count as if zeros followed them up to the length of the longest one. */
enum BitOperation {
    AND,
    OR,
    XOR,
    NOT,
    /** The bits that are set in the first string and in no other. */
    DIFF,
    /** The bits that are set in another string, but not in the first. */
    DIFF1,
    /** The bits that are set in the first string and in at least one other. */
    ANDOR,
    /** The bits that are set in exactly one string. */
    ONE;

    /** Whether Redis has the operation since version 8.2, so that replicas with an older version do not know it. */
    boolean isOfRedis8() {
        return compareTo(NOT) > 0;
    }

    /** Whether the operation treats the first string differently from the others. */
    boolean comparesFirst() {
        return this == DIFF || this == DIFF1 || this == ANDOR;
    }

    /** The sources of an operation. */
    interface Sources {

        int count();

        /** The bits of a source. They are valid until the next call. */
        BitString get(int index);
    }

    /** Writes the result. It is at least as long as the longest source, and must not overlap any source. */
    void compute(Sources sources, BitString result) {
        switch (this) {
            case NOT -> {
                copy(sources.get(0), result);
                invert(result);
            }
            case DIFF -> {
                copy(sources.get(0), result);
                combineRest(Step.AND_NOT, sources, 1, result);
            }
            case DIFF1, ANDOR -> {
                copy(sources.get(1), result);
                combineRest(Step.OR, sources, 2, result);
                combine(this == ANDOR ? Step.AND : Step.AND_NOT, sources.get(0), result);
            }
            case ONE -> findSingles(sources, result);
            default -> {
                copy(sources.get(0), result);
                combineRest(this == AND ? Step.AND : this == OR ? Step.OR : Step.XOR, sources, 1, result);
            }
        }
    }

    /** How the next string is combined with the result so far. */
    private enum Step { AND, OR, XOR, AND_NOT }

    private static void copy(BitString source, BitString result) {
        Segments.copy(source.memory(), source.offset(), result.memory(), result.offset(), source.length());
        clearFrom(source.length(), result);
    }

    private static void clearFrom(long length, BitString result) {
        result.memory().asSlice(result.offset() + length, result.length() - length).fill((byte) 0);
    }

    private static void invert(BitString result) {
        MemorySegment memory = result.memory();
        long end = result.offset() + result.length();
        long at = result.offset();
        for (; at <= end - Long.BYTES; at += Long.BYTES) {
            setLong(memory, at, ~getLong(memory, at));
        }
        for (; at < end; at++) {
            setByte(memory, at, (byte) ~getByte(memory, at));
        }
    }

    private static void combineRest(Step step, Sources sources, int from, BitString result) {
        for (int i = from; i < sources.count(); i++) {
            combine(step, sources.get(i), result);
        }
    }

    private static void combine(Step step, BitString source, BitString result) {
        MemorySegment from = source.memory();
        MemorySegment to = result.memory();
        long words = source.length() & -Long.BYTES;
        long in = source.offset();
        long out = result.offset();
        // a loop for each step, so that the compiler can use vectors
        switch (step) {
            case AND -> {
                for (long i = 0; i < words; i += Long.BYTES) {
                    setLong(to, out + i, getLong(to, out + i) & getLong(from, in + i));
                }
                clearFrom(source.length(), result);
            }
            case OR -> {
                for (long i = 0; i < words; i += Long.BYTES) {
                    setLong(to, out + i, getLong(to, out + i) | getLong(from, in + i));
                }
            }
            case XOR -> {
                for (long i = 0; i < words; i += Long.BYTES) {
                    setLong(to, out + i, getLong(to, out + i) ^ getLong(from, in + i));
                }
            }
            case AND_NOT -> {
                for (long i = 0; i < words; i += Long.BYTES) {
                    setLong(to, out + i, getLong(to, out + i) & ~getLong(from, in + i));
                }
            }
        }
        for (long i = words; i < source.length(); i++) {
            setByte(to, out + i, (byte) combined(step, getByte(to, out + i), getByte(from, in + i)));
        }
    }

    private static int combined(Step step, int one, int other) {
        return switch (step) {
            case AND -> one & other;
            case OR -> one | other;
            case XOR -> one ^ other;
            case AND_NOT -> one & ~other;
        };
    }

    /** Finds the bits of one chunk after the other, because it has to remember which bits several sources have. */
    private static void findSingles(Sources sources, BitString result) {
        long[] some = new long[Container.BITS / Long.SIZE];
        long[] several = new long[some.length];
        for (long start = 0; start < result.length(); start += Container.BYTES) {
            int bits = (int) Math.min(Container.BYTES, result.length() - start) * Byte.SIZE;
            Arrays.fill(some, 0);
            Arrays.fill(several, 0);
            for (int i = 0; i < sources.count(); i++) {
                BitString source = sources.get(i);
                for (int bit = 0; bit < bits; bit += Long.SIZE) {
                    long word = source.word(start * Byte.SIZE + bit);
                    several[bit / Long.SIZE] |= some[bit / Long.SIZE] & word;
                    some[bit / Long.SIZE] |= word;
                }
            }
            for (int bit = 0; bit < bits; bit += Long.SIZE) {
                int width = Math.min(Long.SIZE, bits - bit);
                result.writeBytes(start + bit / Byte.SIZE, width / Byte.SIZE, some[bit / Long.SIZE] & ~several[bit / Long.SIZE]);
            }
        }
    }
}
