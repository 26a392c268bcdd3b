package io.granary.gossip.insync;

import io.granary.gossip.Input;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import java.util.Set;

/** The access of {@link StoredQuorum} to the replicas and the replication log of its primary. */
public interface QuorumContext {

    /** The Granary replicas that are connected and receive the log. */
    Set<NodeId> followers();

    /** The offset that a connected replica has acknowledged; 0 if it is not connected. */
    long acknowledged(NodeId replica);

    /** Whether only replicas in another availability zone count. */
    boolean countsOtherZones();

    /** Whether a replica appears to have failed, so that it may be excluded. */
    boolean isUnresponsive(NodeId replica);

    /** Whether a replica has acknowledged the log as it was a moment ago, so that writes would not wait long for it. */
    boolean isCaughtUp(NodeId replica);

    /** The minimum number of replicas that must remain in the in-sync set after an exclusion. */
    long minReplicas();

    /** The end of the log. */
    LogPosition position();

    /** Appends a request for the offsets of the replicas to the log. Returns false if nothing may be appended now. */
    boolean requestAcks();

    /** Whether this node has the log on disk up to an offset, or does not need to. If not, it will soon. */
    boolean makeDurable(long offset);

    /** Queues an input for the state machine. */
    void submit(Input input);

    /** Enough replicas have the log up to this offset, which is {@code Long.MAX_VALUE} if no replica is needed. */
    void onCommit(long offset);
}
