package io.granary.node.endurance;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Compares a replica with its primary soon after each sync, because a later full sync would hide the damage. Clients go on meanwhile: two
 * nodes at the same offset of the same history must have the same data.
 */
record SyncWatch(PlayCluster cluster) {

    private static final Pattern SYNC = Pattern.compile("Successful partial resynchronization|REPLICA sync: Finished with success");
    private static final Pattern POSITION = Pattern.compile("master_replid:\\w+|master_repl_offset:\\d+");
    private static final long POLL_MS = 500;
    private static final int ATTEMPTS = 4;
    private static final int BETWEEN_ATTEMPTS_MS = 20;

    /** Returns what is wrong, or null at the end of the play. */
    String watch(BooleanSupplier over) {
        List<Line> lines = Simulation.lines();
        int next = lines.size();
        while (!over.getAsBoolean()) {
            Line line = Simulation.awaitLine(next, POLL_MS) ? lines.get(next++) : null;
            String problem = line != null && Moments.isNode(line.host()) && SYNC.matcher(line.text()).find()
                    ? compare(Integer.parseInt(line.host().name())) : null;
            if (problem != null) {
                return problem;
            }
        }
        return null;
    }

    private String compare(int replica) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Pause.ms(BETWEEN_ATTEMPTS_MS);
            List<Integer> shard = cluster.shardOfNode(replica);
            if (shard.isEmpty() || shard.getFirst() == replica) {
                continue;
            }
            try (Connection one = Connection.to(shard.getFirst()); Connection other = Connection.to(replica)) {
                Optional<String> position = position(one);
                if (position.isEmpty() || !position.equals(position(other))) {
                    continue;
                }
                List<String> digests = List.of(one.ask("DEBUG", "DIGEST").text(), other.ask("DEBUG", "DIGEST").text());
                if (digests.stream().allMatch(Content::isDigest) && position.equals(position(one)) && position.equals(position(other))) {
                    return digests.getFirst().equals(digests.getLast()) ? null
                            : "replica " + replica + " has other data than its primary " + shard.getFirst() + " at " + position.get()
                                    + "; a moment later, " + differenceIfReachable(replica, shard.getFirst());
                }
            } catch (IOException | UncheckedIOException _) {
                // a step has ended one of the nodes
            }
        }
        return null;
    }

    private static String differenceIfReachable(int replica, int primary) {
        try {
            return Content.difference(replica, primary);
        } catch (UncheckedIOException failure) {
            return "a node has ended: " + failure;
        }
    }

    /** The history and the offset; nothing while the node is a replica that may be replacing its data. */
    private static Optional<String> position(Connection node) {
        String info = node.ask("INFO", "replication").text();
        return info.contains("role:master") || info.contains("master_link_status:up")
                ? Optional.of(POSITION.matcher(info).results().map(match -> match.group()).toList().toString()) : Optional.empty();
    }
}
