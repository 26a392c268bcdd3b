package io.granary.node.features.following.link;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.routing.Router;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.packed.NativeBytes;

/**
 * Where the keys of the upstream go: into the slots of the cluster, or into the only slot of a standalone server. Not thread-safe.
 *
 * @param standaloneServer -1 for the slots of the cluster
 * @param isPart whether the upstream is one shard of a cluster
 * @param isStandby whether that cluster is the active site of a pair. Then each of its standalone servers goes to the same one here
 */
record Target(int standaloneServer, boolean isPart, boolean isStandby, Router router) {

    Target(FollowPlan plan, UpstreamShard shard) {
        this(plan.standaloneServer(), plan.standaloneServer() < 0 && shard.isPart(), plan.isOfPair(), new Router());
    }

    /** The slots whose keys a new copy has. */
    SlotSet slots(UpstreamShard upstream) {
        return isCluster() ? upstream.slots() : SlotSet.of(home());
    }

    boolean isCluster() {
        return standaloneServer < 0;
    }

    int home() {
        return FollowPlan.home(standaloneServer);
    }

    /** Whether a database belongs to a standalone server that comes along. A link numbers the databases as an RDB does. */
    boolean hasStandalone(int database) {
        return isStandby && StandaloneDatabases.isInFile(database);
    }

    /** Whether the keys of a database go to the slots of their hashes. */
    boolean distributes(int database) {
        return isCluster() && !hasStandalone(database);
    }

    private int onlySlot(int database) {
        return hasStandalone(database) ? StandaloneDatabases.slotOf(StandaloneDatabases.fromFile(database)) : home();
    }

    /** The slot of a request's keys, or a negative code of {@link Router#slotOf}. */
    int slotOf(int database, Request request, Command<NodeCall> command) {
        return distributes(database) ? router.slotOf(request, command) : onlySlot(database);
    }

    int slotOf(int database, NativeBytes key) {
        return distributes(database) ? Slot.of(key.segment(), 0, Math.toIntExact(key.length())) : onlySlot(database);
    }
}
