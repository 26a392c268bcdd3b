package io.granary.node.formation;

import io.granary.gossip.NodeView;
import io.granary.node.replication.replicas.ReplicaFitness;
import io.granary.node.replication.replicas.ReplicaFitness.Objection;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a node tells of itself in reply to CLUSTER SPREAD REPORT. A later release may add lines at the end.
 *
 * @param machine its {@code machine-name}, or else its address
 * @param waitMs for how much longer it wants no primary of the cluster to move
 * @param keepsRole whether it must not take part in a failover that spreads the primaries
 * @param leaving whether it hands over for a shutdown, an upgrade or its disk. Such a failover is no choice of an operator
 * @param neededBytes the memory that a successor needs, and {@code roomBytes} the memory that this node offers as a successor
 * @param avoided the machines from which an operator has taken all primaries
 * @param diskStallMs as {@link ReplicaFitness#diskStallMs}
 */
record SpreadReport(
        String machine, long waitMs, boolean keepsRole, boolean leaving, long neededBytes, long roomBytes, List<String> avoided,
        long diskStallMs) {

    private static final int LINES = 8;

    static SpreadReport parse(String text) throws IOException {
        String[] lines = text.split("\n", LINES + 1);
        if (lines.length < LINES) {
            throw new IOException("its report is incomplete");
        }
        try {
            return new SpreadReport(lines[0], Long.parseLong(lines[1]), Boolean.parseBoolean(lines[2]), Boolean.parseBoolean(lines[3]),
                    Long.parseLong(lines[4]), Long.parseLong(lines[5]), lines[6].isEmpty() ? List.of() : List.of(lines[6].split(" ")),
                    Long.parseLong(lines[7]));
        } catch (NumberFormatException malformed) {
            throw new IOException("its report is malformed", malformed);
        }
    }

    String text() {
        return Stream.of(machine, waitMs, keepsRole, leaving, neededBytes, roomBytes, String.join(" ", avoided), diskStallMs)
                .map(String::valueOf).collect(Collectors.joining("\n"));
    }

    /** @param node the replica that has made this report */
    boolean maySucceed(NodeView node, SpreadReport primary) {
        return !keepsRole && !primary.keepsRole
                && new ReplicaFitness(node, roomBytes, diskStallMs).objection(primary.neededBytes, 0) == Objection.NONE;
    }
}
