package io.granary.gossip;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A step of a change of the voters. It counts only in the version of the {@link PingExtension.KnownVoters} in the same heartbeat.
 *
 * @param ballot the attempt that a question or its answer belongs to
 * @param proposal see {@link Kind}; otherwise null
 */
public record VoterMessage(Kind kind, Ballot ballot, @Nullable Proposal proposal) implements PingExtension.OfOwners {

    /** The names are part of the protocol. */
    public enum Kind {
        /** Do you reach most voters of the proposal? */
        CHECK,
        CHECKED,
        /** Accept no lower ballot. */
        PREPARE,
        /** Has the proposal that the sender has accepted last, if any. */
        PROMISED,
        /** Accept the proposal. */
        ACCEPT,
        ACCEPTED,
        /** The sender has promised this higher ballot. */
        OUTBID,
        /** Tell me what you know. */
        LEARN,
        /** The sender has told all that it knows, and has stored this version. */
        TAUGHT,
        /** The sender has learned, and has outwaited the pledges of the old voters. */
        READY,
        /** The receiver is no member for the sender, so the list may be that of another cluster. */
        STRANGER
    }

    /** The rank of an attempt to choose the next voters. No two attempts have the same. */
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
