package io.granary.node.features.following;

import io.granary.node.network.Login;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The external server that the cluster follows, as its nodes have agreed.
 *
 * @param phase whether the plan is in force
 * @param host the upstream, or one node of an upstream cluster
 * @param port its client port
 * @param tls whether the upstream is reached with TLS
 * @param username the login at the upstream; empty for the default user
 * @param password empty for none
 * @param standaloneServer the standalone server inside the cluster that gets the copy; -1 for the databases of the cluster
 * @param leaveOut what is not copied, such as {@code type:TSDB-TYPE} or {@code command:ts.*}
 * @param firstCopyNumber the number of the first copy. A restarted copy has a higher number, and so do later plans
 * @param pair the ID of the pair from whose {@link Site} this plan is derived; empty for a migration into the cluster
 */
public record FollowPlan(
        Phase phase, String host, int port, boolean tls, String username, String password, int standaloneServer, List<String> leaveOut,
        long firstCopyNumber, String pair) {

    /** The numbers of copies that start in the same millisecond differ in these bits. */
    public static final int RUNNER_BITS = 12;

    /** The {@link #home} of a plan for the databases of the cluster. */
    public static final int CLUSTER_HOME = 0;

    /** The name of the plan's entry in the shared document. */
    static final String ENTRY = "source";

    private static final int WORDS_BEFORE_LEAVE_OUT = 8;

    public enum Phase {
        /** The nodes already reject the writes of clients. */
        PREPARING,
        /** The nodes apply the changes of the upstream. */
        FOLLOWING,
        /** The nodes delete the copy, and still reject the writes of clients. */
        DISCARDING,
        /** The nodes have taken over. */
        ENDED,
        /** An operator has stopped the copy or the replication, or the plan could not start. */
        STOPPED
    }

    public FollowPlan {
        leaveOut = List.copyOf(leaveOut);
    }

    /** The lowest number of a copy that starts at this time. */
    public static long copyNumberAt(long unixMs) {
        return unixMs << RUNNER_BITS;
    }

    /** The slot of the links' own keys. Its owner is the runner. */
    public static int home(int standaloneServer) {
        return standaloneServer < 0 ? CLUSTER_HOME : StandaloneDatabases.slotOfServer(standaloneServer);
    }

    public Login login() {
        return new Login(username, password);
    }

    /** Whether the nodes apply the changes of the upstream. */
    public boolean isInForce() {
        return phase == Phase.FOLLOWING;
    }

    /** Whether the upstream is the other site of a pair. */
    public boolean isOfPair() {
        return !pair.isEmpty();
    }

    /** Whether clients may write again. */
    public boolean hasEnded() {
        return phase == Phase.ENDED || phase == Phase.STOPPED;
    }

    FollowPlan in(Phase next) {
        boolean ends = next == Phase.ENDED || next == Phase.STOPPED;
        return new FollowPlan(next, host, port, tls, username, ends ? "" : password, standaloneServer, leaveOut, firstCopyNumber, pair);
    }

    /** This plan after its start was refused. It has copied no library that a later plan could replace. */
    FollowPlan refused() {
        return new FollowPlan(
                Phase.STOPPED, host, port, tls, username, "", standaloneServer, List.of("type:functions"), firstCopyNumber, pair);
    }

    /** What remains of this plan at a node that has left its cluster. */
    FollowPlan forgotten() {
        return new FollowPlan(Phase.STOPPED, host, port, tls, "", "", standaloneServer, leaveOut, firstCopyNumber, "");
    }

    /** The plan as it is stored in the shared document. */
    List<String> words() {
        List<String> words = new ArrayList<>(List.of(
                phase.name(), host, Integer.toString(port), Boolean.toString(tls), username, password,
                Integer.toString(standaloneServer), Long.toString(firstCopyNumber)));
        words.addAll(leaveOut);
        return words;
    }

    /** The plan in the shared document. Returns null if there is none that this version understands. */
    static @Nullable FollowPlan of(List<String> words) {
        if (words.size() < WORDS_BEFORE_LEAVE_OUT) {
            return null;
        }
        try {
            return new FollowPlan(
                    Phase.valueOf(words.get(0)), words.get(1), Integer.parseInt(words.get(2)), Boolean.parseBoolean(words.get(3)),
                    words.get(4), words.get(5), Integer.parseInt(words.get(6)),
                    words.subList(WORDS_BEFORE_LEAVE_OUT, words.size()), Long.parseLong(words.get(7)), "");
        } catch (IllegalArgumentException _) {
            return null;
        }
    }
}
