package io.granary.gossip;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message of a change of the voters. It is valid only in the version of the {@link PingExtension.KnownVoters} in the same heartbeat.
 *
 * @param ballot the Paxos ballot to which the request or reply belongs
 * @param proposal see {@link Kind}; otherwise null
 */
public record VoterMessage(Kind kind, Ballot ballot, @Nullable Proposal proposal) implements PingExtension.OfOwners {

    /** The names are sent on the wire. */
    public enum Kind {
        /** Asks whether the receiver can reach a majority of the proposed voters. */
        CHECK,
        CHECKED,
        /** Paxos phase 1a: asks for a promise to accept no lower ballot. */
        PREPARE,
        /** Paxos phase 1b: contains the last proposal that the sender has accepted, if any. */
        PROMISED,
        /** Paxos phase 2a: asks the receiver to accept the proposal. */
        ACCEPT,
        ACCEPTED,
        /** A rejection: the sender has promised this higher ballot. */
        OUTBID,
        /** A new voter requests the state of an old voter. */
        LEARN,
        /** The old voter has sent all its state, and has stored this version. */
        TAUGHT,
        /** The new voter has caught up, and the pledges of the old voters have expired. */
        READY,
        /** The sender does not know the receiver as a member, so the list may be that of another cluster. */
        STRANGER
    }

    /** A Paxos ballot number. No two proposals have the same one. */
    public record Ballot(long counter, NodeId proposer) {

        public static final Ballot NONE = new Ballot(0, new NodeId("0".repeat(NodeId.LENGTH)));

        public boolean isAbove(Ballot other) {
            return counter != other.counter ? counter > other.counter : proposer.compareTo(other.proposer) > 0;
        }
    }

    public record Proposal(Ballot ballot, List<NodeId> voters) {}

    public VoterMessage(Kind kind) {
        this(kind, Ballot.NONE, null);
    }
}
