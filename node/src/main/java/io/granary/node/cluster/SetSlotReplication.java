package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.resp.RequestEncoder;
import java.util.ArrayList;
import java.util.List;

/**
 * Replicates CLUSTER SETSLOT through the replication stream, in the same form as Valkey 8 and later. A replica that took over without these
 * requests would not redirect clients to the migrated keys. Snapshots do not contain the open slots, so they are repeated for each sync.
 *
 * <p>A Redis replica fails such a request. It treats that as a serious error, and may be configured to stop. If there is a Redis replica
 * and no write quorum, the requests are therefore not replicated at all, and a failover loses the open slots, as in Redis.
 */
final class SetSlotReplication {

    /** @param node empty for STABLE */
    record Change(int slot, String subcommand, String node) {

        private byte[] request() {
            return node.isEmpty()
                    ? RequestEncoder.encode("CLUSTER", "SETSLOT", Integer.toString(slot), subcommand)
                    : RequestEncoder.encode("CLUSTER", "SETSLOT", Integer.toString(slot), subcommand, node);
        }
    }

    private final ClusterServices services;
    private final StraySlots strays;
    /** The changes that the view may not show yet. */
    private final List<Change> running = new ArrayList<>();
    /** Whether a manual failover has kept the open slots out of the stream. */
    private boolean pending;

    SetSlotReplication(ClusterServices services, StraySlots strays) {
        this.services = services;
        this.strays = strays;
    }

    /** A replica that is not connected finds the request in the backlog, before the keys of the slot. */
    boolean hasReaders() {
        ClusterView view = services.view();
        return services.replicas().understandSlots() || (services.replicas().areAbsent() && !view.replicasOf(view.myself().id()).isEmpty());
    }

    /** Replicates a change before it is made. Returns false while a replica takes over. Otherwise {@link #end} must follow. */
    synchronized boolean begin(Change change) {
        return (!hasReaders() || replicate(change)) && running.add(change);
    }

    /** @param made false if the change was refused, although the replicas have applied it */
    synchronized void end(Change change, boolean made) {
        running.remove(change);
        if (!made) {
            repeat();
        }
    }

    /** Replicates all open slots. Any locks of slots may be held. */
    synchronized void repeat() {
        ClusterView view = services.view();
        List<Change> all = new ArrayList<>();
        view.importing().forEach((slot, source) -> all.add(new Change(slot, "IMPORTING", source.id().hex())));
        view.migrating().forEach((slot, target) -> all.add(new Change(slot, "MIGRATING", target.id().hex())));
        strays.current().forEach(slot -> {
            NodeView owner = view.owner(slot);
            if (owner != null) {
                // a replica records stray keys when it closes their slot
                all.addAll(List.of(new Change(slot, "IMPORTING", owner.id().hex()), new Change(slot, "STABLE", "")));
            }
        });
        all.addAll(running);
        pending = hasReaders() && !all.stream().allMatch(this::replicate) && view.myself().isPrimary();
    }

    synchronized void tick() {
        if (pending) {
            repeat();
        }
    }

    private boolean replicate(Change change) {
        return services.replicas().tell(change.request(), change.slot());
    }
}
