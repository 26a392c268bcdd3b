package io.granary.node.trial;

import io.granary.gossip.ClusterNodesLine;
import io.granary.node.kit.OneRequest;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A node of a {@link Testbed}: any server that understands the commands of Redis Cluster. */
public interface Member {

    int port();

    Machine machine();

    default boolean isRunning() {
        return machine().isRunning();
    }

    default void kill() {
        machine().kill();
    }

    /** The text of the reply, which may be an error. Empty if the node does not answer. */
    default String tryAsk(String... words) {
        return OneRequest.tryAsk(port(), words);
    }

    default boolean accepts(String... words) {
        return tryAsk(words).equals("OK");
    }

    /** The nodes that this one knows, including itself. Empty if it does not answer. */
    default List<ClusterNodesLine> knownNodes() {
        String reply = tryAsk("CLUSTER", "NODES");
        return reply.contains("myself") ? ClusterNodesLine.parseAll(reply) : List.of();
    }

    default Optional<ClusterNodesLine> trySelf() {
        return knownNodes().stream().filter(line -> line.is("myself")).findFirst();
    }

    /** As {@link #trySelf}, for a node that must answer. */
    default ClusterNodesLine self() {
        return trySelf().orElseThrow(() -> new AssertionError(this + " does not answer"));
    }

    /** The ID of this node if it is a primary, and otherwise that of its primary. Empty if the node does not answer. */
    default String primaryId() {
        return trySelf().map(line -> line.is("slave") ? line.primaryId() : line.id()).orElse("");
    }

    /** Claims the slots from {@code first} to before {@code end}. Redis 6 has no command for ranges. */
    default void addSlots(int first, int end) {
        if (!accepts("CLUSTER", "ADDSLOTSRANGE", Integer.toString(first), Integer.toString(end - 1))) {
            order(Stream.concat(Stream.of("CLUSTER", "ADDSLOTS"), IntStream.range(first, end).mapToObj(Integer::toString))
                    .toArray(String[]::new));
        }
    }

    /** Sends a command that must succeed. */
    default void order(String... words) {
        String reply = tryAsk(words);
        if (!reply.equals("OK")) {
            throw new AssertionError(this + " replies '" + reply + "' instead of OK");
        }
    }

    /** The state of the node, for the message of a failed test. */
    default String describe() {
        return isRunning() ? tryAsk("CLUSTER", "NODES") + tryAsk("INFO", "replication") : "is down\n";
    }
}
