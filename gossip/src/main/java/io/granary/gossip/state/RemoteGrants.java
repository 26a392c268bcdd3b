package io.granary.gossip.state;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeId;
import io.granary.gossip.SlotGrant;
import io.granary.slots.SlotSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The known grants of other primaries.
 *
 * <p>PROBLEM. Between the grant and the target's reply, only two nodes know the fate of the slots. Both may be replaced just then: the
 * source by a replica that has seen the target's claim and leaves the slots, and the target by a replica that has not seen it. Then no node
 * claims the slots, and no node knows where their data is.
 *
 * <p>RULE. A source sends its grant to the voters with the confirmation request that precedes it ({@code Grants}), and then in every
 * heartbeat that carries its names, while the grant is open. A node that receives a grant stores it before it replies. Voters forward it
 * before they vote. A node that replaces the source or the target therefore knows the grant, because at least one of its voters has
 * confirmed it. {@code HandOverRecovery} describes what the new primary does.
 *
 * <p>CLEANUP. This node drops a grant when the primary of the holder's shard sends its names without it. A node that misses this forwards a
 * finished grant. That is harmless: the new primary only requests a decision again that has not changed.
 */
public final class RemoteGrants {

    /** The maximum number of grants that are sent with a vote. */
    private static final int MAX_PER_MESSAGE = 16;

    private final ClusterState state;
    private final Map<String, SlotGrant> byJob = new LinkedHashMap<>();

    public RemoteGrants(ClusterState state) {
        this.state = state;
    }

    public void restore(List<SlotGrant> stored) {
        stored.forEach(grant -> byJob.put(grant.job(), grant));
    }

    public List<SlotGrant> stored() {
        byJob.values().removeIf(grant -> state.node(grant.holder()) == null);
        return List.copyOf(byJob.values());
    }

    /**
     * Handles the grants in a heartbeat with a member's names. They may be its own or those of other nodes.
     *
     * @param current whether this is the newest message of the sender, and the sender has a record of all its grants
     */
    public void onGrants(Node sender, BusHeader header, List<SlotGrant> received, boolean current) {
        if (current && !byJob.isEmpty()
                && byJob.values().removeIf(grant -> !received.contains(grant) && isAuthoritative(grant, sender, header))) {
            state.changedLazySave();
        }
        for (SlotGrant grant : received) {
            Node holder = state.node(grant.holder());
            boolean fits = holder == sender || byJob.size() < state.nodes().size() + MAX_PER_MESSAGE;
            if (holder != null && fits && !(holder == state.myself && holder.isPrimary()) && !byJob.containsKey(grant.job())) {
                add(grant);
            }
        }
    }

    /** Whether the sender would list the grant if it were open. A holder that has been replaced leaves that to its successor. */
    private boolean isAuthoritative(SlotGrant grant, Node sender, BusHeader header) {
        boolean afterGrant = header.configEpoch() - 2 >= grant.epoch();
        return sender.id.equals(grant.holder())
                ? header.isPrimary() || !afterGrant
                : header.isPrimary() && sender.ownsSlots() && afterGrant && isOf(grant.holder(), sender.shard());
    }

    /** Records an open grant. */
    public void add(SlotGrant grant) {
        if (!grant.equals(byJob.put(grant.job(), grant))) {
            state.changedLazySave();
        }
    }

    /** Whether the source, or its successor, may not have decided the grant of a job. */
    public boolean isOpen(String job) {
        SlotGrant grant = byJob.get(job);
        return grant != null && state.node(grant.holder()) != null;
    }

    /** Returns the grants that a candidate must know. Those of its own shard come first; it needs the others as a voter. */
    public List<SlotGrant> forCandidate(Node candidate) {
        String shard = candidate.shard();
        return all().sorted(Comparator.comparing(grant -> !isOf(grant.holder(), shard) && !isOf(grant.target(), shard)))
                .limit(MAX_PER_MESSAGE).toList();
    }

    /** All grants that this node knows, in batches that fit into a message. */
    public List<List<SlotGrant>> inBatches() {
        return all().gather(Gatherers.windowFixed(MAX_PER_MESSAGE)).toList();
    }

    private Stream<SlotGrant> all() {
        return Stream.concat(state.handOver.granting.stream(), byJob.values().stream());
    }

    private boolean isOf(NodeId id, String shard) {
        Node node = state.node(id);
        return node != null && node.shard().equals(shard);
    }

    /**
     * The slots that their owner has stopped claiming during its grant, unless the claimer belongs to a shard of that hand-over. No node
     * appears to claim such a slot, but it is not free for a node that owned it long ago.
     */
    public SlotSet reservedAgainst(Node claimer) {
        SlotSet slots = SlotSet.EMPTY;
        for (SlotGrant grant : state.abandoned().isEmpty() ? List.<SlotGrant>of() : all().toList()) {
            for (Node owner : state.ownersOf(grant.slots())) {
                if (isOf(grant.holder(), owner.shard()) && !owner.shard().equals(claimer.shard())
                        && !isOf(grant.target(), claimer.shard())) {
                    slots = slots.plus(grant.slots().and(owner.slots()));
                }
            }
        }
        return slots.and(state.abandoned());
    }

    /** The slots that this node's shard has granted, as long as their grants are open. */
    public SlotSet grantedByMyShard() {
        return slotsOf(SlotGrant::holder);
    }

    /** The slots that other shards have granted to this one, as long as their grants are open. */
    public SlotSet grantedToMyShard() {
        return slotsOf(SlotGrant::target);
    }

    private SlotSet slotsOf(Function<SlotGrant, NodeId> side) {
        SlotSet slots = SlotSet.EMPTY;
        for (SlotGrant grant : byJob.values()) {
            slots = isOf(side.apply(grant), state.myself.shard()) ? slots.plus(grant.slots()) : slots;
        }
        return slots;
    }

    /**
     * Removes and returns the open grants of this node's shard, which it inherits after its election. A grant is finished if its holder and
     * its target now belong to one shard.
     */
    public List<SlotGrant> inherit() {
        List<SlotGrant> taken = beforeMyElection(SlotGrant::holder).stream()
                .filter(grant -> !isOf(grant.target(), state.myself.shard())).toList();
        byJob.values().removeIf(grant -> isOf(grant.holder(), state.myself.shard()));
        return taken;
    }

    /** The grants to this node's shard that preceded its election. */
    public List<SlotGrant> toMyShard() {
        return beforeMyElection(SlotGrant::target);
    }

    private List<SlotGrant> beforeMyElection(Function<SlotGrant, NodeId> side) {
        Node me = state.myself;
        return byJob.values().stream()
                .filter(grant -> isOf(side.apply(grant), me.shard()) && me.configEpoch() - 2 >= grant.epoch()).toList();
    }
}
