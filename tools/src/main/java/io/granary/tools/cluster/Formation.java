package io.granary.tools.cluster;

import io.granary.node.formation.ReplicaPlacement;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Finding.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates a cluster from running nodes. It introduces nodes that do not know each other, assigns the slots, and makes replicas of
 * the primaries without slots. It assigns slots only if no node owns any, or if each node owns only slots that it would get
 * anyway. Steps that are already done are skipped. So it may run on a finished cluster, and again after an interruption.
 */
public final class Formation {

    private static final int BUS_DISTANCE = 10_000;

    /** The tool introduces nodes again if they do not know each other after this time. A busy node may have missed the handshake. */
    public static final int HANDSHAKE_SECONDS = 4;

    /** What nodes of a new cluster resolve themselves. They would be named once for each of the others. */
    private static final Set<Kind> DISAGREEMENTS = Set.of(Kind.NODE_OUTSIDE, Kind.NODE_UNKNOWN, Kind.VIEW_DIFFERS, Kind.EPOCH_COLLISION);

    private final List<Address> nodes;
    private final Placement placement;
    private final Access access;
    private final Consumer<String> progress;

    /** @param progress is called with a description of each step */
    public Formation(List<Address> nodes, Placement placement, Access access, Consumer<String> progress) {
        this.nodes = List.copyOf(nodes);
        this.placement = placement;
        this.access = access;
        this.progress = progress;
    }

    /**
     * Performs the missing steps, and waits until all nodes agree and report the cluster state {@code ok}. Returns false if the
     * deadline passes first.
     */
    public boolean form(Deadline deadline) throws IOException {
        List<NodeReport> reports = reports();
        if (isUnfinished(reports)) {
            progress.accept("dealing out the slots");
            dealOutSlots(reports);
        }
        progress.accept("introducing the nodes to each other");
        introduce(reports);
        if (!placement.primaries().isEmpty() && !appointReplicas(deadline)) {
            return false;
        }
        progress.accept("waiting until all nodes call the cluster ok");
        return awaitOk(deadline);
    }

    /** Whether slots are still unassigned, and all assigned slots match the placement. */
    private boolean isUnfinished(List<NodeReport> reports) {
        Set<String> ids = reports.stream().map(NodeReport::id).collect(Collectors.toSet());
        return reports.stream().anyMatch(report -> report.slots().isEmpty() && !planned(report.address()).isEmpty())
                && reports.stream().allMatch(report -> isPartOf(ids, report));
    }

    /** Whether a node knows only these nodes, and owns only slots that the placement gives it. */
    private boolean isPartOf(Set<String> ids, NodeReport report) {
        return (report.slots().isEmpty() || planned(report.address()).equals(report.slots()))
                && report.known().stream().filter(entry -> !entry.inHandshake()).allMatch(entry -> ids.contains(entry.id()));
    }

    /** The reason why these nodes cannot form a cluster without losing their present cluster or data; empty if they can. */
    public Optional<String> objection() throws IOException {
        List<NodeReport> reports = reports();
        Set<String> ids = reports.stream().map(NodeReport::id).collect(Collectors.toSet());
        if (ids.size() < nodes.size()) {
            return Optional.of("two of the addresses lead to the same node");
        }
        for (NodeReport report : reports) {
            if (!isPartOf(ids, report)) {
                return Optional.of("node " + report.address() + (report.known().size() > 1
                        ? " knows other nodes already" : " owns slots already"));
            }
            if (report.slots().isEmpty() && report.keys() > 0) {
                return Optional.of("node " + report.address() + " has " + report.keys() + " keys");
            }
        }
        return Optional.empty();
    }

    /** Whether exactly these nodes already form a cluster that owns all slots. */
    public boolean isFormed() throws IOException {
        Survey survey = new Survey(reports());
        Set<String> ids = survey.reports().stream().map(NodeReport::id).collect(Collectors.toSet());
        return survey.coveredSlots() == Slot.COUNT && survey.reports().stream().allMatch(report ->
                report.known().stream().map(NodeEntry::id).collect(Collectors.toSet()).equals(ids));
    }

    private SlotSet planned(Address node) {
        SlotRange range = placement.slots().get(node);
        return range == null ? SlotSet.EMPTY : SlotSet.of(List.of(range));
    }

    private List<NodeReport> reports() throws IOException {
        Survey survey = Survey.of(nodes, access);
        for (NodeReport report : survey.reports()) {
            report.requireReachable();
        }
        return survey.reports();
    }

    /**
     * Assigns its slots to each primary. Each node also starts with a config epoch of its own, so that the nodes need not resolve
     * epoch collisions first.
     */
    private void dealOutSlots(List<NodeReport> reports) throws IOException {
        for (int i = 0; i < nodes.size(); i++) {
            SlotSet share = planned(nodes.get(i));
            try (Connection connection = Connection.open(nodes.get(i), access)) {
                if (!share.isEmpty() && reports.get(i).slots().isEmpty()) {
                    connection.call(Repair.words("ADDSLOTS", share));
                }
                setConfigEpoch(connection, i + 1);
            }
        }
    }

    /** Sets the config epoch. A node that already has an epoch, or knows other nodes, refuses the command and keeps its epoch. */
    private static void setConfigEpoch(Connection connection, int epoch) throws IOException {
        try {
            connection.call("CLUSTER", "SET-CONFIG-EPOCH", epoch);
        } catch (ErrorReply refused) {
            if (!refused.is("ERR")) {
                throw refused;
            }
        }
    }

    /** Sends CLUSTER MEET for every pair of nodes that do not know each other. Gossip alone would need a second for each step. */
    private void introduce(List<NodeReport> reports) throws IOException {
        for (int i = 0; i < nodes.size(); i++) {
            Set<String> known = reports.get(i).known().stream().map(NodeEntry::id).collect(Collectors.toSet());
            try (Connection connection = Connection.open(nodes.get(i), access)) {
                for (int j = 0; j < nodes.size(); j++) {
                    if ((j > i || mustInvite(reports.get(i), reports.get(j), access)) && !known.contains(reports.get(j).self().id())) {
                        connection.call(meet(nodes.get(j), reports.get(j).self().busPort()));
                    }
                }
            }
        }
    }

    /** Whether a member refuses the MEET of another node, which cannot prove the password, and has to be sent CLUSTER MEET itself. */
    static boolean mustInvite(NodeReport member, NodeReport other, Access access) {
        return access.password() != null && member.authenticatesBus() && !other.authenticatesBus();
    }

    /** The CLUSTER MEET command that introduces a node. It takes an IP address, and the bus port if it is not the default. */
    static Object[] meet(Address node, int busPort) {
        String ip = node.resolved().host();
        return busPort == 0 || busPort == node.port() + BUS_DISTANCE
                ? new Object[] {"CLUSTER", "MEET", ip, node.port()}
                : new Object[] {"CLUSTER", "MEET", ip, node.port(), busPort};
    }

    /** Makes every node without slots a replica, once the nodes know each other. */
    private boolean appointReplicas(Deadline deadline) throws IOException {
        progress.accept("waiting until all nodes know each other");
        if (!deadline.await(() -> knowEachOther(Survey.of(nodes, access)), HANDSHAKE_SECONDS, () -> introduce(reports()))) {
            return false;
        }
        progress.accept("appointing the replicas");
        for (Map.Entry<NodeReport, NodeReport> appointment : appointments(new Survey(reports()), placement).entrySet()) {
            try (Connection connection = Connection.open(appointment.getKey().address(), access)) {
                connection.call("CLUSTER", "REPLICATE", appointment.getValue().id());
            }
        }
        return true;
    }

    /**
     * The primary of each node that has yet to become a replica. If its planned primary has lost its slots, for example in a failover,
     * the node joins the shard that is smallest after the other appointments.
     */
    static Map<NodeReport, NodeReport> appointments(Survey survey, Placement placement) {
        List<NodeReport> owners = survey.answeringOwners();
        if (owners.isEmpty()) {
            return Map.of();
        }
        List<NodeReport> empty = survey.dataPrimaries().stream().filter(node -> node.slots().isEmpty()).toList();
        Map<NodeReport, NodeReport> primaries = new LinkedHashMap<>();
        for (NodeReport node : empty) {
            Address planned = placement.primaries().get(node.address());
            owners.stream().filter(owner -> owner.address().equals(planned)).findFirst().ifPresent(owner -> primaries.put(node, owner));
        }
        Function<NodeReport, List<NodeReport>> shards = owner ->
                Stream.concat(survey.shardOf(owner).stream(), empty.stream().filter(node -> owner.equals(primaries.get(node)))).toList();
        List<NodeReport> remaining = empty.stream().filter(node -> !primaries.containsKey(node)).toList();
        primaries.putAll(new ReplicaPlacement<NodeReport>(owners, shards, NodeReport::location).assign(remaining));
        return Collections.unmodifiableMap(primaries);
    }

    /** Whether every node knows all others well enough to become a replica of one of them. */
    private boolean knowEachOther(Survey survey) {
        return survey.reports().stream().allMatch(report -> report.known().stream()
                .filter(entry -> !entry.inHandshake()).count() >= nodes.size());
    }

    /**
     * Waits until all nodes agree, report the cluster state {@code ok}, and all replicas have the data of their primaries. Further members
     * of the cluster count if they answer, because they may own slots.
     */
    public boolean awaitOk(Deadline deadline) throws IOException {
        return deadline.await(() -> allSayOk() && new Survey(Survey.spreadingFrom(nodes, access).answering()).healthy());
    }

    /** What {@link #awaitOk} still waits for; empty if the cluster is ok. */
    public static List<String> obstacles(Survey survey) {
        List<String> found = new ArrayList<>(Checkup.of(survey, 0).stream()
                .filter(finding -> finding.isProblem() && !DISAGREEMENTS.contains(finding.kind())).map(Finding::text).toList());
        survey.answering().stream().filter(node -> node.ok() && !node.inStep() && node.info().number("loading") == 1)
                .forEach(node -> found.add(node.address() + " still loads its data"));
        if (found.isEmpty() && !survey.healthy()) {
            found.add("the nodes do not agree about the cluster yet");
        }
        return found;
    }

    /** Asks only for the cluster state. This cheap query comes first, because it is repeated often while the nodes are busy starting. */
    private boolean allSayOk() throws IOException {
        for (Address node : nodes) {
            try (Connection connection = Connection.open(node, access)) {
                if (!InfoText.parse(connection.text("CLUSTER", "INFO")).text("cluster_state").equals("ok")) {
                    return false;
                }
            } catch (IOException failure) {
                throw new IOException("node " + node + ": " + Contact.after(failure, access).reason(), failure);
            }
        }
        return true;
    }
}
