package io.granary.node.replication.replicas;

import static io.granary.node.replication.replicas.Primaries.info;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Clients that follow redirects (CLIENT CAPA) while FAILOVER changes the primary. */
class RedirectsInFailoverTest {

    /** The next primary is still a replica, and would send the client back. */
    @Test
    void aClientWaitsUntilThereIsAPrimary() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                LiveServer node = Primaries.start(LiveServer.Kind.GRANARY); Connection operator = node.connect();
                Connection client = node.connect(); TestReplica replica = TestReplica.to(node.port())) {
            operator.ask("SET", "k", "v");
            client.ask("CLIENT", "CAPA", "redirect");
            String port = Integer.toString(silent.getLocalPort());
            replica.ask("REPLCONF", "listening-port", port);
            replica.ask("REPLCONF", "capa", "eof", "capa", "psync2");
            replica.ask("PSYNC", "?", "-1");
            replica.snapshot();
            Primaries.awaitOnline(node);
            assertThat(operator.ask("FAILOVER", "TO", "127.0.0.1", port, "FORCE", "TIMEOUT", "1").text()).isEqualTo("OK");
            await().until(() -> info(operator, "role").equals("slave"));

            CompletableFuture<Frame> reply = CompletableFuture.supplyAsync(() -> client.ask("GET", "k"));
            await().during(Duration.ofMillis(200)).until(() -> !reply.isDone());
            assertThat(operator.ask("FAILOVER", "ABORT").text()).isEqualTo("OK");
            assertThat(reply.join().text()).isEqualTo("v");
        }
    }
}
