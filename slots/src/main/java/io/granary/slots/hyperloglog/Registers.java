package io.granary.slots.hyperloglog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Estimates the number of elements from the registers of a HyperLogLog. Source: Otmar Ertl, "New cardinality estimation
 * algorithms for HyperLogLog sketches", 2017; the order of the steps is that of Redis, so that the results are the same to the
 * last bit.
 */
final class Registers {

    /** The number of bits of an element's hash that select the register. */
    static final int INDEX_BITS = 14;
    static final int COUNT = 1 << INDEX_BITS;
    /** The number of the other bits of the hash. */
    static final int HASH_BITS = Long.SIZE - INDEX_BITS;
    /** The number of values of a register, which has six bits. */
    static final int VALUES = 64;
    /** Eight registers of an array as one number, the first one in the lowest byte. */
    static final VarHandle EIGHT = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private static final double ALPHA = 0.7213475204444817;

    private Registers() {}

    static long cardinality(byte[] registers) {
        int[] histogram = new int[VALUES];
        for (int first = 0; first < COUNT; first += Long.BYTES) {
            // Few elements leave most registers at 0, and each increment of one counter would wait for the last one.
            if ((long) EIGHT.get(registers, first) != 0) {
                for (int i = 0; i < Long.BYTES; i++) {
                    histogram[registers[first + i] & (VALUES - 1)]++;
                }
            }
        }
        histogram[0] = COUNT - Arrays.stream(histogram, 1, VALUES).sum();
        return cardinality(histogram);
    }

    /** @param histogram how many registers have each value */
    static long cardinality(int[] histogram) {
        double m = COUNT;
        double z = m * tau((m - histogram[HASH_BITS + 1]) / m);
        for (int value = HASH_BITS; value >= 1; value--) {
            z += histogram[value];
            z *= 0.5;
        }
        z += m * sigma(histogram[0] / m);
        return Math.round(ALPHA * m * m / z);
    }

    private static double sigma(double share) {
        if (share == 1) {
            return Double.POSITIVE_INFINITY;
        }
        double x = share;
        double y = 1;
        double z = x;
        double before;
        do {
            x *= x;
            before = z;
            z += x * y;
            y += y;
        } while (before != z);
        return z;
    }

    private static double tau(double share) {
        if (share == 0 || share == 1) {
            return 0;
        }
        double x = share;
        double y = 1;
        double z = 1 - x;
        double before;
        do {
            x = Math.sqrt(x);
            before = z;
            y *= 0.5;
            z -= (1 - x) * (1 - x) * y;
        } while (before != z);
        return z / 3;
    }
}
