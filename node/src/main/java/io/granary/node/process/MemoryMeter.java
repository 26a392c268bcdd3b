package io.granary.node.process;

import java.util.List;

/** What the system knows about the memory of a node that has a process for itself. From any thread. */
public interface MemoryMeter {

    /** The limit that the system enforces, which may change; the highest number for none. */
    long limitBytes();

    /** The limit of a node that has no other, at the latest {@link #limitBytes}; the highest number for none. */
    default long machineLimitBytes() {
        return Long.MAX_VALUE;
    }

    /** What all processes of the machine can still take, with its swap space; the highest number if that is unknown. */
    default long machineAvailableBytes() {
        return Long.MAX_VALUE;
    }

    /** The memory that counts towards a limit, which may be lower than that of the system; 0 where the system does not tell. */
    long usedBytes(long limitBytes);

    /** Whether the latest {@link #usedBytes} include the files of a tmpfs. */
    default boolean includesTmpfs() {
        return true;
    }

    /** The part of the latest {@link #usedBytes} that is in socket buffers. */
    default long socketBytes() {
        return 0;
    }

    /** Changes the number of mapped temporary files. Their pages are page cache, and do not count. */
    default void countMappings(int change) {
        // not every meter sees the pages of files
    }

    /** Gives unused memory back to the system. It pauses the process only if it can expect to gain so many bytes. */
    void release(long worthwhileBytes);

    /** The refusal that a request faces: its first one, a further one, or one that would end it halfway. */
    enum Refusal { FIRST, REPEATED, AFTER_WRITE }

    /** As {@link #release}, for a request that would be refused, and may ask at any rate. */
    default void releaseForRequest(long worthwhileBytes, Refusal refusal) {
        release(worthwhileBytes);
    }

    /** The pauses of one garbage collector since the start: their number, and their total length. */
    record Pauses(long count, long ms) {}

    /** The pauses of each collector, always in the same order. */
    default List<Pauses> pauses() {
        return List.of();
    }

    /** Collects the young generation now, before more survivors make that pause longer. */
    default void collectYoung() {
        // not every collector copies its survivors in a pause
    }

    /** Limits the freed native buffers that each thread keeps in spite of {@link #trim}. */
    default void retainAtMost(long bytes) {
        // not every system keeps freed buffers
    }

    /** Gives only freed native buffers back. It pauses no other thread. */
    default void trim() {
        // not every system keeps freed buffers
    }
}
