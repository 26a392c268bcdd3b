package io.granary.gossip.voters;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.VoterList;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The pending CLUSTER VOTERS requests: validates them, and replies when the change has ended. */
final class VoterRequests {

    static final long TIMEOUT_MS = 10_000;

    /** A change takes about this many round trips, which extend the timeout. */
    private static final int ROUND_TRIPS = 6;

    private static final String TRY_AGAIN = ", please " + Output.Answer.TRY_AGAIN;
    private static final String CONCURRENT_CHANGE = "Another change of the voters came first" + TRY_AGAIN;

    /** @param version the version of the voter list when the request arrived */
    private record Request(long requestId, List<NodeId> voters, long version, long deadlineMs) {}

    private final ClusterState state;
    private final List<Request> pending = new ArrayList<>();

    VoterRequests(ClusterState state) {
        this.state = state;
    }

    /**
     * Returns the requested voters; null if the request has already been answered.
     *
     * @param stuck whether an earlier change is overdue
     */
    @Nullable List<NodeId> admit(long requestId, OperatorRequest.SetVoters request, boolean stuck) {
        String refusal = validationError(request);
        if (refusal != null) {
            refuse(requestId, refusal);
            return null;
        }
        List<NodeId> voters = request.ids().stream().map(NodeId::new).sorted().toList();
        if (stuck && !request.force() && isComplete(voters)) {
            refuse(requestId, CONCURRENT_CHANGE);
            return null;
        }
        if ((isComplete(voters) && !stuck) || state.out.failure() != null) {
            // after a failed save, the reply is its error
            confirm(requestId);
            return null;
        }
        refusal = request.force() ? refusalToForce(voters, stuck) : refusalToChange(voters);
        if (refusal != null) {
            refuse(requestId, refusal);
            return null;
        }
        long deadlineMs = state.nowMs + TIMEOUT_MS + ROUND_TRIPS * state.voters.roundTripMs();
        pending.add(new Request(requestId, voters, state.voters.list().version(), deadlineMs));
        return voters;
    }

    private @Nullable String validationError(OperatorRequest.SetVoters request) {
        if (request.ids().size() > VoterList.MAX_VOTERS) {
            return "A cluster can have at most " + VoterList.MAX_VOTERS + " voters";
        }
        Set<Node> seen = new HashSet<>();
        for (String id : request.ids()) {
            Node node = state.node(id);
            if (node == null || node.is(NodeFlag.HANDSHAKE)) {
                return "Unknown node " + id;
            }
            if (!seen.add(node)) {
                return "Node " + id + " is named twice";
            }
        }
        return request.force() && seen.isEmpty() ? "A forced list must name its voters" : null;
    }

    private @Nullable String refusalToChange(List<NodeId> voters) {
        VoterList list = state.voters.list();
        if (list.isChanging()) {
            return list.target().equals(voters) ? null : CONCURRENT_CHANGE;
        }
        String blockingNode = blockingNode(list.isNamed() ? voters : VoterList.OWNERS);
        return blockingNode != null || Acks.isQuorumOf(state, list.voters(), this::isResponsive) ? blockingNode
                : "No majority of the voters answers" + TRY_AGAIN;
    }

    private @Nullable String refusalToForce(List<NodeId> voters, boolean stuck) {
        boolean unnecessary = !stuck && state.voters.isMajority(this::isResponsive);
        return unnecessary ? "A majority of the voters answers, use CLUSTER VOTERS SET" : blockingNode(voters);
    }

    /** Names a member that cannot take part in the change, or an unresponsive participant of these voters; null if there is none. */
    private @Nullable String blockingNode(List<NodeId> voters) {
        for (Node node : Acks.members(state)) {
            if (node.dataReceivedMs > 0 && !node.countsNamedVoters && isResponsive(node)) {
                return "Node " + node.id + " runs Redis or Valkey, which cannot count named voters";
            }
        }
        return Acks.participants(state, voters).stream().filter(node -> !isResponsive(node)).findFirst()
                .map(node -> "Node " + node.id + " does not answer" + TRY_AGAIN).orElse(null);
    }

    private boolean isResponsive(Node node) {
        return Acks.isResponsive(state, node);
    }

    /** The list that this node should propose; null if there is none. */
    @Nullable List<NodeId> requested() {
        return pending.isEmpty() || pending.getFirst().version != state.voters.list().version() ? null : pending.getFirst().voters;
    }

    /** Called after every input. */
    void step(Supplier<List<NodeId>> awaited) {
        if (!pending.isEmpty()) {
            state.keepTicking();
            pending.removeIf(request -> replyIfDone(request, awaited));
        }
    }

    private boolean replyIfDone(Request request, Supplier<List<NodeId>> awaited) {
        VoterList list = state.voters.list();
        if (isComplete(request.voters)) {
            confirm(request.requestId);
        } else if (list.version() != request.version && !list.target().equals(request.voters)) {
            refuse(request.requestId, CONCURRENT_CHANGE);
        } else if (state.nowMs > request.deadlineMs) {
            String nodes = awaited.get().stream().limit(VoterList.MAX_VOTERS).map(NodeId::hex).collect(Collectors.joining(" "));
            refuse(request.requestId,
                    "The change of the voters has not ended yet" + (nodes.isEmpty() ? "" : " and waits for " + nodes) + TRY_AGAIN);
        } else {
            return false;
        }
        return true;
    }

    private boolean isComplete(List<NodeId> voters) {
        return !state.voters.list().isChanging() && state.voters.list().voters().equals(voters);
    }

    void refuseAll(String reason) {
        pending.forEach(request -> refuse(request.requestId, reason));
        pending.clear();
    }

    private void confirm(long requestId) {
        state.out.afterSave(new Output.Answer(requestId, "OK", null));
    }

    private void refuse(long requestId, String reason) {
        state.out.add(new Output.Answer(requestId, null, "ERR " + reason));
    }
}
