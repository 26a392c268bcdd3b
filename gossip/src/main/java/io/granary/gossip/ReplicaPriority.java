package io.granary.gossip;

import java.util.Set;

/** The values of {@code replica-priority}. They order the replicas that can take over without a loss, and never outweigh newer data. */
public final class ReplicaPriority {

    /** Also the priority of a node that does not advertise one. */
    public static final int DEFAULT = 100;

    /** The replica takes over only if an operator names it, or if its shard would otherwise lose its service or data. */
    public static final int NEVER = 0;

    private ReplicaPriority() {}

    /** The replica with the lowest rank is promoted first. */
    public static long rank(int priority) {
        return priority == NEVER ? Long.MAX_VALUE : priority;
    }

    /** Whether the operator wants a replica to replace its primary, and does not keep it for another purpose. */
    public static boolean isMeantToTakeOver(int priority, Set<NodeFlag> flags) {
        return priority != NEVER && !flags.contains(NodeFlag.NOFAILOVER);
    }
}
