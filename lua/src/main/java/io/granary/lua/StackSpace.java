package io.granary.lua;

/**
 * Prevents scripts from using up the stack of the thread. The JVM can throw a {@link StackOverflowError} anywhere, even during
 * the initialization of a class, which could then never be used again. So before the stack gets deeper, this class checks that
 * there is enough room. It does so with nested calls that do nothing else.
 */
final class StackSpace {

    /** The minimum number of nested calls in a check. Each uses at least 200 bytes, and together they use about 250 KB. */
    private static final int TRIED_CALLS = 1000;

    private StackSpace() {}

    /** Whether the stack has room for a number of nested nodes, and then for any function of the host. */
    static boolean isLeftFor(int nodes) {
        try {
            descend(TRIED_CALLS + nodes, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12);
            return true;
        } catch (StackOverflowError error) {
            return false;
        }
    }

    /** Calls itself recursively. All arguments are used after the inner call, so that the compiler must keep them on the stack. */
    private static long descend(int levels, long a, long b, long c, long d, long e, long f, long g, long h, long i, long j, long k,
            long l) {
        if (levels == 0) {
            return a;
        }
        return descend(levels - 1, b, c, d, e, f, g, h, i, j, k, l, a) + (a ^ (b + c) ^ (d + e) ^ (f + g) ^ (h + i) ^ (j + k) ^ l);
    }
}
