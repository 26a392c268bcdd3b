package io.granary.gossip;

import io.granary.gossip.VoterMessage.Ballot;
import io.granary.gossip.VoterMessage.Proposal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The persistent state of a node for the voter list.
 *
 * @param promised the highest ballot for the next list that the node has seen
 * @param accepted the last proposal for the next list that the node has accepted; null if there is none
 * @param witnesses the named voters that store no data
 */
public record StoredVoters(VoterList list, Ballot promised, @Nullable Proposal accepted, List<NodeId> witnesses) {

    public static final StoredVoters NONE = new StoredVoters(VoterList.FIRST, Ballot.NONE, null, List.of());

    public boolean isEmpty() {
        return list.version() == 0 && promised.counter() == 0;
    }

    /** Whether voters are named, or other nodes may already have begun to count them. */
    public boolean mayBeNamed() {
        return list.isNamed() || (accepted != null && !accepted.voters().isEmpty());
    }
}
