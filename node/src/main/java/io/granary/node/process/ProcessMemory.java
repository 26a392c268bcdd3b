package io.granary.node.process;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.system.ControlGroup;
import io.granary.node.system.Machine;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The memory of this process, and of the {@link ControlGroup} or the machine around it. */
public final class ProcessMemory implements MemoryMeter {

    /** Linux drops the pages of program files rather than kill a process. So they count only up to this part of a small limit. */
    private static final long CODE_DIVISOR = 8;

    private final @Nullable ControlGroup group = ControlGroup.ofThisProcess();
    private final MachineMemory machine = new MachineMemory(Path.of("/proc"), Machine.memoryBytes());
    private volatile ControlGroup.Limit groupLimit = ControlGroup.Limit.NONE;
    private volatile long socketBytes;
    private volatile boolean measuresOthers;
    @GuardedBy("this")
    private int mappings;
    /** Linux reports one sum for all mapped files. So while there are temporary ones, the program keeps its earlier size. */
    private volatile long codeBytesMax = Long.MAX_VALUE;
    private final GrownHeap heap = new GrownHeap(Runtime.getRuntime()::totalMemory, System::gc);

    @Override
    public long limitBytes() {
        if (group != null) {
            groupLimit = group.limit(groupLimit);
        }
        if (groupLimit.group() == null) {
            machine.poll();
        }
        return groupLimit.bytes();
    }

    @Override
    public long machineLimitBytes() {
        return machine.limitBytes();
    }

    @Override
    public long machineAvailableBytes() {
        return machine.availableBytes();
    }

    /** Other processes count towards the limit of the group or the machine, but not towards a {@code memory-limit} below it. */
    @Override
    public long usedBytes(long limitBytes) {
        long own = Machine.residentBytes(Math.min(codeBytesMax, limitBytes / CODE_DIVISOR));
        ControlGroup.Limit limit = groupLimit;
        ControlGroup measured = limitBytes < limit.bytes() ? null : limit.group();
        ControlGroup.Usage usage = measured == null ? new ControlGroup.Usage(own, 0) : measured.usage(own);
        boolean ofMachine = limit.group() == null && limitBytes == machine.limitBytes();
        measuresOthers = measured != null || ofMachine;
        socketBytes = usage.socketBytes();
        return ofMachine ? machine.usedBytes(own) : usage.bytes();
    }

    @Override
    public boolean includesTmpfs() {
        return measuresOthers;
    }

    @Override
    public long socketBytes() {
        return socketBytes;
    }

    @Override
    public synchronized void countMappings(int change) {
        mappings += change;
        codeBytesMax = mappings == 0 ? Long.MAX_VALUE : Math.min(codeBytesMax, Machine.residentFileBytes());
    }

    @Override
    public void release(long worthwhileBytes) {
        heap.collectIfDue(worthwhileBytes);
        trim();
    }

    @Override
    public void releaseForRequest(long worthwhileBytes, Refusal refusal) {
        heap.collectForRequest(worthwhileBytes, refusal);
        trim();
    }

    @Override
    public List<Pauses> pauses() {
        return GarbageCollectors.pauses();
    }

    @Override
    public void collectYoung() {
        GarbageCollectors.collectYoung();
    }

    @Override
    public void retainAtMost(long bytes) {
        FreePages.ofLibrary().limitNative(bytes);
    }

    @Override
    public void trim() {
        FreePages.ofLibrary().releaseNative();
    }
}
