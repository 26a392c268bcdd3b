package io.granary.gossip.state;

import io.granary.slots.SlotSet;
import java.util.TreeMap;

/** The slots of this node's shard that an operator moves key by key, as CLUSTER SETSLOT has said. */
public final class OpenSlots {

    /** Slots on their way from this shard to another node. A new owner does not close them, because keys may be left here. */
    public final TreeMap<Integer, Node> migrating = new TreeMap<>();

    /** Slots of other shards on their way here. */
    public final TreeMap<Integer, Node> importing = new TreeMap<>();

    /** Closed slots of other shards of which a move has left keys here. */
    public SlotSet stray = SlotSet.EMPTY;

    /** Whether this primary asks the voters about slots that have arrived key by key, and add or remove a voter. */
    public boolean changesVoters;

    /** Slots that have arrived key by key under a write quorum. This primary claims them only when its nodes file has them. */
    public SlotSet unstored = SlotSet.EMPTY;

    /** Whether this node may have the only copy of keys, even if its shard has no slots. */
    public boolean mayHaveKeys() {
        return !migrating.isEmpty() || !importing.isEmpty() || !stray.isEmpty();
    }

    public boolean contains(int slot) {
        return migrating.containsKey(slot) || importing.containsKey(slot);
    }

    public void close(int slot) {
        migrating.remove(slot);
        importing.remove(slot);
    }

    public void clear() {
        migrating.clear();
        importing.clear();
    }

    /**
     * A node has replaced another. Slots that were being migrated to the old node, or imported from it, are now moved to or
     * from the new one.
     */
    void replace(Node predecessor, Node successor) {
        migrating.replaceAll((_, target) -> target == predecessor ? successor : target);
        importing.replaceAll((_, source) -> source == predecessor ? successor : source);
    }

    /** Closes what is open with a node that is forgotten. */
    void closeAll(Node forgotten) {
        migrating.values().removeIf(target -> target == forgotten);
        importing.values().removeIf(source -> source == forgotten);
    }
}
