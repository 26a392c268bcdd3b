package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.MadeUpView;
import io.granary.node.config.SeedNodes;
import io.granary.node.formation.SeedReport.Silent;
import io.granary.node.formation.SeedReport.Told;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A model of nodes that form a cluster, with only the state that formation reads. A node that knows one member knows all
 * members. Nodes stop, start and lose their volumes. They see the seeds as they were a moment ago, or not at all.
 */
final class FormationWorld {

    final FormationSettings settings;
    private final SplittableRandom random;
    private final List<Process> processes = new ArrayList<>();

    /** All identities that have ever existed, because a node may remember them. */
    private final List<Identity> identities = new ArrayList<>();

    /** A node's ID and the data on its volume. */
    static final class Identity {
        final String id;
        SlotSet slots = SlotSet.EMPTY;
        long epoch;
        Identity primary;
        Set<Identity> cluster = new LinkedHashSet<>(Set.of(this));
        boolean up;

        Identity(String id) {
            this.id = id;
        }
    }

    /** The process at one position in the list of seeds, with the latest reports of the seeds. */
    private static final class Process {
        Identity identity;
        String zone = "";
        String machine = "";
        FormationPlan plan;
        List<SeedReport> reports;
        boolean interrupted;
    }

    FormationWorld(int primaries, int replicasEach, SplittableRandom random) {
        this.random = random;
        settings = new FormationSettings(
                IntStream.range(0, primaries * (1 + replicasEach)).mapToObj(i -> new SeedNodes.Seed("n" + i, 6379)).toList(),
                primaries, replicasEach, 0);
        for (int i = 0; i < settings.founders(); i++) {
            processes.add(new Process());
            wipe(i);
        }
    }

    int size() {
        return processes.size();
    }

    /** Puts the node at this position into a zone. */
    void place(int place, String zone) {
        processes.get(place).zone = zone;
    }

    /** Puts the node at this position on a machine, from its next start on. */
    void placeOn(int place, String machine) {
        processes.get(place).machine = machine;
    }

    String machine(Identity node) {
        return processes.stream().filter(each -> each.identity == node).findFirst().orElseThrow().machine;
    }

    /** The positions of the primaries whose replicas are all in their own zone. */
    List<Integer> inOneZone() {
        return IntStream.range(0, size()).filter(i -> !at(i).slots.isEmpty() && IntStream.range(0, size())
                .filter(j -> at(j).primary == at(i)).allMatch(j -> zone(at(j)).equals(zone(at(i))))).boxed().toList();
    }

    private String zone(Identity node) {
        return processes.stream().filter(each -> each.identity == node).map(each -> each.zone).findFirst().orElse("");
    }

    Identity at(int place) {
        return processes.get(place).identity;
    }

    void start(int place) {
        at(place).up = true;
        processes.get(place).reports = null;
        processes.get(place).plan = new FormationPlan(settings, processes.get(place).machine);
        processes.get(place).interrupted = false;
    }

    /** Stops a node that has taken its share of the slots, but has not met another node yet. */
    void stopOnceSlotsAreTaken(int place) {
        processes.get(place).interrupted = true;
        survey(place, 0);
        step(place);
        stop(place);
    }

    void stop(int place) {
        at(place).up = false;
    }

    /** The node at this position loses its volume. Other nodes may still remember its old ID. */
    void wipe(int place) {
        byte[] name = new byte[20];
        random.nextBytes(name);
        StringBuilder id = new StringBuilder();
        for (byte each : name) {
            id.append(String.format("%02x", each));
        }
        if (at(place) != null) {
            at(place).up = false;
        }
        processes.get(place).identity = new Identity(id.toString());
        identities.add(at(place));
    }

    /** The replica at this position replaces its failed primary if enough primaries are running to elect it. */
    void failOver(int place) {
        Identity replica = at(place);
        Identity primary = replica.primary;
        long voters = replica.cluster.stream().filter(each -> !each.slots.isEmpty()).count();
        long up = replica.cluster.stream().filter(each -> each.up && !each.slots.isEmpty()).count();
        if (!replica.up || primary == null || primary.up || 2 * up <= voters) {
            return;
        }
        replica.slots = primary.slots;
        replica.epoch = 100 + replica.cluster.stream().mapToLong(each -> each.epoch).max().orElse(0);
        primary.slots = SlotSet.EMPTY;
        replica.primary = null;
        replica.cluster.stream().filter(each -> each.primary == primary).forEach(each -> each.primary = replica);
        primary.primary = replica;
    }

    /** The node at this position asks the seeds. This percentage of them does not answer. */
    void survey(int place, int silentPercent) {
        processes.get(place).reports = processes.stream()
                .<SeedReport>map(each -> !each.identity.up || random.nextInt(100) < silentPercent
                        ? new Silent("down") : report(each.identity))
                .toList();
    }

    /** The node at this position takes the next step according to its last reports. Returns null if it has no reports. */
    Step step(int place) {
        Identity me = at(place);
        if (!me.up || processes.get(place).reports == null) {
            return null;
        }
        Process process = processes.get(place);
        Step step = process.plan.next(view(me), process.reports);
        process.reports = null;
        switch (step) {
            case Step.TakeSlots take -> {
                take(me, take);
                // the node may also stop before it meets the founder
                if (take.founder() != null && !process.interrupted && random.nextInt(4) > 0) {
                    join(me, take.founder());
                }
            }
            case Step.Join join -> join(me, join);
            case Step.Follow(String id) ->
                me.primary = identities.stream().filter(each -> each.id.equals(id)).findFirst().orElseThrow();
            case Step.NameVoters _ -> throw new AssertionError("the test has not asked for voters");
            case Step.Wait _, Step.Done _ -> { }
        }
        return step;
    }

    private void take(Identity me, Step.TakeSlots take) {
        SlotSet wanted = SlotSet.range(take.first(), take.last());
        for (Identity other : identities) {
            boolean remembered = processes.stream().anyMatch(each -> each.identity.cluster.contains(other));
            if (other != me && remembered && other.slots.intersects(wanted)) {
                throw new AssertionError("slots were stolen from " + other.id);
            }
        }
        me.slots = wanted;
        me.epoch = take.configEpoch();
    }

    private void join(Identity me, Step.Join join) {
        Identity other = at(join.place().port());
        if (!other.up || !other.id.equals(join.id().hex())) {
            return;
        }
        if (me.cluster.size() > 1 && me.cluster != other.cluster) {
            throw new AssertionError("two clusters were made one");
        }
        Set<Identity> all = new LinkedHashSet<>(other.cluster);
        all.addAll(me.cluster);
        all.forEach(each -> each.cluster = all);
    }

    private Told report(Identity node) {
        // in this model, the port is the position in the list of seeds
        int place = IntStream.range(0, size()).filter(i -> at(i) == node).findFirst().orElseThrow();
        List<Member> members = node.cluster.stream().map(each -> new Member(
                each.id, each == node, 17000, each.primary == null ? "" : each.primary.id, !each.up, each.slots)).toList();
        return new Told("10.0.0.1", place, settings.text(), zone(node), processes.get(place).machine, members);
    }

    private ClusterView view(Identity me) {
        List<NodeView> nodes = new ArrayList<>();
        NodeView[] owners = new NodeView[Slot.COUNT];
        NodeView myself = null;
        for (Identity each : me.cluster) {
            NodeView view = view(each, each == me);
            nodes.add(view);
            myself = each == me ? view : myself;
            each.slots.forEach(slot -> owners[slot] = view);
        }
        return MadeUpView.of(myself, nodes, owners, Map.of(), Map.of(), true, 0, 0);
    }

    private NodeView view(Identity node, boolean myself) {
        Set<NodeFlag> flags = new HashSet<>(Set.of(node.primary == null ? NodeFlag.PRIMARY : NodeFlag.REPLICA));
        if (myself) {
            flags.add(NodeFlag.MYSELF);
        }
        if (!node.up) {
            flags.add(NodeFlag.FAIL);
        }
        return new NodeView(new NodeId(node.id), "10.0.0.1", 6379, 0, 16379, "", "", zone(node), node.id, flags,
                node.primary == null ? null : new NodeId(node.primary.id), 0, 0, node.epoch, node.up, 1);
    }

    /** The clusters of more than one member that own slots. */
    Set<Set<Identity>> clusters() {
        Set<Set<Identity>> clusters = new HashSet<>();
        for (Process process : processes) {
            Set<Identity> cluster = process.identity.cluster;
            if (cluster.size() > 1 && cluster.stream().anyMatch(each -> !each.slots.isEmpty())) {
                clusters.add(cluster);
            }
        }
        return clusters;
    }

    /** Describes all nodes by position, with their slots and their primaries. For error messages, and to compare the final state. */
    String describe() {
        TreeSet<String> lines = new TreeSet<>();
        for (int i = 0; i < size(); i++) {
            Identity node = at(i);
            String what = node.primary != null ? "replica of " + places(node.primary)
                    : node.slots.isEmpty() ? "empty" : "primary " + node.slots;
            lines.add(i + (node.up ? "" : " (down)") + " " + what + ", of " + node.cluster.size());
        }
        return String.join("\n", lines);
    }

    private String places(Identity node) {
        return IntStream.range(0, size()).filter(i -> at(i) == node).mapToObj(Integer::toString).findFirst().orElse("gone");
    }
}
