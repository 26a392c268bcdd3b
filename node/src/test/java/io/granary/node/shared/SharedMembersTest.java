package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.JedisClients;
import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisDataException;

/** Nodes that join, were away, or have lost their disks, in a cluster that shares its users, functions and settings. */
@Timeout(300)
@Tag("system")
class SharedMembersTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /** Much less than the time after which a node serves clients without the present state. */
    private static final Duration SOON = Duration.ofSeconds(5);
    private static final String[] SHARED = {"--cluster-shared", "users functions settings"};
    private static final String LIBRARY = "#!lua name=lib\nredis.register_function('hello', function() return 'hi' end)";

    private static <T> T on(EmbeddedNode node, Function<Jedis, T> action) {
        return on(node, null, action);
    }

    private static <T> T on(EmbeddedNode node, String password, Function<Jedis, T> action) {
        try (Jedis client = JedisClients.connection(node.port())) {
            if (password != null) {
                client.auth(password);
            }
            return action.apply(client);
        }
    }

    private static List<String> users(EmbeddedNode node, String password) {
        return on(node, password, Jedis::aclUsers);
    }

    private static String setting(EmbeddedNode node, String password, String name) {
        return on(node, password, client -> client.configGet(name).get(name));
    }

    private static String login(EmbeddedNode node, String user, String password) {
        return on(node, client -> client.auth(user, password));
    }

    private static int libraries(EmbeddedNode node) {
        return on(node, client -> client.functionList("lib").size());
    }

    private static void awaitUsers(EmbeddedNode node, String password, String... users) {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(
                () -> assertThat(users(node, password)).containsExactly(users));
    }

    private static void meet(EmbeddedNode member, EmbeddedNode other) {
        on(member, client -> client.clusterMeet("127.0.0.1", other.port()));
    }

    @Test
    void aNewNodeGetsThePresentStateAndChangesNothing() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, SHARED); EmbeddedCluster others = EmbeddedCluster.unformed(1, SHARED)) {
            EmbeddedNode member = cluster.node(0);
            EmbeddedNode newcomer = others.node(0);
            on(member, client -> client.aclSetUser("alice", "on", ">x"));
            on(member, client -> client.functionLoad(LIBRARY));
            on(member, client -> client.configSet("maxmemory-policy", "allkeys-lru"));
            awaitUsers(cluster.node(1), null, "alice", "default");
            awaitFormed(member);
            // what an operator has tried on the new node is newer, but nothing for the cluster
            on(newcomer, client -> client.aclSetUser("alice", "off"));
            on(newcomer, client -> client.aclSetUser("tried", "on"));
            on(newcomer, client -> client.configSet("maxmemory-policy", "volatile-lru", "timeout", "77"));

            meet(member, newcomer);

            // the new node refuses some commands until it has the state
            await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
                assertThat(users(newcomer, null)).isEqualTo(users(member, null));
                assertThat(libraries(newcomer)).isEqualTo(1);
                assertThat(setting(newcomer, null, "maxmemory-policy")).isEqualTo("allkeys-lru");
            });
            assertThat(login(member, "alice", "x")).isEqualTo("OK");
            assertThat(login(newcomer, "alice", "x")).isEqualTo("OK");
            assertThat(setting(member, null, "timeout")).isEqualTo("0");
        }
    }

    /** Waits until the state is that of the cluster, which new nodes do not change. */
    private static void awaitFormed(EmbeddedNode member) {
        await().atMost(PATIENCE).until(() -> hasStateOfCluster(member, null));
    }

    private static boolean hasStateOfCluster(EmbeddedNode node, String password) {
        return document(node, password).contains("formed");
    }

    private static String document(EmbeddedNode node, String password) {
        return on(node, password,
                client -> new String((byte[]) client.sendCommand(Protocol.Command.CLUSTER, "SHARED"), StandardCharsets.ISO_8859_1));
    }

    /** The new node cannot get the state, because it lacks the password. But there is nothing to get. */
    @Test
    void aNewNodeServesClientsAtOnceIfNothingWasChangedInTheCluster() {
        String[] directives = Stream.concat(Stream.of(SHARED), Stream.of("--requirepass", "secret", "--masterauth", "secret"))
                .toArray(String[]::new);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, directives); EmbeddedCluster others = EmbeddedCluster.unformed(1, SHARED)) {
            EmbeddedNode newcomer = others.node(0);
            await().atMost(PATIENCE).until(() -> hasStateOfCluster(cluster.node(0), "secret"));
            on(cluster.node(0), "secret", client -> client.clusterMeet("127.0.0.1", newcomer.port()));
            // the new node regards the state as that of its cluster when it knows that there is no other
            await().atMost(PATIENCE).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(1)).until(() -> {
                assertThat(refusal(() -> on(newcomer, Jedis::dbSize))).doesNotContain("LOADING");
                return hasStateOfCluster(newcomer, null);
            });
        }
    }

    @Test
    void nodesThatMeetBeforeAnyHasSlotsKeepWhatWasDoneOnEachOfThem() {
        try (EmbeddedCluster cluster = EmbeddedCluster.unformed(3, SHARED)) {
            EmbeddedNode one = cluster.node(0);
            EmbeddedNode other = cluster.node(1);
            on(one, client -> client.aclSetUser("alice", "on", ">one"));
            on(one, client -> client.configSet("timeout", "77"));
            on(one, client -> client.aclSetUser("carol", "on", ">one"));
            on(other, client -> client.aclSetUser("bob", "on", ">other"));
            on(other, client -> client.aclSetUser("carol", "on", ">other"));
            meet(one, other);
            meet(one, cluster.node(2));
            // CLUSTER MEET replies before the handshake, and a lone node with all slots is a cluster of its own
            await().atMost(PATIENCE).until(() -> other.view().node(one.id()) != null);
            on(other, client -> client.clusterAddSlotsRange(0, 16_383));
            for (EmbeddedNode node : cluster.nodes()) {
                awaitUsers(node, null, "alice", "bob", "carol", "default");
                await().atMost(PATIENCE).ignoreExceptions().until(() -> setting(node, null, "timeout"), "77"::equals);
                // the later change wins
                await().atMost(PATIENCE).ignoreExceptions().until(() -> login(node, "carol", "other"), "OK"::equals);
            }
            awaitFormed(one);
        }
    }

    @Test
    void nothingIsOverwrittenWhenTheDirectiveIsTurnedOn() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--cluster-shared", "")) {
            EmbeddedNode one = cluster.node(0);
            EmbeddedNode other = cluster.node(1);
            on(one, client -> client.aclSetUser("alice", "on", ">one"));
            on(other, client -> client.aclSetUser("alice", "on", ">other"));
            on(other, client -> client.aclSetUser("bob", "on", ">other"));
            for (EmbeddedNode node : cluster.nodes()) {
                on(node, client -> client.configSet("cluster-shared", "users"));
            }
            // the next change applies everywhere, and only to its user
            on(one, client -> client.aclSetUser("carol", "on", ">one"));
            awaitUsers(other, null, "alice", "bob", "carol", "default");
            assertThat(login(other, "alice", "other")).isEqualTo("OK");
            on(one, client -> client.aclSetUser("alice"));
            await().atMost(PATIENCE).ignoreExceptions().until(() -> login(other, "alice", "one"), "OK"::equals);
            assertThat(users(one, null)).containsExactly("alice", "carol", "default");
            // settings are not shared here
            on(one, client -> client.configSet("timeout", "77"));
            on(one, client -> client.aclDelUser("carol"));
            awaitUsers(other, null, "alice", "bob", "default");
            assertThat(setting(other, null, "timeout")).isEqualTo("0");
        }
    }

    @Test
    void aPasswordThatIsChangedOnOneNodeReachesNodesWithTheOldOne() {
        String[] directives = Stream.concat(Stream.of(SHARED), Stream.of("--requirepass", "old", "--masterauth", "old"))
                .toArray(String[]::new);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, directives)) {
            EmbeddedNode away = cluster.node(2);
            away.stop();
            on(cluster.node(0), "old", client -> client.configSet("requirepass", "new", "masterauth", "new"));
            awaitUsers(cluster.node(1), "new", "default");
            on(cluster.node(1), "new", client -> client.aclSetUser("alice", "on"));
            awaitUsers(cluster.node(0), "new", "alice", "default");
            away.start();
            awaitUsers(away, "new", "alice", "default");
            await().atMost(PATIENCE).until(() -> setting(away, "new", "masterauth"), "new"::equals);
        }
    }

    @Test
    void theFirstPasswordReachesAllNodesInTwoSteps() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, SHARED)) {
            on(cluster.node(0), client -> client.configSet("masterauth", "first"));
            for (EmbeddedNode node : cluster.nodes()) {
                await().atMost(PATIENCE).until(() -> setting(node, null, "masterauth"), "first"::equals);
            }
            on(cluster.node(0), client -> client.configSet("requirepass", "first"));
            for (EmbeddedNode node : cluster.nodes()) {
                await().atMost(PATIENCE).ignoreExceptions().until(() -> setting(node, "first", "requirepass"), "first"::equals);
            }
        }
    }

    @Test
    void aPasswordThatOnlyAnAclCommandChangesReachesTheOtherNodes() {
        String[] directives = Stream.concat(Stream.of(SHARED), Stream.of("--requirepass", "old", "--masterauth", "old"))
                .toArray(String[]::new);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, directives)) {
            on(cluster.node(0), "old", client -> client.aclSetUser("default", "resetpass", ">new"));
            awaitUsers(cluster.node(1), "new", "default");
            on(cluster.node(1), "new", client -> client.aclSetUser("alice", "on"));
            awaitUsers(cluster.node(0), "new", "alice", "default");
            on(cluster.node(0), "new", client -> client.configSet("masterauth", "new"));
            await().atMost(PATIENCE).until(() -> setting(cluster.node(1), "new", "masterauth"), "new"::equals);
        }
    }

    @Test
    void allNodesKeepTheStateWhenAllAreRestarted() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, SHARED)) {
            on(cluster.node(0), client -> client.aclSetUser("alice", "on"));
            on(cluster.node(0), client -> client.configSet("timeout", "77"));
            on(cluster.node(0), client -> client.functionLoad(LIBRARY));
            await().atMost(PATIENCE).until(() -> document(cluster.node(1), null).equals(document(cluster.node(0), null)));
            Path file = cluster.directory().resolve(Integer.toString(cluster.node(0).port())).resolve("nodes.conf.shared");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("rw-------");
            cluster.nodes().forEach(EmbeddedNode::stop);
            cluster.nodes().parallelStream().forEach(EmbeddedNode::start);
            for (EmbeddedNode node : cluster.nodes()) {
                assertThat(users(node, null)).containsExactly("alice", "default");
                assertThat(setting(node, null, "timeout")).isEqualTo("77");
                await().atMost(PATIENCE).until(() -> libraries(node) == 1);
            }
        }
    }

    /** Two nodes get changes all the time, so their documents are never equal. */
    @Simulated
    void aNodeThatReturnsOrIsNewDoesNotWaitForTheEndOfChanges() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, SHARED); EmbeddedCluster others = EmbeddedCluster.unformed(1, SHARED)) {
            EmbeddedNode member = cluster.node(0);
            awaitFormed(member);
            cluster.node(2).stop();
            on(member, client -> client.aclSetUser("alice", "on"));
            AtomicBoolean over = new AtomicBoolean();
            CompletableFuture<Void> changes = CompletableFuture.runAsync(() -> {
                for (int i = 0; !over.get(); i++) {
                    String value = Integer.toString(i);
                    on(cluster.node(i % 2), client -> client.configSet("slowlog-max-len", value));
                    Pause.ms(1);
                }
            });
            try {
                long began = System.nanoTime();
                cluster.node(2).start();
                assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(SOON);
                assertThat(users(cluster.node(2), null)).contains("alice");

                meet(member, others.node(0));
                await().atMost(SOON).ignoreExceptions().until(
                        () -> users(others.node(0), null).contains("alice") && on(others.node(0), Jedis::dbSize) == 0);
            } finally {
                over.set(true);
                changes.join();
            }
        }
    }

    @Simulated
    void theStateOutlivesAllDisksInARollingRestart() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, SHARED)) {
            on(cluster.node(0), client -> client.aclSetUser("alice", "on"));
            awaitUsers(cluster.node(1), null, "alice", "default");
            awaitUsers(cluster.node(2), null, "alice", "default");
            on(cluster.node(0), client -> client.functionLoad(LIBRARY));
            List<EmbeddedNode> nodes = cluster.nodes();
            await().atMost(PATIENCE).until(() -> nodes.stream().allMatch(node -> libraries(node) == 1));
            for (int i = 0; i < nodes.size(); i++) {
                EmbeddedNode node = nodes.get(i);
                node.stop();
                empty(cluster.directory().resolve(Integer.toString(node.port())));
                node.start();
                meet(nodes.get((i + 1) % nodes.size()), node);
                awaitUsers(node, null, "alice", "default");
                await().atMost(PATIENCE).ignoreExceptions().until(() -> libraries(node) == 1);
            }
        }
    }

    @Test
    void aReplicaSendsChangesOfFunctionsToItsPrimaryAndHasThemWhenItTakesOver() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, SHARED)) {
            EmbeddedNode replica = cluster.node(1);
            on(replica, client -> client.functionLoad(LIBRARY));
            assertThat(libraries(cluster.node(0))).isEqualTo(1);
            assertThat(refusal(() -> on(replica, client -> client.functionLoad(LIBRARY)))).isEqualTo("ERR Library 'lib' already exists");
            await().atMost(PATIENCE).ignoreExceptions().until(() -> libraries(replica) == 1);
            on(replica, client -> client.functionDelete("lib"));
            assertThat(libraries(cluster.node(0))).isZero();
            on(replica, client -> client.functionLoad(LIBRARY));
            // the replica gets the library with the data, and learns a moment later that the cluster shares it
            await().atMost(PATIENCE).until(() -> document(replica, null).equals(document(cluster.node(0), null)));
            on(replica, Jedis::clusterFailover);
            await().atMost(PATIENCE).until(() -> replica.view().myself().isPrimary());
            await().atMost(PATIENCE).ignoreExceptions().until(() -> libraries(replica) == 1);
            // a client that sends the library to each primary comes to this one after the failover
            assertThat(refusal(() -> on(replica, client -> client.functionLoad(LIBRARY)))).isEmpty();
        }
    }

    @Test
    void clientsMaySendAChangeOfFunctionsToEachPrimary() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1, SHARED)) {
            EmbeddedNode one = cluster.node(0);
            EmbeddedNode other = cluster.node(1);
            long syncs = syncs(one) + syncs(other);
            on(one, client -> client.functionLoad(LIBRARY));
            await().atMost(PATIENCE).until(() -> libraries(other) == 1);
            on(other, client -> client.functionLoad(LIBRARY));
            awaitAtReplica(other);
            assertThat(refusal(() -> on(other, client -> client.functionLoad(LIBRARY)))).isEqualTo("ERR Library 'lib' already exists");
            byte[] libraries = on(one, Jedis::functionDump);
            on(one, client -> client.functionDelete("lib"));
            await().atMost(PATIENCE).until(() -> libraries(other) == 0);
            on(other, client -> client.functionDelete("lib"));
            awaitAtReplica(other);
            assertThat(refusal(() -> on(other, client -> client.functionDelete("lib")))).isEqualTo("ERR Library not found");
            on(one, client -> client.functionRestore(libraries));
            await().atMost(PATIENCE).until(() -> libraries(other) == 1);
            on(other, client -> client.functionRestore(libraries));
            awaitAtReplica(other);
            // a new node answers LOADING until it knows what the cluster shares
            await().atMost(PATIENCE).ignoreExceptionsInstanceOf(JedisDataException.class).untilAsserted(
                    () -> assertThat(cluster.nodes()).extracting(SharedMembersTest::libraries).containsOnly(1));
            assertThat(syncs(one) + syncs(other)).as("no replica has lost its link").isEqualTo(syncs);
        }
    }

    private static void awaitAtReplica(EmbeddedNode primary) {
        String key = primary.view().isMine(Slot.of(new byte[] {'a'})) ? "a" : "b";
        on(primary, client -> {
            client.set(key, "1");
            assertThat(client.waitReplicas(1, PATIENCE.toMillis())).isEqualTo(1);
            return null;
        });
    }

    /** How often a replica has connected to this primary. */
    private static long syncs(EmbeddedNode primary) {
        return on(primary, client -> client.info("stats").lines().filter(line -> line.matches("sync_(full|partial_ok):.*"))
                .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(':') + 1))).sum());
    }

    private static String refusal(Runnable call) {
        try {
            call.run();
            return "";
        } catch (JedisDataException refused) {
            return refused.getMessage();
        }
    }

    private static void empty(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).filter(each -> !each.equals(folder)).toList()) {
                Files.delete(file);
            }
        }
    }
}
