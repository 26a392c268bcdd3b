package io.granary.node.process;

/** How near a node is to the limit of its {@link MemoryBudget}. Each level stops further kinds of {@link MemoryConsumer}. */
public enum MemoryPressure {

    NONE(Integer.MAX_VALUE),
    /** No request fails yet. The node returns free pages, drops flushed keys, moves bytes to disk, and lets slow readers wait. */
    LOW(MemoryConsumer.SPARE.freeQuarters),
    /** Only the reserve is left. The node refuses large requests, and the largest kind of buffers gives way. */
    SHORT(MemoryConsumer.REQUEST.freeQuarters),
    /** Half of the reserve is gone. All large buffers give way, and the data stop growing. */
    FULL(MemoryConsumer.DATA.freeQuarters);

    /** At this level, less than so many quarters of the reserve are free. */
    private final int freeQuarters;

    MemoryPressure(int freeQuarters) {
        this.freeQuarters = freeQuarters;
    }

    /** Whether a consumer gets no memory at this level. */
    public boolean stops(MemoryConsumer consumer) {
        return freeQuarters <= consumer.freeQuarters;
    }
}
