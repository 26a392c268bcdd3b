package io.granary.node.scripting;

import io.granary.lua.LuaError;
import io.granary.lua.LuaHost;
import java.lang.management.ManagementFactory;

/** Watches the scripts of one interpreter: how long they run, and how much of the Java heap they take. */
final class ScriptHost implements LuaHost {

    private static final double NANOS_PER_SECOND = 1e9;

    private final ScriptMemory memory;
    private Runnable watch = () -> { };

    /** How much the running script may have allocated. */
    private long allocatedBytes;

    /** The size of the latest large allocation. It is complete when the interpreter calls this class again. */
    private long reservedBytes;

    /** The smallest size of the heap at a check of the running script; 0 before the first one. */
    private long heapBytes;
    private boolean ofClient;

    ScriptHost(ScriptMemory memory) {
        this.memory = memory;
    }

    /**
     * Sets a further check that runs until the script ends. An exception from the check ends the script, unless it is a {@link LuaError}.
     *
     * @param called whether a client has called the script; false while a library is loaded
     */
    void watch(Runnable check, boolean called) {
        ofClient = called;
        watch = check;
    }

    /** Must be called after each use of the interpreter. */
    void end() {
        release();
        watch = () -> { };
        allocatedBytes = 0;
        heapBytes = 0;
        ofClient = false;
    }

    @Override
    public void check() {
        release();
        watch.run();
        allocatedBytes += BYTES_PER_CHECK;
        require(0);
    }

    @Override
    public void reserve(long bytes) {
        release();
        require(bytes);
    }

    private void require(long bytes) {
        long grownBytes = measureGrowth();
        if (ScriptMemory.reclaimFor(bytes, grownBytes)) {
            grownBytes = measureGrowth();
        }
        ScriptMemory.requireBudget(bytes, grownBytes, ofClient);
        memory.reserve(bytes, allocatedBytes);
        reservedBytes = bytes;
    }

    private long measureGrowth() {
        long now = Runtime.getRuntime().totalMemory();
        heapBytes = heapBytes == 0 ? now : Math.min(heapBytes, now);
        return now - heapBytes;
    }

    private void release() {
        if (reservedBytes > 0) {
            memory.release(reservedBytes);
            reservedBytes = 0;
        }
    }

    @Override
    public double processorSeconds() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / NANOS_PER_SECOND;
    }
}
