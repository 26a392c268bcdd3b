package io.granary.node.formation;

import io.granary.gossip.NodeView;
import java.util.List;

/** The result of asking a seed for its identity and the nodes that it knows. */
sealed interface SeedReport {

    /** The reports of the seeds that have answered, in their order. */
    static List<Told> answers(List<SeedReport> reports) {
        return reports.stream().filter(Told.class::isInstance).map(Told.class::cast).toList();
    }

    /** The seed has not given an answer, for a reason that is meant for the operator. */
    record Silent(String reason) implements SeedReport {}

    /**
     * An answer.
     *
     * @param ip      the address at which the seed was found
     * @param port    its port for clients
     * @param plan    the seed's own {@link FormationSettings#text}, empty where it has none
     * @param zone    its availability zone, empty where it has none
     * @param machine its {@code machine-name}, empty where it has none
     * @param members the nodes that it knows, itself among them
     */
    record Told(String ip, int port, String plan, String zone, String machine, List<Member> members) implements SeedReport {
        public Told {
            members = List.copyOf(members);
        }

        Member self() {
            return members.stream().filter(Member::self).findFirst().orElseThrow();
        }

        /** Whether the seed is the given node. */
        boolean is(NodeView node) {
            return self().id().equals(node.id().hex());
        }

        /** Whether the seed is blank: it knows no other node and owns no slots. */
        boolean isBlank() {
            return members.size() == 1 && self().slots().isEmpty() && self().primary().isEmpty();
        }

        boolean knows(String id) {
            return members.stream().anyMatch(member -> member.id().equals(id));
        }
    }
}
