package io.granary.tools.cluster;

import io.granary.node.problem.ProblemCode;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Caller;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The reports of many nodes, taken at the same time, and conclusions from all of them together.
 *
 * @param caller how the operator reaches these nodes, for the commands that texts name
 */
public record Survey(List<NodeReport> reports, Caller caller) {

    /** The minimum length of an abbreviated node ID. The abbreviation must also be unique. */
    private static final int PREFIX_LEAST = 4;

    /** A random balancer sends so many connections to one of two nodes once in a million tries. */
    private static final int PROBES = 20;

    private static final Comparator<NodeReport> BY_ADDRESS = Comparator
            .comparing((NodeReport report) -> report.address().host()).thenComparingInt(report -> report.address().port());

    /** Reports that the operator has not asked for with a command. */
    public Survey(List<NodeReport> reports) {
        this(reports, Caller.PLAIN);
    }

    /** Asks all nodes in parallel; one that does not answer in time is reported as down. */
    public static Survey of(Collection<Address> addresses, Access access) {
        return new Survey(Together.map(addresses, address -> NodeReport.of(address, access)), access.caller());
    }

    /**
     * Queries the given nodes, and all nodes that the first reachable one knows. Each node appears once, even if it has several
     * addresses. A seed may be a load balancer, so it stays a node's address only if the node does not answer at its own.
     */
    public static Survey spreadingFrom(Collection<Address> seeds, Access access) {
        Survey first = of(seeds.stream().map(Address::anyNode).toList(), access);
        Set<String> asked = first.answering().stream().map(NodeReport::id).collect(Collectors.toSet());
        List<NodeEntry> others = first.answering().stream().filter(report -> !report.isOutsider()).limit(1)
                .flatMap(report -> report.known().stream()).filter(entry -> !asked.contains(entry.id()) && !entry.inHandshake()).toList();
        Map<Address, NodeReport> places = new LinkedHashMap<>();
        first.reports.stream().map(NodeReport::atAnnouncedAddress).forEach(report -> places.put(report.address(), report));
        // a node that knows no other may not know its own address either
        Stream<NodeEntry> own = first.answering().stream().filter(report -> report.known().size() > 1).map(NodeReport::self);
        Set<Address> more = Stream.concat(others.stream(), own).map(NodeEntry::address)
                .filter(address -> address != null && !places.containsKey(address)).collect(Collectors.toSet());
        // a node of another cluster may have got the address of a member, and no command may reach it
        Set<String> members = Stream.concat(asked.stream(), others.stream().map(NodeEntry::id)).collect(Collectors.toSet());
        Set<Address> ofOthers = others.stream().map(NodeEntry::address).collect(Collectors.toSet());
        of(more, access).reports.stream()
                .filter(report -> ofOthers.contains(report.address()) || asked.contains(report.id()))
                .filter(report -> !report.reachable() || report.isOutsider() || members.contains(report.id())
                        || report.known().stream().map(NodeEntry::id).anyMatch(members::contains))
                .forEach(report -> places.put(report.address(), report));

        Map<String, NodeReport> reports = new LinkedHashMap<>();
        places.values().stream().filter(NodeReport::reachable).forEach(report ->
                reports.merge(report.id(), report, (seed, next) -> next.address().equals(next.self().address()) ? next : seed));
        others.forEach(entry -> reports.computeIfAbsent(
                entry.id(), _ -> NodeReport.silent(entry, places.remove(entry.address()))));
        places.values().stream().filter(report -> !report.reachable())
                .forEach(report -> reports.putIfAbsent(report.address().toString(), report));
        return new Survey(reports.values().stream().sorted(BY_ADDRESS).toList(), access.caller()).withUnheardClaims();
    }

    /**
     * The first node may have missed the last claim of a node that is down. If slots seem to have no owner, the other nodes may know that
     * claim.
     */
    private Survey withUnheardClaims() {
        SlotSet unowned = reports.stream().map(NodeReport::slots).reduce(SlotSet.ALL, SlotSet::minus);
        List<NodeEntry> claims = unowned.isEmpty() ? List.of() : answering().stream().flatMap(witness -> witness.known().stream())
                .filter(entry -> SlotSet.of(entry.slots()).intersects(unowned)).toList();
        return new Survey(reports.stream().map(node -> node.runs() ? node : claims.stream().filter(claim -> claim.id().equals(node.id()))
                .findFirst().map(claim -> NodeReport.silent(claim, node)).orElse(node)).toList(), caller);
    }

    /**
     * As {@link #spreadingFrom}. If the first seed is a server without a cluster, the survey has this server, its primary and its replicas,
     * and looks like that of a cluster with one shard. For reports, so it also tells {@linkplain #withBusyNodes busy nodes} from dead ones.
     */
    public static Survey withServers(Collection<Address> seeds, Access access) {
        Survey survey = spreadingFrom(seeds, access);
        return survey.reports.stream().filter(ServerReport::isRefusedBy).findFirst()
                .map(server -> ServerReport.survey(server.address(), access)).orElse(survey).withBusyNodes();
    }

    /**
     * The same, but a silent node counts as busy unless the nodes that know it have lost contact, too. A long script or command occupies an
     * event loop, but not the cluster bus.
     */
    public Survey withBusyNodes() {
        return new Survey(reports.stream().map(node -> isBusy(node) ? node.asBusy() : node).toList(), caller);
    }

    private boolean isBusy(NodeReport node) {
        return node.contact() instanceof Contact.Down down && down.silent()
                && (!node.hasEntry() || answering().stream().anyMatch(other -> hears(other, node)));
    }

    private static boolean hears(NodeReport witness, NodeReport node) {
        return witness.known().stream().anyMatch(entry -> entry.id().equals(node.id()) && entry.connected() && !entry.isFailing());
    }

    /**
     * As {@link #of}, for addresses with which an operator names particular nodes.
     *
     * @throws IOException if an address leads to several nodes
     */
    public static Survey ofNamed(Collection<Address> addresses, Access access) throws IOException {
        Survey survey = of(addresses, access);
        for (NodeReport node : survey.answering()) {
            boolean announced = node.address().resolved().equals(node.self().address());
            if (!announced && of(Collections.nCopies(PROBES, node.address().anyNode()), access)
                    .answering().stream().anyMatch(other -> !other.id().equals(node.id()))) {
                throw new IOException(node.address() + " leads to several nodes, as a load balancer does; use the node's own address");
            }
        }
        return survey;
    }

    /** The same nodes, asked again. A node that did not answer is left out. */
    public Survey again(Access access) {
        return isCluster() ? of(answeringAddresses(), access) : withServers(answeringAddresses(), access);
    }

    /** Whether the nodes are those of a cluster, and not servers without one. */
    public boolean isCluster() {
        return reports.stream().noneMatch(NodeReport::isServer);
    }

    public List<NodeReport> answering() {
        return reports.stream().filter(NodeReport::reachable).toList();
    }

    /** Whether some nodes run this release of Granary and others the previous one. */
    boolean mixesReleases() {
        return answering().stream().filter(NodeReport::isGranary).map(NodeReport::runsPreviousRelease).distinct().count() > 1;
    }

    /** The addresses of the nodes that answered. */
    public List<Address> answeringAddresses() {
        return answering().stream().map(NodeReport::address).toList();
    }

    /** The nodes that have not told their state, whether they run or not. */
    public List<NodeReport> unreachable() {
        return reports.stream().filter(report -> !report.reachable()).toList();
    }

    /** The nodes that answered and belong to no cluster. */
    public List<NodeReport> outsiders() {
        return reports.stream().filter(NodeReport::isOutsider).toList();
    }

    /** The same without the outsiders. */
    public Survey members() {
        return new Survey(reports.stream().filter(report -> !report.isOutsider()).toList(), caller);
    }

    /** The primaries that answered, with slots or without. */
    public List<NodeReport> primaries() {
        return answering().stream().filter(NodeReport::isPrimary).toList();
    }

    /** The {@link #primaries} with slots. */
    public List<NodeReport> answeringOwners() {
        return primaries().stream().filter(primary -> !primary.slots().isEmpty()).toList();
    }

    /** The {@link #primaries} without the witnesses. */
    public List<NodeReport> dataPrimaries() {
        return primaries().stream().filter(primary -> !primary.isWitness()).toList();
    }

    /** The number of keys of the {@link #primaries}. */
    public long keys() {
        return primaries().stream().mapToLong(NodeReport::keys).sum();
    }

    public ClusterVoters voters() {
        return new ClusterVoters(this);
    }

    /** The replicas of a node that answered. */
    public List<NodeReport> replicasOf(NodeReport primary) {
        return answering().stream().filter(report -> report.self().primaryId().equals(primary.id())).toList();
    }

    /** A primary, followed by its replicas that answered. */
    public List<NodeReport> shardOf(NodeReport primary) {
        return Stream.concat(Stream.of(primary), replicasOf(primary).stream()).toList();
    }

    /** The node with this ID. The ID may be abbreviated to at least four characters if it is unique. */
    public Optional<NodeReport> find(String id) {
        List<NodeReport> alike = reports.stream().filter(report -> report.id().startsWith(id)).toList();
        return id.length() >= PREFIX_LEAST && alike.size() == 1 ? Optional.of(alike.getFirst()) : Optional.empty();
    }

    /** The node at this address, whichever name of its host the address contains. */
    public Optional<NodeReport> find(Address address) {
        Host host = Host.named(address.host());
        return reports.stream().filter(report -> report.address().port() == address.port() && host.has(report)
                || report.hasEntry() && address.equals(report.self().address())).findFirst();
    }

    /**
     * The address at which other nodes reach a member. The member may not know its own address, and the tool may use another
     * one. So the other nodes are asked.
     */
    Address addressOf(NodeReport member) {
        return answering().stream().filter(witness -> !witness.id().equals(member.id()))
                .flatMap(witness -> witness.known().stream())
                .filter(entry -> entry.id().equals(member.id()) && entry.address() != null)
                .map(NodeEntry::address).findFirst().orElse(member.address());
    }

    /** Slots that some reachable node says it owns. */
    public int coveredSlots() {
        return covered().size();
    }

    /** Whether nodes run, but none of them tells the state of the cluster to the user of this tool. */
    public boolean isLocked() {
        return answering().isEmpty() && reports.stream().noneMatch(NodeReport::hasEntry)
                && (reports.stream().anyMatch(NodeReport::locksOut) || isBusy());
    }

    /** Whether all nodes run, and will tell their state later. */
    public boolean isBusy() {
        return !reports.isEmpty() && reports.stream().allMatch(NodeReport::answersLater);
    }

    /** The {@linkplain #coveredSlots covered slots}, and those of primaries that run, but do not tell their state. */
    public int servedSlots() {
        return ownedByRunning().size();
    }

    SlotSet ownedByRunning() {
        return reports.stream().filter(NodeReport::runs).map(NodeReport::slots).reduce(SlotSet.EMPTY, SlotSet::plus);
    }

    /** Slots that some reachable primary says it owns. */
    public SlotSet covered() {
        return primaries().stream().map(NodeReport::slots).reduce(SlotSet.EMPTY, SlotSet::plus);
    }

    /** Slots that are MIGRATING or IMPORTING on some reachable primary. */
    public SlotSet openSlots() {
        return SlotSet.of(primaries().stream().flatMap(primary -> primary.self().open().stream()).mapToInt(OpenSlot::slot));
    }

    /** Slots that several reachable primaries say they own. */
    public SlotSet coveredTwice() {
        SlotSet once = SlotSet.EMPTY;
        SlotSet twice = SlotSet.EMPTY;
        for (NodeReport primary : primaries()) {
            twice = twice.plus(primary.slots().and(once));
            once = once.plus(primary.slots());
        }
        return twice;
    }

    /** Whether clients are served, as the members of the cluster show it together. */
    public Service service() {
        return Service.of(this, Checkup.all(this, 0));
    }

    /** Which running primaries do not reach each other, and what to do; empty if all do. */
    public Optional<String> partition() {
        return new Advice(this).partition().map(Remedy::text);
    }

    /** The nodes that answer nothing. */
    public List<NodeReport> down() {
        return reports.stream().filter(report -> !report.runs()).toList();
    }

    /** Names one of these nodes that does not answer this tool, but another node. It may still serve clients, and vote. */
    public Optional<String> hearsay(List<NodeReport> nodes) {
        return nodes.stream().filter(node -> !node.runs()).flatMap(node -> answering().stream().filter(other -> hears(other, node))
                .map(other -> node.address() + " does not answer this tool (" + node.problem() + "), but " + other.address() + " hears it"))
                .findFirst();
    }

    /** The primaries with slots, also those that are down. */
    public List<NodeReport> owners() {
        return reports.stream().filter(report -> !report.slots().isEmpty()).toList();
    }

    /** The primaries that are down without a running replica, and have slots that no running primary owns. */
    public List<NodeReport> lostOwners() {
        return down().stream().filter(node -> !covered().containsAll(node.slots()) && successor(node).isEmpty()).toList();
    }

    /** The running replica that has most of the data of a primary. */
    public Optional<NodeReport> successor(NodeReport primary) {
        return replicasOf(primary).stream().max(Failover.BY_DATA_THEN_PRIORITY);
    }

    /** The problems of all nodes. */
    Stream<Complaint> complaints() {
        return reports.stream().flatMap(node -> node.problems().stream().map(problem -> new Complaint(node, problem)));
    }

    /** The primaries that have started again, and wait for a replica. */
    Stream<Complaint> waitingPrimaries() {
        return complaints().filter(each -> each.node().reachable() && each.problem().is(ProblemCode.AWAITS_REPLICA));
    }

    /** Whether a primary waits for a replica that is down or never stands for election. A tool should not wait for its service. */
    public boolean awaitsOperator() {
        return waitingPrimaries().map(Complaint::problem)
                .anyMatch(wait -> wait.facts().containsKey("successor") || !involved(wait).stream().allMatch(NodeReport::runs));
    }

    /** The nodes that report this problem in the same words. */
    List<NodeReport> saying(NodeProblem problem) {
        return complaints().filter(each -> each.problem().cause().equals(problem.cause())).map(Complaint::node).distinct().toList();
    }

    /** What a node says, and which other nodes say the same. */
    String sentence(Complaint complaint) {
        List<NodeReport> others = saying(complaint.problem()).stream().filter(other -> !other.equals(complaint.node())).toList();
        return complaint.node().address() + " " + withAddresses(complaint.problem().cause())
                + (others.isEmpty() ? "" : " (the same on " + Phrases.addresses(others) + ")");
    }

    /**
     * The other nodes that a problem names, as far as they are members. A primary that waits for its replicas wants to be regarded as
     * failed, so it does not count as unreachable.
     */
    public List<NodeReport> involved(NodeProblem problem) {
        return reports.stream().filter(report -> problem.nodes().contains(report.address().toString())
                        || report.hasEntry() && problem.nodes().contains(String.valueOf(report.self().address())))
                .filter(report -> !problem.is(ProblemCode.NODE_UNREACHABLE)
                        || report.problems().stream().noneMatch(own -> own.is(ProblemCode.AWAITS_REPLICA))).toList();
    }

    /** A command for this cluster that the operator can type as it is. */
    public String command(String verb, String arguments) {
        return answering().stream().map(NodeReport::address).findFirst().or(() -> reports.stream().map(NodeReport::address).findFirst())
                .map(node -> caller.command(verb, node, arguments)).orElse(caller.program() + " " + verb);
    }

    /** The address of a node for people, or its ID if the node is unknown. */
    public String name(String id) {
        return find(id).map(report -> report.address().toString()).orElse(id);
    }

    /** When the cluster was backed up last, in Unix seconds; 0 if no node knows of a backup. */
    public long lastBackup() {
        return answering().stream().mapToLong(report -> report.info().number("last_backup_time")).reduce(0, Math::max);
    }

    /** A text of a node for people, with addresses in place of node IDs. */
    private String withAddresses(String text) {
        String named = text;
        for (NodeReport report : reports) {
            named = report.id().isEmpty() ? named : named.replace(report.id(), report.address().toString());
        }
        return named;
    }

    public boolean reachable() {
        return reports.stream().allMatch(NodeReport::reachable);
    }

    /**
     * Whether all nodes answer, report the cluster state {@code ok} and agree on the owners of all slots, and all replicas are
     * connected to their primaries.
     */
    public boolean healthy() {
        return !reports.isEmpty() && reports.stream().allMatch(NodeReport::ok) && coveredSlots() == Slot.COUNT
                && agreed() && reports.stream().allMatch(NodeReport::inStep);
    }

    /** Whether the cluster is {@link #healthy}, and no problem of a node stops reads or writes. */
    public boolean ok() {
        return healthy() && service().level() != Service.Level.INTERRUPTED;
    }

    /** Whether all nodes know the same nodes with the same slots, and no handshake is in progress. */
    public boolean agreed() {
        return reports.stream().map(Survey::signature).distinct().count() == 1
                && reports.stream().flatMap(report -> report.known().stream()).noneMatch(NodeEntry::inHandshake);
    }

    private static Map<String, String> signature(NodeReport report) {
        return report.known().stream()
                .collect(Collectors.toMap(NodeEntry::id, entry -> entry.slots().toString(), (a, b) -> a + b, TreeMap::new));
    }
}
