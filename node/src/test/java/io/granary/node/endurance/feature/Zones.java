package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * With {@code cluster-promise zones} no acknowledged write is lost, and all nodes know the zone of each: docs/operating/setup.md.
 * A node that starts again has lost what CONFIG SET had changed, so an operator sets it again and again.
 */
final class Zones implements Feature {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Progress written = new Progress("zoned");

    /** The nodes of each shard are in both zones: the first half of the ports are the first primaries, the others their replicas. */
    private static String zone(ClusterClient client, int port) {
        return client.ports().indexOf(port) < client.ports().size() / 2 ? "eu-1a" : "eu-1b";
    }

    private static void setAll(ClusterClient client) throws IOException {
        for (int port : client.ports()) {
            client.askNode(port, "CONFIG", "SET", "availability-zone", zone(client, port));
        }
    }

    @Override
    public boolean needsReplicas() {
        return true;
    }

    /** A primary refuses writes until it knows the zone of a replica, which it learns with the next ping. */
    @Override
    public void begin(ClusterClient client) throws IOException {
        setAll(client);
        awaitKnownZones(client);
        for (int port : client.ports()) {
            client.askNode(port, "CLUSTER", "PROMISE", "ZONES");
        }
    }

    @Override
    public List<Worker> workers() {
        return List.of(Zones::setAll, client -> {
            assertThat(client.ask("SET", written.name(), Long.toString(written.next())).text()).isEqualTo("OK");
            written.confirm();
        });
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        setAll(client);
        Frame found = client.ask("GET", written.name());
        written.check(found instanceof Frame.Null ? 0 : Long.parseLong(found.text()));
        awaitKnownZones(client);
    }

    private static void awaitKnownZones(ClusterClient client) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            for (int port : client.ports()) {
                assertThat(client.askNode(port, "CLUSTER", "SHARDS").toString().split("eu-1[ab]", -1)).hasSize(client.ports().size() + 1);
            }
        });
    }
}
