package io.granary.tools.importing;

import io.granary.resp.Frame;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The time of a node, by which its keys expire.
 *
 * @param unixMs the time of the node when {@code atNanos} was the time of this process
 */
record TargetClock(long unixMs, long atNanos) {

    static TargetClock of(Connection node) throws IOException {
        long before = System.nanoTime();
        List<Frame> time = node.call("TIME").items();
        long atNanos = before + (System.nanoTime() - before) / 2;
        return new TargetClock(TimeUnit.SECONDS.toMillis(Long.parseLong(time.getFirst().text()))
                + TimeUnit.MICROSECONDS.toMillis(Long.parseLong(time.getLast().text())), atNanos);
    }

    long nowMs() {
        return unixMs + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - atNanos);
    }
}
