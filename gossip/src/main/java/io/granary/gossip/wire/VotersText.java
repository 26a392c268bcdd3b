package io.granary.gossip.wire;

import io.granary.gossip.NodeId;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.gossip.VoterMessage.Ballot;
import io.granary.gossip.VoterMessage.Proposal;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The voters as one word, for the bus and the nodes file. Each method that reads throws an {@link IllegalArgumentException} for other text.
 *
 * <pre>
 * ids       id+id+...                     empty for the owners
 * list      version/state/ids/next ids    the state is stable, changing or forced
 * ballot    counter:id
 * proposal  ballot/ids                    empty for none
 * message   KIND,ballot,proposal
 * stored    list,ballot,proposal,ids of the witnesses
 * </pre>
 */
public final class VotersText {

    private VotersText() {}

    static String of(VoterList list) {
        String state = list.forced() ? "forced" : list.isChanging() ? "changing" : "stable";
        return String.join("/", Long.toString(list.version()), state, of(list.voters()), list.isChanging() ? of(list.target()) : "");
    }

    static String of(VoterMessage message) {
        return String.join(",", message.kind().name(), of(message.ballot()), of(message.proposal()));
    }

    public static String of(StoredVoters stored) {
        return String.join(",", of(stored.list()), of(stored.promised()), of(stored.accepted()), of(stored.witnesses()));
    }

    /** This and {@link #ids} run for most heartbeats, often before C2 has compiled them, so they avoid streams. */
    static String of(Collection<NodeId> ids) {
        StringJoiner text = new StringJoiner("+");
        for (NodeId id : ids) {
            text.add(id.hex());
        }
        return text.toString();
    }

    private static String of(Ballot ballot) {
        return ballot.counter() + ":" + ballot.proposer();
    }

    private static String of(@Nullable Proposal proposal) {
        return proposal == null ? "" : of(proposal.ballot()) + "/" + of(proposal.voters());
    }

    static VoterList list(String text) {
        String[] parts = parts(text, "/", 4);
        List<NodeId> next = switch (parts[1]) {
            case "stable" -> null;
            case "changing", "forced" -> ids(parts[3], VoterList.MAX_VOTERS);
            default -> throw new IllegalArgumentException("unknown state");
        };
        return new VoterList(number(parts[0]), ids(parts[2], VoterList.MAX_VOTERS), next, parts[1].equals("forced"));
    }

    static VoterMessage message(String text) {
        String[] parts = parts(text, ",", 3);
        return new VoterMessage(VoterMessage.Kind.valueOf(parts[0]), ballot(parts[1]), proposal(parts[2]));
    }

    public static StoredVoters stored(String text) {
        String[] parts = parts(text, ",", 4);
        return new StoredVoters(list(parts[0]), ballot(parts[1]), proposal(parts[2]), ids(parts[3], 2 * VoterList.MAX_VOTERS));
    }

    static List<NodeId> ids(String text, int max) {
        if (text.isEmpty()) {
            return List.of();
        }
        Set<NodeId> ids = new TreeSet<>();
        // further IDs stay in the last part, and make it invalid
        for (String id : text.split("\\+", max)) {
            ids.add(new NodeId(id));
        }
        return List.copyOf(ids);
    }

    private static Ballot ballot(String text) {
        String[] parts = parts(text, ":", 2);
        return new Ballot(number(parts[0]), new NodeId(parts[1]));
    }

    private static @Nullable Proposal proposal(String text) {
        if (text.isEmpty()) {
            return null;
        }
        String[] parts = parts(text, "/", 2);
        return new Proposal(ballot(parts[0]), ids(parts[1], VoterList.MAX_VOTERS));
    }

    static long number(String text) {
        long number = Long.parseLong(text);
        if (number < 0) {
            throw new IllegalArgumentException("negative number");
        }
        return number;
    }

    static String[] parts(String text, String separator, int count) {
        String[] parts = text.split(separator, count);
        if (parts.length != count) {
            throw new IllegalArgumentException("too few parts");
        }
        return parts;
    }
}
