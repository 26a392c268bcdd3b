package io.granary.node.process;

import io.granary.node.system.ControlGroup;
import io.granary.node.system.Machine;
import org.jspecify.annotations.Nullable;

/** The memory of this process, and of the {@link ControlGroup} around it. */
public final class ProcessMemory implements MemoryMeter {

    /** Linux drops the pages of program files rather than kill a process. So they count only up to this part of a small limit. */
    private static final long CODE_DIVISOR = 8;

    private final @Nullable ControlGroup group = ControlGroup.ofThisProcess();
    private volatile long groupLimitBytes = Long.MAX_VALUE;
    /** The size of the Java heap without garbage, as far as collections have shown it. */
    private volatile long neededHeapBytes = Runtime.getRuntime().totalMemory();

    @Override
    public long limitBytes() {
        if (group != null) {
            groupLimitBytes = group.limitBytes(groupLimitBytes);
        }
        return groupLimitBytes;
    }

    /** Below the limit of the group, the node may share the group with others. Then only its own process counts. */
    @Override
    public long usedBytes(long limitBytes) {
        long own = Machine.residentBytes(limitBytes / CODE_DIVISOR);
        return group == null || limitBytes < groupLimitBytes ? own : group.usedBytes(own);
    }

    @Override
    public void release(long worthwhileBytes) {
        Runtime heap = Runtime.getRuntime();
        long needed = neededHeapBytes;
        if (heap.totalMemory() > needed + worthwhileBytes) {
            System.gc();
            // What has survived may belong to a script that ends soon. So it takes several collections to accept a larger heap.
            needed = (needed + heap.totalMemory()) / 2;
        }
        neededHeapBytes = Math.min(needed, heap.totalMemory());
        FreePages.ofLibrary().releaseNative();
    }
}
