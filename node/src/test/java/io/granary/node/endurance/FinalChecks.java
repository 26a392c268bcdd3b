package io.granary.node.endurance;

import static io.granary.node.endurance.TrialCluster.ask;

import io.granary.node.endurance.feature.Pause;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** What must hold for the nodes of a cluster at the end of each play, whichever features it had. */
record FinalChecks(TrialCluster cluster, Course course) {

    private static final long WAIT_SECONDS = 10;

    /**
     * No slot is migrating or importing, because the steps move only whole slots. Returns what is wrong. A node opens a slot on purpose if
     * it finds the keys of another node in an old snapshot, and the last release also does so after a kill.
     */
    String findOpenSlots() {
        boolean open = course != Course.WITHOUT_FILES && course != Course.WITH_LAST_RELEASE
                && cluster.runningViews().anyMatch(view -> !view.importing().isEmpty() || !view.migrating().isEmpty());
        return open ? "a node has an open slot" + cluster.views() : null;
    }

    /** Each replica has the data of its primary. Returns what is wrong. */
    String compareReplicas() {
        List<Integer> ports = cluster.ports();
        for (int replica : ports) {
            String name = primaryOf(replica);
            if (name != null) {
                int primary = ports.stream().filter(port -> ask(port, "CLUSTER", "MYID").equals(name)).findFirst().orElseThrow();
                long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
                while (!haveSameData(primary, replica)) {
                    if (System.nanoTime() - deadline > 0) {
                        return "replica " + replica + " has other data than its primary " + primary + cluster.views();
                    }
                    Pause.ms(10);
                }
            }
        }
        return null;
    }

    /** The name of the primary that a node follows; null if it follows none. */
    private static String primaryOf(int port) {
        String line = ask(port, "CLUSTER", "NODES").lines().filter(each -> each.contains("myself,slave")).findFirst().orElse(null);
        return line == null ? null : line.split(" ")[3];
    }

    /** Two equal errors prove nothing. */
    private static boolean haveSameData(int one, int other) {
        String digest = ask(one, "DEBUG", "DIGEST");
        return digest.matches("\\p{XDigit}{40}") && digest.equals(ask(other, "DEBUG", "DIGEST"));
    }

    /** The first internal fault that a node has logged; null if there is none. Only such a message has a stack trace. */
    String loggedFault() throws IOException {
        try (Stream<Path> folders = Files.list(cluster.directory())) {
            for (Path folder : folders.sorted().toList()) {
                List<String> lines = Files.readAllLines(folder.resolve("log"), StandardCharsets.ISO_8859_1);
                for (int i = 2; i < lines.size(); i++) {
                    if (lines.get(i).startsWith("\tat ")) {
                        return "node " + folder.getFileName() + " has logged a fault: " + String.join("\n", lines.subList(i - 2, i + 1));
                    }
                }
            }
        }
        return null;
    }
}
