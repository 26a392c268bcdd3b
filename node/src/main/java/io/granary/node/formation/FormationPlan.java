package io.granary.node.formation;

import static io.granary.node.formation.SeedReport.answers;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.formation.SeedReport.Silent;
import io.granary.node.formation.SeedReport.Told;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what this node does next, from what it sees itself and what the seeds say of themselves.
 *
 * <p>THE IDEA. There is no coordinator. Each node asks the seeds who they are (CLUSTER NODES) and changes only itself, by
 * requests that an operator might make. It finds its place in the list by its own ID among the answers. That place decides
 * its role: the first P seeds are primaries with equal shares of the slots, and the seeds after them are their replicas in
 * turn. If the seeds run in several zones or on several machines, {@link ReplicaPlacement} gives each primary a replica in another one.
 * When a node has its role, {@link SeedVoters} sees to its vote.
 *
 * <p>THE FOUNDER. The first seed of the list founds the cluster by taking the first share of the slots: one change, on its
 * own disk. It does so only when all P*(1+R) seeds answer, are configured alike, and are blank: they know no other node and
 * own no slots (except what an earlier founder has let them take). So as long as one is missing, or comes with the volume
 * of an older cluster, nothing is founded. All other nodes only react to what they find: primaries take their shares when
 * the founder has its own, and the rest join.
 *
 * <p>WHY NOTHING IS STOLEN. A share is taken only while no seed that answers knows an owner of any of its slots, dead or
 * alive (members forget an owner only when told to). It is taken in the epoch that the share started with, which every
 * later owner exceeds, and never by a node that knows others. A node whose share has an owner joins without slots: its
 * volume was lost, and it becomes a replica where one is missing.
 *
 * <p>WHY THERE ARE NOT TWO CLUSTERS. There is one founder. A node introduces itself to strangers only while it is blank, or
 * when it owns only its first share and the founder's cluster lacks it. So two existing clusters do not become one,
 * whatever the list says. A node meets a seed only under the ID that the seed has told: its blank successor would begin a second cluster.
 *
 * <p>WHAT IS LEFT TO THE OPERATOR. A founder that loses its volume between its own share and the others', and shards of
 * which no copy is left: slots whose owner is gone for good are not reassigned.
 */
final class FormationPlan {

    /** How often a new replica waits for the answers of all seeds before it chooses its primary without them. */
    private static final int WAITS_FOR_SEEDS_MAX = 60;

    private final FormationSettings settings;
    private final String machine;

    /**
     * This node's index in the list of seeds, once it was found. It is stored, because this node may be too busy to answer itself
     * the next time.
     */
    private int ownPlace = -1;

    /** The location of each seed that has ever answered, by its place in the list. */
    private final Map<Integer, Location> locations = new HashMap<>();
    private int waitsForSeeds;

    /** @param machine the {@code machine-name} of this node; empty if it has none */
    FormationPlan(FormationSettings settings, String machine) {
        this.settings = settings;
        this.machine = machine;
    }

    /** The next step of a node that is not in the cluster yet. {@code reports} are in the order of the seeds. */
    Step next(ClusterView view, List<SeedReport> reports) {
        for (int i = 0; i < reports.size(); i++) {
            if (reports.get(i) instanceof Told told) {
                locations.put(i, Location.of(told.zone(), told.machine(), settings.seeds().get(i).host()));
            }
        }
        Step step = role(view, reports);
        return step instanceof Step.Done ? SeedVoters.next(settings, place(view.myself(), reports), view, reports).orElse(step) : step;
    }

    private Step role(ClusterView view, List<SeedReport> reports) {
        NodeView me = view.myself();
        SlotSet mine = view.ownedBy(me);
        boolean alone = view.nodes().stream().noneMatch(node -> node != me && !node.is(NodeFlag.HANDSHAKE));
        if (!me.isPrimary()) {
            return new Step.Done("a replica of " + me.primary());
        }
        if (!alone) {
            return mine.isEmpty() ? appoint(view, reports) : new Step.Done("a primary with " + mine.size() + " slots");
        }
        return mine.isEmpty() ? begin(me, reports) : goOn(view, mine, reports);
    }

    /** The next step of a node that knows no other node and owns no slots. */
    private Step begin(NodeView me, List<SeedReport> reports) {
        int place = place(me, reports);
        Told cluster = cluster(me, reports);
        if (cluster == null) {
            return place == 0 && settings.primaries() > 0 ? found(reports)
                    : new Step.Wait(whyNothingIsFound(place, reports));
        }
        if (place < 0 && mayBeSilentPrimary(reports)) {
            return new Step.Wait("none of the seeds that answer is this node, and not all slots have owners yet");
        }
        boolean hasShare = place > 0 && place < settings.primaries();
        if (!hasShare || !isFree(settings.share(place), me, reports)) {
            return join(cluster);
        }
        if (!(reports.getFirst() instanceof Told founder)) {
            return new Step.Wait(missing(0, reports));
        }
        return isFounder(founder) ? take(place, join(founder)) : join(cluster);
    }

    /** Whether one of the seeds that are to be primaries does not answer, and may be this node with a share of slots to claim. */
    private boolean mayBeSilentPrimary(List<SeedReport> reports) {
        BitSet owned = new BitSet(Slot.COUNT);
        answers(reports).forEach(told -> told.members().forEach(member -> member.slots().forEach(owned::set)));
        return owned.cardinality() < Slot.COUNT
                && reports.subList(0, settings.primaries()).stream().anyMatch(Silent.class::isInstance);
    }

    private String whyNothingIsFound(int place, List<SeedReport> reports) {
        if (settings.primaries() == 0) {
            return "no seed is in a cluster yet, and cluster-init-primaries is 0";
        }
        return place < 0 && reports.getFirst() instanceof Told
                ? "the first seed founds the cluster, and none of the seeds that answer is this node"
                : "the first seed, " + settings.seeds().getFirst() + ", has not founded the cluster yet"
                        + (reports.getFirst() instanceof Silent(String reason) ? " (" + reason + ")" : "");
    }

    /** Founds the cluster if all of its nodes answer and are ready. */
    private Step found(List<SeedReport> reports) {
        for (int i = 1; i < settings.founders(); i++) {
            String objection = objection(i, reports);
            if (objection != null) {
                return new Step.Wait(objection);
            }
        }
        return take(0, null);
    }

    /** Why this seed prevents the founding of the cluster, or null. */
    private @Nullable String objection(int place, List<SeedReport> reports) {
        if (!(reports.get(place) instanceof Told told)) {
            return missing(place, reports);
        }
        String seed = settings.seeds().get(place).toString();
        if (!told.isBlank() && !hasOnlyItsShare(told, place)) {
            return seed + " is not blank";
        }
        if (!told.plan().equals(settings.text())) {
            return seed + " has other values of " + String.join(", ", FormationSettings.DIRECTIVES);
        }
        return isSeenBefore(told, place, reports) ? seed + " is the same node as another seed" : null;
    }

    private static boolean isSeenBefore(Told told, int place, List<SeedReport> reports) {
        return reports.subList(0, place).stream()
                .anyMatch(report -> report instanceof Told other && other.self().id().equals(told.self().id()));
    }

    private String missing(int place, List<SeedReport> reports) {
        String reason = reports.get(place) instanceof Silent(String text) ? text : "no answer";
        return settings.seeds().get(place) + " is missing (" + reason + ")";
    }

    private Step take(int place, Step.@Nullable Join founder) {
        return new Step.TakeSlots(settings.firstSlot(place), settings.firstSlot(place + 1) - 1, place + 1L, founder);
    }

    /**
     * The next step of a node that knows no other node but owns slots. It may own its first share because it was stopped while it
     * joined.
     */
    private Step goOn(ClusterView view, SlotSet mine, List<SeedReport> reports) {
        int place = place(view.myself(), reports);
        if (settings.primaries() <= 1 || place == 0) {
            return new Step.Done("its founder, with " + mine.size() + " slots");
        }
        boolean hasFirstShare = place > 0 && place < settings.primaries() && mine.equals(settings.share(place));
        if (place >= 0 && !hasFirstShare) {
            return new Step.Done("a primary with slots of its own, which joins no cluster by itself");
        }
        if (place < 0 || !(reports.getFirst() instanceof Told founder)) {
            return new Step.Wait(place < 0 ? "none of the seeds that answer is this node" : missing(0, reports));
        }
        if (isFounder(founder) && isFree(mine, view.myself(), reports)) {
            return join(founder);
        }
        return new Step.Wait("the first seed's cluster has other owners of this node's slots");
    }

    /** The next step of a node that is in the cluster and owns no slots: it becomes a replica if one is missing. */
    private Step appoint(ClusterView view, List<SeedReport> reports) {
        if (view.voters().witnesses().contains(view.myself().id())) {
            return new Step.Done("a witness");
        }
        if (settings.replicasEach() == 0) {
            return new Step.Done("a primary without slots");
        }
        int silent = IntStream.range(0, settings.founders()).filter(seed -> reports.get(seed) instanceof Silent).findFirst().orElse(-1);
        // All replicas must compute the same placement. The name of a new pod may reach this node later than the founder.
        if (silent >= 0 && !machine.isEmpty() && view.nodes().stream().noneMatch(FormationPlan::isLost)
                && waitsForSeeds++ < WAITS_FOR_SEEDS_MAX) {
            return new Step.Wait(missing(silent, reports));
        }
        int place = place(view.myself(), reports);
        NodeView wished = wished(view, place, reports);
        if (wished != null && replicas(wished, view, reports) < settings.replicasEach()) {
            return new Step.Follow(wished.id().hex());
        }
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            if (view.owner(slot) == null) {
                return new Step.Wait("slot " + slot + " has no owner yet");
            }
        }
        List<NodeView> lacking = leastCrowded(lacking(view, reports), view, new Machines(machine, view, reports));
        if (lacking.isEmpty()) {
            // An unreachable node may be about to be replaced, and then a replica is missing.
            return view.nodes().stream().anyMatch(FormationPlan::isLost)
                    ? new Step.Wait("no primary lacks a replica yet, but a member is out of reach")
                    : new Step.Done("a primary without slots, as no primary lacks a replica");
        }
        return new Step.Follow(lacking.get(Math.max(0, place) % lacking.size()).id().hex());
    }

    /** The primary for which the list of seeds makes this node a replica; null if there is none, or if it cannot be followed now. */
    private @Nullable NodeView wished(ClusterView view, int place, List<SeedReport> reports) {
        if (place < settings.primaries() || place >= settings.founders() || !(reports.get(primaryOf(place)) instanceof Told told)) {
            return null;
        }
        return view.nodes().stream()
                .filter(node -> told.is(node) && canBeFollowed(node, view))
                .findFirst().orElse(null);
    }

    /** The place of the primary that the seed at this place shall follow. */
    private int primaryOf(int place) {
        List<Integer> founders = IntStream.range(0, settings.founders()).boxed().toList();
        return Objects.requireNonNull(ReplicaPlacement.of(
                founders.subList(0, settings.primaries()), founders.subList(settings.primaries(), founders.size()),
                seed -> locations.getOrDefault(seed, new Location("", settings.seeds().get(seed).host()))).get(place));
    }

    /** Those of these primaries whose shards have the least in common with this node's zone and host. */
    private static List<NodeView> leastCrowded(List<NodeView> primaries, ClusterView view, Machines machines) {
        Map<NodeView, Long> crowding = new LinkedHashMap<>();
        primaries.forEach(primary -> crowding.put(primary, ReplicaPlacement.crowding(
                machines.location(view.myself()), machines.location(primary),
                Stream.concat(Stream.of(primary), view.replicasOf(primary.id()).stream()).map(machines::location).toList())));
        long least = crowding.values().stream().mapToLong(Long::longValue).min().orElse(0);
        return crowding.entrySet().stream().filter(each -> each.getValue() == least).map(Map.Entry::getKey).toList();
    }

    /** The primaries with the fewest replicas, unless all have as many as configured. The order is the same on all nodes. */
    private List<NodeView> lacking(ClusterView view, List<SeedReport> reports) {
        List<NodeView> primaries = view.nodes().stream()
                .filter(node -> canBeFollowed(node, view)).sorted(Comparator.comparing(NodeView::id)).toList();
        int fewest = primaries.stream().mapToInt(node -> replicas(node, view, reports)).min().orElse(Integer.MAX_VALUE);
        return fewest >= settings.replicasEach() ? List.of()
                : primaries.stream().filter(node -> replicas(node, view, reports) == fewest).toList();
    }

    private static boolean canBeFollowed(NodeView node, ClusterView view) {
        return node != view.myself() && node.isPrimary() && !view.ownedBy(node).isEmpty()
                && !node.isUnreachable() && !node.is(NodeFlag.HANDSHAKE);
    }

    /**
     * The number of live replicas of a primary: the largest number that this node or a seed knows. A node that has just joined
     * knows fewer.
     */
    private static int replicas(NodeView primary, ClusterView view, List<SeedReport> reports) {
        long known = view.replicasOf(primary.id()).stream()
                .filter(node -> !node.isUnreachable()).count();
        long told = answers(reports).stream()
                .mapToLong(seed -> seed.members().stream()
                        .filter(member -> member.primary().equals(primary.id().hex()) && !member.failing()).count())
                .max().orElse(0);
        return (int) Math.max(known, told);
    }

    /** This node's index in the list of seeds; -1 until a seed that answers was this node. */
    private int place(NodeView me, List<SeedReport> reports) {
        for (int i = 0; i < reports.size() && ownPlace < 0; i++) {
            if (reports.get(i) instanceof Told told && told.is(me)) {
                ownPlace = i;
            }
        }
        return ownPlace;
    }

    /**
     * The first seed that is in a cluster or has founded one. A seed that owns only its first share and still has to meet the
     * founder does not count.
     */
    private @Nullable Told cluster(NodeView me, List<SeedReport> reports) {
        for (int i = 0; i < reports.size(); i++) {
            if (reports.get(i) instanceof Told told && !told.isBlank() && !told.is(me) && (i == 0 || !hasOnlyItsShare(told, i))) {
                return told;
            }
        }
        return null;
    }

    /** Whether the seed at this index knows no other node, and owns exactly its first share of the slots. */
    private boolean hasOnlyItsShare(Told seed, int place) {
        return seed.members().size() == 1 && place < settings.primaries()
                && seed.self().slots().equals(settings.share(place));
    }

    private boolean isFounder(Told seed) {
        return seed.self().slots().equals(settings.share(0)) && seed.self().primary().isEmpty();
    }

    /** Whether no seed knows another owner of any of the slots. */
    private static boolean isFree(SlotSet slots, NodeView me, List<SeedReport> reports) {
        return reports.stream().noneMatch(report -> report instanceof Told told && told.members().stream()
                .anyMatch(member -> !member.id().equals(me.id().hex()) && member.slots().intersects(slots)));
    }

    private static Step.Join join(Told seed) {
        return new Step.Join(new NodeId(seed.self().id()), place(seed));
    }

    private static Step.Place placeOf(NodeView node) {
        return new Step.Place(node.ip(), node.knownPort(), node.busPort());
    }

    static Step.Place place(Told seed) {
        return new Step.Place(seed.ip(), seed.port(), seed.self().busPort());
    }

    /**
     * Seeds that are members of this node's cluster, but to which there is no connection, because their address has changed. If
     * this node meets such a seed again, both learn the other's address. The seed must know this node, too: a seed that was moved
     * to another cluster does not. A member at its old address is not met, because the connection to it is opened again anyway.
     */
    static List<Step.Place> strays(ClusterView view, List<SeedReport> reports) {
        List<Step.Place> strays = new ArrayList<>();
        String me = view.myself().id().hex();
        for (Told told : answers(reports)) {
            boolean moved = view.nodes().stream().anyMatch(node -> told.is(node) && isLost(node) && !placeOf(node).equals(place(told)));
            if (moved && told.knows(me)) {
                strays.add(place(told));
            }
        }
        return strays;
    }

    /**
     * The data of a member that the plan depends on. If they change, for example because of a failover, this node may have
     * something to do.
     */
    record Standing(NodeId id, Set<NodeFlag> flags, @Nullable NodeId primary, boolean linked, boolean hasSlots) {}

    static List<Standing> standings(ClusterView view) {
        Set<NodeView> owners = view.ranges().stream().map(ClusterView.OwnedRange::owner).collect(Collectors.toSet());
        return view.nodes().stream().map(node -> new Standing(
                node.id(), node.flags(), node.primary(), node.linked(), owners.contains(node))).toList();
    }

    /** Whether there is no connection to a member. */
    static boolean isLost(NodeView node) {
        return !node.linked() && !node.is(NodeFlag.MYSELF) && !node.is(NodeFlag.HANDSHAKE);
    }

    /**
     * The address at which this node was found, if it differs from the address that this node believes to have. When the node meets
     * itself there, it learns the right address. Null if the address is right, or if the node was found at a loopback address,
     * which other nodes cannot use.
     */
    static Step.@Nullable Place ownAddress(ClusterView view, List<SeedReport> reports) {
        NodeView me = view.myself();
        return answers(reports).stream()
                .filter(told -> told.is(me) && !told.ip().equals(me.ip()) && !me.ip().isEmpty() && !isLoopback(told.ip()))
                .map(FormationPlan::place).findFirst().orElse(null);
    }

    private static boolean isLoopback(String ip) {
        return ip.startsWith("127.") || ip.equals("::1");
    }
}
