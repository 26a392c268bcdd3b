package io.granary.tools.trial;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The former owner of a standalone server needs a second socket for each of its clients. */
class ScarceFilesTest extends ClusterStories {

    private static final int NODES = 4;
    private static final int WORKERS = 200;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        return TrialCluster.start(Collections.nCopies(NODES, granary), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS,
                "--maxclients", "250");
    }

    private static void limitFiles(TrialNode node, int files) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder(Programs.find("prlimit").toString(), "--pid", Long.toString(node.pid()), "--nofile=" + files + ":")
                .start().waitFor()).isZero();
    }

    private static void awaitWorkers(TrialNode owner) throws IOException {
        assertThat(Deadline.inMs(TIMEOUT_MS).await(() -> owner.info("clients").number("blocked_clients") == WORKERS))
                .as("all workers wait at %s", owner).isTrue();
    }

    @Test
    void aPlannedChangeIsRefusedUnlessAllClientsCanStay() throws IOException, InterruptedException {
        cluster.awaitSettled();
        TrialNode owner = cluster.nodes().getFirst();
        String otherPrimary = cluster.nodes().get(1).ask("CLUSTER", "MYID");
        TrialNode replica = cluster.replicaOf(owner);
        Address standalone = Address.local(NodePorts.next());
        Address sentinel = Address.local(NodePorts.next());
        owner.ask("CONFIG", "SET", "standalone-port", standalone.port());
        owner.ask("CONFIG", "SET", "sentinel-port", sentinel.port());
        limitFiles(owner, 400);
        List<Socket> workers = new ArrayList<>();
        try {
            for (int i = 0; i < WORKERS; i++) {
                workers.add(new Socket(standalone.host(), standalone.port()));
                workers.getLast().getOutputStream().write("BRPOP jobs 0\r\n".getBytes(StandardCharsets.US_ASCII));
            }
            awaitWorkers(owner);
            String[] failover = {"failover", replica.address().toString()};
            assertThat(Run.expecting(1, failover).err()).contains("more open files", WORKERS + " clients", "nothing was changed");
            assertThatThrownBy(() -> owner.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", otherPrimary))
                    .hasMessageContaining("more open files");
            try (Connection operator = Connection.open(sentinel, TIMEOUT_MS)) {
                assertThatThrownBy(() -> operator.call("SENTINEL", "FAILOVER", "mymaster")).hasMessageContaining("more open files");
            }

            limitFiles(owner, 1000);
            replica.ask("CONFIG", "SET", "maxclients", WORKERS);
            assertThat(Run.expecting(1, failover).err()).contains("maxclients " + WORKERS);

            replica.ask("CONFIG", "SET", "maxclients", 250);
            Run.expecting(0, failover);
            awaitWorkers(replica);
            // the former owner has more sockets than maxclients, and still takes the order
            Run.expecting(0, "failover", owner.address().toString());
            awaitWorkers(owner);
        } finally {
            for (Socket worker : workers) {
                worker.close();
            }
        }
    }
}
