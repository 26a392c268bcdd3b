package io.granary.node.process;

import io.granary.node.process.MemoryMeter.Refusal;
import java.util.function.LongSupplier;

/**
 * Decides when a node that lacks memory collects its Java heap. A collection pauses all threads.
 *
 * <p>A heap that has grown is collected at once. What survives may belong to a script or to clients that end later, and nothing shows when
 * it has become garbage. So further collections follow while the heap stays large, each after twice as many occasions.
 */
final class GrownHeap {

    private final LongSupplier bytes;
    private final Runnable collection;
    private final long initialBytes;
    /** The smallest size since the last collection. */
    private long survivingBytes;
    /** The calls since the heap has last grown. */
    private long occasions;
    /** Whether the survivors of the latest growth may belong to a request. */
    private boolean survivorsUnconfirmed;

    GrownHeap(LongSupplier bytes, Runnable collection) {
        this.bytes = bytes;
        this.collection = collection;
        initialBytes = bytes.getAsLong();
        survivingBytes = initialBytes;
    }

    /** @param worthwhileBytes a smaller growth does not count */
    synchronized void collectIfDue(long worthwhileBytes) {
        long now = bytes.getAsLong();
        occasions = now > survivingBytes + worthwhileBytes ? 1 : occasions + 1;
        survivorsUnconfirmed |= occasions == 1;
        survivingBytes = Math.min(survivingBytes, now);
        if (now > initialBytes + worthwhileBytes && Long.bitCount(occasions) == 1) {
            collect();
        }
    }

    /**
     * Collects for a request that would be refused: after a growth, and once more for the next request, because the
     * cause of the growth may have ended. A request that has written always collects a large heap. Refusals do not
     * count as occasions.
     */
    synchronized void collectForRequest(long worthwhileBytes, Refusal refusal) {
        long now = bytes.getAsLong();
        survivingBytes = Math.min(survivingBytes, now);
        if (now > survivingBytes + worthwhileBytes) {
            collectIfDue(worthwhileBytes);
        } else if (now > initialBytes + worthwhileBytes
                && (refusal == Refusal.AFTER_WRITE || (refusal == Refusal.FIRST && survivorsUnconfirmed))) {
            survivorsUnconfirmed = refusal == Refusal.AFTER_WRITE;
            collect();
        }
    }

    private void collect() {
        collection.run();
        survivingBytes = bytes.getAsLong();
    }
}
