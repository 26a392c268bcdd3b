package io.granary.node.condition;

import io.granary.node.client.ClientSession;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import java.util.Set;

/** The requests that a {@link Restriction} affects. */
public enum Scope {

    ALL,
    WRITES,
    /** PING gets the errors of the disk, too, so that monitoring programs notice them. */
    WRITES_AND_PING,
    /** Writes, and scripts at the standalone port. At the data port, a script is refused at its first write. */
    CONFIRMED_WRITES,
    /** Writes, scripts and messages. */
    MAY_REPLICATE,
    /** All but AUTH and the requests of replicas. An operator has to log in before PROBLEMS can report the pause. */
    PAUSABLE,
    /** Reads and writes of keys. Health checks with PING still succeed. */
    DATA,
    DATA_OF_REPLICAS,
    NOT_WHILE_STALE,
    NOT_WHILE_LOADING,
    /**
     * Commands that choose another primary are allowed, unlike in Redis, which starts to load only when all data has arrived. Granary loads
     * the data while it arrives, and an operator must be able to cancel that while the old data is still there.
     */
    NOT_WHILE_ASYNC_LOADING,
    /** CLUSTER is allowed, because tools continue to form the cluster after CLUSTER MEET. */
    NOT_WHILE_JOINING;

    private static final long DATA_FLAGS = CommandFlag.READONLY.bit() | CommandFlag.WRITE.bit();
    private static final Set<String> CHOOSING_PRIMARY = Set.of("replicaof", "slaveof", "cluster|replicate");

    /**
     * Whether a request is affected.
     *
     * @param anyFlags the flags that its command or any queued command has
     * @param allFlags the flags that its command and all queued commands have
     */
    public boolean includes(ClientSession session, Command<?> command, long anyFlags, long allFlags) {
        boolean write = has(anyFlags, CommandFlag.WRITE);
        boolean mayReplicate = write || has(anyFlags, CommandFlag.MAY_REPLICATE);
        boolean data = (anyFlags & DATA_FLAGS) != 0;
        return switch (this) {
            case ALL -> true;
            case WRITES -> write;
            case WRITES_AND_PING -> write || command.name().equals("PING");
            case CONFIRMED_WRITES -> write || (session.standalone() && mayReplicate && !has(anyFlags, CommandFlag.PUBSUB));
            case MAY_REPLICATE -> mayReplicate;
            case PAUSABLE -> session.follower() == null && !command.name().equals("AUTH");
            case DATA -> data;
            case DATA_OF_REPLICAS -> session.follower() != null && (data || mayReplicate);
            case NOT_WHILE_STALE -> data || !has(allFlags, CommandFlag.STALE);
            case NOT_WHILE_LOADING -> data || !has(allFlags, CommandFlag.LOADING);
            case NOT_WHILE_ASYNC_LOADING -> has(anyFlags, CommandFlag.NO_ASYNC_LOADING) && !CHOOSING_PRIMARY.contains(command.fullName());
            case NOT_WHILE_JOINING -> !has(allFlags, CommandFlag.LOADING) && !command.fullName().startsWith("cluster|");
        };
    }

    boolean isForWrites() {
        return this == WRITES || this == WRITES_AND_PING || this == CONFIRMED_WRITES;
    }

    private static boolean has(long flags, CommandFlag flag) {
        return (flags & flag.bit()) != 0;
    }
}
