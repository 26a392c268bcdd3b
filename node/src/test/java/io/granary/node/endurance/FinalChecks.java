package io.granary.node.endurance;

import static io.granary.node.kit.OneRequest.tryAsk;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** What must hold for the nodes of a cluster at the end of each play. Each check returns what is wrong, or null. */
record FinalChecks(PlayCluster cluster) {

    /** With {@code appendfsync everysec}, a write is on the disk after this time. */
    private static final int SYNCED_MS = 2500;
    /** No step replaces a single file, so a node must not take a crash for that. */
    private static final List<String> FAULTS = List.of("== CRITICAL ==", "was replaced while this node was down");

    /** No slot is migrating or importing, because the steps move only whole slots. */
    String findOpenSlots() {
        boolean open = cluster.runningViews().anyMatch(view -> !view.importing().isEmpty() || !view.migrating().isEmpty());
        return open ? "a node has an open slot" + cluster.describe() : null;
    }

    String awaitEndOfMoves() {
        return new SlotMoves(cluster).awaitEnd() ? null : "a slot move does not end" + cluster.describe();
    }

    /** Each replica has the data of its primary. */
    String compareReplicas() {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PlayCluster.WAIT_SECONDS);
        for (int replica : cluster.memberPorts()) {
            for (int attempt = 0; !equalsItsPrimary(replica); attempt++) {
                if (System.nanoTime() - deadline > 0) {
                    return "replica " + replica + " has other data than its primary; "
                            + Content.difference(replica, primaryOf(replica)) + cluster.describe();
                }
                Pause.afterAttempt(attempt);
            }
        }
        return null;
    }

    private static boolean equalsItsPrimary(int port) {
        int primary = primaryOf(port);
        return primary == port || (Content.of(primary).isSameAs(Content.of(port)) && visibleKeys(primary) == visibleKeys(port));
    }

    /** A digest also covers the keys that a node hides. */
    private static long visibleKeys(int port) {
        return Health.numbers(tryAsk(port, "INFO", "keyspace"), ":keys=").sum();
    }

    /** The node itself if it follows none. */
    private static int primaryOf(int port) {
        return (int) Health.numbers(tryAsk(port, "INFO", "replication"), "master_port:").findFirst().orElse(port);
    }

    /** All nodes lose their power when their files are complete. Afterwards, the cluster has the same data. */
    String restartAll() {
        Course course = cluster.conditions().course();
        if (course == Course.WITHOUT_FILES) {
            // a node would start from its append-only file, which it may have turned off
            return null;
        }
        List<Content> before = contentOfPrimaries();
        if (course.hasRedisDefaults()) {
            cluster.forAllMembers(FinalChecks::save);
        } else if (!course.hasQuorum()) {
            Pause.ms(SYNCED_MS);
        }
        Simulation.note("all nodes restart from their files");
        cluster.forAllMembers(port -> cluster.at(port).kill(true));
        cluster.forAllMembers(cluster::start);
        String problem = cluster.repair();
        if (problem != null) {
            return "after the restart of all nodes, " + problem;
        }
        List<Content> after = contentOfPrimaries();
        return before.equals(after) ? compareReplicas() : "the restart of all nodes has changed their data from " + before + " to " + after;
    }

    /** The node refuses this while it writes another snapshot. */
    private static void save(int port) {
        for (int attempt = 0; !tryAsk(port, "SAVE").equals("OK"); attempt++) {
            Pause.afterAttempt(attempt);
        }
    }

    /** In an order that a failover does not change. */
    private List<Content> contentOfPrimaries() {
        return cluster.memberPorts().stream().filter(port -> primaryOf(port) == port).map(Content::of).sorted(Content.BY_DIGEST).toList();
    }

    /** Ends all nodes. Each process of the play has released all its buffers. */
    String findLeakedBuffers() {
        for (int port : cluster.ports()) {
            cluster.at(port).kill(false);
            long bytes = cluster.at(port).leakedBytes();
            if (bytes != 0) {
                return "node " + port + " has not released " + bytes + " bytes of buffers";
            }
        }
        return null;
    }

    /** The first internal fault that a node has logged: a message with a stack trace, or a replica's error in the stream of its primary. */
    String loggedFault() throws IOException {
        try (Stream<Path> folders = Files.list(cluster.embedded().directory())) {
            for (Path folder : folders.sorted().toList()) {
                List<String> lines = Files.readAllLines(folder.resolve("log"), StandardCharsets.ISO_8859_1);
                for (int i = 2; i < lines.size(); i++) {
                    if (lines.get(i).startsWith("\tat ") || FAULTS.stream().anyMatch(lines.get(i)::contains)) {
                        return "node " + folder.getFileName() + " has logged a fault: " + String.join("\n", lines.subList(i - 2, i + 1));
                    }
                }
            }
        }
        return null;
    }
}
