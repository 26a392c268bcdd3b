package io.granary.node.process;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.util.ArrayList;
import java.util.List;

/** The garbage collectors of this JVM. The class is initialized at its first use, after the node has started. */
final class GarbageCollectors {

    private static final int FILLER_BYTES = 64 << 10;
    /** The largest young generation that the launcher chooses. */
    private static final int YOUNG_BYTES_MAX = 64 << 20;

    /** ZGC and Shenandoah also report their concurrent cycles, which are no pauses. */
    private static final List<GarbageCollectorMXBean> PAUSING =
            ManagementFactory.getGarbageCollectorMXBeans().stream().filter(bean -> !bean.getName().endsWith("Cycles")).toList();

    private GarbageCollectors() {}

    static List<MemoryMeter.Pauses> pauses() {
        List<MemoryMeter.Pauses> all = new ArrayList<>();
        for (GarbageCollectorMXBean collector : PAUSING) {
            MemoryMeter.Pauses pauses;
            // A collection may run between the two reads.
            do {
                pauses = new MemoryMeter.Pauses(collector.getCollectionCount(), collector.getCollectionTime());
            } while (pauses.count() != collector.getCollectionCount());
            all.add(pauses);
        }
        return all;
    }

    /** The JVM has no call for a young collection, so this fills the young generation. Only the serial collector needs it. */
    @SuppressWarnings("ReachabilityFenceUsage") // the fence only keeps the JIT compiler from removing the allocation
    static void collectYoung() {
        for (GarbageCollectorMXBean collector : PAUSING) {
            if (collector.getName().equals("Copy")) {
                long count = collector.getCollectionCount();
                for (int bytes = 0; bytes < YOUNG_BYTES_MAX && collector.getCollectionCount() == count; bytes += FILLER_BYTES) {
                    Reference.reachabilityFence(new byte[FILLER_BYTES]);
                }
            }
        }
    }
}
