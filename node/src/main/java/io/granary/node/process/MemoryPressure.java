package io.granary.node.process;

/** How near a node is to the limit of its {@link MemoryBudget}. At each level, the node also does what the lower ones ask for. */
public enum MemoryPressure {

    NONE,
    /** No request fails yet. The node returns free pages, drops flushed keys, moves bytes to disk, and lets slow readers wait. */
    LOW,
    /** Only the reserve is left. The node refuses large requests, and the largest kind of buffers gives way. */
    SHORT,
    /** Half of the reserve is gone. All large buffers give way, and the data stop growing. */
    FULL;

    /** Whether this level is the given one, or a higher one. */
    public boolean reaches(MemoryPressure level) {
        return compareTo(level) >= 0;
    }
}
