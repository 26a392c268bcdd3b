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
 * The grants of other primaries that this node has heard of.
 *
 * <p>THE DANGER. Between the grant and the target's answer only two nodes know what happens to the slots. Both may be
 * replaced just then: the source by a replica that has heard the target's claim and leaves the slots, the target by a
 * replica that has not heard it. Then no node claims the slots, and no node knows where the data is.
 *
 * <p>THE RULE. A source tells its grant to the voters with the question that precedes it ({@code Grants}), and then in
 * every heartbeat that carries its names, as long as the grant is open. A node that hears of a grant stores it before it
 * answers. Voters pass it on before they vote. So a node that is elected in the place of the source or the target knows of the
 * grant, since at least one voter has answered the question before it voted. {@code HandOverRecovery} describes what the new primary does.
 *
 * <p>WHEN IT ENDS. This node forgets a grant when the primary of the holder's shard sends its names without it. A node that misses this
 * passes on a grant that is over. That does no harm: the new primary only asks once more for a decision that has not changed.
 */
public final class RemoteGrants {

    /** The greatest number of grants that are sent with a vote. */
    private static final int TOLD_LIMIT = 16;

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
     * A member has sent its names and these grants. The grants may be its own or those of others.
     *
     * @param current whether this is the newest message of the sender so far, and the sender remembers all its grants
     */
    public void heard(Node sender, BusHeader header, List<SlotGrant> told, boolean current) {
        if (current && !byJob.isEmpty() && byJob.values().removeIf(grant -> !told.contains(grant) && speaksFor(grant, sender, header))) {
            state.changedSoft();
        }
        for (SlotGrant grant : told) {
            Node holder = state.node(grant.holder());
            boolean fits = holder == sender || byJob.size() < state.nodes().size() + TOLD_LIMIT;
            if (holder != null && fits && !(holder == state.myself && holder.isPrimary()) && !byJob.containsKey(grant.job())) {
                note(grant);
            }
        }
    }

    /** Whether the sender would name the grant if it were open. A holder that has been replaced has left that to its successor. */
    private boolean speaksFor(SlotGrant grant, Node sender, BusHeader header) {
        boolean afterGrant = header.configEpoch() - 2 >= grant.epoch();
        return sender.id.equals(grant.holder())
                ? header.isPrimary() || !afterGrant
                : header.isPrimary() && sender.ownsSlots() && afterGrant && isOf(grant.holder(), sender.shard());
    }

    /** A grant is open. */
    public void note(SlotGrant grant) {
        if (!grant.equals(byJob.put(grant.job(), grant))) {
            state.changedSoft();
        }
    }

    /** Whether the source, or its successor, may not have decided the grant of a job. */
    public boolean isOpen(String job) {
        SlotGrant grant = byJob.get(job);
        return grant != null && state.node(grant.holder()) != null;
    }

    /** Returns the grants that a candidate has to know. Those of its own shard come first, and it needs the others as a voter. */
    public List<SlotGrant> toldTo(Node candidate) {
        String shard = candidate.shard();
        return all().sorted(Comparator.comparing(grant -> !isOf(grant.holder(), shard) && !isOf(grant.target(), shard)))
                .limit(TOLD_LIMIT).toList();
    }

    /** All grants that this node knows, in parts that fit into a message. */
    public List<List<SlotGrant>> inParts() {
        return all().gather(Gatherers.windowFixed(TOLD_LIMIT)).toList();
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
     * seems to claim such a slot, but it is not free for a node that owned it long ago.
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
     * This node has been elected and takes over the open grants of its shard. They are removed here. A grant is over if its holder and its
     * target now belong to one shard.
     */
    public List<SlotGrant> inherit() {
        List<SlotGrant> taken = beforeMyElection(SlotGrant::holder).stream()
                .filter(grant -> !isOf(grant.target(), state.myself.shard())).toList();
        byJob.values().removeIf(grant -> isOf(grant.holder(), state.myself.shard()));
        return taken;
    }

    /** The grants to the shard of this node, which has been elected. */
    public List<SlotGrant> toMyShard() {
        return beforeMyElection(SlotGrant::target);
    }

    private List<SlotGrant> beforeMyElection(Function<SlotGrant, NodeId> side) {
        Node me = state.myself;
        return byJob.values().stream()
                .filter(grant -> isOf(side.apply(grant), me.shard()) && me.configEpoch() - 2 >= grant.epoch()).toList();
    }
}
