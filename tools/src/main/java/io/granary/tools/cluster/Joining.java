package io.granary.tools.cluster;

import io.granary.node.formation.ReplicaPlacement;
import io.granary.node.problem.ProblemCode;
import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Adds an empty node to a cluster, as a primary without slots or as a replica. An interrupted run can be repeated. */
public final class Joining {

    /**
     * MEET is repeated at this interval: for a minute after CLUSTER FORGET, nodes forget the new node again when others tell them
     * that it was removed.
     */
    private static final int MEET_SECONDS = 3;

    private final Survey survey;
    private final NodeReport newcomer;
    private final Links links;

    /** @param newcomer the node to add; it must answer */
    public Joining(Survey survey, NodeReport newcomer, Links links) {
        this.survey = survey;
        this.newcomer = newcomer;
        this.links = links;
    }

    /** Whether all members know the node, and the node knows some members. After CLUSTER RESET it has forgotten them. */
    public boolean isMember() {
        boolean knowsOthers = survey.reports().stream().allMatch(member -> member.id().equals(newcomer.id()))
                || newcomer.known().stream().anyMatch(entry -> !entry.myself());
        return knowsOthers && survey.answering().stream()
                .allMatch(member -> member.known().stream().anyMatch(entry -> entry.id().equals(newcomer.id())));
    }

    /** The reason why the cluster cannot accept the node; empty if it can. */
    public Optional<String> objection() {
        if (newcomer.known().stream()
                .anyMatch(entry -> !entry.myself() && !entry.inHandshake() && survey.find(entry.id()).isEmpty())) {
            return Optional.of(newcomer.address() + " knows nodes of another cluster");
        }
        if (!newcomer.slots().isEmpty()) {
            return Optional.of(newcomer.address() + " owns slots already");
        }
        return newcomer.keys() == 0 ? Optional.empty()
                : Optional.of(newcomer.address() + " has " + newcomer.keys() + " keys");
    }

    /**
     * Introduces the node to a member repeatedly. Returns false if the node and all members do not know each other before the
     * deadline.
     */
    public boolean join(Deadline deadline) throws IOException {
        List<Address> all = new ArrayList<>(survey.answeringAddresses());
        all.add(newcomer.address());
        while (!deadline.passed()) {
            introduce();
            if (deadline.orSooner(MEET_SECONDS).await(() -> knowEachOther(Survey.of(all, links.access())))) {
                return true;
            }
            requireAdmission();
        }
        return false;
    }

    private void requireAdmission() throws IOException {
        for (NodeProblem problem : NodeReport.of(newcomer.address(), links.access()).problems()) {
            if (problem.is(ProblemCode.BUS_PASSWORD)) {
                throw new IOException(newcomer.address() + " " + problem.cause() + ". " + problem.advice());
            }
        }
    }

    private void introduce() throws IOException {
        NodeReport member = survey.primaries().getFirst();
        try {
            if (Formation.mustInvite(member, newcomer, links.access())) {
                links.require(member, Formation.meet(newcomer.address(), newcomer.self().busPort()));
            } else {
                links.require(newcomer, Formation.meet(survey.addressOf(member), member.self().busPort()));
            }
        } catch (IOException failure) {
            // the node loads its files, or has joined by itself and receives a full sync
            if (!(failure.getCause() instanceof ErrorReply refused && refused.is("LOADING"))) {
                throw failure;
            }
        }
    }

    /** Whether all reachable nodes know each other. Members that are down do not count, because no node can be introduced to them. */
    private static boolean knowEachOther(Survey now) {
        Set<String> ids = now.reports().stream().map(NodeReport::id).collect(Collectors.toSet());
        return now.reachable() && now.reports().stream().allMatch(report -> report.ok() && report.known().stream()
                .filter(entry -> !entry.inHandshake()).map(NodeEntry::id).collect(Collectors.toSet()).containsAll(ids));
    }

    /** Copies the cluster's functions to a primary. Returns false if the cluster has no functions, or does not support them. */
    public boolean copyFunctions() throws IOException {
        NodeReport member = survey.primaries().getFirst();
        Frame dump;
        try {
            int shown = links.call(member, "FUNCTION", "LIST", "WITHCODE").items().size();
            if (shown < member.info().number("number_of_libraries")) {
                throw new IOException("node " + member.address() + " hides function libraries from this user, so " + newcomer.address()
                        + " would not get them; add the selector (+function ~*) to the user");
            }
            if (shown == 0) {
                return false;
            }
            dump = links.call(member, "FUNCTION", "DUMP");
        } catch (ErrorReply refused) {
            if (refused.says(ErrorText.UNKNOWN_COMMAND)) {
                return false;
            }
            throw new IOException("node " + member.address() + " does not show its functions: " + refused.getMessage(), refused);
        }
        if (!links.require(newcomer, "FUNCTION", "LIST").items().isEmpty()) {
            throw new IOException(newcomer.address() + " has functions of its own; FUNCTION FLUSH removes them");
        }
        links.require(newcomer, "FUNCTION", "RESTORE", ((Frame.Bulk) dump).bytes());
        return true;
    }

    /** Chooses a primary for a replica: a primary with slots and the fewest replicas, in another zone and on another host if possible. */
    public static Optional<NodeReport> primaryInNeed(Survey survey, NodeReport replica) {
        List<NodeReport> owners = survey.answeringOwners().stream().filter(primary -> !primary.id().equals(replica.id())).toList();
        ReplicaPlacement<NodeReport> placement = new ReplicaPlacement<>(owners,
                primary -> survey.shardOf(primary).stream().filter(node -> !node.id().equals(replica.id())).toList(), NodeReport::location);
        return owners.isEmpty() ? Optional.empty() : Optional.ofNullable(placement.assign(List.of(replica)).get(replica));
    }

    /** Makes a node a replica of a primary. Returns false if its sync makes no progress for the length of the deadline. */
    public static boolean follow(NodeReport replica, NodeReport primary, Links links, Deadline deadline) throws IOException {
        links.require(replica, "CLUSTER", "REPLICATE", primary.id());
        return deadline.renewedBy(() -> Survey.of(List.of(replica.address(), primary.address()), links.access())).await(() -> {
            NodeReport now = NodeReport.of(replica.address(), links.access());
            return now.reachable() && now.self().primaryId().equals(primary.id()) && now.inStep() && hasHistoryOf(now, primary, links);
        });
    }

    /** Right behind CLUSTER REPLICATE, the link that is up may still be the one to the former primary. */
    private static boolean hasHistoryOf(NodeReport replica, NodeReport primary, Links links) {
        NodeReport now = NodeReport.of(primary.address(), links.access());
        return now.reachable() && now.info().text("master_replid").equals(replica.info().text("master_replid"));
    }
}
