package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A job queue at the standalone server of a cluster with strong consistency, while the owner of this server fails.
 * The clients come to all nodes, so most of them are passed on to the owner.
 */
final class JobQueueTrial {

    private static final int PATIENCE_SECONDS = 30;
    private static final int CLIENT_PATIENCE_MS = 15_000;
    private static final int JOBS = 50;
    private static final long PACE_NANOS = 5_000_000;

    private final TrialCluster cluster;
    private final List<Address> addresses = new ArrayList<>();
    private final String nodeTimeoutMs;

    JobQueueTrial(TrialCluster cluster) throws IOException {
        this.cluster = cluster;
        nodeTimeoutMs = cluster.nodes().getFirst().call("CONFIG", "GET", "cluster-node-timeout").items().get(1).text();
        int port = NodePorts.next(cluster.nodes().size());
        for (TrialNode node : cluster.nodes()) {
            addresses.add(new Address(node.address().host(), port++));
        }
    }

    /** Opens the port. A client may wait for a new owner as long as the node timeout, which is too short for a busy machine. */
    private void open(TrialNode node) throws IOException {
        node.ask("CONFIG", "SET", "cluster-node-timeout", CLIENT_PATIENCE_MS, "standalone-port",
                addresses.get(cluster.nodes().indexOf(node)).port());
    }

    private void close() throws IOException {
        for (TrialNode node : cluster.nodes()) {
            if (node.answers()) {
                node.ask("CONFIG", "SET", "cluster-node-timeout", nodeTimeoutMs, "standalone-port", 0);
            }
        }
    }

    /**
     * Kills the owner several times. Each job whose LPUSH was acknowledged runs once, and a kill costs each client at most one
     * connection.
     */
    void kill(int times) throws IOException {
        for (TrialNode node : cluster.nodes()) {
            open(node);
        }
        try (StandaloneJobs jobs = new StandaloneJobs(addresses, PACE_NANOS)) {
            try {
                kill(times, jobs);
            } catch (IOException | AssertionError failure) {
                throw new AssertionError(failure + "\n" + jobs.report(), failure);
            }
        } finally {
            close();
        }
    }

    private void kill(int times, StandaloneJobs jobs) throws IOException {
        for (int i = 0; i < times; i++) {
            awaitJobs(jobs);
            TrialNode owner = owner();
            assertThat(Deadline.inSeconds(PATIENCE_SECONDS)
                    .await(() -> owner.info("replication").number("write_quorum_replicas") == 1)).as("a replica in sync").isTrue();
            jobs.killing(owner);
            owner.kill();
            awaitJobs(jobs);
            jobs.note("start the killed node");
            owner.start();
            if (i < times - 1) {
                cluster.awaitSettled();
                jobs.note("open its port");
                open(owner);
                jobs.note("its port is open");
            }
        }
        List<String> faults = jobs.finish();
        System.out.println(times + " kills: " + jobs);
        assertThat(faults).isEmpty();
        assertThat(jobs.lostConnections()).isPositive();
    }

    private static void awaitJobs(StandaloneJobs jobs) throws IOException {
        int before = jobs.finished();
        assertThat(Deadline.inSeconds(PATIENCE_SECONDS).await(() -> jobs.finished() > before + JOBS)).as("jobs run").isTrue();
    }

    private TrialNode owner() throws IOException {
        for (TrialNode node : cluster.primaries()) {
            if (node.info("standalone").text("standalone_served").equals("1")) {
                return node;
            }
        }
        throw new IOException("no node serves the standalone server");
    }
}
