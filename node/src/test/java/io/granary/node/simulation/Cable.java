package io.granary.node.simulation;

import java.util.concurrent.TimeUnit;

/** One direction of a long line. All connections that cross it share its bandwidth. */
public final class Cable {

    private long delayNanos;
    private long bytesPerSecond = Long.MAX_VALUE;
    private boolean cut;
    private long bytes;
    /** When the last byte so far enters the cable. */
    private long busyUntilNanos;

    public void delayMs(long ms) {
        delayNanos = TimeUnit.MILLISECONDS.toNanos(ms);
    }

    /** Later packets do not wait for those that were sent at the former rate, except within their connection. */
    public void bytesPerSecond(long limit) {
        bytesPerSecond = limit;
        busyUntilNanos = 0;
    }

    /** A cut cable holds all packets back. */
    public void cut(boolean on) {
        cut = on;
    }

    public boolean isCut() {
        return cut;
    }

    /** How many bytes the connections have sent. */
    public long bytes() {
        return bytes;
    }

    /** Takes a packet, and returns how long it needs. It waits for the packets before it. */
    long carry(int packetBytes, long nowNanos) {
        bytes += packetBytes;
        busyUntilNanos = Math.max(busyUntilNanos, nowNanos) + TimeUnit.SECONDS.toNanos(packetBytes) / bytesPerSecond;
        return busyUntilNanos - nowNanos + delayNanos;
    }
}
