package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Diagnostics;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.routing.Endpoints;
import io.granary.slots.command.Body;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What the CLUSTER commands need of the node. */
public interface ClusterServices {

    CommandException DISABLED = new CommandException("ERR This instance has cluster support disabled");

    /** {@code cluster-enabled}. If it is off, call no other method. */
    boolean enabled();

    ClusterView view();

    Diagnostics diagnostics();

    /** Why this node replies CLUSTERDOWN while it has this view; empty if it does not. */
    default String downReason(ClusterView view) {
        return view.downReason();
    }

    /**
     * Waits until the view of the cluster meets a condition, at most {@code mostMs}. Returns the latest view. Not for an event
     * loop.
     */
    ClusterView await(Predicate<ClusterView> wanted, long mostMs) throws InterruptedException;

    /** As {@link #await}, but returns whether the condition is met. After an interrupt it is not, and the caller stays interrupted. */
    default boolean reaches(Predicate<ClusterView> wanted, long mostMs) {
        try {
            return wanted.test(await(wanted, mostMs));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Asks the gossip machine for a change, and waits for its answer. */
    Output.Answer ask(OperatorRequest request);

    /** Asks the gossip machine for a change without waiting. The answer comes on the bus thread, which must not be blocked. */
    CompletableFuture<Output.Answer> order(OperatorRequest request);

    /** A client has sent CLUSTER FAILOVER, which is about to begin. Throws the error for the client if it must not. */
    default void beforeFailover() {}

    /** Whether this node is about to shut down. Then it no longer takes over from a primary. */
    boolean ending();

    /** The replicas of this node, which have to know of migrating and importing slots. */
    SlotReplicas replicas();

    /** The output buffers of the bus links. */
    GossipDriver.LinkBuffers linkBuffers();

    /** The addresses of nodes as clients are told them. */
    Endpoints endpoints();

    /** The address that the caller connected from, null if it has none. */
    @Nullable InetAddress caller(SlotCall call);

    /** Whether the caller's connection is encrypted. */
    boolean secured(SlotCall call);

    /** Makes this node, a former replica that is in no cluster any more, leave its primary and delete its data. */
    void discardData();

    /** Deletes the keys of slots, unless this node becomes a replica meanwhile. Not for an event loop. */
    void deleteKeys(int[] slots);

    /** This node's own replication offset. */
    long replicationOffset();

    /**
     * Wraps a command body: the command is refused if cluster mode is disabled, also for clients of the standalone server inside the
     * cluster.
     */
    default Body<SlotCall> inCluster(Body<SlotCall> body) {
        return call -> {
            if (!enabled() || call instanceof NodeCall node && node.session().standalone()) {
                throw DISABLED;
            }
            body.run(call);
        };
    }
}
