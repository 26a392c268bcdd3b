package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** 300 nodes, of which one stops answering. */
@Tag("system")
class LargeClusterTest {

    private static final int NODES = 300;
    /** Longer than the test: a dashboard that waited for the silent node would show nothing new. */
    private static final Access ACCESS = Access.within(600_000);

    @Test
    void aSilentNodeIsNamedAndDelaysNoOther() throws IOException, InterruptedException {
        try (SimulatedCluster cluster = new SimulatedCluster(NODES)) {
            Map<String, Address> members = Map.of(SimulatedCluster.id(0), cluster.address(0));
            try (Dashboard dashboard = new Dashboard(new InetSocketAddress("127.0.0.1", 0), members, ACCESS, null);
                    PageClient page = PageClient.of(dashboard)) {
                JsonNode first = page.await("cluster", now -> now.get("ok").asBoolean() && now.get("nodes").size() == NODES);
                assertThat(first.get("slots").asInt()).isEqualTo(16384);

                cluster.silence(7);
                String silent = cluster.address(7).toString();
                JsonNode now = page.await("cluster",
                        facts -> facts.get("problems").toString().contains(silent + " does not answer: no answer "));

                page.await("cluster", facts -> facts.get("at").asLong() > now.get("at").asLong());
                page.await("events", events -> events.toString().contains(silent + " does not answer"));
            }
        }
    }
}
