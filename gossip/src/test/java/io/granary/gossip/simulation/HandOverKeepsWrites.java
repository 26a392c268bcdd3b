package io.granary.gossip.simulation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Acknowledged writes survive the moves of their slots. A node that begins to serve a slot, in a greater epoch than all
 * owners before, has all acknowledged writes to it if the slot came from another shard. If the node succeeds its own
 * primary, it has those writes that all replicas had. After another node has begun to serve the slot, the old owner
 * acknowledges a write only if the new owner has it. Without persistence, a write may die with the last process of the owning shard that
 * had it: a hand-over is final, also if the source still has its copy.
 */
final class HandOverKeepsWrites implements Invariant {

    private record Acknowledged(long id, boolean onAll) {}

    /** A node serves a slot. {@code had}: the writes it began with. {@code excused}: those it was allowed to lack. */
    private record Service(
            SimulatedNode node, int incarnation, String shard, long epoch, Set<Long> had, List<Acknowledged> excused) {}

    private static final class Slot {
        private final int number;
        private List<Acknowledged> acknowledged = new ArrayList<>();
        private final Deque<Service> services = new ArrayDeque<>();

        Slot(int number) {
            this.number = number;
        }
    }

    private final Simulation simulation;
    private final boolean durable;
    private final Map<Integer, Slot> slots = new HashMap<>();
    private long acknowledged;
    private int handOvers;

    HandOverKeepsWrites(Simulation simulation, boolean durable, List<Integer> slots) {
        this.simulation = simulation;
        this.durable = durable;
        slots.forEach(slot -> this.slots.put(slot, new Slot(slot)));
        simulation.nodes().forEach(node -> sees(node, node.view(), node.view(), 0));
    }

    Set<Integer> slots() {
        return slots.keySet();
    }

    /** A primary and the nodes that it knows as its replicas. */
    List<SimulatedNode> shardOf(SimulatedNode primary) {
        ClusterView view = primary.view();
        List<NodeId> replicas = view.replicasOf(view.myself().id()).stream().map(NodeView::id).toList();
        return simulation.nodes().stream().filter(node -> node == primary || replicas.contains(node.id())).toList();
    }

    long acknowledged() {
        return acknowledged;
    }

    int handOvers() {
        return handOvers;
    }

    static boolean serves(SimulatedNode node, int slot) {
        ClusterView view = node.view();
        return view.myself().isPrimary() && view.isMine(slot) && !view.handOvers().frozen().contains(slot);
    }

    @Override
    public void sees(SimulatedNode node, ClusterView before, ClusterView view, long nowMs) {
        long epoch = view.myself().configEpoch();
        for (Slot slot : slots.values()) {
            if (before == null) {
                // the config epoch of a replica is that of the primary that it remembers
                forgetUnsaved(slot, node, epoch);
            }
            Service last = slot.services.peekLast();
            if (!serves(node, slot.number) || last != null && epoch < last.epoch) {
                continue;
            }
            if (last != null && epoch == last.epoch && node != last.node) {
                Invariant.violated("%s and %s serve slot %d in epoch %d", node, last.node, slot.number, epoch);
            }
            boolean another = last == null || last.node != node;
            if (another ? last == null || epoch > last.epoch
                    : view.ok() && (epoch > last.epoch || node.incarnation() != last.incarnation)) {
                begins(slot, node, epoch, last, before == null && !durable);
            }
        }
    }

    /**
     * An election does not count if the winner forgot it before another node heard of it. The writes that it excused are
     * required again, unless a later owner lacked them too.
     */
    private static void forgetUnsaved(Slot slot, SimulatedNode node, long epoch) {
        for (Service service : List.copyOf(slot.services)) {
            if (service.node == node && service.epoch > epoch) {
                slot.services.remove(service);
                service.excused.stream().filter(write -> slot.services.stream()
                        .allMatch(later -> later.epoch < service.epoch || later.had.contains(write.id)))
                        .forEach(slot.acknowledged::add);
            }
        }
    }

    /** {@code died}: the process died with its data just after storing that it serves the slot, unseen by other nodes. */
    private void begins(Slot slot, SimulatedNode node, long epoch, Service last, boolean died) {
        Set<Long> has = SlotWrites.of(node, slot.number);
        List<Acknowledged> excused = new ArrayList<>();
        String shard = node.view().myself().shard();
        boolean handedOver = last != null && !last.shard.equals(shard);
        handOvers += handedOver ? 1 : 0;
        for (Acknowledged write : slot.acknowledged) {
            if (has.contains(write.id)) {
                continue;
            }
            if (last != null && !died && (write.onAll || handedOver) && isHeld(slot, write, node, last)) {
                Invariant.violated(
                        "%s serves slot %d in epoch %d without the write %x, acknowledged%s before; %s served it in epoch %d",
                        node, slot.number, epoch, write.id, write.onAll ? " on all" : "", last.node, last.epoch);
            }
            excused.add(write);
        }
        slot.acknowledged.removeAll(excused);
        if (handedOver && hasReplicaOfPredecessor(node.view())) {
            slot.acknowledged.replaceAll(write -> new Acknowledged(write.id, false));
        }
        slot.services.addLast(new Service(node, node.incarnation(), shard, epoch, has, excused));
    }

    private boolean isHeld(Slot slot, Acknowledged write, SimulatedNode node, Service last) {
        if (durable) {
            return true;
        }
        SimulatedNode before = last.node;
        // A primary that has restarted with a part of its data steps down for a node of its shard with more, even of another history.
        boolean sameShard = last.shard.equals(node.view().myself().shard());
        boolean stepsDown = before.incarnation() != last.incarnation && before.replication().offset() < node.replication().offset();
        for (SimulatedNode holder : simulation.nodes()) {
            boolean inStep = holder.replication().follows(node)
                    || sameShard && (holder == before ? !stepsDown : holder.replication().follows(before));
            if (holder.isAlive() && inStep && SlotWrites.of(holder, slot.number).contains(write.id)) {
                return true;
            }
        }
        return false;
    }

    /** A client gets the acknowledgement of its write. {@code onAll}: all replicas had the write. */
    void acknowledges(SimulatedNode node, int number, long id, boolean onAll) {
        Slot slot = slots.get(number);
        long epoch = node.view().myself().configEpoch();
        Service last = slot.services.peekLast();
        boolean later = last != null && last.node != node && last.epoch > epoch;
        if (later && !last.had.contains(id)) {
            Invariant.violated("%s acknowledges a write to slot %d in epoch %d, and %s serves it in epoch %d without",
                    node, number, epoch, last.node, last.epoch);
        }
        acknowledged++;
        slot.acknowledged.removeIf(write -> write.id == id);
        slot.acknowledged.add(new Acknowledged(id, onAll && !hasReplicaOfPredecessor(node.view())));
    }

    /** Whether a replica of the shard has missed the last failover. It lacks the writes of the new primary, and may be elected later. */
    private static boolean hasReplicaOfPredecessor(ClusterView view) {
        return view.nodes().stream().anyMatch(node -> node.shard().equals(view.myself().shard())
                && node.primary() != null && !node.primary().equals(view.myself().id()));
    }

    /** The acknowledged writes that a node does not have. */
    List<String> lacks(SimulatedNode node, int number) {
        Set<Long> has = SlotWrites.of(node, number);
        return slots.get(number).acknowledged.stream().filter(write -> !has.contains(write.id))
                .map(Acknowledged::toString).toList();
    }
}
