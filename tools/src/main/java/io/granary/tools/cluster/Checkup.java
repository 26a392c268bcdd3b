package io.granary.tools.cluster;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.Finding.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Finds all problems of a surveyed cluster, and lists the worst first. */
public final class Checkup {

    private static final int RANGES_SHOWN = 5;

    private final Survey survey;
    private final int replicasLeast;
    private final List<Finding> findings = new ArrayList<>();

    private Checkup(Survey survey, int replicasLeast) {
        this.survey = survey;
        this.replicasLeast = replicasLeast;
    }

    /** @param replicasLeast how many replicas every primary must have */
    public static List<Finding> of(Survey survey, int replicasLeast) {
        Survey members = survey.members();
        boolean some = !members.answering().isEmpty();
        Checkup checkup = new Checkup(some ? members : survey, replicasLeast);
        if (some) {
            survey.outsiders().forEach(node -> checkup.outsider(node, members.answering().getFirst()));
        }
        checkup.nodes();
        if (!survey.isLocked()) {
            checkup.coverage();
        }
        checkup.findings.addAll(OperatorTasks.ofCluster(checkup.survey));
        checkup.views();
        checkup.acquaintance();
        checkup.epochs();
        checkup.replicas();
        return List.copyOf(checkup.findings);
    }

    private void outsider(NodeReport node, NodeReport member) {
        findings.add(Finding.of(Kind.NODE_OUTSIDE, node, node.address() + " belongs to no cluster; granary add-node "
                + node.address() + " " + member.address() + " adds it to this one"));
    }

    private void nodes() {
        for (NodeReport node : survey.reports()) {
            if (node.locksOut()) {
                continue;  // OperatorTasks says what to do
            }
            if (!node.reachable()) {
                findings.add(Finding.of(Kind.NODE_DOWN, node, node.address() + " does not answer: " + node.problem()));
            } else if (!node.ok()) {
                findings.add(Finding.of(Kind.STATE_FAIL, node, node.address() + " says cluster_state:" + node.state()
                        + (node.downReason().isEmpty() ? "" : " (" + survey.withAddresses(node.downReason()) + ")")));
            }
        }
        for (NodeReport witness : survey.answering()) {
            witness.known().stream().filter(entry -> entry.failed() || entry.flags().contains("fail?"))
                    .forEach(entry -> survey.answering().stream().filter(node -> node.id().equals(entry.id()))
                            .forEach(node -> findings.add(Finding.of(Kind.SUSPECTED, node, node.address()
                                    + " answers, but " + witness.address() + " takes it for "
                                    + (entry.failed() ? "failed" : "failing")))));
        }
    }

    private void coverage() {
        SlotSet uncovered = SlotSet.ALL.minus(survey.covered()).minus(survey.lockedSlots());
        SlotSet several = survey.coveredTwice();
        if (!uncovered.isEmpty()) {
            findings.add(new Finding(Kind.SLOT_UNCOVERED, slots(uncovered) + " without an owner", "", List.of(), uncovered));
        }
        if (!several.isEmpty()) {
            List<String> owners = survey.primaries().stream()
                    .filter(primary -> primary.slots().intersects(several))
                    .map(primary -> primary.address().toString()).toList();
            findings.add(new Finding(Kind.SLOT_OWNERS,
                    slots(several) + " with several owners: " + String.join(", ", owners), "", owners, several));
        }
    }

    /** The owner of a slot is the node that claims it. If several nodes claim it, the one with the highest config epoch is the owner. */
    private void views() {
        String[] owners = new String[Slot.COUNT];
        survey.primaries().stream().sorted((a, b) -> Long.compare(a.self().configEpoch(), b.self().configEpoch()))
                .forEach(primary -> primary.slots().forEach(slot -> owners[slot] = primary.id()));
        for (NodeReport witness : survey.answering()) {
            String[] seen = new String[Slot.COUNT];
            witness.known().forEach(entry -> SlotSet.of(entry.slots()).forEach(slot -> seen[slot] = entry.id()));
            SlotSet different = SlotSet.ALL.filter(slot -> owners[slot] != null && !owners[slot].equals(seen[slot]));
            if (!different.isEmpty()) {
                findings.add(Finding.of(Kind.VIEW_DIFFERS, witness,
                        witness.address() + " sees other owners of " + slots(different), different));
            }
        }
    }

    private void acquaintance() {
        for (NodeReport witness : survey.answering()) {
            Set<String> known = witness.known().stream().filter(entry -> !entry.inHandshake()).map(NodeEntry::id)
                    .collect(Collectors.toSet());
            for (NodeReport node : survey.answering()) {
                if (!known.contains(node.id())) {
                    findings.add(Finding.of(Kind.NODE_UNKNOWN, witness,
                            witness.address() + " does not know " + node.address()));
                }
            }
        }
    }

    private void epochs() {
        Map<Long, NodeReport> holders = new HashMap<>();
        for (NodeReport primary : survey.primaries()) {
            NodeReport other = holders.putIfAbsent(primary.self().configEpoch(), primary);
            if (other != null && !primary.slots().isEmpty() && !other.slots().isEmpty()) {
                findings.add(Finding.of(Kind.EPOCH_COLLISION, primary, primary.address() + " and " + other.address()
                        + " have the same config epoch " + primary.self().configEpoch()));
            }
        }
    }

    private void replicas() {
        List<NodeReport> owners = survey.primaries().stream().filter(primary -> !primary.slots().isEmpty()).toList();
        boolean some = owners.stream().anyMatch(primary -> !survey.replicasOf(primary).isEmpty());
        for (NodeReport primary : owners) {
            int count = survey.replicasOf(primary).size();
            if (count < replicasLeast) {
                findings.add(Finding.of(Kind.REPLICAS_FEW, primary,
                        primary.address() + " has " + count + " replicas, not " + replicasLeast));
            } else if (count == 0 && some) {
                findings.add(Finding.of(Kind.REPLICA_NONE, primary, primary.address() + " has no replica"));
            }
        }
        hosts(owners);
        findings.addAll(inOneZone(survey));
    }

    /** The shards with replicas whose nodes are all in one availability zone, although the cluster has several. */
    public static List<Finding> inOneZone(Survey survey) {
        boolean several = survey.answering().stream().map(NodeReport::zone).distinct().count() > 1;
        return survey.primaries().stream()
                .filter(primary -> several && !primary.zone().isEmpty() && !survey.replicasOf(primary).isEmpty()
                        && survey.replicasOf(primary).stream().allMatch(replica -> replica.zone().equals(primary.zone())))
                .map(primary -> Finding.of(Kind.SAME_ZONE, primary,
                        "all replicas of " + primary.address() + " are in its own zone, " + primary.zone())).toList();
    }

    /** A warning if the nodes of Granary run different builds. Other servers in the cluster are there by intention. */
    public static List<Finding> builds(Survey survey) {
        List<NodeReport> nodes = survey.members().answering().stream().filter(NodeReport::isGranary).toList();
        if (nodes.stream().map(NodeReport::build).distinct().count() < 2) {
            return List.of();
        }
        return List.of(new Finding(Kind.BUILDS_DIFFER, "the nodes run different builds: " + buildsText(nodes),
                "Install one version on all machines, and restart the other nodes with it",
                nodes.stream().map(node -> node.address().toString()).toList(), SlotSet.EMPTY));
    }

    /** Each build with the addresses of the nodes that run it. */
    public static String buildsText(List<NodeReport> nodes) {
        Map<String, String> addresses = nodes.stream().collect(Collectors.groupingBy(
                NodeReport::build, TreeMap::new, Collectors.mapping(node -> node.address().toString(), Collectors.joining(", "))));
        return addresses.entrySet().stream().map(build -> build.getKey() + " on " + build.getValue()).collect(Collectors.joining("; "));
    }

    private void hosts(List<NodeReport> owners) {
        Set<String> hosts = new HashSet<>();
        survey.answering().forEach(node -> hosts.add(node.location().host()));
        for (NodeReport primary : owners) {
            List<NodeReport> replicas = survey.replicasOf(primary);
            boolean together = replicas.stream().allMatch(each -> each.location().host().equals(primary.location().host()));
            if (hosts.size() > 1 && !replicas.isEmpty() && together) {
                findings.add(Finding.of(Kind.SAME_HOST, primary,
                        "all replicas of " + primary.address() + " are on its own host"));
            }
        }
    }

    /** The number of slots and their ranges, for people. */
    public static String slots(SlotSet slots) {
        return slots.size() + (slots.size() == 1 ? " slot (" : " slots (") + brief(slots) + ")";
    }

    private static String brief(SlotSet slots) {
        String first = slots.ranges().stream().limit(RANGES_SHOWN).map(Object::toString).collect(Collectors.joining(" "));
        return slots.ranges().size() > RANGES_SHOWN ? first + " ..." : first;
    }
}
