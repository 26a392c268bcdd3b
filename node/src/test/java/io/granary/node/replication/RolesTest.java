package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;

/** What a server reports about its role, and how a change of the role affects its clients. redis-server behaves in the same way. */
class RolesTest {

    @ParameterizedTest
    @EitherServer
    void aReplicaTellsWhomItFollowsAndHowReadilyItTakesOver(Kind kind) {
        try (Peer primary = Peer.start(kind); Peer replica = Peer.start(kind, "--replica-priority", "7")) {
            replica.follow(primary.port());
            replica.awaitLink();
            replica.awaitSame(primary);
            List<String> role = ((Frame.Array) replica.ask("ROLE")).items().stream().map(Frame::text).toList();
            assertThat(role).containsExactly("slave", "127.0.0.1", Integer.toString(primary.port()), "connected",
                    Long.toString(replica.offset()));
            assertThat(replica.info("replication")).containsEntry("slave_priority", "7");
        }
    }

    @ParameterizedTest
    @EitherServer
    void waitIsUnblockedWhenThePrimaryBecomesAReplica(Kind kind) throws IOException {
        try (Peer primary = Peer.start(kind); Peer other = Peer.start(kind);
                Connection client = Connection.to(primary.port())) {
            CompletableFuture<Frame> waiting = CompletableFuture.supplyAsync(() -> {
                client.ask("SET", "k", "v");
                return client.ask("WAIT", "1", "0");
            });
            await().until(() -> primary.info("clients").get("blocked_clients").equals("1"));
            primary.follow(other.port());
            assertThat(waiting.join().text()).isEqualTo("UNBLOCKED force unblock from blocking operation, instance state"
                    + " changed (master -> replica?)");
        }
    }
}
