package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.TcpProxy;
import io.granary.node.kit.Writer;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/** Manual failovers while clients write. No acknowledged write is lost, and no write runs twice. */
class FailoverUnderLoadTest {

    private static final int HANDOVERS = 4;
    private static final int QUESTION_BYTES = "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n".length();

    @ParameterizedTest
    @EitherServer
    @Tag("system")
    void nothingThatWasAcknowledgedIsLost(Kind kind) {
        try (Peer one = Peer.start(kind); Peer other = Peer.start(Kind.GRANARY)) {
            other.follow(one.port());
            other.awaitLink();
            Writer counting = new Writer(0, _ -> List.of("INCR", "counter")).leavingNodeAfter(_ -> true)
                    .start(ClusterConnection.to(one.port(), other.port()));
            Peer primary = one;
            Peer replica = other;
            try (counting) {
                for (int i = 0; i < HANDOVERS; i++) {
                    await().until(counting.advancesBy(200));
                    Peer from = primary;
                    await().until(() -> from.info("replication").getOrDefault("slave0", "").contains("state=online"));
                    assertThat(from.ask("FAILOVER").text()).isEqualTo("OK");
                    await().until(() -> from.info("replication").get("role").equals("slave"));
                    primary = replica;
                    replica = from;
                    replica.awaitLink();
                }
                await().until(counting.advancesBy(200));
            }
            assertThat(counting.errors()).doesNotContain(ClusterConnection.NO_REPLY);
            replica.awaitSame(primary);
            assertThat(primary.text("GET", "counter")).isEqualTo(Long.toString(counting.count()));
            assertThat(replica.data()).isEqualTo(primary.data());
            assertThat(one.count("sync_full") + other.count("sync_full")).isEqualTo(1);
        }
    }

    @Test
    void aPrimaryKeepsItsRoleIfNoReplicaCatchesUp() {
        try (Peer primary = Peer.start(Kind.GRANARY);
                TcpProxy cable = new TcpProxy(primary.port());
                Peer replica = Peer.start(Kind.GRANARY)) {
            replica.follow(cable.port());
            replica.awaitLink();
            await().until(() -> primary.info("replication").get("slave0").contains("state=online"));
            cable.silenceNewConnections();
            cable.silenceOpenConnections();
            primary.ask("SET", "a", "b");
            assertThat(primary.text("FAILOVER", "TIMEOUT", "100")).isEqualTo("OK");
            assertThat(primary.text("SET", "a", "c")).isEqualTo("OK");
            assertThat(primary.info("replication")).containsEntry("master_failover_state", "no-failover")
                    .containsEntry("role", "master");
            assertThat(primary.log()).contains("FAILOVER to any replica aborted: Replica never caught up before timeout");
        }
    }

    @Test
    void oneThatIsStoppedByHandGoesOnLeading() {
        try (Peer primary = Peer.start(Kind.GRANARY);
                TcpProxy cable = new TcpProxy(primary.port());
                Peer replica = Peer.start(Kind.GRANARY)) {
            replica.follow(cable.port());
            replica.awaitLink();
            await().until(() -> primary.info("replication").get("slave0").contains("state=online"));
            cable.silenceNewConnections();
            cable.silenceOpenConnections();
            primary.ask("SET", "a", "b");
            assertThat(primary.text("FAILOVER")).isEqualTo("OK");
            assertThat(primary.text("FAILOVER")).isEqualTo("ERR FAILOVER already in progress.");
            assertThat(primary.text("REPLICAOF", "127.0.0.1", "1"))
                    .isEqualTo("ERR REPLICAOF not allowed while failing over.");
            assertThat(primary.info("replication")).containsEntry("master_failover_state", "waiting-for-sync");
            assertThat(primary.text("FAILOVER", "ABORT")).isEqualTo("OK");
            assertThat(primary.text("SET", "a", "c")).isEqualTo("OK");
        }
    }

    @Test
    void aPrimaryDoesNotFollowAReplicaThatRefuses() {
        try (Peer primary = Peer.start(Kind.GRANARY);
                ScriptedPrimary stubborn = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say("-ERR PSYNC FAILOVER replid must match my replid.\r\n").listen();
                });
                Connection replica = Connection.raw(primary.port())) {
            replica.cli("REPLCONF", "listening-port", Integer.toString(stubborn.port()));
            replica.cli("REPLCONF", "capa", "eof", "capa", "psync2");
            replica.request("PSYNC", "?", "-1");
            await().until(() -> primary.info("replication").get("slave0").contains("127.0.0.1"));
            await().until(() -> {
                replica.request("REPLCONF", "ACK", "0");
                return primary.info("replication").get("slave0").contains("state=online");
            });
            assertThat(primary.text("FAILOVER", "TO", "127.0.0.1", Integer.toString(stubborn.port()))).isEqualTo("OK");
            // the primary may end the connection before the test sees the line
            await().ignoreExceptionsInstanceOf(UncheckedIOException.class).until(() -> {
                if (primary.log().contains("aborted: Failover target rejected psync request")) {
                    return true;
                }
                // a Redis replica does the same: its offset does not include the REPLCONF GETACK request itself
                long asked = Long.parseLong(primary.info("replication").get("master_repl_offset"));
                replica.request("REPLCONF", "ACK", Long.toString(asked - QUESTION_BYTES));
                return false;
            });
            await().until(() -> primary.text("SET", "a", "b").equals("OK"));
            assertThat(primary.info("replication")).containsEntry("role", "master")
                    .containsEntry("master_failover_state", "no-failover");
        }
    }
}
