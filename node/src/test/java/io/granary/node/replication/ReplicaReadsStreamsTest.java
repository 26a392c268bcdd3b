package io.granary.node.replication;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.CliText;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** XREAD BLOCK on a replica. The new entries come from its primary. */
class ReplicaReadsStreamsTest {

    @Test
    void aClientThatWaitsOnAReplicaGetsTheEntryThatThePrimaryAdds()
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = Peer.start(Kind.GRANARY)) {
            replica.follow(primary.port());
            replica.awaitLink();
            try (Connection client = Connection.to(replica.port())) {
                CompletableFuture<String> entry = CompletableFuture.supplyAsync(
                        () -> CliText.of(client.ask("XREAD", "BLOCK", "0", "STREAMS", "stream", "$")));
                await().until(() -> replica.text("INFO", "clients").contains("blocked_clients:1"));
                primary.ask("XADD", "stream", "5-1", "field", "value");
                assertThat(entry.get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).contains("5-1", "field", "value");
            }
        }
    }

    /** In Redis the reader waits for the next change of the stream. */
    @Test
    void aReplicaServesReadersWhenAFullSyncBringsEntries() {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = Peer.start(Kind.GRANARY);
                Connection reader = Connection.raw(replica.port())) {
            primary.ask("XADD", "s", "1-1", "field", "value");
            primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", "3600");
            // an empty replica would refuse the reader
            replica.ask("SET", "old", "value");
            replica.follow(primary.port());
            reader.request("XREAD", "BLOCK", "0", "STREAMS", "s", "0");
            await().until(() -> replica.info("clients").get("blocked_clients").equals("1"));
            primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", "0");
            assertThat(reader.reply()).contains("\"1-1\"");
        }
    }
}
