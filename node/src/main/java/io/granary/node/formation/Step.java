package io.granary.node.formation;

import io.granary.gossip.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The next step of a node on its way into the cluster. */
sealed interface Step {

    /** Waits and then asks the seeds again; {@code reason} names what is missing. */
    record Wait(String reason) implements Step {}

    /**
     * Claims free slots in the config epoch that belongs to this share, and then meets the founder. {@code founder} is null on the
     * founder itself.
     */
    record TakeSlots(int first, int last, long configEpoch, @Nullable Join founder) implements Step {}

    /** Meets the node with this ID, as with CLUSTER MEET. Nothing happens if another node has its place by now. */
    record Join(NodeId id, Place place) implements Step {}

    /** Becomes a replica of the node with this ID. */
    record Follow(String primary) implements Step {}

    /** Proposes the nodes with these IDs as the voters. */
    record NameVoters(List<String> ids) implements Step {}

    /** The node is in the cluster; {@code what} describes its role. */
    record Done(String what) implements Step {}

    /** The address for CLUSTER MEET: an IP address, the port for clients, and the port of the bus. */
    record Place(String ip, int port, int busPort) {
        @Override
        public String toString() {
            return ip + ":" + port;
        }
    }
}
