package io.granary.gossip;

/** The values of {@code replica-priority}. They order the replicas that can take over without a loss, and never outweigh newer data. */
public final class ReplicaPriority {

    /** Also the priority of a node that does not tell its own. */
    public static final int DEFAULT = 100;

    /** The replica takes over only if an operator names it, or if its shard would otherwise lose its service or data. */
    public static final int NEVER = 0;

    private ReplicaPriority() {}

    /** The replica with the lowest rank is promoted first. */
    public static long rank(int priority) {
        return priority == NEVER ? Long.MAX_VALUE : priority;
    }
}
