package io.granary.tools.cluster;

import io.granary.gossip.ReplicaPriority;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Makes replicas take over from their primaries, and waits until every reachable node knows the new primary. */
public final class Failover {

    /** If a hand-over has not ended within 5 s, the replica gives up without an error. Then the tool requests it again. */
    private static final long AGAIN_AFTER_NS = 6_000_000_000L;

    private static final Comparator<NodeReport> BY_PRIORITY =
            Comparator.comparingLong(replica -> -ReplicaPriority.rank(replica.priority()));
    /** The greatest replica is the best successor of a primary that does not hand over. */
    static final Comparator<NodeReport> BY_DATA_THEN_PRIORITY = Comparator.comparingLong(NodeReport::offset).thenComparing(BY_PRIORITY);

    private final Survey survey;
    private final Access access;
    private final boolean ignoresMemory;

    /** How much agreement a failover needs: the options of CLUSTER FAILOVER. */
    public enum Manner {
        /** The primary stops writes, the replica catches up, and the other primaries vote. No write is lost. */
        HAND_OVER,
        /** The primary is not asked, but the other primaries vote. */
        FORCE,
        /** The replica takes over without asking another node. */
        TAKEOVER
    }

    /**
     * A completed failover.
     *
     * @param former the old primary
     * @param successor the new primary, as reported before the failover
     */
    public record Outcome(NodeReport former, NodeReport successor, double seconds) {}

    public Failover(Survey survey, Access access) {
        this(survey, access, false);
    }

    /** @param ignoresMemory whether to promote a replica that is too small for its data */
    public Failover(Survey survey, Access access, boolean ignoresMemory) {
        this.ignoresMemory = ignoresMemory;
        this.survey = survey;
        this.access = access;
    }

    /** The replica to promote. For a replica, this is the node itself. For a primary, it is the best suitable replica. */
    public Optional<NodeReport> candidate(NodeReport node, Manner manner, Predicate<NodeReport> suits) {
        if (!node.isPrimary()) {
            return Optional.of(node);
        }
        Stream<NodeReport> replicas = survey.replicasOf(node).stream().filter(suits)
                .filter(replica -> replica.priority() != ReplicaPriority.NEVER || !node.reachable());
        // after a hand-over, each replica has all data
        return manner != Manner.HAND_OVER ? replicas.max(BY_DATA_THEN_PRIORITY) : replicas.filter(NodeReport::inStep)
                .max(Comparator.comparing((NodeReport replica) -> lackOfRoom(replica, manner).isEmpty()).thenComparing(BY_PRIORITY)
                        .thenComparingLong(NodeReport::offset));
    }

    /** What the promotion of a replica gives up; empty for a hand-over. */
    public Optional<String> loss(NodeReport replica, Manner manner) {
        return survey.find(replica.self().primaryId()).filter(_ -> manner != Manner.HAND_OVER).map(primary -> {
            List<String> clauses = new ArrayList<>(List.of("acknowledged writes that " + replica.address() + " lacks are lost"));
            for (NodeReport other : survey.reports()) {
                boolean ofShard = other.equals(primary) || other.follows(primary);
                if (ofShard && !other.reachable()) {
                    clauses.add(other.address() + " does not answer, and may have more");
                } else if (ofShard && other.offset() > replica.offset()) {
                    clauses.add(other.address() + " is " + Phrases.count(other.offset() - replica.offset(), "byte", "bytes") + " ahead");
                }
            }
            if (manner == Manner.TAKEOVER) {
                clauses.add("without votes, " + primary.address() + " may go on acknowledging writes, which are lost, too");
            }
            return Checkup.slots(primary.slots()) + " of " + primary.address() + ": " + String.join("; ", clauses);
        });
    }

    /**
     * Why a replica is too small for the data of its shard; empty if it is not. If the primary may be down, refused writes are no reason.
     */
    public Optional<String> lackOfRoom(NodeReport replica, Manner manner) {
        return ignoresMemory ? Optional.empty() : survey.find(replica.self().primaryId())
                .flatMap(primary -> MemoryLimit.lackAsPrimary(replica, primary, manner != Manner.HAND_OVER, survey));
    }

    /** Runs a failover. Returns empty if it did not complete before the deadline. */
    public Optional<Outcome> run(NodeReport replica, Manner manner, Deadline deadline) throws IOException {
        NodeReport former = survey.find(replica.self().primaryId())
                .orElseThrow(() -> new IOException(replica.address() + " has no primary that is known"));
        Optional<String> lack = lackOfRoom(replica, manner);
        if (lack.isPresent()) {
            throw new IOException(lack.get());
        }
        long begun = System.nanoTime();
        long[] ordered = {begun - AGAIN_AFTER_NS};
        boolean done = deadline.await(() -> {
            if (isLed(replica, former)) {
                return true;
            }
            if (System.nanoTime() - ordered[0] >= AGAIN_AFTER_NS) {
                order(replica, manner);
                ordered[0] = System.nanoTime();
            }
            return false;
        });
        return done ? Optional.of(new Outcome(former, replica, (System.nanoTime() - begun) / 1e9)) : Optional.empty();
    }

    private void order(NodeReport replica, Manner manner) throws IOException {
        try (Connection connection = Connection.open(replica.address(), access)) {
            if (manner == Manner.HAND_OVER) {
                connection.call("CLUSTER", "FAILOVER");
            } else {
                connection.call("CLUSTER", "FAILOVER", manner.name());
            }
        } catch (SocketTimeoutException _) {
            // a busy node may still carry the order out; otherwise it gets the order again
        } catch (ErrorReply refused) {
            if (!refused.says(ErrorText.FAILOVER_AT_PRIMARY)) {
                throw new IOException("node " + replica.address() + ": " + refused.getMessage(), refused);
            }
        }
    }

    /** Whether all reachable nodes see the successor as the primary, with the slots of the former primary. */
    private boolean isLed(NodeReport successor, NodeReport former) {
        Survey now = Survey.of(survey.answeringAddresses(), access);
        return now.find(successor.id()).filter(NodeReport::isPrimary).isPresent()
                && now.answering().stream().allMatch(witness -> witness.known().stream().allMatch(entry ->
                        entry.id().equals(successor.id()) ? entry.isPrimary() && owns(entry, former)
                                : !entry.id().equals(former.id()) || entry.slots().isEmpty()));
    }

    private static boolean owns(NodeEntry successor, NodeReport former) {
        return former.self().slots().isEmpty() || !successor.slots().isEmpty();
    }
}
