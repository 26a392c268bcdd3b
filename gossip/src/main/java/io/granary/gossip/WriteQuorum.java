package io.granary.gossip;

import java.util.Set;

/**
 * The replicas that must have a write before a primary with {@code cluster-write-quorum} acknowledges it. It runs beside the state machine,
 * on the threads that receive the acknowledgements, one at a time.
 */
public interface WriteQuorum {

    /** What a primary knows of its replicas and its log. */
    interface Surroundings {

        /** The Granary replicas that are connected and receive the log. */
        Set<NodeId> followers();

        /** The offset that a connected replica has acknowledged; 0 if it is not connected. */
        long acknowledged(NodeId replica);

        /** Whether only replicas in another availability zone count. */
        boolean countsOtherZones();

        /** Whether a replica that confirms nothing becomes silent: {@code cluster-replica-exclusion}. */
        boolean excludes();

        /** Whether a replica seems to have failed, so that it may be excluded. */
        boolean isSilent(NodeId replica);

        /** Whether a replica has confirmed the log as it was a moment ago, so that writes would not wait long for it. */
        boolean isCaughtUp(NodeId replica);

        /** How many replicas must still count after an exclusion. */
        long fewestCounted();

        /** Where the log ends. */
        LogPosition position();

        /** Appends a question for the offsets of the replicas. Returns false if nothing may be written to the log now. */
        boolean ask();

        /** Whether this node has the log on its disk up to an offset, or need not have it there. If not, it will soon. */
        boolean makeDurable(long offset);

        /** Passes an input to the state machine, later. */
        void submit(Input input);

        /** Enough replicas have the log up to this offset; the largest number if no replica is needed. */
        void reached(long offset);
    }
}
