package io.granary.gossip;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The cluster as one node sees it at one moment. A view is immutable and is published as a whole in one volatile field. Every
 * event loop reads it for every command.
 */
public final class ClusterView {

    /** How many slots a cluster has, for programs that embed nodes. Granary itself uses {@link Slot#COUNT}. */
    public static final int SLOTS = Slot.COUNT;

    private final NodeView myself;
    private final List<NodeView> nodes;
    private final Owners owners;
    private final long[] mine;
    private final Map<Integer, NodeView> migrating;
    private final Map<Integer, NodeView> importing;
    private final boolean settled;
    private final String downReason;
    private final long currentEpoch;
    private final int size;
    private final List<LinkView> links;
    private final MessageCounts counts;
    private final HandOvers handOvers;
    private final VoterList voters;
    private final List<NodeId> witnesses;

    /** Computed at the first use. Each thread gets an equal list. */
    private volatile @Nullable List<OwnedRange> ranges;

    /**
     * The owner of each slot, by slot number: an index into the list of nodes, or {@link #NO_OWNER}. Slots change far less
     * often than other facts about the nodes, so many views share this array. It must not be changed.
     */
    public record Owners(short[] places, NodeView[] row) {
        public static final short NO_OWNER = -1;

        @Nullable NodeView of(int slot) {
            short place = places[slot];
            return place == NO_OWNER ? null : row[place];
        }
    }

    /**
     * @param nodes all known nodes, myself among them, in a stable order
     * @param mine the slots of this node
     * @param migrating slots on their way to another node, {@code importing} slots on their way here
     * @param downReason why the cluster does not serve commands; empty if it does
     * @param size primaries with at least one slot
     * @param links connections whose peer is known
     * @param counts at most a second old
     * @param handOvers of this node
     */
    public ClusterView(
            NodeView myself,
            List<NodeView> nodes,
            Owners owners,
            SlotSet mine,
            Map<Integer, NodeView> migrating,
            Map<Integer, NodeView> importing,
            String downReason,
            long currentEpoch,
            int size,
            List<LinkView> links,
            MessageCounts counts,
            HandOvers handOvers,
            VoterList voters,
            List<NodeId> witnesses) {
        this.myself = myself;
        this.nodes = List.copyOf(nodes);
        this.owners = owners;
        this.mine = mine.toWords();
        this.migrating = Map.copyOf(migrating);
        this.importing = Map.copyOf(importing);
        this.settled = migrating.isEmpty() && importing.isEmpty();
        this.downReason = downReason;
        this.currentEpoch = currentEpoch;
        this.size = size;
        this.links = List.copyOf(links);
        this.counts = counts;
        this.handOvers = handOvers;
        this.voters = voters;
        this.witnesses = List.copyOf(witnesses);
    }

    /** The view of a cluster that has never named voters. */
    public ClusterView(
            NodeView myself, List<NodeView> nodes, Owners owners, SlotSet mine, Map<Integer, NodeView> migrating,
            Map<Integer, NodeView> importing, String downReason, long currentEpoch, int size, List<LinkView> links, MessageCounts counts,
            HandOvers handOvers) {
        this(myself, nodes, owners, mine, migrating, importing, downReason, currentEpoch, size, links, counts, handOvers, VoterList.FIRST,
                List.of());
    }

    public NodeView myself() {
        return myself;
    }

    public List<NodeView> nodes() {
        return nodes;
    }

    /** The node of that name, or null. */
    public @Nullable NodeView node(NodeId id) {
        for (NodeView node : nodes) {
            if (node.id().equals(id)) {
                return node;
            }
        }
        return null;
    }

    /** The replicas of a primary that this node knows. */
    public List<NodeView> replicasOf(NodeId primary) {
        return nodes.stream().filter(node -> primary.equals(node.primary())).toList();
    }

    /** The slots that a node owns. */
    public SlotSet ownedBy(NodeView node) {
        BitSet owned = new BitSet(Slot.COUNT);
        for (OwnedRange range : ranges()) {
            if (range.owner() == node) {
                owned.set(range.first(), range.last() + 1);
            }
        }
        return SlotSet.of(owned);
    }

    /** All ranges of neighbouring slots that have one owner, in ascending order; slots without an owner are left out. */
    public List<OwnedRange> ranges() {
        List<OwnedRange> known = ranges;
        if (known == null) {
            known = findRanges();
            ranges = known;
        }
        return new ArrayList<>(known);
    }

    private List<OwnedRange> findRanges() {
        List<OwnedRange> found = new ArrayList<>();
        int first = 0;
        while (first < Slot.COUNT) {
            int further = Arrays.mismatch(owners.places, first, Slot.COUNT - 1, owners.places, first + 1, Slot.COUNT);
            int last = further < 0 ? Slot.COUNT - 1 : first + further;
            NodeView owner = owners.of(first);
            if (owner != null) {
                found.add(new OwnedRange(first, last, owner));
            }
            first = last + 1;
        }
        return found;
    }

    /** Slots {@code first} to {@code last}, both included, and who owns them. */
    public record OwnedRange(int first, int last, NodeView owner) {}

    /** The owner of the slot, or null. */
    public @Nullable NodeView owner(int slot) {
        return owners.of(slot);
    }

    /**
     * Whether this view shares its table of owners with an earlier view. If so, no slot has changed its owner. False if {@code
     * earlier} is null.
     */
    public boolean ownersAs(@Nullable ClusterView earlier) {
        return earlier != null && earlier.owners.places == owners.places;
    }

    /** The slots that had an owner in an earlier view and have another one now, or none. */
    public SlotSet lostSince(ClusterView earlier) {
        return ownersAs(earlier) ? SlotSet.EMPTY : SlotSet.of(IntStream.range(0, Slot.COUNT).filter(slot -> {
            NodeView before = earlier.owner(slot);
            NodeView now = owner(slot);
            return before != null && (now == null || !now.id().equals(before.id()));
        }));
    }

    /** Whether this node itself owns the slot. */
    public boolean isMine(int slot) {
        return (mine[slot >> 6] & 1L << slot) != 0;
    }

    /** Whether this node or the primary that it replicates owns the slot. */
    public boolean isOfMyShard(int slot) {
        NodeView owner = owner(slot);
        return isMine(slot) || owner != null && owner.id().equals(myself().primary());
    }

    /** Where the slot is migrating to, or null. */
    public @Nullable NodeView migratingTo(int slot) {
        return migrating.get(slot);
    }

    /** Where the slot is being imported from, or null. */
    public @Nullable NodeView importingFrom(int slot) {
        return importing.get(slot);
    }

    public Map<Integer, NodeView> migrating() {
        return migrating;
    }

    public Map<Integer, NodeView> importing() {
        return importing;
    }

    /** Whether nothing is being migrated or imported: the common case, in one field. */
    public boolean settled() {
        return settled;
    }

    /** Whether the cluster serves commands. */
    public boolean ok() {
        return downReason.isEmpty();
    }

    /** Why the cluster does not serve commands; empty if it does. */
    public String downReason() {
        return downReason;
    }

    public long currentEpoch() {
        return currentEpoch;
    }

    /** The number of primaries with at least one slot. */
    public int size() {
        return size;
    }

    public VotersView voters() {
        return new VotersView(voters, ranges().stream().map(range -> range.owner().id()).distinct().sorted().toList(), witnesses);
    }

    /** Whether a node is known, and neither PFAIL nor FAIL. */
    public boolean reaches(NodeId id) {
        NodeView node = node(id);
        return node != null && !node.isUnreachable();
    }

    /** Whether a majority regards a primary as failed, and none of its replicas can replace it. FAIL outlasts a restart, hence the link. */
    public boolean hasLostShardOf(NodeView primary) {
        return primary.is(NodeFlag.FAIL) && !primary.linked() && replicasOf(primary.id()).stream().allMatch(NodeView::isUnreachable);
    }

    public List<LinkView> links() {
        return links;
    }

    public MessageCounts counts() {
        return counts;
    }

    /**
     * The hand-overs of whole slots between this node and others. They do not include the slots that operators move with {@link
     * #migrating} and {@link #importing}.
     */
    public HandOvers handOvers() {
        return handOvers;
    }

    /** Whether a node is known to be in another availability zone than this one. */
    public boolean isInOtherZone(NodeId id) {
        NodeView known = node(id);
        String own = myself().zone();
        return known != null && !own.isEmpty() && !known.zone().isEmpty() && !known.zone().equals(own);
    }
}
