package io.granary.node.slotmigration;

import io.granary.gossip.NodeId;
import io.granary.slots.SlotSet;
import java.util.stream.Collectors;

/**
 * The progress of one slot migration on one of its two nodes, for the node itself and for operators.
 *
 * <p>A job ends once: only the first result counts.
 */
final class MigrationJob {

    /** What this node does. */
    enum Operation { EXPORT, IMPORT }

    /**
     * The fixed data of a slot migration.
     *
     * @param name 40 hexadecimal digits
     * @param slots must not be changed
     */
    record Plan(String name, SlotSet slots, NodeId source, NodeId target) {

        /** As told to operators: {@code 0-10 12-12}. */
        String ranges() {
            return slots.ranges().stream().map(range -> range.first() + "-" + range.last()).collect(Collectors.joining(" "));
        }
    }

    private final Plan plan;
    private final Operation operation;
    private final String ranges;
    private final long createdMs;
    private volatile long updatedMs;
    private volatile long heardMs;
    private volatile JobState state;
    private volatile String message = "";
    private volatile long copiedBytes;
    private volatile long waitingBytes;
    private volatile long slotsCopied;
    private volatile long keysCopied;
    /** Since when writes to the slots have been waiting, and how long they waited: both in nanoseconds of the clock. */
    private volatile long pausedSinceNanos;
    private volatile long pausedNanos;

    MigrationJob(Plan plan, Operation operation, JobState state, long nowMs) {
        this.plan = plan;
        this.operation = operation;
        this.ranges = plan.ranges();
        this.state = state;
        createdMs = nowMs;
        updatedMs = nowMs;
        heardMs = nowMs;
    }

    Plan plan() {
        return plan;
    }

    String name() {
        return plan.name();
    }

    SlotSet slots() {
        return plan.slots();
    }

    Operation operation() {
        return operation;
    }

    String ranges() {
        return ranges;
    }

    long createdMs() {
        return createdMs;
    }

    /** When the state has changed last. */
    long updatedMs() {
        return updatedMs;
    }

    /** When the other node last sent anything. */
    long heardMs() {
        return heardMs;
    }

    JobState state() {
        return state;
    }

    /** Why the job ends or has ended; empty if there is nothing to say. */
    String message() {
        return message;
    }

    /** Tells why the job will end, while it still cleans up. */
    void explain(String why) {
        message = why;
    }

    /** The most bytes that have waited to be sent at a time: {@code cow_size}. */
    long copiedBytes() {
        return copiedBytes;
    }

    /** Bytes that the source has yet to send. */
    long waitingBytes() {
        return waitingBytes;
    }

    void waiting(long bytes) {
        waitingBytes = bytes;
        copiedBytes = Math.max(copiedBytes, bytes);
    }

    /** How many of the migrating slots the snapshot has reached. */
    long slotsCopied() {
        return slotsCopied;
    }

    /** How many keys the snapshot has copied so far. */
    long keysCopied() {
        return keysCopied;
    }

    void copied(int slots, int moreKeys) {
        slotsCopied = slots;
        keysCopied += moreKeys;
    }

    /** How long writes to the slots waited at the source, in nanoseconds: from the pause until the target had all data. */
    long pausedNanos() {
        return pausedNanos;
    }

    void writesWait(long nowNanos) {
        pausedSinceNanos = nowNanos | 1;
    }

    void writesGoOn(long nowNanos) {
        if (pausedSinceNanos != 0) {
            pausedNanos = Math.max(pausedNanos, nowNanos - pausedSinceNanos);
            pausedSinceNanos = 0;
        }
    }

    void heard(long nowMs) {
        heardMs = nowMs;
    }

    /** Changes the state, unless the job has ended. */
    synchronized boolean reach(JobState next, long nowMs) {
        if (state.isFinal()) {
            return false;
        }
        state = next;
        updatedMs = nowMs;
        return true;
    }

    /** Ends the job; false if it has ended. */
    synchronized boolean end(JobState last, String why, long nowMs) {
        if (state.isFinal()) {
            return false;
        }
        message = why;
        waitingBytes = 0;
        return reach(last, nowMs);
    }

    /** For the log. */
    @Override
    public String toString() {
        return "{name: " + name() + ", operation: " + operation + ", "
                + (operation == Operation.EXPORT ? "target_node_id: " + plan.target() : "source_node_id: " + plan.source())
                + ", slots: " + ranges + "}";
    }
}
