package io.granary.tools.cluster;

import com.google.common.collect.ImmutableMap;
import io.granary.node.config.Promise;
import io.granary.node.problem.ProblemCode;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.NodePromise.Quorum;
import io.granary.tools.cluster.Remedy.Action;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a cluster promises now. The measure is the strongest promise of any node, and the members decide whether it holds.
 * A node that does not answer counts as no copy.
 */
public final class ClusterPromise {

    private static final List<String> NUMBERS = List.of("no", "one", "two", "three", "four", "five");

    private final Survey survey;
    private final NodePromise wanted;

    public ClusterPromise(Survey survey) {
        this.survey = survey.members();
        wanted = NodePromise.strongest(this.survey);
    }

    /** Empty if no node tells its promise. Other servers, servers without a cluster and standalone ports do not. */
    public static Optional<ClusterPromise> of(Survey survey) {
        boolean known = survey.isCluster() && survey.members().answering().stream().anyMatch(node -> NodePromise.of(node).isPresent());
        return known ? Optional.of(new ClusterPromise(survey)) : Optional.empty();
    }

    /** Whether the cluster replicates asynchronously. */
    public boolean isNone() {
        return wanted.quorum() == Quorum.NO;
    }

    /** Whether no node or shard falls short. */
    public boolean isKept() {
        return shortfalls().isEmpty();
    }

    /** One line for people: {@code linearizable; each write is on two machines, on disk}. */
    public String text() {
        if (isPreparing()) {
            return "preparing; strong consistency is about to begin";
        }
        if (isNone()) {
            return "none; a failover can lose the last writes" + (survey.mixesReleases()
                    ? ". Strong consistency begins when the upgrade is complete, unless it was turned off" : "");
        }
        List<String> shortfalls = shortfalls();
        if (!shortfalls.isEmpty()) {
            return "falls short: " + shortfalls.getFirst() + (shortfalls.size() > 1 ? " (and " + (shortfalls.size() - 1) + " more)" : "");
        }
        List<NodeReport> weaker = owners().flatMap(this::lessDurableReplicas).toList();
        return (wanted.position().isLinearizable() ? "linearizable" : "no failover loses an acknowledged write") + copies()
                + (weaker.isEmpty() ? "" : "; the persistence of " + Phrases.addresses(weaker) + " is weaker than that of the primary");
    }

    private boolean isPreparing() {
        return survey.answering().stream().flatMap(node -> NodePromise.of(node).stream())
                .anyMatch(own -> own.position() == Promise.PREPARING);
    }

    /** Whether {@link #text} describes a state that the nodes are about to leave by themselves. */
    boolean isChanging() {
        return isPreparing() || uncountedReplica().isPresent()
                || survey.answering().stream().anyMatch(node -> node.isGranary() && weakness(node).isPresent())
                || (wanted.quorum() != Quorum.NO && survey.answering().stream().map(Durability::of).anyMatch(Durability.STARTING::equals));
    }

    /** The same for programs. */
    public Map<String, Object> facts() {
        return ImmutableMap.of("switch", wanted.position().word(), "text", text(), "shortfalls", shortfalls());
    }

    /** Each node that lacks a part of the promise, and then each shard with replicas whose writes may have one copy. */
    public List<String> shortfalls() {
        List<String> found = new ArrayList<>();
        survey.answering().forEach(node -> weakness(node).ifPresent(found::add));
        if (wanted.quorum() != Quorum.NO) {
            survey.owners().stream().filter(owner -> !owner.reachable())
                    .forEach(owner -> found.add(owner.address() + " does not answer, and may have the only copy of some writes"));
        }
        for (NodeReport primary : isPreparing() ? List.<NodeReport>of() : survey.answeringOwners()) {
            if (counted(primary) >= 0 && primary.problems().stream().anyMatch(problem -> problem.is(ProblemCode.AWAITS_REPLICA))) {
                found.add(primary.address() + " has restarted, and may lack writes that a replica has");
            } else if (counted(primary) == 0 && expectsReplica(primary)) {
                found.add("no replica counts for " + primary.address() + ", so its new writes have one copy");
            } else if (counted(primary) > 0 && inSync(primary) == 0) {
                found.add("no replica that counts for " + primary.address() + " is in sync, so its writes may have one copy");
            }
        }
        return found;
    }

    /** A former primary that is down does not show its shard, but is still a member of it. */
    private boolean expectsReplica(NodeReport primary) {
        return wanted.quorum() == Quorum.ZONES || primary.info().text("in_sync_members").contains(",")
                || primary.known().stream().anyMatch(entry -> entry.primaryId().equals(primary.id()));
    }

    /** The nodes that fall short. */
    List<Finding> findings() {
        List<Finding> found = new ArrayList<>();
        for (NodeReport node : survey.answering()) {
            weakness(node).ifPresent(text -> found.add(Finding.of(Kind.PROMISE_SHORT, node, text).then(
                    NodePromise.of(node).isEmpty() ? Remedy.of(Action.UPGRADE, "Replace it with a node of Granary, or remove it")
                            : Remedy.of(Action.SET_PROMISE, "Run " + survey.command("promise", advisedPosition())))));
        }
        owners().forEach(primary -> lessDurableReplicas(primary).forEach(replica -> found.add(lessDurable(replica, primary))));
        return found;
    }

    /** Such a replica confirms writes that a loss of power takes from it. */
    private Stream<NodeReport> lessDurableReplicas(NodeReport primary) {
        return counted(primary) < 0 ? Stream.empty()
                : survey.replicasOf(primary).stream().filter(NodeReport::isGranary).filter(Durability.of(primary)::exceeds);
    }

    private Finding lessDurable(NodeReport replica, NodeReport primary) {
        return Finding.of(Kind.PROMISE_SHORT, replica, replica.address() + " has weaker persistence than its primary " + primary.address()
                        + ": its writes are " + Durability.of(replica).text)
                .then(Remedy.own("Put these settings into its configuration, and run "
                        + new Advice(survey).only(replica, "CONFIG SET " + Durability.of(primary).settings)));
    }

    private String advisedPosition() {
        return (wanted.quorum() == Quorum.ZONES ? Promise.ZONES : Promise.ON).word();
    }

    /** Why a node falls short of the promise of the others; empty if it does not. */
    public Optional<String> weakness(NodeReport node) {
        NodePromise own = NodePromise.of(node).orElse(null);
        if (wanted.quorum() == Quorum.NO) {
            return Optional.empty();
        }
        if (own == null) {
            return Optional.of(node.address() + " runs " + node.version() + ", so a failover in its shard can lose the last writes");
        }
        return own.isWeakerThan(wanted) ? Optional.of(node.address() + " has a weaker promise than other nodes") : Optional.empty();
    }

    /** A replica that will count for the quorum of its primary, but does not count yet, as a sentence. It could not replace the primary. */
    public Optional<String> uncountedReplica() {
        for (NodeReport primary : owners().filter(each -> counted(each) >= 0).toList()) {
            List<NodeReport> replicas = eligible(survey, primary);
            if (counted(primary) < replicas.size() || replicas.stream().anyMatch(each -> each.info().number("write_quorum_counted") == 0)) {
                return Optional.of("a replica of " + primary.address() + " does not count for its quorum yet");
            }
        }
        return Optional.empty();
    }

    /** The replicas that can take over once they are in sync. With a quorum, they have to count for it. */
    static List<NodeReport> eligible(Survey survey, NodeReport primary) {
        // another server does not tell its kind of quorum
        boolean zones = NodePromise.of(primary).map(own -> own.quorum() == Quorum.ZONES).orElse(!primary.zone().isEmpty());
        return counted(primary) < 0 ? survey.replicasOf(primary) : counting(primary, survey.replicasOf(primary), zones);
    }

    /**
     * The replicas that count for a write quorum once all are in sync. A replica on the primary's machine, or one that never fails over,
     * counts only if no other one does.
     */
    static List<NodeReport> counting(NodeReport primary, List<NodeReport> replicas, boolean zones) {
        List<NodeReport> able = replicas.stream().filter(replica -> replica.isGranary() && (!zones || isInOtherZone(replica, primary)))
                .toList();
        String machine = primary.location().host();
        return withoutReserve(withoutReserve(able, replica -> replica.location().host().equals(machine)), Outage::abstains);
    }

    private static List<NodeReport> withoutReserve(List<NodeReport> replicas, Predicate<NodeReport> reserve) {
        return replicas.stream().allMatch(reserve) ? replicas : replicas.stream().filter(reserve.negate()).toList();
    }

    private long inSync(NodeReport primary) {
        return eligible(survey, primary).stream().filter(NodeReport::inStep).count();
    }

    /**
     * Requires that primaries would accept writes for new slots, and that those with Granary have the promise.
     *
     * @param warning is told of each one that runs another server, or has no replica although other primaries have one
     */
    public void requireFitForSlots(Collection<String> ids, Consumer<String> warning) throws ClusterUnhealthy {
        for (NodeReport target : survey.primaries()) {
            if (wanted.position().isLinearizable() && ids.contains(target.id())) {
                List<NodeReport> replicas = survey.replicasOf(target);
                Optional<String> objection = weakness(target).filter(_ -> target.isGranary()).or(() -> refusedWrites(target, replicas));
                if (objection.isPresent()) {
                    throw new ClusterUnhealthy(objection.get() + "; nothing was changed");
                }
                weakness(target).map(text -> "The promise falls short: " + text).ifPresent(warning);
                if (owners().anyMatch(owner -> !survey.replicasOf(owner).isEmpty())) {
                    oneCopy(target, replicas).ifPresent(warning);
                }
            }
        }
    }

    /** Why the promise would make a primary refuse all writes if it had only these replicas; empty if it would not. */
    Optional<String> refusedWrites(NodeReport primary, List<NodeReport> replicas) {
        long required = Outage.replicasToWrite(primary);
        if (counted(primary) >= 0 && replicas.size() < required) {
            return Optional.of("with min-replicas-to-write " + required + ", " + primary.address() + " takes no write with "
                    + Phrases.count(replicas.size(), "replica", "replicas") + ". Add one first, or lower the setting");
        }
        return wanted.position() != Promise.ZONES || !primary.isGranary() || !counting(primary, replicas, true).isEmpty()
                ? Optional.empty()
                : Optional.of("with the promise zones, " + primary.address()
                        + " takes no write without a replica in another availability-zone. Add one first, or run "
                        + survey.command("promise", "on"));
    }

    /** The warning for a primary with a quorum that has only these replicas; empty if it has any. */
    Optional<String> oneCopy(NodeReport primary, List<NodeReport> replicas) {
        return counted(primary) < 0 || !replicas.isEmpty() ? Optional.empty()
                : Optional.of(primary.address() + " has no replica, so its keys have one copy");
    }

    private static boolean isInOtherZone(NodeReport replica, NodeReport primary) {
        return !replica.zone().isEmpty() && !primary.zone().isEmpty() && !replica.zone().equals(primary.zone());
    }

    /** Where the writes of the weakest shard are. Of n replicas that count, {@code (n + 1) / 2} have each write. */
    private String copies() {
        long copies = owners().mapToLong(primary -> 1 + Math.min(inSync(primary), (counted(primary) + 1) / 2)).min().orElse(0);
        if (copies == 0) {
            return "";
        }
        String number = copies < NUMBERS.size() ? NUMBERS.get((int) copies) : Long.toString(copies);
        String places = copies == 1 ? " node" : owners().allMatch(this::hasMachineForEachNode) ? " machines" : " nodes";
        Durability weakest = owners().flatMap(owner -> survey.shardOf(owner).stream()).map(Durability::of)
                .min(Comparator.naturalOrder()).orElseThrow();
        return "; each write is " + (wanted.quorum() == Quorum.ZONES ? "in two zones" : "on " + number + places) + ", " + weakest.text;
    }

    private boolean hasMachineForEachNode(NodeReport primary) {
        List<NodeReport> shard = survey.shardOf(primary);
        return shard.stream().map(FailureDomain.MACHINE::of).distinct().count() == shard.size();
    }

    private Stream<NodeReport> owners() {
        return survey.answeringOwners().stream();
    }

    /** How many replicas count for a primary; -1 if it has no quorum. */
    static long counted(NodeReport primary) {
        return primary.info().number("write_quorum_replicas");
    }
}
