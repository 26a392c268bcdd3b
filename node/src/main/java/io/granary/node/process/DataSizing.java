package io.granary.node.process;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;

/**
 * How much data fit within a {@link MemoryLimit}. {@code maxmemory auto} plans for a typical JVM, so that it is the same on all nodes. The
 * other sizes use the measured JVM. They fall below the plan only if the JVM has been larger for some seconds.
 */
public final class DataSizing {

    /** The steps of the limit that data leave free. */
    private static final int DATA_STEPS = 3;
    /** The part of the pages that gaps take before compaction begins. */
    private static final long GAPS_DIVISOR = 32;
    /** The part of the limit that the data get in any case. */
    private static final long LEAST_DIVISOR = 8;

    private final MemoryLimit limit;
    private final MemoryLedger ledger;
    private final LongSetting backlog;
    private final RecentMaximum recentSpace;
    private volatile long settledGapBytes;

    DataSizing(Configuration configuration, MemoryLimit limit, MemoryLedger ledger, long nowNanos) {
        this.limit = limit;
        this.ledger = ledger;
        backlog = configuration.number("repl-backlog-size");
        recentSpace = new RecentMaximum(nowNanos);
    }

    /** What {@code maxmemory auto} gives the data of a server: at most 80 % of its limit, and 90 % less the JVM, but at least an eighth. */
    public static long dataBytes(long limitBytes) {
        return Math.max(limitBytes / LEAST_DIVISOR, Math.min(limitBytes / 5 * 4, limitBytes / 10 * 9 - UncountedMemory.JVM_BYTES));
    }

    /** The limit that a server needs for so many bytes of data. */
    public static long limitFor(long dataBytes) {
        long bytes = Math.min(dataBytes, Long.MAX_VALUE / 2);
        return Math.max(Math.ceilDiv(bytes, 4) * 5, Math.ceilDiv(bytes + UncountedMemory.JVM_BYTES, 9) * 10);
    }

    /** The value of {@code maxmemory auto}; 0 without a limit. */
    public long automaticBytes() {
        return ledger.isMeasured() ? dataBytes(limit.bytes()) : limit.bytes() / 5 * 4;
    }

    /** The most data, with their gaps, that the node could hold in the place of all its parts; the highest number without a limit. */
    public long capacityBytes() {
        return limit.isSet() ? limit.bytesOrMax() - limit.stepBytes() - fixedBytes() : Long.MAX_VALUE;
    }

    /**
     * The size up to which writes may let the data grow; the highest number without a limit. Buffers do not lower it, because they give way
     * to data.
     */
    public long dataBytesMax() {
        return dataBytesLeaving(DATA_STEPS * limit.stepBytes());
    }

    /** As {@link #dataBytesMax}, for data that leave no room for large requests, and only just keep the node from being full. */
    public long tightDataBytesMax() {
        return dataBytesLeaving(tightFreeBytes());
    }

    /** As {@link #tightDataBytesMax}, at the best moment of the last seconds. More data are a lasting shortage, not a burst. */
    public long lastingDataBytesMax() {
        return limit.isSet() ? fitting(lastingSpaceBytes() - tightFreeBytes()) : Long.MAX_VALUE;
    }

    /** Samples the size of the JVM. One thread calls this regularly. */
    void sample(long nowNanos) {
        // socket buffers are no reason to evict keys: their clients give way
        recentSpace.add(limit.isSet() ? spaceBytes() + ledger.socketBytes() : Long.MAX_VALUE, nowNanos);
    }

    /** Notes that compaction has nothing to do, so that the present gaps will stay. */
    public void gapsHaveSettled() {
        settledGapBytes = ledger.bytes(MemoryPart.GAPS);
    }

    /** Whether the JVM is about to keep the data from reaching {@code maxmemory auto}. */
    boolean isSqueezed() {
        return limit.isSet() && fitting(spaceBytes() - tightFreeBytes())
                < Math.min(automaticBytes(), ledger.bytes(MemoryPart.DATA) + DATA_STEPS * limit.stepBytes());
    }

    private long tightFreeBytes() {
        // the rest of the log gives way
        return limit.stepBytes() + limit.keptBytes() + Math.min(ledger.bytes(MemoryPart.LOG), backlog.value());
    }

    private long dataBytesLeaving(long freeBytes) {
        return !limit.isSet() ? Long.MAX_VALUE
                : Math.max(fitting(spaceBytes() - freeBytes), Math.min(automaticBytes(), fitting(lastingSpaceBytes() - freeBytes)));
    }

    /** The memory that does not give way to data: the JVM, and the tables of clients. */
    private long fixedBytes() {
        return ledger.runtimeBytes() + ledger.bytes(MemoryPart.TABLES);
    }

    private long spaceBytes() {
        return limit.bytesOrMax() - fixedBytes();
    }

    private long lastingSpaceBytes() {
        return Math.max(spaceBytes(), recentSpace.value());
    }

    private long fitting(long pageBytes) {
        long least = limit.bytes() / LEAST_DIVISOR;
        // bounded, because evictions make further gaps
        long settled = Math.min(Math.min(settledGapBytes, ledger.bytes(MemoryPart.GAPS)), least);
        return Math.max(least, pageBytes - Math.max(pageBytes / GAPS_DIVISOR, settled));
    }
}
