package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.InfoText;
import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;

/** Clients that wait for keys get an error or a redirect when the node no longer serves these keys. */
@ParameterizedClass(name = "{0}")
@EitherServer
class BlockingRedirectsTest {

    private static final String FORCED =
            "-UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)\r\n";

    /** Full syncs do not wait for further replicas. */
    private static final String[] AT_ONCE = {"--repl-diskless-sync-delay", "0"};

    @Parameter
    @SuppressWarnings("NullAway.Init")
    private LiveServer.Kind kind;

    /** Sends a request, and returns when its client is blocked. */
    private static Connection waits(LiveServer server, Connection asking, String... request) {
        long before = InfoText.of(asking, "clients").number("blocked_clients");
        Connection client = Connection.raw(server).request(request);
        await().until(() -> InfoText.of(asking, "clients").number("blocked_clients") == before + 1);
        return client;
    }

    @Test
    void aClientIsSentAfterItsSlot() {
        try (LiveServer source = kind.startOwningAllSlots(); LiveServer target = kind.start("--cluster-enabled", "yes");
                Connection one = source.connect(); Connection two = target.connect()) {
            one.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(target.port()));
            await().until(() -> two.ask("CLUSTER", "INFO").text().contains("cluster_state:ok")
                    && one.ask("CLUSTER", "INFO").text().contains("cluster_known_nodes:2"));
            try (Connection list = waits(source, one, "BLPOP", "{a}list", "0");
                    Connection sortedSet = waits(source, one, "BZPOPMIN", "{a}zset", "100");
                    Connection stays = waits(source, one, "BLPOP", "{b}list", "0")) {
                String targetId = two.ask("CLUSTER", "MYID").text();
                two.ask("CLUSTER", "SETSLOT", "15495", "IMPORTING", one.ask("CLUSTER", "MYID").text());
                one.ask("CLUSTER", "SETSLOT", "15495", "MIGRATING", targetId);
                two.ask("CLUSTER", "SETSLOT", "15495", "NODE", targetId);
                one.ask("CLUSTER", "SETSLOT", "15495", "NODE", targetId);
                String moved = "(error) MOVED 15495 127.0.0.1:" + target.port();
                assertThat(list.reply()).isEqualTo(moved);
                assertThat(sortedSet.reply()).isEqualTo(moved);
                assertThat(list.cli("PING")).isEqualTo("PONG");
                one.ask("RPUSH", "{b}list", "element");
                assertThat(stays.reply()).contains("element");
            }
        }
    }

    @Test
    void aClientHearsThatTheClusterIsDown() {
        try (LiveServer server = kind.startOwningAllSlots(); Connection asking = server.connect();
                Connection client = waits(server, asking, "BLMOVE", "{a}1", "{a}2", "LEFT", "LEFT", "0")) {
            asking.ask("CLUSTER", "DELSLOTS", "0");
            assertThat(client.reply()).isEqualTo("(error) CLUSTERDOWN The cluster is down");
            asking.ask("CONFIG", "SET", "cluster-require-full-coverage", "no");
            await().until(() -> asking.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
            try (Connection other = waits(server, asking, "BLPOP", "{a}1", "0")) {
                asking.ask("CLUSTER", "DELSLOTS", "15495");
                assertThat(other.reply()).isEqualTo("(error) CLUSTERDOWN Hash slot not served");
            }
        }
    }

    @Test
    void aNewReplicaDisconnectsItsBlockedClients() {
        try (LiveServer server = kind.start(); LiveServer primary = kind.start(); Connection asking = server.connect();
                Connection client = waits(server, asking, "BLPOP", "list", "0")) {
            asking.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            assertThat(client.rest()).isEqualTo(FORCED);
        }
    }

    @Test
    void aReplicaServesReadersWhenEntriesArrive() {
        try (LiveServer primary = kind.startOwningAllSlots(AT_ONCE); LiveServer replica = kind.start("--cluster-enabled", "yes");
                Connection one = primary.connect(); Connection two = replica.connect()) {
            follow(one, two, primary);
            try (Connection reader = readsFromReplica(replica, two, "XREAD", "BLOCK", "0", "STREAMS", "s", "0");
                    Connection late = Connection.raw(replica)) {
                assertThat(late.cli("READONLY")).isEqualTo("OK");
                late.request("XREAD", "BLOCK", "300", "STREAMS", "other", "0");
                one.ask("XADD", "s", "1-1", "field", "value");
                assertThat(reader.reply()).contains("\"1-1\"");
                assertThat(late.reply()).isEqualTo("(nil)");
            }
        }
    }

    private static void follow(Connection primary, Connection replica, LiveServer address) {
        replica.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(address.port()));
        String id = primary.ask("CLUSTER", "MYID").text();
        await().until(() -> replica.ask("CLUSTER", "REPLICATE", id).text().equals("OK"));
        await().until(() -> replica.ask("INFO", "replication").text().contains("master_link_status:up")
                && replica.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
    }

    private static Connection readsFromReplica(LiveServer replica, Connection asking, String... request) {
        long before = InfoText.of(asking, "clients").number("blocked_clients");
        Connection client = Connection.raw(replica);
        assertThat(client.cli("READONLY")).isEqualTo("OK");
        client.request(request);
        await().until(() -> InfoText.of(asking, "clients").number("blocked_clients") == before + 1);
        return client;
    }

    @Test
    @Tag("system")
    void aPrimaryThatHandsOverDisconnectsItsBlockedClients() {
        try (LiveServer primary = kind.startOwningAllSlots(AT_ONCE); LiveServer replica = kind.start("--cluster-enabled", "yes");
                Connection one = primary.connect(); Connection two = replica.connect()) {
            two.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(primary.port()));
            String id = one.ask("CLUSTER", "MYID").text();
            await().until(() -> two.ask("CLUSTER", "REPLICATE", id).text().equals("OK"));
            await().until(() -> two.ask("INFO", "replication").text().contains("master_link_status:up"));
            // a primary ignores the failover of a node that it does not know as its replica yet
            await().until(() -> one.ask("CLUSTER", "REPLICAS", id).items().size() == 1);
            try (Connection client = waits(primary, one, "BLPOP", "list", "0")) {
                await().until(() -> two.ask("CLUSTER", "FAILOVER").text().equals("OK"));
                assertThat(client.rest()).isEqualTo(FORCED);
            }
        }
    }
}
