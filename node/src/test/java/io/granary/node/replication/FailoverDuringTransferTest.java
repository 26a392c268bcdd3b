package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A manual failover starts while MIGRATE moves a key to another server. The key must not end up on both servers. */
class FailoverDuringTransferTest {

    private static final int TIMEOUT_MS = 20_000;

    @Test
    void theFailoverWaitsUntilTheKeyIsInOnePlace() throws IOException {
        try (Peer primary = Peer.start(Kind.GRANARY);
                Peer replica = Peer.start(Kind.GRANARY);
                Connection client = Connection.to(primary.port());
                ServerSocket target = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            replica.follow(primary.port());
            replica.awaitLink();
            await().until(() -> primary.info("replication").get("slave0").contains("state=online"));
            primary.ask("SET", "k", "v");
            CompletableFuture<Frame> migrated = CompletableFuture.supplyAsync(() -> client.ask(
                    "MIGRATE", "127.0.0.1", Integer.toString(target.getLocalPort()), "k", "0", Integer.toString(TIMEOUT_MS)));
            try (Socket connection = target.accept()) {
                connection.setSoTimeout(TIMEOUT_MS);
                assertThat(connection.getInputStream().read()).isEqualTo('*');

                assertThat(primary.ask("FAILOVER", "TIMEOUT", "200").text()).isEqualTo("OK");
                await().until(() -> primary.info("replication").get("master_failover_state").equals("no-failover"));
                assertThat(primary.info("replication")).containsEntry("role", "master");
                assertThat(primary.ask("GET", "k").text()).isEqualTo("v");

                assertThat(primary.ask("FAILOVER").text()).isEqualTo("OK");
                // the replies to SELECT and RESTORE
                connection.getOutputStream().write("+OK\r\n+OK\r\n".getBytes(StandardCharsets.US_ASCII));
                assertThat(migrated.join().text()).isEqualTo("OK");
            }
            await().until(() -> replica.info("replication").get("role").equals("master"));
            assertThat(replica.ask("GET", "k")).isInstanceOf(Frame.Null.class);
        }
    }
}
