package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.resp.RequestEncoder;
import java.util.ArrayList;
import java.util.List;

/**
 * The requests CLUSTER SETSLOT that a primary puts into its replication stream, in the same form as Valkey since 8. A replica that took
 * over without them would not redirect clients to the moved keys. No snapshot has the open slots, so they are repeated for each sync.
 *
 * <p>A replica of Redis answers such a request with an error. It counts this as a serious fault, and may be configured to stop because
 * of it. So if there is a replica of Redis and no write quorum, no replica is told. Then a failover forgets the open slots, as in Redis.
 */
final class SlotNews {

    /** @param node empty for STABLE */
    record Change(int slot, String verb, String node) {

        private byte[] request() {
            return node.isEmpty()
                    ? RequestEncoder.encode("CLUSTER", "SETSLOT", Integer.toString(slot), verb)
                    : RequestEncoder.encode("CLUSTER", "SETSLOT", Integer.toString(slot), verb, node);
        }
    }

    private final ClusterServices services;
    private final StraySlots strays;
    /** The changes that the view may not show yet. */
    private final List<Change> running = new ArrayList<>();
    /** Whether a planned failover has kept the open slots out of the stream. */
    private boolean owed;

    SlotNews(ClusterServices services, StraySlots strays) {
        this.services = services;
        this.strays = strays;
    }

    /** A replica that is not connected finds the request in the backlog, before the keys of the slot. */
    boolean hasReaders() {
        ClusterView view = services.view();
        return services.replicas().understandSlots() || (services.replicas().areAbsent() && !view.replicasOf(view.myself().id()).isEmpty());
    }

    /** Tells a change before it is made. Returns false while a replica takes over. Otherwise {@link #end} must follow. */
    synchronized boolean begin(Change change) {
        return (!hasReaders() || tell(change)) && running.add(change);
    }

    /** @param made false if the change was refused, which the replicas have made nevertheless */
    synchronized void end(Change change, boolean made) {
        running.remove(change);
        if (!made) {
            repeat();
        }
    }

    /** Tells all open slots. Any locks of slots may be held. */
    synchronized void repeat() {
        ClusterView view = services.view();
        List<Change> all = new ArrayList<>();
        view.importing().forEach((slot, source) -> all.add(new Change(slot, "IMPORTING", source.id().hex())));
        view.migrating().forEach((slot, target) -> all.add(new Change(slot, "MIGRATING", target.id().hex())));
        strays.current().forEach(slot -> {
            NodeView owner = view.owner(slot);
            if (owner != null) {
                // a replica notes stray keys when it closes their slot
                all.addAll(List.of(new Change(slot, "IMPORTING", owner.id().hex()), new Change(slot, "STABLE", "")));
            }
        });
        all.addAll(running);
        owed = hasReaders() && !all.stream().allMatch(this::tell) && view.myself().isPrimary();
    }

    synchronized void tick() {
        if (owed) {
            repeat();
        }
    }

    private boolean tell(Change change) {
        return services.replicas().tell(change.request(), change.slot());
    }
}
