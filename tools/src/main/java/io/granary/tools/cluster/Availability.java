package io.granary.tools.cluster;

import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * What clients get from the owners of the slots. Only the owner's word counts, because the other nodes send clients there. A node that
 * refuses the user of this tool may serve other users.
 *
 * @param unserved the slots that can be neither read nor written
 * @param readOnly the slots that can only be read
 */
record Availability(Survey survey, SlotSet unserved, SlotSet readOnly) {

    private static final Set<ProblemCode> OF_CONNECTIONS = Set.of(ProblemCode.NODE_LOGIN, ProblemCode.CERTIFICATE_REFUSED,
            ProblemCode.NODE_UNREACHABLE);

    static Availability of(Survey survey) {
        SlotSet readable = SlotSet.EMPTY;
        SlotSet writable = SlotSet.EMPTY;
        for (NodeReport node : survey.reports()) {
            if (mayBeReplaced(survey, node)) {
                readable = readable.plus(node.slots());
                writable = writable.plus(node.slots());
            }
            SlotSet served = node.runs() ? node.slots().minus(hit(node, Effect.NO_SERVICE)) : SlotSet.EMPTY;
            readable = readable.plus(served);
            writable = writable.plus(served.minus(hit(node, Effect.NO_WRITES)));
        }
        return new Availability(survey, SlotSet.ALL.minus(readable), readable.minus(writable));
    }

    /** A primary that is cut off does not hear of its successor, and the nodes that could tell may refuse this tool. */
    private static boolean mayBeReplaced(Survey survey, NodeReport node) {
        return node.problems().stream().anyMatch(problem -> problem.is(ProblemCode.NO_MAJORITY))
                && survey.owners().stream().anyMatch(NodeReport::refused)
                && survey.reports().stream().anyMatch(other -> other.refused() && other.follows(node));
    }

    private static SlotSet hit(NodeReport node, Effect effect) {
        return node.problems().stream().filter(problem -> problem.effect() == effect).map(NodeProblem::slots)
                .reduce(SlotSet.EMPTY, SlotSet::plus);
    }

    /** The slots of the standalone servers that the node has a port for. */
    SlotSet standaloneSlots(NodeReport node) {
        List<StandaloneReport> servers = survey.isCluster() ? StandaloneReport.of(node.info()) : List.of();
        return SlotSet.of(IntStream.range(0, servers.size()).filter(server -> servers.get(server).port() > 0)
                .map(StandaloneDatabases::slotOfServer));
    }

    /** Whether a problem stops the clients of a node's standalone port, although the slot of the server is served. */
    boolean closesPort(Complaint complaint) {
        NodeReport node = complaint.node();
        NodeProblem problem = complaint.problem();
        if (problem.is(ProblemCode.STANDALONE_UNSERVED)) {
            return true;
        }
        // a node that is cut off still claims the slots that its successor serves
        SlotSet served = standaloneSlots(node).minus(unserved);
        SlotSet elsewhere = served.minus(node.slots());
        return problem.isOneOf(NodeFindings.OF_CLUSTER_STATE) ? !served.isEmpty() && !node.ok() : problem.isOneOf(OF_CONNECTIONS)
                && survey.involved(problem).stream().anyMatch(owner -> owner.runs() && owner.slots().intersects(elsewhere));
    }
}
