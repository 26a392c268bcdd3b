package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.OperatorRequest;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Keyspace;
import java.util.stream.Stream;

/**
 * The slots of other shards that were closed while this node had keys in them. No client can reach these keys, but they may be the only
 * copy. After a restart, {@link LoadedSlots} opens such slots again. Takes no lock of a slot.
 */
final class StraySlots {

    private final ClusterServices services;
    private final Keyspace keyspace;
    /** The slots that were open at the last tick. DELSLOTS and FORGET close slots, too. */
    private SlotSet wereOpen = SlotSet.EMPTY;
    private volatile SlotSet stray = SlotSet.EMPTY;

    StraySlots(ClusterServices services, Keyspace keyspace) {
        this.services = services;
        this.keyspace = keyspace;
    }

    /** Excludes the slots that are open again. */
    SlotSet current() {
        return withKeysOfOthers(stray).minus(open());
    }

    /** Called before a slot becomes stable, because a primary without slots may then become a replica. */
    synchronized void closing(int slot) {
        update(SlotSet.of(slot));
    }

    /** Forgets a slot that has closed in this shard. A slot migration may take it away before the next tick, and deletes its keys. */
    synchronized void forgetIfClosedHere(int slot) {
        if (services.view().isOfMyShard(slot) && !open().contains(slot)) {
            wereOpen = wereOpen.minus(SlotSet.of(slot));
        }
    }

    synchronized void tick() {
        SlotSet open = open();
        update(wereOpen.minus(open));
        wereOpen = open;
    }

    private void update(SlotSet closed) {
        SlotSet now = withKeysOfOthers(stray.plus(closed));
        if (!now.equals(stray)) {
            stray = now;
            var _ = services.order(new OperatorRequest.StrayKeys(now));
        }
    }

    private SlotSet withKeysOfOthers(SlotSet slots) {
        ClusterView view = services.view();
        return slots.filter(slot -> !view.isOfMyShard(slot) && keyspace.sizeOfSlot(slot) > 0
                && !keyspace.hidden().contains(slot) && !view.handOvers().kept().contains(slot));
    }

    private SlotSet open() {
        ClusterView view = services.view();
        return SlotSet.of(Stream.concat(view.migrating().keySet().stream(), view.importing().keySet().stream()).mapToInt(slot -> slot));
    }
}
