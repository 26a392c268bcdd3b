package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.NodePorts;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.trial.RedisTools;
import io.granary.tools.trial.TrialCluster;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of redis-server 7.0: three primaries with a replica each. */
@Tag("system")
class RedisClusterTest {

    private static final int NODES = 6;
    private static final int NODE_TIMEOUT_MS = 1000;
    private static final Access ACCESS = Access.within(3000);

    @Test
    void aPausedPrimaryIsReportedAndReplaced(@TempDir Path folder) throws IOException, InterruptedException {
        try (TrialCluster cluster = TrialCluster.start(
                Collections.nCopies(NODES, RedisTools.server()), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS)) {
            TrialNode primary = cluster.nodes().getFirst();
            String address = primary.address().toString();
            TrialNode other = cluster.nodes().get(1);
            Map<String, Address> members = Map.of(other.ask("CLUSTER", "MYID"), other.address());
            try (Dashboard dashboard = new Dashboard(new InetSocketAddress("127.0.0.1", 0), members, ACCESS, null);
                    PageClient page = PageClient.of(dashboard)) {
                JsonNode now = page.await("cluster",
                        facts -> facts.get("ok").asBoolean() && facts.get("nodes").size() == NODES);
                assertThat(now.get("nodes").get(0).get("version").asText()).startsWith("redis 7.0");
                assertThat(page.read("slots?by=keys").get("slots")).hasSize(16384);
                assertThat(page.read("slots?by=load").get("problem").asText()).contains("does not tell the load of its slots");

                primary.pause();
                try {
                    page.await("cluster", facts -> facts.get("problems").toString().contains(address + " does not answer"));
                    page.await("events", events ->
                            events.toString().matches(".*has taken over [0-9,]+ slots from " + address + ".*"));
                } finally {
                    primary.resume();
                }
                page.await("events", events -> events.toString().contains(address + " answers again"));
                page.await("cluster", facts -> facts.get("ok").asBoolean());
            }
        }
    }
}
