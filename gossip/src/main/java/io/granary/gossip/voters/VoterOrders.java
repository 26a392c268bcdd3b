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

/** The operators' requests to change the voters: which ones are refused at once, and the replies when the change has ended. */
final class VoterOrders {

    static final long TIMEOUT_MS = 10_000;
    private static final String TRY_AGAIN = ", please " + Output.Answer.TRY_AGAIN;
    private static final String ANOTHER = "Another change of the voters came first" + TRY_AGAIN;

    /** @param version that of the list when the request came */
    private record Order(long number, List<NodeId> voters, long version, long untilMs) {}

    private final ClusterState state;
    private final List<Order> waiting = new ArrayList<>();

    VoterOrders(ClusterState state) {
        this.state = state;
    }

    /**
     * Returns the voters that this node has to work towards; null if it has answered the request.
     *
     * @param stuck whether an earlier change is overdue
     */
    @Nullable List<NodeId> admit(long number, OperatorRequest.SetVoters request, boolean stuck) {
        String refusal = invalid(request);
        if (refusal != null) {
            refuse(number, refusal);
            return null;
        }
        List<NodeId> voters = request.ids().stream().map(NodeId::new).sorted().toList();
        if (stuck && !request.force() && isComplete(voters)) {
            refuse(number, ANOTHER);
            return null;
        }
        if ((isComplete(voters) && !stuck) || state.out.failure() != null) {
            // after a failed save, the reply is its error
            confirm(number);
            return null;
        }
        refusal = request.force() ? refusalToForce(voters, stuck) : refusalToChange(voters);
        if (refusal != null) {
            refuse(number, refusal);
            return null;
        }
        waiting.add(new Order(number, voters, state.voters.list().version(), state.nowMs + TIMEOUT_MS));
        return voters;
    }

    private @Nullable String invalid(OperatorRequest.SetVoters request) {
        if (request.ids().size() > VoterList.MOST) {
            return "A cluster can have at most " + VoterList.MOST + " voters";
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
            return list.target().equals(voters) ? null : ANOTHER;
        }
        String unfit = unfit(list.isNamed() ? voters : VoterList.OWNERS);
        return unfit != null || Answers.speakFor(state, list.voters(), this::answers) ? unfit
                : "No majority of the voters answers" + TRY_AGAIN;
    }

    private @Nullable String refusalToForce(List<NodeId> voters, boolean stuck) {
        boolean needless = !stuck && state.voters.isMajority(this::answers);
        return needless ? "A majority of the voters answers, use CLUSTER VOTERS SET" : unfit(voters);
    }

    /** Names a member that cannot take part, or one that speaks for these voters and is silent; null if there is none. */
    private @Nullable String unfit(List<NodeId> voters) {
        for (Node node : Answers.members(state)) {
            if (node.dataReceivedMs > 0 && !node.countsNamedVoters && answers(node)) {
                return "Node " + node.id + " runs Redis or Valkey, which cannot count named voters";
            }
        }
        return Answers.speakers(state, voters).stream().filter(node -> !answers(node)).findFirst()
                .map(node -> "Node " + node.id + " does not answer" + TRY_AGAIN).orElse(null);
    }

    private boolean answers(Node node) {
        return Answers.runs(state, node);
    }

    /** The list that this node should propose; null if there is none. */
    @Nullable List<NodeId> wanted() {
        return waiting.isEmpty() || waiting.getFirst().version != state.voters.list().version() ? null : waiting.getFirst().voters;
    }

    /** To be called after every input. */
    void step(Supplier<List<NodeId>> awaited) {
        if (!waiting.isEmpty()) {
            state.keepTicking();
            waiting.removeIf(order -> answerIfOver(order, awaited));
        }
    }

    private boolean answerIfOver(Order order, Supplier<List<NodeId>> awaited) {
        VoterList list = state.voters.list();
        if (isComplete(order.voters)) {
            confirm(order.number);
        } else if (list.version() != order.version && !list.target().equals(order.voters)) {
            refuse(order.number, ANOTHER);
        } else if (state.nowMs > order.untilMs) {
            String nodes = awaited.get().stream().limit(VoterList.MOST).map(NodeId::hex).collect(Collectors.joining(" "));
            refuse(order.number,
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
        waiting.forEach(order -> refuse(order.number, reason));
        waiting.clear();
    }

    private void confirm(long number) {
        state.out.afterSave(new Output.Answer(number, "OK", null));
    }

    private void refuse(long number, String reason) {
        state.out.add(new Output.Answer(number, null, "ERR " + reason));
    }
}
