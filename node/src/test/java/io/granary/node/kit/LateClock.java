package io.granary.node.kit;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The machine's clock, which a test can move forward. So time passes for the node, and the test does not have to wait. */
public final class LateClock implements Clock {

    private final AtomicLong aheadMs = new AtomicLong();

    public void advance(long ms) {
        aheadMs.addAndGet(ms);
    }

    @Override
    public long unixMs() {
        return System.currentTimeMillis() + aheadMs.get();
    }

    @Override
    public long nanos() {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(aheadMs.get());
    }
}
