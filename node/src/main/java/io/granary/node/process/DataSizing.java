package io.granary.node.process;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;

/** How much data fit within a {@link MemoryLimit}. */
public final class DataSizing {

    /** The steps of the limit that data leave free. */
    private static final int DATA_STEPS = 3;
    /** The part of the pages that gaps take before compaction begins. */
    private static final long GAPS_DIVISOR = 32;

    private final MemoryLimit limit;
    private final MemoryLedger ledger;
    private final LongSetting backlog;

    DataSizing(Configuration configuration, MemoryLimit limit, MemoryLedger ledger) {
        this.limit = limit;
        this.ledger = ledger;
        backlog = configuration.number("repl-backlog-size");
    }

    /** What {@code maxmemory auto} gives the data of a server: at most 80 % of its limit, and 90 % less the JVM, but at least an eighth. */
    public static long dataBytes(long limitBytes) {
        return Math.max(limitBytes / 8, Math.min(limitBytes / 5 * 4, limitBytes / 10 * 9 - UncountedMemory.JVM_BYTES));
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
        return limit.isSet() ? limit.bytesOrMax() - limit.stepBytes() - ledger.runtimeBytes() : Long.MAX_VALUE;
    }

    /**
     * The size up to which writes may let the data grow; the highest number without a limit. Buffers do not lower it, because they give way
     * to data. A large script or search lowers it no further than to {@code maxmemory auto}.
     */
    public long dataBytesMax() {
        return dataBytesLeaving(DATA_STEPS * limit.stepBytes());
    }

    /** As {@link #dataBytesMax}, for data that leave no room for large requests, and only just keep the node from being full. */
    public long tightDataBytesMax() {
        // the rest of the log gives way
        return dataBytesLeaving(limit.stepBytes() + limit.keptBytes() + Math.min(ledger.bytes(MemoryPart.LOG), backlog.value()));
    }

    private long dataBytesLeaving(long freeBytes) {
        if (!limit.isSet()) {
            return Long.MAX_VALUE;
        }
        long pageBytes = limit.bytesOrMax() - freeBytes - ledger.runtimeBytes();
        return Math.max(automaticBytes(), pageBytes - pageBytes / GAPS_DIVISOR);
    }
}
