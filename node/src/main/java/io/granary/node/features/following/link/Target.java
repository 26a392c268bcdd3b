package io.granary.node.features.following.link;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.routing.Router;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.packed.NativeBytes;

/**
 * Where the keys of the upstream go: into the slots of the cluster, or into the only slot of a standalone server. For one thread.
 *
 * @param standaloneServer -1 for the slots of the cluster
 * @param isPart whether the upstream is one shard of a cluster
 */
record Target(int standaloneServer, boolean isPart, Router router) {

    /** The slot of a link's own keys if the cluster gets the copy. */
    static final int CLUSTER_HOME = 0;

    Target(int standaloneServer, boolean isPart) {
        this(standaloneServer, isPart, new Router());
    }

    /** The slot of a link's own keys. Its owner is the runner. */
    static int home(int standaloneServer) {
        return standaloneServer < 0 ? CLUSTER_HOME : StandaloneDatabases.slotOfServer(standaloneServer);
    }

    /** The slots whose keys a new copy has. */
    SlotSet slots(UpstreamShard upstream) {
        return isCluster() ? upstream.slots() : SlotSet.of(home());
    }

    boolean isCluster() {
        return standaloneServer < 0;
    }

    int home() {
        return home(standaloneServer);
    }

    /** The slot of a request's keys, or a negative code of {@link Router#slotOf}. */
    int slotOf(Request request, Command<NodeCall> command) {
        return isCluster() ? router.slotOf(request, command) : home();
    }

    int slotOf(NativeBytes key) {
        return isCluster() ? Slot.of(key.segment(), 0, Math.toIntExact(key.length())) : home();
    }
}
