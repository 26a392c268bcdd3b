package io.granary.node.features.following.pair;

import io.granary.gossip.ClusterView;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.KeptSlots;
import io.granary.node.features.following.Pair;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.LastSteps;
import io.granary.node.features.following.link.Lineage;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.LinkState;
import io.granary.node.features.following.link.RunnerStore;
import io.granary.node.features.following.link.RunnerStore.CompleteCopy;
import io.granary.node.features.following.link.RunnerStore.UpstreamState;
import io.granary.node.features.following.link.ShardLinks;
import io.granary.node.features.following.link.SlotCopies;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamShard;
import io.granary.node.features.following.pair.SwitchPoint.Position;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The last step of a {@link SiteSwitch}: the old site becomes the standby, and keeps its keys. Its owners write the markers that a copy
 * would have left, and its runner stores the links as if an earlier runner had brought them to the {@link SwitchPoint}. So the links begin
 * with a partial sync. A slot without a marker is copied, like one that has moved.
 */
final class ReverseReplication {

    private static final int STORED_MS = 1000;

    private final LinkServices services;
    private final Following following;
    private final ReentrantLock lock = new ReentrantLock();

    ReverseReplication(LinkServices services) {
        this.services = services;
        following = services.following();
    }

    /** Lets this site follow, unless it does so already. For the runner. */
    void follow(String id, long epoch, SwitchPoint point) throws IOException {
        if (!lock.tryLock()) {
            throw new IOException("this site is still preparing to follow");
        }
        try {
            if (isClosed(id, epoch)) {
                SlotSet kept = SwitchCommand.sendToOwners(services, SwitchCommand.request(id, epoch, "KEEP", point.text())).values()
                        .stream()
                        .filter(slots -> !slots.isEmpty()).map(SlotSet::parse).reduce(SlotSet.EMPTY, SlotSet::plus);
                storeLinks(point, kept);
                services.awaitStored(STORED_MS);
                following.follow(id, epoch, point.copyNumber());
            } else if (following.state() != SiteState.STANDBY) {
                throw new IOException("this site is not closed in epoch " + epoch);
            }
        } finally {
            lock.unlock();
        }
    }

    private boolean isClosed(String id, long epoch) {
        return following.state() == SiteState.CLOSED && following.requireSite().isIn(id, epoch);
    }

    private void storeLinks(SwitchPoint point, SlotSet kept) throws IOException {
        List<UpstreamShard> shards = point.opened().stream().map(this::shard).toList();
        List<Server> servers = shards.stream().flatMap(shard -> shard.servers().stream()).toList();
        try (RunnerStore store = services.siteStore()) {
            // the links of the time when this site was the standby before
            store.deleteAll();
            store.write(new UpstreamState(point.copyNumber(), servers, shards, ""));
            Set<String> names = new HashSet<>();
            for (Position position : point.opened()) {
                String name = ShardLinks.newName(position.shard(), names);
                names.add(name);
                SlotSet slots = position.shard().slots().and(kept);
                // one snapshot is cheaper than a copy of each slot
                String id = slots.isEmpty() ? "" : position.id();
                store.write(name, new LinkState(point.copyNumber(), id, position.offset(), 0, shard(position).servers(),
                        copies(slots, point), lastSteps(slots, point), Lineage.text(position.id(), position.offset())));
            }
            store.write(new CompleteCopy(point.copyNumber(), point.closedMs(), copies(kept, point), lastSteps(kept, point)));
        }
    }

    private static String copies(SlotSet slots, SwitchPoint point) {
        return SlotCopies.text(SlotCopies.of(slots, point.copyNumber()));
    }

    private String lastSteps(SlotSet slots, SwitchPoint point) {
        long[] previous = new long[Slot.COUNT];
        slots.forEach(slot -> previous[slot] = KeptSlots.KEPT);
        return LastSteps.text(SlotCopies.of(slots, point.copyNumber()), previous, services.view().get());
    }

    /** The only node of a cluster does not know its own address. */
    private UpstreamShard shard(Position position) {
        UpstreamShard shard = position.shard();
        Pair pair = following.requireSite().pair();
        return shard.servers().isEmpty()
                ? new UpstreamShard(shard.id(), shard.slots(), List.of(new Server(pair.host(), pair.port()))) : shard;
    }

    /**
     * Writes the markers of this owner. Returns the slots that have one. These are the slots that the new site has got from the history of
     * this node: a node that has lost the end of its log has other keys.
     */
    SlotSet keep(String id, long epoch, SwitchPoint point) throws IOException {
        if (!following.requireSite().isIn(id, epoch)) {
            throw new IOException("this node is not closed yet");
        }
        ClusterView view = services.view().get();
        int[] slots = point.closed().stream().filter(this::hasHistory).map(position -> position.shard().slots())
                .reduce(SlotSet.EMPTY, SlotSet::plus).and(view.ownedBy(view.myself())).toArray();
        BitSet kept = new BitSet();
        try (KeptSlots markers = new KeptSlots(services.dispatch().get(), services.commands().get())) {
            // downwards, because LastSteps takes the lowest of several slots with the same position for the last one
            for (int i = slots.length - 1; i >= 0; i--) {
                kept.set(slots[i], markers.keep(slots[i], point.copyNumber(), () -> isClosed(id, epoch)));
            }
        }
        services.awaitStored(STORED_MS);
        return SlotSet.of(kept);
    }

    private boolean hasHistory(Position position) {
        ReplicationLog.Position own = services.history().position();
        return own.ids().continues(position.id(), position.offset() + 1) && own.offset() >= position.offset();
    }
}
