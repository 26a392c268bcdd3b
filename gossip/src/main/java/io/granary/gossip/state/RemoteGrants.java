package io.granary.gossip.state;

import io.granary.gossip.NodeId;
import io.granary.gossip.SlotGrant;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The grants of other primaries that this node has heard of.
 *
 * <p>THE DANGER. Between the grant and the target's answer only two nodes know what happens to the slots. Both may be
 * replaced just then: the source by a replica that has heard the target's claim and leaves the slots, the target by a
 * replica that has not heard it, or that lacks their data. Then no node claims the slots, or one without the data does, and
 * no node knows where the data is.
 *
 * <p>THE RULE. A source tells its grant to the voters with the question that precedes it ({@code Grants}), and then in
 * every heartbeat that carries its names, as long as the grant is open. A node that hears of a grant stores it before it
 * answers. Voters pass it on before they vote for a candidate of either shard. So a node that is elected in the place of
 * the source or the target knows of the grant, since at least one voter has answered the question before it voted.
 * {@code HandOver} describes what the new primary does.
 *
 * <p>WHEN IT ENDS. A grant is over when its holder sends its names without this grant, or was forgotten. A node that leads the
 * holder's shard in an epoch after the grant can end it in the same way. No other node can know that the grant is over.
 */
public final class RemoteGrants {

    /** The greatest number of grants that are sent with a vote. */
    private static final int TOLD_LIMIT = 16;

    private final ClusterState state;

    /** At most one grant of each holder, which is a member of the cluster. */
    private final Map<NodeId, SlotGrant> byHolder = new LinkedHashMap<>();

    /** The members that have sent their names since this process began. */
    private final Set<NodeId> heard = new HashSet<>();

    public RemoteGrants(ClusterState state) {
        this.state = state;
    }

    public void restore(List<SlotGrant> stored) {
        stored.forEach(grant -> byHolder.put(grant.holder(), grant));
    }

    public List<SlotGrant> stored() {
        byHolder.keySet().removeIf(holder -> state.node(holder) == null);
        heard.removeIf(member -> state.node(member) == null);
        return List.copyOf(byHolder.values());
    }

    /**
     * A member has sent its names and these grants. The grants may be its own or those of others.
     *
     * @param news whether this is the newest message of the sender so far
     */
    public void heard(Node sender, Collection<SlotGrant> told, boolean news) {
        String own = "";
        for (SlotGrant grant : told) {
            if (grant.holder().equals(sender.id)) {
                own = grant.job();
                if (news || !byHolder.containsKey(sender.id)) {
                    note(grant);
                }
            } else {
                noteOther(grant);
            }
        }
        if (news) {
            heard.add(sender.id);
        }
        if (news && !byHolder.isEmpty()) {
            String open = own;
            boolean any = byHolder.values().removeIf(grant -> !grant.job().equals(open) && isOver(grant, sender));
            if (any) {
                state.changedSoft();
            }
        }
    }

    private static boolean leadsBehind(SlotGrant grant, Node node) {
        return node.isVoter() && node.configEpoch - 2 >= grant.epoch();
    }

    private boolean isOver(SlotGrant grant, Node sender) {
        Node holder = state.node(grant.holder());
        return holder == null || holder == sender || leadsBehind(grant, sender) && holder.shard().equals(sender.shard());
    }

    /** A grant is open, as its holder says. */
    public void note(SlotGrant grant) {
        if (!grant.equals(byHolder.get(grant.holder()))) {
            byHolder.values().removeIf(other -> other.job().equals(grant.job()));
            byHolder.put(grant.holder(), grant);
            state.changedSoft();
        }
    }

    private void noteOther(SlotGrant grant) {
        SlotGrant known = byHolder.get(grant.holder());
        boolean news = (known == null || known.epoch() < grant.epoch()) && !isOpen(grant.job());
        if (news && state.node(grant.holder()) != null && !grant.holder().equals(state.myself.id)) {
            note(grant);
        }
    }

    /** Whether the grant of a job is open: its source, or the source's successor, may still give the slots away or keep them. */
    public boolean isOpen(String job) {
        return byHolder.values().stream()
                .anyMatch(grant -> grant.job().equals(job) && state.node(grant.holder()) != null);
    }

    /** Whether a member has told this process which grant it has, or that it has none. */
    public boolean hasHeard(Node member) {
        return heard.contains(member.id);
    }

    /** Returns the grants that a candidate has to know: those that its shard gives, and those that it gets. */
    public List<SlotGrant> toldTo(Node candidate) {
        String shard = candidate.shard();
        Stream<SlotGrant> own = Stream.ofNullable(state.handOver.granting);
        return Stream.concat(own, byHolder.values().stream())
                .filter(grant -> isOf(grant.holder(), shard) || isOf(grant.target(), shard))
                .sorted(Comparator.comparing(grant -> !isOf(grant.holder(), shard)))
                .limit(TOLD_LIMIT).toList();
    }

    private boolean isOf(NodeId id, String shard) {
        Node node = state.node(id);
        return node != null && node.shard().equals(shard);
    }

    /** The slots that a primary has granted; this node may be its replica. */
    public SlotSet grantedBy(@Nullable Node primary) {
        SlotGrant grant = primary == null ? null : byHolder.get(primary.id);
        return grant == null ? SlotSet.EMPTY : grant.slots();
    }

    /** The slots that other shards have granted to this one, as long as their grants are open. */
    public SlotSet grantedToMyShard() {
        SlotSet slots = SlotSet.EMPTY;
        for (SlotGrant grant : byHolder.values()) {
            slots = isOf(grant.target(), state.myself.shard()) ? slots.plus(grant.slots()) : slots;
        }
        return slots;
    }

    /** This node has been elected and takes over the open grants of its shard. They are removed here. */
    public List<SlotGrant> inherit() {
        List<SlotGrant> taken = new ArrayList<>();
        for (SlotGrant grant : List.copyOf(byHolder.values())) {
            if (isOf(grant.holder(), state.myself.shard())) {
                byHolder.remove(grant.holder());
                taken.add(grant);
            }
        }
        taken.removeIf(grant -> !leadsBehind(grant, state.myself));
        // Only one grant is open at a time. A node that still sends an older one has not heard that it is over.
        // The AOT cache contains this lambda, but not those of Comparator. The JVM would generate them while clients wait.
        taken.sort((one, other) -> Long.compare(other.epoch(), one.epoch()));
        return taken;
    }

    /** The grants to the shard of this node, which has been elected. */
    public List<SlotGrant> toMyShard() {
        return byHolder.values().stream()
                .filter(grant -> isOf(grant.target(), state.myself.shard()) && leadsBehind(grant, state.myself)).toList();
    }
}
