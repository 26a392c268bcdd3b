package io.granary.node.standalone;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What the clients of the standalone server see, at the node that owns its slot and at another one. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StandalonePortTest {

    private static final String NO_CLUSTER = "(error) ERR This instance has cluster support disabled";

    private EmbeddedCluster cluster;
    private int atOwner;
    private int elsewhere;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.start(2, "--notify-keyspace-events", "KEA");
        atOwner = StandalonePorts.open(cluster.node(0));
        elsewhere = StandalonePorts.open(cluster.node(1));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @BeforeEach
    void empty() {
        try (Connection client = Connection.raw(elsewhere)) {
            assertThat(client.cli("FLUSHALL")).isEqualTo("OK");
        }
    }

    @Test
    void bothNodesShowOneServerWithoutClusterMode() {
        try (Connection one = Connection.raw(atOwner); Connection other = Connection.raw(elsewhere)) {
            assertThat(one.cli("SELECT", "15")).isEqualTo("OK");
            assertThat(other.cli("SELECT", "15")).isEqualTo("OK");
            assertThat(one.cli("MSET", "a", "1", "b", "2")).isEqualTo("OK");
            assertThat(other.cli("MGET", "a", "b")).isEqualTo("1) \"1\"\n2) \"2\"");
            assertThat(other.cli("SELECT", "16")).isEqualTo("(error) ERR DB index is out of range");
            for (Connection client : List.of(one, other)) {
                assertThat(client.cli("INFO")).contains("redis_mode:standalone", "cluster_enabled:0", "role:master", "db15:keys=2");
                assertThat(client.cli("CLUSTER", "INFO")).isEqualTo(NO_CLUSTER);
                assertThat(client.cli("READONLY")).isEqualTo("OK");
                String id = cluster.node(1).id().hex();
                assertThat(client.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", id)).isEqualTo(NO_CLUSTER);
                assertThat(client.cli("CLUSTER", "GETSLOTMIGRATIONS")).isEqualTo(NO_CLUSTER);
                assertThat(client.cli("CLUSTER", "CANCELSLOTMIGRATIONS")).isEqualTo(NO_CLUSTER);
                assertThat(client.cli("CLUSTER", "SYNCSLOTS", "FINISH")).isEqualTo(NO_CLUSTER);
            }
        }
    }

    @Test
    void theServerCountsItsReplicasButShowsNoDataPortsToClients() {
        try (EmbeddedCluster shard = EmbeddedCluster.startWithReplicas(1, 1); Connection node = Connection.raw(shard.node(0).port())) {
            int port = StandalonePorts.open(shard.node(0));
            await().until(() -> node.ask("ROLE").items().get(2).items().size() == 1);
            try (Connection client = Connection.raw(port)) {
                assertThat(client.ask("ROLE").items().get(2).items()).isEmpty();
                assertThat(client.ask("INFO").text()).contains("connected_slaves:1", "tcp_port:" + port,
                        "owner_copy0:ip=127.0.0.1,port=" + shard.node(1).port()).doesNotContain("slave0:");
                assertThat(client.ask("CONFIG", "GET", "port").items().getLast().text()).isEqualTo(Integer.toString(port));
            }
            assertThat(node.ask("INFO").text()).contains("connected_slaves:1", "port=" + shard.node(1).port());
        }
    }

    @Test
    void hotKeysKnowsNoSlots() {
        try (Connection client = Connection.raw(elsewhere)) {
            assertThat(client.cli("HOTKEYS", "START", "METRICS", "1", "CPU", "SLOTS", "1", "0"))
                    .isEqualTo("(error) ERR SLOTS parameter cannot be used in non-cluster mode");
            assertThat(client.cli("HOTKEYS", "START", "METRICS", "1", "CPU")).isEqualTo("OK");
            assertThat(client.cli("HOTKEYS", "STOP")).isEqualTo("OK");
            assertThat(client.cli("HOTKEYS", "GET")).containsSubsequence("selected-slots", "(integer) 0", "(integer) 16383");
        }
    }

    @Test
    void theKeysOfTheClusterAndOfTheServerAreApart() {
        try (Connection server = Connection.raw(elsewhere); Connection node = Connection.raw(cluster.node(0).port())) {
            // {06S} lies in slot 0
            assertThat(node.cli("SET", "{06S}k", "cluster")).isEqualTo("OK");
            assertThat(server.cli("SET", "{06S}k", "server")).isEqualTo("OK");
            assertThat(node.cli("GET", "{06S}k")).isEqualTo("\"cluster\"");
            assertThat(server.cli("DBSIZE")).isEqualTo("(integer) 1");
            assertThat(node.cli("CLUSTER", "COUNTKEYSINSLOT", "0")).isEqualTo("(integer) 2");

            assertThat(server.cli("FLUSHALL")).isEqualTo("OK");
            assertThat(node.cli("GET", "{06S}k")).isEqualTo("\"cluster\"");
            assertThat(server.cli("SET", "k", "server")).isEqualTo("OK");
            assertThat(node.cli("FLUSHALL")).isEqualTo("OK");
            assertThat(server.cli("GET", "k")).isEqualTo("\"server\"");
            assertThat(node.cli("INFO", "keyspace")).doesNotContain("db0", "db1");
        }
    }

    @Test
    void transactionsAndScriptsUseAnyKeysOfAnyDatabase() {
        try (Connection client = Connection.raw(elsewhere)) {
            client.send("*1\r\n$5\r\nMULTI\r\n").request("SET", "a", "1").request("SELECT", "3").request("SET", "b", "2")
                    .request("DBSIZE").request("EXEC");
            for (int i = 0; i < 5; i++) {
                client.reply();
            }
            assertThat(client.reply()).isEqualTo("1) OK\n2) OK\n3) OK\n4) (integer) 1");
            assertThat(client.cli("EVAL", "redis.call('SET', ARGV[1], 1) redis.call('SELECT', 0) return redis.call('KEYS', '*')",
                    "0", "x")).isEqualTo("1) \"a\"");
            assertThat(client.cli("SWAPDB", "0", "3")).isEqualTo("OK");
            assertThat(client.cli("MGET", "a", "b", "x")).isEqualTo("1) \"1\"\n2) (nil)\n3) (nil)");
            assertThat(client.cli("MOVE", "a", "9")).isEqualTo("(integer) 1");
        }
    }

    @Test
    void aBlockedClientGetsWhatAClientOfAnotherNodePushes() {
        try (Connection worker = Connection.raw(elsewhere); Connection producer = Connection.raw(atOwner)) {
            worker.request("BRPOP", "q1", "q2", "0");
            await().until(() -> producer.cli("INFO", "clients").contains("blocked_clients:1"));
            assertThat(producer.cli("LPUSH", "q2", "job")).isEqualTo("(integer) 1");
            assertThat(worker.reply()).isEqualTo("1) \"q2\"\n2) \"job\"");
        }
    }

    @Test
    void channelsBelongToTheServerAlone() {
        try (Connection subscriber = Connection.raw(elsewhere); Connection publisher = Connection.raw(atOwner);
                Connection node = Connection.raw(cluster.node(0).port())) {
            subscriber.cli("SUBSCRIBE", "news", "__keyevent@3__:set");
            subscriber.reply();
            assertThat(node.cli("PUBLISH", "news", "no")).isEqualTo("(integer) 0");
            assertThat(publisher.cli("PUBSUB", "NUMSUB", "news")).isEqualTo("1) \"news\"\n2) (integer) 1");
            assertThat(publisher.cli("PUBLISH", "news", "yes")).isEqualTo("(integer) 1");
            assertThat(subscriber.reply()).contains("yes");
            publisher.cli("SELECT", "3");
            publisher.cli("SET", "k", "v");
            assertThat(subscriber.reply()).contains("__keyevent@3__:set", "\"k\"");
        }
    }

    @Test
    void theFilesOfThePrimaryAreSavedOnlyAtItsOwnAddress() {
        try (Connection forwarded = Connection.raw(elsewhere); Connection direct = Connection.raw(atOwner)) {
            for (String command : List.of("SAVE", "BGSAVE", "BGSAVE SCHEDULE", "BGREWRITEAOF", "LASTSAVE")) {
                assertThat(forwarded.cli(command.split(" "))).as(command).startsWith("(error) ERR ").contains("granary backup");
            }
            await().until(() -> direct.cli("SAVE").equals("OK"));
            assertThat(direct.cli("LASTSAVE")).startsWith("(integer)");
        }
    }

    @Test
    @Tag("system")
    void shortConnectionsLeaveNoPortOfTheForwardingNodeInTimeWait() throws IOException {
        Set<String> before = closedConnectionsToOwner();
        for (int i = 0; i < 30; i++) {
            try (Connection page = Connection.raw(elsewhere); Connection withoutReading = Connection.raw(elsewhere)) {
                assertThat(page.cli("SET", "session", "cart")).isEqualTo("OK");
                withoutReading.request("INCR", "visits");
            }
            hasClosedItsSide(elsewhere);
        }
        try (Connection client = Connection.raw(atOwner)) {
            await().until(() -> client.cli("GET", "visits").equals("\"30\""));
            await().until(() -> client.ask("CLIENT", "LIST").text().lines().count() == 1);
        }
        // the nodes also open a few connections for other purposes
        assertThat(closedConnectionsToOwner()).filteredOn(port -> !before.contains(port)).hasSizeLessThan(10);
    }

    /** The local addresses of the sockets in TIME_WAIT that led to the owner's data port. Linux only. */
    private Set<String> closedConnectionsToOwner() throws IOException {
        String port = ":%04X".formatted(cluster.node(0).port());
        Set<String> found = new HashSet<>();
        for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
            for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
                String[] fields = line.strip().split("\\s+", -1);
                if (fields[2].endsWith(port) && fields[3].equals("06")) {
                    found.add(fields[1]);
                }
            }
        }
        return found;
    }

    /** The owner resets its connection while the forwarding node still has unread replies. */
    @Test
    void aSlowClientThatHasClosedItsSideGetsAllItsReplies() throws IOException {
        try (Connection owner = Connection.raw(atOwner)) {
            for (int bytes = 50_000; bytes < 20_000_000; bytes *= 2) {
                owner.cli("SETRANGE", "long", Integer.toString(bytes - 1), "x");
                try (Socket client = new Socket()) {
                    client.setReceiveBufferSize(32 * 1024);
                    client.setSoTimeout(TIMEOUT_MS);
                    client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), elsewhere));
                    client.getOutputStream().write("GET long\r\n".getBytes(StandardCharsets.US_ASCII));
                    client.shutdownOutput();
                    assertThat(client.getInputStream().read()).isEqualTo('$');
                    owner.cli("PING");
                    assertThat(client.getInputStream().readAllBytes().length).isEqualTo((bytes + "\r\n").length() + bytes + 2);
                }
            }
        }
    }

    /** A subscriber that comes from the former owner has a session here before its subscriptions. The other clients come then. */
    @Test
    void aClientFromTheFormerOwnerWaitsForTheSubscriptionsOfTheOthers() {
        String subscription = "SUBSCRIBE ticks\r\n";
        try (Connection present = Connection.raw(atOwner); Connection subscriber = Connection.raw(cluster.node(0).port());
                Connection publisher = Connection.raw(cluster.node(0).port())) {
            present.cli("SUBSCRIBE", "ticks");
            goOn(subscriber, "subscribed=1 answered=" + subscription.length());
            goOn(publisher, "subscribed=0 answered=0");
            publisher.request("PUBLISH", "ticks", "tick");
            assertThat(present.isSilent(20)).isTrue();
            subscriber.send(subscription);
            assertThat(publisher.reply()).isEqualTo("(integer) 2");
            assertThat(subscriber.reply()).contains("tick");
        }
    }

    /** The owner changes again while a subscriber does not have its subscriptions back. The other clients leave behind it all the same. */
    @Test
    void aClientDoesNotOvertakeASubscriberThatStillArrives() {
        String subscription = "SUBSCRIBE ticks\r\n";
        OwnerChanges changes = new OwnerChanges(cluster);
        try (Connection publisher = Connection.raw(cluster.node(0).port())) {
            try (Connection subscriber = Connection.raw(cluster.node(0).port())) {
                goOn(subscriber, "subscribed=1 answered=" + subscription.length());
                goOn(publisher, "subscribed=0 answered=0");
                changes.move(cluster.node(1));
                subscriber.send(subscription);
                // the first bytes that a client gets say that it continues elsewhere
                assertThat(subscriber.isSilent(TIMEOUT_MS)).isFalse();
                assertThat(publisher.isSilent(1)).isTrue();
            }
            assertThat(publisher.isSilent(TIMEOUT_MS)).isFalse();
        } finally {
            changes.move(cluster.node(0));
        }
    }

    /** Makes a connection that of a client which another node has served, as its next node does. */
    private static void goOn(Connection client, String state) {
        assertThat(client.cli("CLUSTER", "STANDALONE", "1", client.localAddress(), "no", "m".repeat(32), "STATE",
                state + " db=0 user=default auth=1 resp=2")).isEqualTo("OK");
    }

    /** An operator sets the password for connections between nodes before the nodes demand it. */
    @Test
    void aNodeMayLogInToAnOwnerWithoutPassword() {
        List<Connection> clients = new ArrayList<>();
        try (Connection operator = Connection.raw(cluster.node(1).port())) {
            assertThat(operator.cli("CONFIG", "SET", "masterauth", "secret")).isEqualTo("OK");
            for (int i = 0; i < 20; i++) {
                clients.add(Connection.raw(elsewhere));
                assertThat(clients.getLast().cli("PING")).isEqualTo("PONG");
            }
            assertThat(operator.cli("CONFIG", "SET", "masterauth", "")).isEqualTo("OK");
        } finally {
            clients.forEach(Connection::close);
        }
    }

    @Test
    void theServerListsItsOwnClientsWithTheirAddresses() {
        try (Connection client = Connection.raw(elsewhere); Connection node = Connection.raw(cluster.node(0).port())) {
            client.cli("CLIENT", "SETNAME", "worker");
            assertThat(client.cli("CLIENT", "LIST")).contains("addr=" + client.localAddress(), "name=worker")
                    .doesNotContain("addr=" + node.localAddress());
            assertThat(node.cli("CLIENT", "LIST")).contains("addr=" + node.localAddress()).doesNotContain("name=worker");
        }
    }

    /** They would affect the whole node. */
    @Test
    void commandsForTheNodeAreRefused() {
        try (Connection client = Connection.raw(elsewhere)) {
            for (String command : List.of("SHUTDOWN", "REPLICAOF NO ONE", "SLAVEOF NO ONE", "FAILOVER", "SYNC", "PSYNC ? -1",
                    "CLIENT PAUSE 1000", "CLIENT UNPAUSE")) {
                assertThat(client.cli(command.split(" "))).as(command).startsWith("(error) ERR ").contains("port of the cluster");
            }
            assertThat(client.cli("PING")).isEqualTo("PONG");
        }
    }

    @Test
    void reportsCountOnlyWhatBelongsToTheServer() {
        try (Connection client = Connection.raw(elsewhere); Connection subscriber = Connection.raw(elsewhere);
                Connection node = Connection.raw(cluster.node(0).port())) {
            client.cli("SELECT", "2");
            client.cli("SET", "k", "v");
            subscriber.cli("SUBSCRIBE", "news");
            assertThat(client.cli("MEMORY", "STATS")).contains("\"db.2\"").doesNotContain("\"db.3\"");
            assertThat(client.cli("INFO", "stats")).contains("pubsub_channels:1");
            assertThat(node.cli("INFO", "stats")).contains("pubsub_channels:0");
            assertThat(client.cli("CLIENT", "LIST", "DB", "2")).contains("addr=" + client.localAddress())
                    .doesNotContain("addr=" + subscriber.localAddress());
            assertThat(client.cli("CLIENT", "LIST", "DB", "16")).isEqualTo("(error) ERR DB number should be between 0 and 15");
            assertThat(node.cli("CLIENT", "LIST", "DB", "1")).isEqualTo("(error) ERR DB number should be between 0 and 0");
        }
    }

    @Test
    @Tag("system")
    void aClientThatHasClosedItsSideStillGetsItsReplies() throws IOException {
        try (Connection owner = Connection.raw(cluster.node(0).port())) {
            // so the replies wait for the disk
            owner.cli("CONFIG", "SET", "appendfsync", "always", "appendonly", "yes");
            for (int i = 0; i < 10; i++) {
                hasClosedItsSide(atOwner);
                hasClosedItsSide(elsewhere);
            }
            owner.cli("CONFIG", "SET", "appendonly", "no");
        }
    }

    private static void hasClosedItsSide(int port) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
            client.setSoTimeout(TIMEOUT_MS);
            client.getOutputStream().write("SET k v\r\nGET k\r\n".getBytes(StandardCharsets.US_ASCII));
            client.shutdownOutput();
            assertThat(client.getInputStream().readAllBytes()).asString().isEqualTo("+OK\r\n$1\r\nv\r\n");
        }
    }

    @Test
    void aClientOfAnotherNodeCountsForMaxclients() {
        try (Connection operator = Connection.raw(cluster.node(1).port())) {
            await().until(() -> operator.cli("INFO", "standalone").contains("standalone_joins:0"));
            int others = Integer.parseInt(operator.request("INFO", "clients").frame().text().lines()
                    .filter(line -> line.startsWith("connected_clients:")).findFirst().orElseThrow().split(":")[1].strip());
            operator.cli("CONFIG", "SET", "maxclients", Integer.toString(others + 2));
            try (Connection one = Connection.raw(elsewhere); Connection other = Connection.raw(elsewhere)) {
                assertThat(one.cli("PING")).isEqualTo("PONG");
                assertThat(other.cli("PING")).isEqualTo("PONG");
                try (Connection refused = Connection.raw(elsewhere)) {
                    assertThat(refused.reply()).isEqualTo("(error) ERR max number of clients reached");
                }
            } finally {
                operator.cli("CONFIG", "SET", "maxclients", "10000");
            }
        }
    }

    /** The flush has only the lock of its own slot, and must not wait for others. */
    @Test
    void aFlushWithTrackingClientsSucceedsDuringALongScriptOfTheCluster() {
        try (Connection client = Connection.raw(atOwner); Connection cached = Connection.raw(atOwner);
                Connection script = Connection.raw(cluster.node(0).port());
                Connection node = Connection.raw(cluster.node(0).port())) {
            client.cli("SET", "k", "1");
            cached.cli("HELLO", "3");
            assertThat(cached.cli("CLIENT", "TRACKING", "ON")).isEqualTo("OK");
            assertThat(cached.cli("GET", "k")).isEqualTo("\"1\"");
            node.cli("CONFIG", "SET", "busy-reply-threshold", "10");
            // the key lies in slot 5649 of this node, which has another lock than slot 0
            script.request("EVAL", "while true do end", "1", "2");
            await().until(() -> node.cli("GET", "2").startsWith("(error) BUSY"));
            try {
                assertThat(client.cli("FLUSHALL")).isEqualTo("OK");
                assertThat(client.cli("FLUSHDB")).isEqualTo("OK");
            } finally {
                assertThat(node.cli("SCRIPT", "KILL")).isEqualTo("OK");
                node.cli("CONFIG", "SET", "busy-reply-threshold", "5000");
            }
            assertThat(cached.reply()).contains("invalidate");
        }
    }

    @Test
    void anAnswerLongerThanTheBuffersArrivesWhole() {
        try (Connection client = Connection.raw(elsewhere)) {
            String value = "x".repeat(5_000_000);
            assertThat(client.cli("SET", "long", value)).isEqualTo("OK");
            for (int i = 0; i < 5; i++) {
                client.request("GET", "long");
            }
            for (int i = 0; i < 5; i++) {
                assertThat(client.frame().text()).hasSize(value.length());
            }
        }
    }
}
