package io.granary.tools.cluster;

import io.granary.node.problem.ProblemCode;
import io.granary.tools.client.Access;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Removes a node without slots from its cluster. The node's replicas get other primaries first. No key moves. */
public final class Leaving {

    private final Survey survey;
    private final NodeReport leaver;
    private final Links links;
    private final ClusterPromise promise;

    public Leaving(Survey survey, NodeReport leaver, Links links) {
        this.survey = survey;
        this.leaver = leaver;
        this.links = links;
        promise = new ClusterPromise(survey);
    }

    /** The reason why the node cannot leave; empty if it can. */
    public Optional<String> objection() {
        boolean claimed = survey.answering().stream().flatMap(witness -> witness.known().stream())
                .anyMatch(entry -> entry.id().equals(leaver.id()) && !entry.slots().isEmpty());
        if (claimed || !leaver.slots().isEmpty()) {
            return Optional.of(leaver.address() + " owns " + leaver.slots().size()
                    + " slots; granary reshard moves them to other nodes, granary failover hands them to a replica");
        }
        if (leaver.reachable() && leaver.isPrimary() && leaver.keys() > 0) {
            return Optional.of(leaver.address() + " owns no slots, but has " + leaver.keys()
                    + " keys; granary check --search-multiple-owners says of which, granary fix takes them to their owners");
        }
        if (survey.answering().stream().allMatch(node -> node.id().equals(leaver.id()))) {
            return Optional.of(leaver.address() + " is the only node that answers; name another one of the cluster");
        }
        return survey.replicasOf(leaver).stream()
                .flatMap(replica -> Joining.primaryInNeed(survey, replica)
                        .flatMap(primary -> MemoryLimit.lackAsPrimary(replica, primary, false, survey)).stream())
                .findFirst()
                // without an answer of the replica, its primary refuses writes already
                .or(() -> primary().filter(_ -> leaver.reachable()).flatMap(primary -> promise.refusedWrites(primary, staying(primary))));
    }

    /** Says so if the node is the last replica of a primary with a quorum. */
    public Optional<String> warning() {
        return primary().flatMap(primary -> promise.oneCopy(primary, staying(primary)));
    }

    /** What the removal gives up if the node may have writes that no running primary has. */
    public Optional<String> loss() {
        String lost = "writes that only " + leaver.address() + " has are lost";
        return waitingPrimary().map(primary -> slotsOf(primary) + "it has restarted, and may lack data; " + lost)
                .or(() -> survey.owners().stream().filter(owner -> !owner.reachable() && leaver.follows(owner)).findFirst()
                        .map(primary -> slotsOf(primary) + "it does not answer; unless it returns with its data, " + lost))
                .or(() -> leaver.reachable() || !leaver.isPrimary() ? Optional.empty()
                        : Optional.of(leaver.address() + " was a primary, and does not answer; " + lost));
    }

    private static String slotsOf(NodeReport primary) {
        return Checkup.slots(primary.slots()) + " of " + primary.address() + ": ";
    }

    /** The primary of the node, if that answers and has slots. */
    private Optional<NodeReport> primary() {
        return survey.answeringOwners().stream().filter(leaver::follows).findFirst();
    }

    private List<NodeReport> staying(NodeReport primary) {
        return survey.replicasOf(primary).stream().filter(this::stays).toList();
    }

    /** The primary that serves no client because the node may have more of its data. It goes on with what it has when the node has left. */
    private Optional<NodeReport> waitingPrimary() {
        return survey.primaries().stream()
                .filter(primary -> primary.problems().stream().anyMatch(problem -> problem.is(ProblemCode.AWAITS_REPLICA)
                        && (survey.involved(problem).contains(leaver) || leaver.follows(primary)))).findFirst();
    }

    /**
     * Takes the node off the named voters, so that it leaves no empty seat. Returns the voters afterwards; empty if they stay. A running
     * change may be waiting until a dead member is forgotten.
     */
    public Optional<ClusterVoters> moveVote(Deadline deadline) throws IOException {
        ClusterVoters voters = survey.voters();
        if (!voters.areNamed() || !voters.includes(leaver) || voters.areChanging() && !leaver.runs()) {
            return Optional.empty();
        }
        // each voter of a new list must answer
        if (leaver.runs() && !voters.down().isEmpty()) {
            throw new ClusterUnhealthy("a voter that is down would lose its vote, too; nothing was changed. "
                    + new Advice(survey).start(voters.down()).text());
        }
        Survey after = new VoterSwitch(survey, links.access()).set(voters.among(this::stays), deadline);
        return Optional.of(new Survey(after.reports().stream().filter(this::stays).toList(), after.caller()).voters());
    }

    private boolean stays(NodeReport node) {
        return !node.id().equals(leaver.id());
    }

    /**
     * Makes the node's replicas follow other primaries. Returns the new primary of each replica; empty if a replica has not
     * switched in time.
     */
    public Optional<Map<NodeReport, NodeReport>> moveReplicas(Deadline deadline) throws IOException {
        Map<NodeReport, NodeReport> moved = new LinkedHashMap<>();
        for (NodeReport replica : survey.replicasOf(leaver)) {
            NodeReport primary = Joining.primaryInNeed(survey, replica)
                    .orElseThrow(() -> new ClusterUnhealthy("no primary of the cluster owns slots"));
            if (!Joining.follow(replica, primary, links, deadline)) {
                return Optional.empty();
            }
            moved.put(replica, primary);
        }
        return Optional.of(moved);
    }

    /** Makes all other nodes forget the node. Returns false if one of them still knows it at the deadline. */
    public boolean forget(Deadline deadline) throws IOException {
        List<NodeReport> others = survey.answering().stream().filter(this::stays).toList();
        for (NodeReport other : others) {
            deadline.await(() -> forgets(other));
        }
        Access access = links.access();
        return deadline.await(() -> Survey.of(others.stream().map(NodeReport::address).toList(), access).reports().stream()
                .noneMatch(other -> other.known().stream().anyMatch(entry -> entry.id().equals(leaver.id()))));
    }

    /**
     * Sends CLUSTER FORGET. Returns false if the other node refuses the command for now: it may not know yet that it has
     * another primary, or it is loading data.
     */
    private boolean forgets(NodeReport other) throws IOException {
        try {
            links.call(other, "CLUSTER", "FORGET", leaver.id());
            return true;
        } catch (ErrorReply refused) {
            if (refused.says(ErrorText.UNKNOWN_NODE)) {
                return true;
            }
            if (refused.says(ErrorText.OWN_PRIMARY) || refused.is("LOADING")) {
                return false;
            }
            throw new IOException("node " + other.address() + ": " + refused.getMessage(), refused);
        }
    }

    /** Resets the node, which then has no data and knows no other node. Returns false if the node does not answer. */
    public boolean reset(Deadline deadline) throws IOException {
        if (!leaver.reachable()) {
            return false;
        }
        if (!deadline.await(this::resets)) {
            throw new IOException(leaver.address() + " is no member any more, but still loads data; send it CLUSTER RESET afterwards");
        }
        return true;
    }

    /** Sends CLUSTER RESET. Returns false while the node loads data: it has got a primary when it gave away its last slot. */
    private boolean resets() throws IOException {
        try {
            links.call(leaver, "CLUSTER", "RESET", "SOFT");
            return true;
        } catch (ErrorReply refused) {
            if (refused.is("LOADING")) {
                return false;
            }
            throw new IOException("node " + leaver.address() + " refuses CLUSTER RESET: " + refused.getMessage(), refused);
        }
    }
}
