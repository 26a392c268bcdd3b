package io.granary.tools.cluster;

import io.granary.slots.SlotSet;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.Finding.Urgency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the problems that only several nodes together show, and joins them with those that the nodes report. */
public final class Checkup {

    private static final int RANGES_SHOWN = 5;
    private static final int DAYS_BETWEEN_BACKUPS = 2;
    private static final long MICROS = 1_000_000;
    /** What the nodes report about the members and the slots of the cluster. */
    private static final Set<Kind> OF_STRUCTURE =
            Set.of(Kind.NODE_DOWN, Kind.STATE_FAIL, Kind.SUSPECTED, Kind.SLOT_OPEN, Kind.REPLICA_LINK, Kind.REPLICA_SLOW);

    private final Survey survey;
    private final Availability availability;
    private final List<Finding> findings = new ArrayList<>();

    private Checkup(Survey survey) {
        this.survey = survey;
        this.availability = Availability.of(survey);
    }

    /**
     * All findings, the most urgent first.
     *
     * @param replicasLeast how many replicas every primary must have
     */
    public static List<Finding> all(Survey survey, int replicasLeast) {
        Checkup checkup = run(survey, replicasLeast);
        checkup.backup();
        ClusterPromise.of(survey).ifPresent(promise -> checkup.findings.addAll(promise.findings()));
        checkup.findings.addAll(survey.members().voters().findings());
        checkup.builds(survey.members().answering().stream().filter(NodeReport::isGranary).toList());
        return checkup.findings.stream().sorted(Finding.MOST_URGENT_FIRST).toList();
    }

    /** Only the findings about members, slots and links, on which the verbs that change a cluster depend. */
    public static List<Finding> of(Survey survey, int replicasLeast) {
        return run(survey, replicasLeast).findings.stream()
                .filter(finding -> finding.source() == null || OF_STRUCTURE.contains(finding.kind())).toList();
    }

    private static Checkup run(Survey survey, int replicasLeast) {
        List<NodeReport> members = survey.members().answering();
        Checkup checkup = new Checkup(members.isEmpty() ? survey : survey.members());
        if (!members.isEmpty()) {
            survey.outsiders().forEach(node -> checkup.add(Kind.NODE_OUTSIDE, node,
                    node.address() + " belongs to no cluster; granary add-node "
                    + node.address() + " " + members.getFirst().address() + " adds it to this one"));
        }
        checkup.refusals();
        checkup.nodesDown();
        checkup.findings.addAll(NodeFindings.in(checkup.survey, checkup.availability));
        if (!survey.isLocked()) {
            checkup.coverage();
        }
        checkup.views();
        checkup.epochs();
        checkup.replicas(replicasLeast);
        return checkup;
    }

    private void add(Kind kind, NodeReport node, String text) {
        findings.add(Finding.of(kind, node, text));
    }

    /** The nodes that run, but do not tell their state. Mostly all of them have the same reason. */
    private void refusals() {
        Map<Contact, List<NodeReport>> refusing = survey.reports().stream().filter(node -> node.refused() || node.locksOut())
                .collect(Collectors.groupingBy(NodeReport::contact, LinkedHashMap::new, Collectors.toList()));
        refusing.forEach((contact, nodes) -> {
            NodeReport first = nodes.getFirst();
            String verb = nodes.size() == 1
                    ? " refuses" : " and " + Phrases.count(nodes.size() - 1, "other node", "other nodes") + " refuse";
            findings.add(new Finding(Kind.NODE_DOWN, first.address() + verb + " this tool: " + contact.reason(),
                    contact instanceof Contact.LockedOut out ? new Advice(survey).entrance(nodes, out.lock()) : Remedy.NONE,
                    addresses(nodes), SlotSet.EMPTY).with(Urgency.LOCKED_OUT));
        });
    }

    private void nodesDown() {
        for (NodeReport node : survey.down()) {
            findings.add(Finding.of(Kind.NODE_DOWN, node, node.address() + " does not answer: " + node.problem())
                    .then(new Advice(survey).start(List.of(node)))
                    .with(node.slots().intersects(availability.unserved()) ? Urgency.OWNER_DOWN : Urgency.NODE_DOWN));
        }
    }

    private void coverage() {
        SlotSet uncovered = SlotSet.ALL.minus(survey.ownedByRunning());
        SlotSet several = survey.coveredTwice();
        if (!uncovered.isEmpty()) {
            findings.add(new Finding(Kind.SLOT_UNCOVERED,
                    slots(uncovered) + " without an owner" + (survey.down().isEmpty() ? "" : " that answers"), Remedy.NONE, List.of(),
                    uncovered).with(Urgency.NO_OWNER));
        }
        if (!several.isEmpty()) {
            List<String> owners = addresses(survey.primaries().stream().filter(primary -> primary.slots().intersects(several)).toList());
            findings.add(new Finding(Kind.SLOT_OWNERS, slots(several) + " with several owners: " + String.join(", ", owners),
                    Remedy.NONE, owners, several));
        }
    }

    /** The owner of a slot is the node that claims it. If several nodes claim it, the one with the highest config epoch is the owner. */
    private void views() {
        Map<String, SlotSet> owned = new HashMap<>();
        for (NodeReport primary : survey.primaries().stream()
                .sorted(Comparator.comparingLong(node -> node.self().configEpoch())).toList()) {
            owned.replaceAll((_, slots) -> slots.minus(primary.slots()));
            owned.put(primary.id(), primary.slots());
        }
        for (NodeReport witness : survey.answering().stream().filter(node -> !node.known().isEmpty()).toList()) {
            Map<String, SlotSet> seen = witness.known().stream().filter(entry -> !entry.inHandshake())
                    .collect(Collectors.toMap(NodeEntry::id, entry -> SlotSet.of(entry.slots()), SlotSet::plus));
            SlotSet different = owned.entrySet().stream()
                    .map(owner -> owner.getValue().minus(seen.getOrDefault(owner.getKey(), SlotSet.EMPTY)))
                    .reduce(SlotSet.EMPTY, SlotSet::plus);
            if (!different.isEmpty()) {
                findings.add(Finding.of(Kind.VIEW_DIFFERS, witness, witness.address() + " sees other owners of " + slots(different),
                        different));
            }
            survey.answering().stream().filter(node -> !seen.containsKey(node.id()))
                    .forEach(node -> add(Kind.NODE_UNKNOWN, witness, witness.address() + " does not know " + node.address()));
        }
    }

    private void epochs() {
        Map<Long, NodeReport> holders = new HashMap<>();
        for (NodeReport primary : survey.primaries()) {
            NodeReport other = holders.putIfAbsent(primary.self().configEpoch(), primary);
            if (other != null && !primary.slots().isEmpty() && !other.slots().isEmpty()) {
                add(Kind.EPOCH_COLLISION, primary,
                        primary.address() + " and " + other.address() + " have the same config epoch " + primary.self().configEpoch());
            }
        }
    }

    private void replicas(int least) {
        List<NodeReport> owners = survey.answeringOwners();
        boolean some = owners.stream().anyMatch(primary -> !survey.replicasOf(primary).isEmpty());
        for (NodeReport primary : owners) {
            int count = survey.replicasOf(primary).size();
            if (count < least) {
                add(Kind.REPLICAS_FEW, primary, primary.address() + " has " + count + " replicas, not " + least);
            } else if (count == 0 && some) {
                add(Kind.REPLICA_NONE, primary, primary.address() + " has no replica");
            }
        }
        inOnePlace(owners, node -> node.location().host())
                .forEach(primary -> add(Kind.SAME_HOST, primary, "all replicas of " + primary.address() + " are on its own host"));
        inOnePlace(survey.primaries(), NodeReport::zone)
                .forEach(primary -> add(Kind.SAME_ZONE, primary,
                        "all replicas of " + primary.address() + " are in its own zone, " + primary.zone()));
    }

    /** The primaries that have all their replicas in their own place, although the cluster has several places. */
    private Stream<NodeReport> inOnePlace(List<NodeReport> primaries, Function<NodeReport, String> place) {
        boolean several = survey.answering().stream().map(place).distinct().count() > 1;
        return primaries.stream().filter(primary -> several && !place.apply(primary).isEmpty()
                && survey.replicasOf(primary).stream().map(place).distinct().toList().equals(List.of(place.apply(primary))));
    }

    /** @param nodes those of Granary. Other servers in the cluster are there by intention */
    private void builds(List<NodeReport> nodes) {
        if (nodes.stream().map(NodeReport::build).distinct().count() > 1) {
            findings.add(new Finding(Kind.BUILDS_DIFFER, "the nodes run different builds: " + buildsText(nodes),
                    Remedy.own("Install one version on all machines, and restart the other nodes with it"),
                    addresses(nodes), SlotSet.EMPTY));
        }
    }

    private static List<String> addresses(List<NodeReport> nodes) {
        return nodes.stream().map(node -> node.address().toString()).toList();
    }

    /** Each build with the addresses of the nodes that run it. */
    public static String buildsText(List<NodeReport> nodes) {
        Map<String, String> addresses = nodes.stream().collect(Collectors.groupingBy(
                NodeReport::build, TreeMap::new, Collectors.mapping(node -> node.address().toString(), Collectors.joining(", "))));
        return addresses.entrySet().stream().map(build -> build.getKey() + " on " + build.getValue()).collect(Collectors.joining("; "));
    }

    private void backup() {
        long now = survey.answering().stream().mapToLong(node -> node.info().number("server_time_usec") / MICROS).max().orElse(0);
        long days = (now - survey.lastBackup()) / Guesses.SECONDS_A_DAY;
        if (survey.lastBackup() > 0 && days >= DAYS_BETWEEN_BACKUPS) {
            findings.add(new Finding(Kind.BACKUP_OLD, "the last backup is " + days + " days old",
                    Remedy.own("Run " + survey.command("backup", "backup-$(date +%F)")), List.of(), SlotSet.EMPTY));
        }
    }

    /** The number of slots and their ranges, for people. */
    public static String slots(SlotSet slots) {
        String first = slots.ranges().stream().limit(RANGES_SHOWN).map(Object::toString).collect(Collectors.joining(" "));
        return slots.size() + (slots.size() == 1 ? " slot (" : " slots (") + first + (slots.ranges().size() > RANGES_SHOWN ? " ...)" : ")");
    }
}
