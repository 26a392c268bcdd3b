package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.node.log.NodeLog;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;

/**
 * Adjusts the slots of a primary to the keys that it has loaded from its file. If such a slot has no owner, this node becomes the
 * owner. If another node owns the slot, this node marks the slot as importing and keeps the keys, because there may be no other
 * copy. Slots that a slot migration is moving stay as they are, and so do those whose keys this node is about to delete.
 */
final class LoadedSlots {

    private final Keyspace keyspace;
    private final ClusterServices cluster;
    private final IntPredicate lost;
    private final NodeLog log;

    /** @param lost the slots whose keys are deleted afterwards */
    LoadedSlots(Keyspace keyspace, ClusterServices cluster, IntPredicate lost, NodeLog log) {
        this.keyspace = keyspace;
        this.cluster = cluster;
        this.lost = lost;
        this.log = log;
    }

    /**
     * Sends the requests for all slots before it waits for an answer. Each answer waits for the disk, and one write serves many
     * requests.
     */
    void claim() {
        ClusterView view = cluster.view();
        List<Integer> unassigned = new ArrayList<>();
        List<CompletableFuture<Output.Answer>> answers = new ArrayList<>();
        for (int slot = 0; slot < Slot.COUNT && !view.myself().is(NodeFlag.REPLICA); slot++) {
            if (keyspace.sizeOfSlot(slot) == 0 || view.isMine(slot) || changesHands(view, slot)
                    || keyspace.hidden().contains(slot) || lost.test(slot)) {
                continue;
            }
            NodeView owner = view.owner(slot);
            if (owner == null) {
                log.notice("I have keys for unassigned slot " + slot + ". Taking responsibility for it.");
                unassigned.add(slot);
            } else {
                log.warning("I have keys for slot " + slot + ", but the slot is assigned to another node. "
                        + "Setting it to importing state.");
                answers.add(cluster.order(new OperatorRequest.SetSlotImporting(slot, owner.id().toString())));
            }
        }
        if (!unassigned.isEmpty()) {
            answers.add(cluster.order(new OperatorRequest.AddSlots(unassigned.stream().mapToInt(Integer::intValue).toArray())));
        }
        answers.stream().map(CompletableFuture::join).filter(answer -> answer.error() != null)
                .forEach(answer -> log.warning("Slots of keys that were loaded stay as they are: " + answer.error()));
    }

    /** The slots with keys that this primary has lost, or has granted to another node. */
    SlotSet givenAway() {
        ClusterView view = cluster.view();
        return view.myself().is(NodeFlag.REPLICA) ? SlotSet.EMPTY : SlotSet.ALL.filter(slot -> keyspace.sizeOfSlot(slot) > 0
                && (view.handOvers().kept().contains(slot) || lost.test(slot) && !view.isMine(slot)));
    }

    /** Whether the keys belong to a slot migration. The end of the migration decides about them. */
    private static boolean changesHands(ClusterView view, int slot) {
        return view.importingFrom(slot) != null || view.migratingTo(slot) != null || view.handOvers().kept().contains(slot)
                || view.handOvers().imports().stream().anyMatch(each -> each.slots().contains(slot));
    }
}
