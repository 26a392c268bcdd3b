package io.granary.node.metrics;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The commands of each slot on all event loops, since this node got the slot or since the last reset.
 *
 * <p>The time of a command begins when the previous command on its event loop has ended. It includes reading, decoding and
 * running the command, as in {@code cmdstat}, and needs only the one reading of the clock that each command takes anyway. An
 * event loop decodes some requests in advance, and the first of them gets the time for all. So the time of a single command is
 * accurate to some microseconds, the sum of a slot is accurate on average, and the sum of all slots is the time that the event
 * loops spent on commands with keys. The time of EXEC includes all its commands. Redis and Valkey call this value cpu, but
 * there, too, it is elapsed time: on a machine with too few cores it includes waits.
 */
public final class SlotStatistics {

    private final List<SlotCounts> loops;
    /** The counters at the last reset of each slot. They are subtracted from the current ones. */
    private final SlotCounts before = new SlotCounts();

    public SlotStatistics(List<SlotCounts> loops) {
        this.loops = List.copyOf(loops);
    }

    /** Time spent in the slot's commands, in microseconds. */
    public synchronized long micros(int slot) {
        return TimeUnit.NANOSECONDS.toMicros(since(slot, SlotCounts.NANOS));
    }

    /** Bytes of requests for the slot, refused ones among them. */
    public synchronized long bytesIn(int slot) {
        return since(slot, SlotCounts.BYTES_IN);
    }

    /** Bytes of replies. */
    public synchronized long bytesOut(int slot) {
        return since(slot, SlotCounts.BYTES_OUT);
    }

    private long since(int slot, int kind) {
        return total(slot, kind) - before.of(slot, kind);
    }

    private long total(int slot, int kind) {
        long sum = 0;
        for (SlotCounts loop : loops) {
            sum += loop.of(slot, kind);
        }
        return sum;
    }

    /** Resets the counters of a slot. */
    public synchronized void forget(int slot) {
        long nanos = since(slot, SlotCounts.NANOS);
        long in = since(slot, SlotCounts.BYTES_IN);
        long out = since(slot, SlotCounts.BYTES_OUT);
        if (nanos != 0 || in != 0 || out != 0) {
            before.add(slot, nanos, in, out);
        }
    }

    /** Resets the counters of all slots: CONFIG RESETSTAT. */
    public synchronized void forgetAll() {
        loops.forEach(SlotCounts::clear);
        before.clear();
    }
}
