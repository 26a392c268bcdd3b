package io.granary.gossip.state;

import io.granary.slots.SlotSet;
import java.util.TreeMap;

/** The slots of this node's shard that an operator migrates key by key, with CLUSTER SETSLOT. */
public final class OpenSlots {

    /** The slots that migrate from this shard to another node. A new owner does not close them, because keys may be left here. */
    public final TreeMap<Integer, Node> migrating = new TreeMap<>();

    /** The slots that are being imported from other shards. */
    public final TreeMap<Integer, Node> importing = new TreeMap<>();

    /** Closed slots of other shards, of which a migration has left keys here. */
    public SlotSet stray = SlotSet.EMPTY;

    /** Whether this primary has the voters confirm slots that have arrived key by key, and that add or remove a voter. */
    public boolean changesVoters;

    /** Slots that have arrived key by key, or were reclaimed. This primary claims them only when its nodes file has them. */
    public SlotSet unstored = SlotSet.EMPTY;

    /** Slots that this primary has added while their former owner may have keys. It neither claims nor stores them yet. */
    public SlotSet withheld = SlotSet.EMPTY;

    /** The slots of this primary that it does not claim yet. */
    public SlotSet unannounced() {
        return withheld.isEmpty() ? unstored : unstored.plus(withheld);
    }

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

    /** Redirects the open slots from a replaced node to its successor. */
    void replace(Node predecessor, Node successor) {
        migrating.replaceAll((_, target) -> target == predecessor ? successor : target);
        importing.replaceAll((_, source) -> source == predecessor ? successor : source);
    }

    /** Closes the open slots of a node that is forgotten. */
    void closeAll(Node forgotten) {
        migrating.values().removeIf(target -> target == forgotten);
        importing.values().removeIf(source -> source == forgotten);
    }
}
