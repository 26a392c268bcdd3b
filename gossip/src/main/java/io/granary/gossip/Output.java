package io.granary.gossip;

import org.jspecify.annotations.Nullable;

/**
 * The outputs of the cluster state machine, which the driver executes in the order of the list. Some outputs may happen only
 * after a save is on disk, such as sending a vote or answering an operator. The state machine holds them back until {@link
 * Input.Saved} arrives. So a driver may save on another thread, and no fsync ever delays a heartbeat.
 */
public sealed interface Output {

    /** Open a connection to a peer's bus port and call it {@code link}. */
    record Connect(long link, String host, int busPort) implements Output {}

    /** Send a message on a link; nothing happens if the link is gone. */
    record Send(long link, BusMessage message) implements Output {}

    /** Close a link. The state machine has already forgotten it. It needs no {@link Input.LinkDown} for it, but accepts one. */
    record Close(long link) implements Output {}

    /**
     * Store the nodes file as {@code NodesFile} says, then tell {@link Input.Saved} or {@link Input.SaveFailed}. A newer
     * generation replaces an older one that has not been begun.
     *
     * @param synced whether the file must survive a power cut. Otherwise it only has to survive a crash of this process. If an
     *     earlier generation had to be synced and its save has failed or was replaced, this one has to be synced as well.
     */
    record Save(long generation, String text, boolean synced) implements Output {}

    /** The cluster looks different now. */
    record Publish(ClusterView view) implements Output {}

    /** Another node has a new process. If its host has lost its power, connections to the former process may still look open. */
    record Restarted(NodeId node) implements Output {}

    /** Delete the keys of slots that this node has lost to another. This always follows the view that names the new owner. */
    record DropKeys(int[] slots) implements Output {}

    /** This node relies more or less on its data now. That concerns replication: the lease and the view keep clients away. */
    record DataChanged(DataChange change) implements Output {}

    /**
     * This node is a primary from now on: it stops replicating, keeps its data and accepts writes. This always precedes the
     * view that says so. Its history continues in its new config epoch.
     */
    record Promote(long epoch) implements Output {}

    /** This primary stays one, for example although a replica was voted for. Its history continues in this epoch. */
    record Reelected(long epoch) implements Output {}

    /** This follows the view and the change of the history that belong to it. */
    record InSyncChanged(InSyncState state) implements Output {}

    /**
     * This node is a replica of {@code primary} from now on, or the primary has a new address. The node replicates from the
     * client port at {@code host}. This always follows the view that says so. It is repeated after a restart of a replica.
     */
    record Follow(NodeId primary, String host, int port) implements Output {

        /**
         * As {@code equals}. The JVM generates the equals of a record at its first call, which takes milliseconds: here clients
         * would wait for them at the end of a hand-over.
         */
        public boolean isAs(Follow other) {
            return primary.equals(other.primary) && host.equals(other.host) && port == other.port;
        }
    }

    /**
     * Begin no write for this time. Wait until all running writes are in the replication log, then send {@link
     * Input.WritesPaused}. Meanwhile the stream must not grow, not even by the pings of the replication log: a Redis replica
     * waits for exactly the offset that it is told.
     */
    record PauseWrites(long forMs) implements Output {}

    /** Resume writes. This is also sent if the pause may already have expired. */
    record ResumeWrites() implements Output {}

    /**
     * Send {@link Input.Replicated} once this replica has applied the stream up to this offset. This replaces an earlier
     * request.
     */
    record AwaitOffset(long offset) implements Output {}

    /**
     * The write lease: until this time on the state machine's clock, in milliseconds, no other node can have been elected in
     * this primary's place, so writes may be acknowledged. {@link Long#MAX_VALUE} if no other node could be elected, {@link
     * Long#MIN_VALUE} if no write may be acknowledged from now on. The lease always follows the view that belongs to it.
     */
    record Lease(long untilMs) implements Output {}

    /** The answer to an operator: {@code text} is what to reply, or null and {@code error} the whole error ("ERR ..."). */
    record Answer(long number, @Nullable String text, @Nullable String error) implements Output {

        /** A client repeats CLUSTER SETSLOT if the error has these words. Released versions of the CLI and of the node rely on them. */
        public static final String TRY_AGAIN = "try again";
    }

    /** A line that an operator would act on. */
    record Log(Level level, String text) implements Output {}

    /** The weight of a log line, Redis's. */
    enum Level { DEBUG, VERBOSE, NOTICE, WARNING }
}
