package io.granary.resp;

import static java.lang.ref.Reference.reachabilityFence;

import io.netty.util.internal.PlatformDependent;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.Objects;

/**
 * Reads, writes and copies the bytes of segments on the hot path. Numbers are little-endian, at any offset.
 *
 * <p>For each access, a segment checks its bounds, its thread, whether it is writable and whether it was freed. The compilers need a third
 * of their time for these checks, and a mix of commands no longer fits into the processor's caches. With the property
 * {@code granary.direct-access}, which the launcher of the server sets, this class checks only the bounds of native segments. Tests and
 * embedded nodes keep all checks. No other class accesses memory by its address.
 */
@SuppressWarnings("ReachabilityFenceUsage") // an exception comes before the access, so it needs no fence
public final class Segments {
    private static final boolean ON = Boolean.getBoolean("granary.direct-access") && PlatformDependent.hasUnsafe()
            && PlatformDependent.isUnaligned() && ByteOrder.nativeOrder() == ByteOrder.LITTLE_ENDIAN;

    /**
     * The class of the segments that are accessed directly. Each method compares it itself: with a shared method, GET and SET take 5 %
     * longer. {@link #ON} comes first, because the first compiler calls {@code getClass} of an interface through JNI.
     */
    private static final Class<?> DIRECT = MemorySegment.NULL.getClass();

    private Segments() {}

    public static byte getByte(MemorySegment bytes, long offset) {
        if (!ON || bytes.getClass() != DIRECT) {
            return Checked.getByte(bytes, offset);
        }
        byte value = PlatformDependent.getByte(address(bytes, offset, Byte.BYTES));
        reachabilityFence(bytes);
        return value;
    }

    public static short getShort(MemorySegment bytes, long offset) {
        if (!ON || bytes.getClass() != DIRECT) {
            return Checked.getShort(bytes, offset);
        }
        short value = PlatformDependent.getShort(address(bytes, offset, Short.BYTES));
        reachabilityFence(bytes);
        return value;
    }

    public static int getInt(MemorySegment bytes, long offset) {
        if (!ON || bytes.getClass() != DIRECT) {
            return Checked.getInt(bytes, offset);
        }
        int value = PlatformDependent.getInt(address(bytes, offset, Integer.BYTES));
        reachabilityFence(bytes);
        return value;
    }

    public static long getLong(MemorySegment bytes, long offset) {
        if (!ON || bytes.getClass() != DIRECT) {
            return Checked.getLong(bytes, offset);
        }
        long value = PlatformDependent.getLong(address(bytes, offset, Long.BYTES));
        reachabilityFence(bytes);
        return value;
    }

    public static void setByte(MemorySegment bytes, long offset, byte value) {
        if (!ON || bytes.getClass() != DIRECT) {
            Checked.setByte(bytes, offset, value);
            return;
        }
        PlatformDependent.putByte(address(bytes, offset, Byte.BYTES), value);
        reachabilityFence(bytes);
    }

    public static void setShort(MemorySegment bytes, long offset, short value) {
        if (!ON || bytes.getClass() != DIRECT) {
            Checked.setShort(bytes, offset, value);
            return;
        }
        PlatformDependent.putShort(address(bytes, offset, Short.BYTES), value);
        reachabilityFence(bytes);
    }

    public static void setInt(MemorySegment bytes, long offset, int value) {
        if (!ON || bytes.getClass() != DIRECT) {
            Checked.setInt(bytes, offset, value);
            return;
        }
        PlatformDependent.putInt(address(bytes, offset, Integer.BYTES), value);
        reachabilityFence(bytes);
    }

    public static void setLong(MemorySegment bytes, long offset, long value) {
        if (!ON || bytes.getClass() != DIRECT) {
            Checked.setLong(bytes, offset, value);
            return;
        }
        PlatformDependent.putLong(address(bytes, offset, Long.BYTES), value);
        reachabilityFence(bytes);
    }

    /** Copies bytes. The source and the target may overlap. */
    public static void copy(MemorySegment from, long fromOffset, MemorySegment to, long toOffset, long length) {
        if (!ON || from.getClass() != DIRECT || to.getClass() != DIRECT || length < 0) {
            Checked.copy(from, fromOffset, to, toOffset, length);
            return;
        }
        PlatformDependent.copyMemory(address(from, fromOffset, length), address(to, toOffset, length), length);
        reachabilityFence(from);
        reachabilityFence(to);
    }

    private static long address(MemorySegment bytes, long offset, long length) {
        return bytes.address() + Objects.checkIndex(offset, bytes.byteSize() - length + 1);
    }

    /** The JVM inlines an access to a segment even where it is rare. In methods of their own, these stay out of the hot path. */
    private static final class Checked {
        private static final ValueLayout.OfShort SHORT = ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
        private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
        private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

        static byte getByte(MemorySegment bytes, long offset) {
            return bytes.get(ValueLayout.JAVA_BYTE, offset);
        }

        static void setByte(MemorySegment bytes, long offset, byte value) {
            bytes.set(ValueLayout.JAVA_BYTE, offset, value);
        }

        static short getShort(MemorySegment bytes, long offset) {
            return bytes.get(SHORT, offset);
        }

        static void setShort(MemorySegment bytes, long offset, short value) {
            bytes.set(SHORT, offset, value);
        }

        static int getInt(MemorySegment bytes, long offset) {
            return bytes.get(INT, offset);
        }

        static void setInt(MemorySegment bytes, long offset, int value) {
            bytes.set(INT, offset, value);
        }

        static long getLong(MemorySegment bytes, long offset) {
            return bytes.get(LONG, offset);
        }

        static void setLong(MemorySegment bytes, long offset, long value) {
            bytes.set(LONG, offset, value);
        }

        static void copy(MemorySegment from, long fromOffset, MemorySegment to, long toOffset, long length) {
            MemorySegment.copy(from, fromOffset, to, toOffset, length);
        }
    }
}
