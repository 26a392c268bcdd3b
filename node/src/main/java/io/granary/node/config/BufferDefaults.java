package io.granary.node.config;

import io.granary.node.system.ControlGroup;

/**
 * The default limits of buffers. They are those of Redis, but at most a share of the memory of the container or the unit.
 *
 * @param memoryBytes the limit of the control group; the highest number for none
 */
record BufferDefaults(long memoryBytes) {

    private static final long MB = 1 << 20;

    static BufferDefaults ofThisProcess() {
        ControlGroup group = ControlGroup.ofThisProcess();
        return new BufferDefaults(group == null ? Long.MAX_VALUE : group.limitBytes());
    }

    /** The default of {@code client-output-buffer-limit}. */
    String output() {
        return "normal 0 0 0 slave " + hardAndSoft(share(4, 256 * MB)) + " pubsub " + hardAndSoft(share(16, 32 * MB));
    }

    /** The default of {@code client-query-buffer-limit}. */
    long queryBytes() {
        return share(4, 1024 * MB);
    }

    private long share(long divisor, long bytesMax) {
        return Math.clamp(memoryBytes / divisor / MB * MB, MB, bytesMax);
    }

    private static String hardAndSoft(long hardBytes) {
        return hardBytes + " " + hardBytes / 4 + " 60";
    }
}
