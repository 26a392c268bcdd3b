package io.granary.tools.trial;

import io.granary.tools.client.Address;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Restarts nodes with another program when a script asks for it. The script has the node's address as its argument, and ends when the node
 * has been started.
 */
final class Operator implements AutoCloseable {

    private static final int POLL_MS = 20;
    private static final Pattern CONTINUATION = Pattern.compile("--since (\\S+)");

    private final TrialCluster cluster;
    private final Function<TrialNode, Program> next;
    private final Path folder;
    private final List<String> restarts = new CopyOnWriteArrayList<>();
    private final List<String> faults = new CopyOnWriteArrayList<>();
    private final Thread thread = Thread.ofPlatform().daemon().name("operator").unstarted(this::work);
    private volatile int startsBeforeMishap = Integer.MAX_VALUE;
    private volatile boolean ended;

    Operator(TrialCluster cluster, Program next, Path folder) throws IOException {
        this(cluster, _ -> next, folder);
    }

    Operator(TrialCluster cluster, Function<TrialNode, Program> next, Path folder) throws IOException {
        this.cluster = cluster;
        this.next = next;
        this.folder = Files.createDirectories(folder);
        Files.writeString(script(), """
                #!/bin/sh
                cd '%s' || exit 9
                port=${1##*:}
                rm -f "done.$port"
                echo "$1" > "wish.$port" && mv "wish.$port" "asked.$port"
                tries=0
                while [ ! -e "done.$port" ] && [ $tries -lt 600 ]; do sleep 0.1; tries=$((tries + 1)); done
                exit "$(cat "done.$port")"
                """.formatted(folder));
        Files.setPosixFilePermissions(script(), PosixFilePermissions.fromString("rwx------"));
        thread.start();
    }

    Path script() {
        return folder.resolve("restart");
    }

    /** The addresses with which the script was called, in order. */
    List<String> restarts() {
        return restarts;
    }

    /** The nodes that were primaries with slots when they had to restart. */
    List<String> faults() {
        return faults;
    }

    /** After this number of further restarts, the script stops a node, fails to start it, and reports this. */
    void failAfter(int count) {
        startsBeforeMishap = restarts.size() + count;
    }

    private void work() {
        while (!ended) {
            try {
                for (TrialNode node : cluster.nodes()) {
                    Path asked = folder.resolve("asked." + node.address().port());
                    if (Files.exists(asked)) {
                        String address = Files.readString(asked).strip();
                        Files.delete(asked);
                        answer(node, restart(node, address) ? "0" : "7");
                    }
                }
                Thread.sleep(POLL_MS);
            } catch (IOException | AssertionError failure) {
                faults.add(failure.toString());
            } catch (InterruptedException _) {
                return;
            }
        }
    }

    private boolean restart(TrialNode node, String address) throws IOException {
        if (node.isRunning()) {
            if (cluster.primaries().contains(node)) {
                faults.add(address + " was still a primary");
            }
            node.stop();
        }
        if (restarts.size() == startsBeforeMishap) {
            startsBeforeMishap = Integer.MAX_VALUE;
            return false;
        }
        restarts.add(address);
        node.startAs(next.apply(node));
        return true;
    }

    private void answer(TrialNode node, String exitCode) throws IOException {
        Path draft = Files.writeString(folder.resolve("draft"), exitCode);
        Files.move(draft, folder.resolve("done." + node.address().port()), StandardCopyOption.ATOMIC_MOVE);
    }

    /** The value of {@code --since} that continues an upgrade. */
    static String beginning(Run stopped) {
        return CONTINUATION.matcher(stopped.err()).results().findFirst().orElseThrow(() -> new AssertionError(stopped.err())).group(1);
    }

    static String[] addresses(TrialCluster cluster) {
        return cluster.nodes().stream().map(TrialNode::address).map(Address::toString).toArray(String[]::new);
    }

    @Override
    public void close() {
        ended = true;
        thread.interrupt();
    }
}
