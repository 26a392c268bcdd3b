package io.granary.tools.cluster;

import io.granary.gossip.Output;
import io.granary.node.problem.ProblemCode;
import io.granary.tools.client.Access;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Changes the voters of a running cluster. One node gets the command, and the nodes agree on the list among themselves. Each change
 * returns the cluster when all nodes that answer have the new list. An interrupted change can be repeated.
 */
public final class VoterSwitch {

    /** A node replies when the change is complete, or after ten seconds. */
    private static final int REPLY_MS = 15_000;
    private static final int RETRY_MS = 200;

    private final Survey survey;
    private final Access access;

    public VoterSwitch(Survey survey, Access access) {
        this.survey = survey.members();
        this.access = access;
    }

    /** Names the best voters, unless the cluster has named some. */
    public Survey requireNamed(Deadline deadline) throws IOException {
        return survey.voters().areNamed() ? survey : set(survey.voters().best(), deadline);
    }

    /** Gives a new member a vote if the cluster lacks a voter. Returns the voters afterwards; empty if they stay. */
    public Optional<ClusterVoters> fillSeat(String id, Deadline deadline) throws IOException {
        Optional<List<NodeReport>> voters = survey.find(id).flatMap(survey.voters()::completedBy);
        return voters.isEmpty() ? Optional.empty() : Optional.of(set(voters.get(), deadline).voters());
    }

    /** Names these voters. Without any, the primaries with slots vote. */
    public Survey set(List<NodeReport> voters, Deadline deadline) throws IOException {
        ClusterVoters present = survey.voters();
        if (!present.areNamed() && voters.isEmpty()) {
            return survey;
        }
        Optional<String> objection = present.objection();
        if (objection.isPresent()) {
            throw new ClusterUnhealthy(objection.get());
        }
        requireAnswers(voters);
        if ((!present.areNamed() || voters.isEmpty()) && !survey.down().isEmpty()) {
            throw new ClusterUnhealthy("this change of the voters needs all members; nothing was changed. "
                    + new Advice(survey).start(survey.down()).text());
        }
        return change(voters.isEmpty() ? "OWNERS" : "SET", voters, deadline);
    }

    /** Requires that a list can be forced: a change is stuck, or the majority is gone, and not only for this tool. */
    public void requireForceable(List<NodeReport> voters) throws ClusterUnhealthy {
        boolean stuck = survey.complaints().anyMatch(each -> each.problem().is(ProblemCode.VOTERS_CHANGING));
        if (!stuck && !survey.voters().lackMajority()) {
            throw new ClusterUnhealthy((survey.voters().areNamed() ? "a majority of the voters runs, so they need no force"
                    : "this cluster has no named voters; granary fix replaces lost primaries") + "; nothing was changed");
        }
        requireAnswers(voters);
        // such a node may know of a later decision
        requireAnswers(survey.reports().stream().filter(NodeReport::runs).toList());
        Optional<String> heard = survey.hearsay(survey.voters().down());
        if (heard.isPresent()) {
            throw new ClusterUnhealthy(heard.get() + ", so it keeps its vote; nothing was changed");
        }
    }

    /** What {@link #force} gives up. */
    public String loss(List<NodeReport> voters) {
        List<NodeReport> down = survey.down();
        return "Without a majority, the votes go to " + Phrases.addresses(voters) + ". Acknowledged writes, failovers and slot moves that "
                + "no running node knows are lost. " + (down.isEmpty() ? "The former voters" : Phrases.capitalized(Phrases.addresses(down)))
                + " must stay off, or two primaries may take writes for one slot";
    }

    /** Names these voters without the present ones. The operator must have accepted the {@link #loss}. */
    public Survey force(List<NodeReport> voters, Deadline deadline) throws IOException {
        return change("FORCE", voters, deadline);
    }

    private static void requireAnswers(List<NodeReport> nodes) throws ClusterUnhealthy {
        for (NodeReport node : nodes) {
            if (!node.reachable()) {
                throw new ClusterUnhealthy(node.address() + " does not answer (" + node.problem() + "); nothing was changed");
            }
        }
    }

    private Survey change(String verb, List<NodeReport> voters, Deadline deadline) throws IOException {
        List<String> ids = voters.stream().map(NodeReport::id).sorted().toList();
        NodeReport proposer = (voters.isEmpty() ? survey.answering() : voters).getFirst();
        propose(proposer, Stream.concat(Stream.of("CLUSTER", "VOTERS", verb), ids.stream()).toArray(), deadline);
        while (true) {
            Survey now = Survey.spreadingFrom(survey.answeringAddresses(), access).members();
            List<NodeReport> behind = survey.answering().stream()
                    .filter(node -> now.find(node.id()).filter(again -> has(again, ids)).isEmpty()).toList();
            if (behind.isEmpty()) {
                return now;
            }
            if (deadline.passed()) {
                throw new ClusterUnhealthy("the voters have changed, but the new list has not reached " + Phrases.addresses(behind));
            }
            Deadline.pause(RETRY_MS);
        }
    }

    private static boolean has(NodeReport node, List<String> ids) {
        return node.reachable() && (node.voters() == null ? ids.isEmpty() : node.voters().lists().equals(List.of(ids)));
    }

    private void propose(NodeReport proposer, Object[] command, Deadline deadline) throws IOException {
        try (Links links = new Links(access.waiting(REPLY_MS))) {
            while (true) {
                try {
                    links.call(proposer, command);
                    return;
                } catch (ErrorReply refused) {
                    if (deadline.passed() || !String.valueOf(refused.getMessage()).endsWith(Output.Answer.TRY_AGAIN)) {
                        throw new IOException("node " + proposer.address() + ": " + refused.getMessage(), refused);
                    }
                }
                Deadline.pause(RETRY_MS);
            }
        }
    }
}
