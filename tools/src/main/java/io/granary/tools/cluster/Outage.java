package io.granary.tools.cluster;

import io.granary.gossip.ReplicaPriority;
import io.granary.node.config.Promise;
import io.granary.tools.cluster.NodePromise.Quorum;
import io.granary.tools.cluster.Remedy.Action;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What would happen if one node, machine or zone went silent now. The cluster goes on if most voters remain, and if each shard
 * keeps enough nodes to have a primary and to confirm its writes.
 */
final class Outage {

    private final Survey survey;
    private final FailureDomain domain;
    private final String place;
    private final List<NodeReport> owners;
    private final ClusterVoters voters;
    private final Advice advice;

    /** Why the cluster would not go on, and the next step against that. */
    record Harm(String reason, Remedy next) {}

    /** @param place the name of what is lost */
    Outage(Survey survey, FailureDomain domain, String place) {
        this.survey = survey;
        this.domain = domain;
        this.place = place;
        owners = survey.answeringOwners();
        voters = survey.voters();
        advice = new Advice(survey);
    }

    /** Empty if all slots would take writes again without an operator. */
    Optional<Harm> harm() {
        if (!voters.areNamed() && owners.size() < ClusterVoters.USUAL) {
            return ownersIn(place) == 0 ? Optional.empty() : Optional.of(tooFewVoters());
        }
        Set<String> shards = survey.answering().stream().filter(this::isLost)
                .map(node -> node.isPrimary() ? node.id() : node.self().primaryId()).collect(Collectors.toSet());
        Optional<Harm> harm = owners.stream().filter(primary -> shards.contains(primary.id()))
                .flatMap(primary -> withoutSuccessor(primary).or(() -> withoutWrites(primary)).stream()).findFirst()
                .or(() -> voters.areNamed() ? withoutNamedMajority() : withoutMajority());
        if (survey.answering().stream().allMatch(this::isLost)) {
            // other machines cannot reach the nodes of granary up
            return harm.map(first -> new Harm("all nodes run there", !survey.caller().local() ? first.next
                    : Remedy.own("For a cluster that does, start " + (voters.areNamed() ? "three" : "six")
                            + " empty nodes on three machines, and run " + survey.caller().program() + " create NEW-HOST:PORT... "
                            + (voters.areNamed() ? "--replicas 2 --voters" : "--replicas 1"))));
        }
        return harm;
    }

    private boolean isLost(NodeReport node) {
        return domain.of(node).equals(place);
    }

    private List<NodeReport> remaining(List<NodeReport> nodes) {
        return nodes.stream().filter(node -> !isLost(node)).toList();
    }

    private String startWithout(String neighbour) {
        boolean zones = domain == FailureDomain.ZONE || NodePromise.strongest(survey).quorum() == Quorum.ZONES;
        return "Start an empty node" + (survey.caller().local() ? "" : (zones ? " in a zone" : " on a machine") + " without " + neighbour)
                + ", and run ";
    }

    // ---- the votes ----

    private Harm tooFewVoters() {
        String reason = "an automatic failover needs three primaries with slots, and the cluster has " + owners.size();
        if (voters.canBeNamed()) {
            return new Harm(reason + "; three named voters of any role would do, too",
                    survey.down().isEmpty() ? voters.improvement(domain) : advice.start(survey.down()));
        }
        return new Harm(reason, survey.dataPrimaries().size() >= ClusterVoters.USUAL
                ? rebalance() : Remedy.own(startWithout("a primary") + advice.addPrimary()));
    }

    private Optional<Harm> withoutNamedMajority() {
        List<NodeReport> left = remaining(voters.nodes().stream().filter(NodeReport::runs).toList());
        return voters.isMajority(left::contains) ? Optional.empty() : Optional.of(new Harm(
                left.size() + " of " + Phrases.count(voters.seats(), "voter", "voters") + " would remain, and writes need a majority",
                voters.improvement(domain)));
    }

    /** The promise may forbid to give slots to a primary without a replica. */
    private Remedy rebalance() {
        ClusterPromise promise = new ClusterPromise(survey);
        return survey.dataPrimaries().stream().filter(primary -> promise.refusedWrites(primary, survey.replicasOf(primary)).isPresent())
                .findFirst().map(this::oneMoreReplica).orElse(Remedy.own("Run " + survey.command("rebalance", "--use-empty-primaries")));
    }

    private long ownersIn(String other) {
        return owners.stream().filter(owner -> domain.of(owner).equals(other)).count();
    }

    private Optional<Harm> withoutMajority() {
        if (2 * ownersIn(place) < owners.size()) {
            return Optional.empty();
        }
        NodeReport first = owners.stream().filter(this::isLost).findFirst().orElseThrow();
        return Optional.of(new Harm(
                "it has " + ownersIn(place) + " of the " + owners.size() + " primaries, and a failover needs most of them",
                relief().map(replica -> Remedy.own("Run " + survey.command("failover", replica.address().toString())))
                        .or(() -> voters.canBeNamed() ? voters.spreadOver(domain) : Optional.empty())
                        .orElse(Remedy.own(startWithout("a primary") + advice.addReplica(first)))));
    }

    /**
     * The replica that should take over next. If the replicas of the lost primaries are in places without room for a further voter, a
     * primary has to leave one of these first. So this is a breadth-first search for the nearest place with room.
     */
    private Optional<NodeReport> relief() {
        List<String> full = new ArrayList<>(List.of(place));
        for (int i = 0; i < full.size(); i++) {
            for (NodeReport replica : successorsOfOwnersIn(full.get(i))) {
                String there = domain.of(replica);
                if (2 * (ownersIn(there) + 1) < owners.size()) {
                    return Optional.of(replica);
                }
                if (!full.contains(there)) {
                    full.add(there);
                }
            }
        }
        return Optional.empty();
    }

    private List<NodeReport> successorsOfOwnersIn(String other) {
        return owners.stream().filter(owner -> domain.of(owner).equals(other)).flatMap(owner -> survey.replicasOf(owner).stream())
                .filter(replica -> replica.inStep() && replica.priority() != ReplicaPriority.NEVER && !abstains(replica))
                .sorted(Comparator.comparingInt(NodeReport::priority)).toList();
    }

    // ---- one shard ----

    /** The replicas that have the data, and that count for the quorum if there is one. Another server takes over only if none counts. */
    private List<NodeReport> usable(NodeReport primary) {
        long counted = ClusterPromise.counted(primary);
        return survey.replicasOf(primary).stream().filter(NodeReport::inStep).filter(replica -> counted < 0
                || (replica.isGranary() ? counted > 0 && replica.info().number("write_quorum_counted") != 0 : counted == 0)).toList();
    }

    static boolean abstains(NodeReport replica) {
        return replica.self().flags().contains("nofailover");
    }

    private Optional<Harm> withoutSuccessor(NodeReport primary) {
        if (!isLost(primary)) {
            return Optional.empty();
        }
        List<NodeReport> left = remaining(usable(primary));
        long counted = ClusterPromise.counted(primary);
        if (left.isEmpty()) {
            return Optional.of(new Harm(usable(primary).isEmpty() ? "it has no replica that can take over"
                    : primary.address() + " has no replica elsewhere that can take over", oneMoreReplica(primary)));
        }
        if (2L * left.size() <= counted) {
            return Optional.of(new Harm("a successor of " + primary.address() + " must compare its data with most replicas, and only "
                    + left.size() + " of " + counted + " would remain", oneMoreReplica(primary)));
        }
        // with a quorum, only the replica with the newest data may take over, and that can be each one
        List<NodeReport> abstaining = left.stream().filter(Outage::abstains).toList();
        return abstaining.stream().findFirst().filter(_ -> counted > 0 || abstaining.size() == left.size())
                .map(replica -> new Harm("the replica " + replica.address() + " has cluster-replica-no-failover yes",
                        Remedy.own("Run " + advice.only(replica, "CONFIG SET cluster-replica-no-failover no"))));
    }

    private Optional<Harm> withoutWrites(NodeReport primary) {
        NodePromise promise = NodePromise.of(primary).orElse(NodePromise.NONE);
        List<NodeReport> left = remaining(survey.shardOf(primary).stream().filter(NodeReport::inStep).toList());
        String refusal = "the shard of " + primary.address() + " would refuse writes ";
        if (promise.quorum() == Quorum.ZONES && left.stream().map(NodeReport::zone).distinct().count() < 2) {
            return Optional.of(new Harm(refusal + "without a second zone", oneMoreReplica(primary)));
        }
        if (left.size() - 1 < replicasToWrite(primary)) {
            return Optional.of(new Harm(refusal + "because of min-replicas-to-write", oneMoreReplica(primary)));
        }
        long counted = ClusterPromise.counted(primary);
        if (counted > 0 && left.size() == 1 && keepsTwoCopies(left.getFirst())) {
            NodeReport last = left.getFirst();
            return Optional.of(new Harm(refusal + "without a second copy, because " + last.address() + " runs " + last.version(),
                    Remedy.own("Finish the upgrade of all nodes")));
        }
        // Release 0.7 can have a quorum without the promise, and then excludes no replica by default. A new primary begins by waiting for
        // all replicas that its predecessor has counted.
        if (promise.position() == Promise.OFF && remaining(usable(primary)).size() < (isLost(primary) ? counted : (counted + 1) / 2)) {
            return Optional.of(new Harm(refusal + "while it waits for a silent replica",
                    Remedy.own("Run " + survey.command("promise", "on"))));
        }
        return Optional.empty();
    }

    /** With release 0.7, a shard of three or more members never writes to one node alone. A node that is down is still a member. */
    private static boolean keepsTwoCopies(NodeReport node) {
        return node.runsPreviousRelease() && node.info().text("in_sync_members").split(",", -1).length > 2;
    }

    /** Other servers only show whether there is such a limit. */
    static long replicasToWrite(NodeReport node) {
        return node.info().number("min_slaves_good_slaves") < 0 ? 0 : Math.max(1, node.info().number("min_replicas_to_write"));
    }

    /** The cheapest step towards a further replica. A former primary that is down does not show its shard. */
    private Remedy oneMoreReplica(NodeReport primary) {
        List<NodeReport> down = survey.down().stream()
                .filter(node -> node.hasEntry() && (node.isPrimary() || node.self().primaryId().equals(primary.id()))).toList();
        if (!down.isEmpty()) {
            return advice.start(down);
        }
        List<NodeReport> syncing = remaining(ClusterPromise.eligible(survey, primary)).stream()
                .filter(replica -> !usable(primary).contains(replica)).toList();
        if (!syncing.isEmpty()) {
            return Advice.awaitSync(syncing);
        }
        if (ReplicaExchange.plan(survey).stream().anyMatch(exchange -> exchange.improvesShardOf(primary))) {
            return Remedy.own("Run " + survey.command("rebalance", "--zones"));
        }
        // only for a local cluster does the text name no place
        return Remedy.of(survey.caller().local() ? Action.ADD_REPLICA : Action.OWN,
                startWithout("a node of this shard") + advice.addReplica(primary), primary, "");
    }
}
