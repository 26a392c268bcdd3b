package io.granary.tools.cluster;

import io.granary.slots.SlotSet;
import java.util.List;
import java.util.stream.Collectors;

/** One repair of slots that are in a wrong state. No step removes a key that only a running node has. */
public record RepairStep(Action action, SlotSet slots) {

    /** A description for people. */
    public String text() {
        return action.text(slots);
    }

    /** What a step does with its slots. */
    public sealed interface Action {

        /** The name of the repair for programs. */
        String kind();

        /** A description for people. */
        String text(SlotSet slots);

        /** The nodes that this action replaces or removes. */
        default List<NodeReport> givenUp() {
            return List.of();
        }
    }

    /** Lets a replica replace a primary that the operator has given up. */
    public record Promote(NodeReport former, NodeReport replica, Failover.Manner manner) implements Action {
        @Override
        public String kind() {
            return "promote";
        }

        @Override
        public List<NodeReport> givenUp() {
            return List.of(former);
        }

        @Override
        public String text(SlotSet slots) {
            return Checkup.slots(slots) + " of " + former.address() + ": its replica " + replica.address() + " takes over with "
                    + Phrases.count(replica.keys(), "key", "keys") + "; writes that this replica lacks are lost";
        }
    }

    /** Names other voters, because the operator has given up the majority. All slots depend on the voters. */
    public record ForceVoters(List<NodeReport> givenUp, List<NodeReport> voters, String loss) implements Action {
        @Override
        public String kind() {
            return "voters";
        }

        @Override
        public String text(SlotSet slots) {
            return loss;
        }
    }

    /** Removes the shards that the operator has given up, so that the hand-overs of these slots do not wait for them any more. */
    public record Forget(List<NodeReport> givenUp) implements Action {
        @Override
        public String kind() {
            return "forget";
        }

        @Override
        public String text(SlotSet slots) {
            return Checkup.slots(slots) + " in an undecided move: the cluster forgets " + addresses(givenUp)
                    + ", so that the move ends; writes that only the forgotten nodes have are lost";
        }
    }

    /** Assigns slots without an owner to a node. */
    public record Cover(NodeReport owner) implements Action {
        @Override
        public String kind() {
            return "cover";
        }

        @Override
        public String text(SlotSet slots) {
            return Checkup.slots(slots) + " without an owner: " + owner.address() + " becomes it";
        }
    }

    /** Resolves a conflict between several owners: one node stays the owner, and the others send it their keys. */
    public record Settle(NodeReport owner, List<NodeReport> others) implements Action {
        @Override
        public String kind() {
            return "settle";
        }

        @Override
        public String text(SlotSet slots) {
            return Checkup.slots(slots) + " with several owners: " + owner.address() + " stays it, and gets the keys of "
                    + addresses(others);
        }
    }

    /** Completes a move that both the source and the target report. */
    public record Finish(NodeReport source, NodeReport target) implements Action {
        @Override
        public String kind() {
            return "finish";
        }

        @Override
        public String text(SlotSet slots) {
            return Checkup.slots(slots) + " on the move from " + source.address() + " to " + target.address()
                    + ": the move is finished";
        }
    }

    /** Sends the keys that other nodes have of some slots to their owner, and closes open slots without an owner. */
    public record Collect(NodeReport owner, List<NodeReport> holders, List<NodeReport> opened) implements Action {
        @Override
        public String kind() {
            return holders.isEmpty() ? "close" : "collect";
        }

        @Override
        public String text(SlotSet slots) {
            String closed = opened.isEmpty() ? "" : "closed at " + addresses(opened);
            String collected = holders.isEmpty() ? ""
                    : "keys go from " + addresses(holders) + " to their owner " + owner.address();
            return Checkup.slots(slots) + ": " + collected + (closed.isEmpty() || collected.isEmpty() ? "" : ", ") + closed;
        }
    }

    private static String addresses(List<NodeReport> nodes) {
        return nodes.stream().map(node -> node.address().toString()).collect(Collectors.joining(", "));
    }
}
