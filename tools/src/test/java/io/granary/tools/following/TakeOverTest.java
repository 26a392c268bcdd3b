package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TcpProxy;
import io.granary.slots.Slot;
import io.granary.slots.tier.EachOldServer;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * After a take-over, the old side accepts no write, serves no read and keeps no client. If it could accept writes, there is no take-over.
 * With Redis 6 that is always so.
 */
@Tag("system")
class TakeOverTest {

    private static final String SCRIPT = "return redis.call('RPUSH', KEYS[1], 'job')";
    /** The reply that proves the refusal of writes, shortly before the decision. */
    private static final String PROOF = "-NOREPLICAS";

    @TempDir
    private Path folder;

    @EachOldServer(usually = {"REDIS_7", "REDIS_8", "VALKEY_9"}, except = "REDIS_6")
    void theOldSideDisconnectsClientsAndRefusesWritesAlsoAfterARestartAndAFailover(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode primary = old.start();
            TrialNode replica = old.startReplicaOf(primary);
            primary.ask("SET", "key", "value");
            assertThat(old.follow(primary).err()).isEmpty();
            try (Connection worker = Connection.open(primary.address(), OldSide.TIMEOUT_MS);
                    Connection subscriber = Connection.open(replica.address(), OldSide.TIMEOUT_MS)) {
                worker.send("BRPOP", "jobs", 0);
                subscriber.call("SUBSCRIBE", "news");
                await().until(() -> primary.info("clients").number("blocked_clients") == 1);

                Run run = Run.expecting(0, "take-over", old.node());

                assertThat(run.err()).isEmpty();
                assertThat(run.out()).contains("to let " + replica.address() + " accept writes again", "then CONFIG REWRITE");
                requireClosed(worker);
                requireClosed(subscriber);
            }
            assertThat(old.askCluster("GETSET", "key", "new")).isEqualTo("value");
            primary.kill();
            replica.ask("REPLICAOF", "NO", "ONE");
            OldServer.start(primary);
            requireRefusal(primary);
            requireRefusal(replica);
            requireNoReads(primary);
            requireNoReads(replica);
        }
    }

    @EachOldServer(usually = {"REDIS_6", "REDIS_7", "REDIS_8", "VALKEY_9"})
    void noUserReadsStaleValuesUntilTheOperatorGoesBack(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode server = old.start("--aclfile", Files.createFile(folder.resolve("users.acl")).toString());
            server.ask("SET", "key", "value");
            server.ask("ACL", "SETUSER", "app", "on", ">secret", "~key", "+get", "+set");
            if (program != OldServer.REDIS_6) {
                server.ask("ACL", "SETUSER", "app", "-get", "(~other +strlen)", "(~key +get)");
            }
            server.ask("ACL", "SAVE");
            server.ask("ACL", "LOAD");
            List<String> before = rules(server);
            old.follow(server);

            Run run = Run.expecting(0, "take-over", old.node(), "--writers-stopped");

            server.kill();
            OldServer.start(server);
            requireNoReads(server);
            assertThatThrownBy(() -> readAsApplication(server)).hasMessageStartingWith("NOPERM");
            if (program == OldServer.REDIS_8) {
                assertThatThrownBy(() -> server.ask("VCARD", "vectors")).hasMessageStartingWith("NOPERM");
            }
            for (String line : run.out().lines().filter(each -> each.contains(" again: ")).toList()) {
                for (String command : line.split(" again: ", -1)[1].split(", then ", -1)) {
                    server.ask((Object[]) command.split(" ", -1));
                }
            }
            server.kill();
            OldServer.start(server);
            assertThat(rules(server)).isEqualTo(before);
            server.ask("SET", "key", "back");
            assertThat(readAsApplication(server)).isEqualTo("back");
        }
    }

    @EachOldServer(except = "REDIS_6")
    void aServerWithoutAclIsAWarning(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode server = old.start("--rename-command", "ACL", "");
            String warning = server.address() + " cannot refuse reads";
            assertThat(old.follow(server).err()).contains(warning);

            assertThat(Run.expecting(0, "take-over", old.node()).err()).contains(warning, "stale values");

            requireRefusal(server);
        }
    }

    /** The words of each user are sorted, because their order changes with each start of Redis 6 and 7.0. */
    private static List<String> rules(TrialNode server) throws IOException {
        try (Connection operator = Connection.open(server.address(), OldSide.TIMEOUT_MS)) {
            return operator.call("ACL", "LIST").items().stream()
                    .map(user -> String.join(" ", Stream.of(user.text().split(" ", -1)).sorted().toList())).sorted().toList();
        }
    }

    private static String readAsApplication(TrialNode server) throws IOException {
        try (Connection application = Connection.open(server.address(), OldSide.TIMEOUT_MS)) {
            application.call("AUTH", "app", "secret");
            return application.text("GET", "key");
        }
    }

    private static void requireNoReads(TrialNode server) {
        assertThatThrownBy(() -> server.ask("GET", "key")).hasMessageStartingWith("NOPERM");
        assertThatThrownBy(() -> server.ask("SCAN", 0)).hasMessageStartingWith("NOPERM");
        assertThatThrownBy(() -> server.ask("EVAL", "return redis.call('GET', KEYS[1])", 1, "key")).hasMessageContaining(" run ");
    }

    private static void requireClosed(Connection client) {
        assertThatThrownBy(client::receive).isInstanceOf(IOException.class).hasMessageContaining("closed");
    }

    private static void requireRefusal(TrialNode server) {
        assertThatThrownBy(() -> server.ask("SET", "key", "late")).hasMessageContaining("NOREPLICAS");
        assertThatThrownBy(() -> server.ask("EVAL", SCRIPT, 1, "jobs")).hasMessageContaining("NOREPLICAS");
    }

    @Test
    void scriptsOfRedis6AreAGap() throws IOException {
        try (OldSide old = new OldSide(OldServer.REDIS_6, folder)) {
            TrialNode server = old.start();

            try (Connection worker = Connection.open(server.address(), OldSide.TIMEOUT_MS)) {
                worker.send("BRPOP", "other jobs", 0);
                requireStoppedWriters(old, server, "its scripts can write");
                requireClosed(worker);
            }

            assertThatThrownBy(() -> server.ask("SET", "key", "late")).hasMessageStartingWith("NOREPLICAS");
            assertThat(server.ask("EVAL", SCRIPT, 1, "jobs")).as("the gap is real").isEqualTo("1");
        }
    }

    @EachOldServer
    void aServerWithoutConfigIsAGap(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            requireStoppedWriters(old, old.start("--rename-command", "CONFIG", ""), "does not allow CONFIG");
        }
    }

    @EachOldServer
    void aReplicaThatTheNodesCannotUseIsAGap(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode primary = old.start();
            TrialNode replica = old.startReplicaOf(primary);
            replica.ask("CONFIG", "SET", "requirepass", "another");

            requireStoppedWriters(old, primary, "the replica " + replica.address() + " would accept writes");
        }
    }

    private static void requireStoppedWriters(OldSide old, TrialNode server, String gap) throws IOException {
        assertThat(old.follow(server).err()).contains(gap, "--writers-stopped");
        assertThat(Run.of("take-over", old.node()).err()).contains("has not taken over", gap, "--writers-stopped");
        old.requireFollowing(server);

        Run run = Run.expecting(0, "take-over", old.node(), "--writers-stopped");

        assertThat(run.err()).contains(gap, "may accept writes");
        assertThat(run.out()).doesNotContain("refuses writes");
        assertThat(old.askCluster("GETSET", "latest", "new")).isEqualTo("value");
    }

    /** The name DEL leads to a command that only reads, so the server answers the probe in spite of the setting. */
    @EachOldServer(except = "REDIS_6")
    void aRefusalThatCannotBeProvenIsUndone(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode primary = old.start("--rename-command", "DEL", "", "--rename-command", "EXISTS", "DEL");
            TrialNode replica = old.startReplicaOf(primary);
            old.follow(primary);

            assertThat(Run.of("take-over", old.node()).err()).contains("has not taken over", "should refuse writes");

            old.requireFollowing(primary);
            replica.ask("REPLICAOF", "NO", "ONE");
            assertThat(replica.ask("SET", "key", "value")).isEqualTo("OK");
        }
    }

    @EachOldServer(except = "REDIS_6")
    void aStopUndoesATakeOverThatIsUnderWay(OldServer program) throws IOException {
        stopDuringTakeOver(program, "CLUSTER FOLLOW STOP");
    }

    @EachOldServer(except = "REDIS_6")
    void aStopThatDiscardsTheKeysUndoesItToo(OldServer program) throws IOException {
        stopDuringTakeOver(program, "CLUSTER FOLLOW STOP DISCARD");
    }

    private void stopDuringTakeOver(OldServer program, String stop) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode server = old.start();
            try (TcpProxy line = new TcpProxy(server.address().port())) {
                Run.expecting(0, "follow", line.address(), old.node());
                List<String> before = rules(server);
                line.before(PROOF, unchecked(() -> old.askCluster((Object[]) stop.split(" "))));

                assertThat(Run.of("take-over", old.node()).err()).contains("has not taken over", "has stopped the following");

                assertThat(server.ask("SET", "key", "value")).isEqualTo("OK");
                assertThat(rules(server)).isEqualTo(before);
            }
        }
    }

    @EachOldServer(except = "REDIS_6")
    void theReplicasAcceptWritesAgainIfTheOldPrimaryDiesDuringTheTakeOver(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode primary = old.start();
            TrialNode replica = old.startReplicaOf(primary);
            try (TcpProxy line = new TcpProxy(primary.address().port())) {
                Run.expecting(0, "follow", line.address(), old.node());
                line.before(PROOF, primary::kill);

                assertThat(Run.of("take-over", old.node()).err()).contains("has not taken over");

                replica.ask("REPLICAOF", "NO", "ONE");
                assertThat(replica.ask("SET", "key", "value")).isEqualTo("OK");
            }
        }
    }

    @EachOldServer(except = "REDIS_6")
    void aReplicaThatHasJustLeftIsAWarning(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode primary = old.start();
            TrialNode replica = old.startReplicaOf(primary);
            old.follow(primary);
            replica.kill();
            await().until(() -> !primary.ask("INFO", "replication").contains("port=" + replica.address().port() + ","));

            assertThat(Run.expecting(0, "take-over", old.node()).err()).contains(replica.address() + " is not connected");
        }
    }

    @EachOldServer(except = "REDIS_6")
    void withoutTheReplyOfTheLeaderStoppedWritersProveNoRefusal(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder); TcpProxy line = new TcpProxy(old.start().address().port())) {
            Run.expecting(0, "follow", line.address(), old.node());
            line.before(PROOF, unchecked(() -> old.askCluster("CLIENT", "KILL", "TYPE", "normal")));

            Run run = Run.expecting(0, "take-over", old.node(), "--writers-stopped");

            assertThat(run.out()).doesNotContain("refuses writes");
            assertThat(run.err()).contains("may accept writes", "CLIENT KILL");
        }
    }

    @EachOldServer(except = "REDIS_6")
    void aCheckDoesNotLiftARefusalThatBeginsMeanwhile(OldServer program) throws IOException {
        refuseDuringCheck(program, "10");
    }

    @EachOldServer(except = "REDIS_6")
    void aCheckDoesNotLiftItIfTheServerHadNoLimitForTheLag(OldServer program) throws IOException {
        refuseDuringCheck(program, "0");
    }

    private void refuseDuringCheck(OldServer program, String lagSeconds) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode server = old.start("--min-replicas-max-lag", lagSeconds);
            try (TcpProxy line = new TcpProxy(server.address().port())) {
                line.before("\r\nSET\r\n",
                        unchecked(() -> server.ask("CONFIG", "SET", "min-replicas-to-write", 1_000_000, "min-replicas-max-lag", 10)));

                assertThat(old.askCluster("CLUSTER", "FOLLOW", "CHECK", Address.LOOPBACK, line.port())).contains("\"gaps\":[]");

                requireRefusal(server);
            }
        }
    }

    @Test
    void aNodeOfTheLastReleaseTakesOver() throws IOException {
        TrialNode node = clusterNode(TestLauncher.ofLastRelease(folder), "released");
        try (OldSide old = new OldSide(OldServer.REDIS_7, folder)) {
            OldServer.start(node);
            node.ask("CLUSTER", "ADDSLOTSRANGE", 0, Slot.COUNT - 1);
            await().until(() -> node.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
            Run.expecting(0, "follow", old.start().address().toString(), node.address().toString());

            Run run = Run.expecting(0, "take-over", node.address().toString(), "--writers-stopped");

            assertThat(run.out()).contains("The old server refuses writes");
            assertThat(node.ask("SET", "key", "value")).isEqualTo("OK");
        } finally {
            node.kill();
        }
    }

    /** The runner needs the consent of another owner of slots. */
    @Test
    @Tag("soak")
    void aRunnerTakesOverWithANodeOfTheLastRelease() throws IOException {
        TrialNode released = clusterNode(TestLauncher.ofLastRelease(Files.createDirectory(folder.resolve("last"))), "released");
        TrialNode runner = clusterNode(TestLauncher.writeTo(Files.createDirectory(folder.resolve("present"))), "runner");
        try (OldSide old = new OldSide(OldServer.REDIS_7, folder)) {
            OldServer.start(released);
            OldServer.start(runner);
            form(released, runner);
            Run.expecting(0, "follow", old.start().address().toString(), runner.address().toString());

            Run.expecting(0, "take-over", runner.address().toString());

            assertThat(released.ask("SET", "key", "value")).isEqualTo("OK");
        } finally {
            released.kill();
            runner.kill();
        }
    }

    private TrialNode clusterNode(Path launcher, String name) {
        return new TrialNode(new Program("Granary", List.of(launcher.toString())), NodePorts.next(), folder.resolve(name),
                List.of("--cluster-enabled", "yes"));
    }

    private static Runnable unchecked(Callable<?> action) {
        return () -> {
            try {
                action.call();
            } catch (Exception failure) {
                throw new IllegalStateException(failure);
            }
        };
    }

    @EachOldServer(usually = "VALKEY_9")
    void aSlotThatMovesKeyByKeyDelaysTheTakeOver(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode from = old.start("--cluster-enabled", "yes");
            TrialNode to = old.start("--cluster-enabled", "yes");
            form(from, to);
            String slot = from.ask("CLUSTER", "KEYSLOT", "{key}");
            from.ask("MSET", "{key}1", "one", "{key}2", "two");
            old.follow(from);
            to.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", from.ask("CLUSTER", "MYID"));
            from.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", to.ask("CLUSTER", "MYID"));
            from.ask("MIGRATE", Address.LOOPBACK, to.address().port(), "{key}1", 0, OldSide.TIMEOUT_MS);

            assertThat(Run.of("take-over", old.node(), "--writers-stopped").err()).contains("has not taken over", "are moving");

            from.ask("MIGRATE", Address.LOOPBACK, to.address().port(), "{key}2", 0, OldSide.TIMEOUT_MS);
            for (TrialNode each : List.of(to, from)) {
                each.ask("CLUSTER", "SETSLOT", slot, "NODE", to.ask("CLUSTER", "MYID"));
            }
            // the command refuses until the cluster has copied the slot again
            await().until(() -> Run.of("take-over", old.node(), "--writers-stopped").code() == 0);
            assertThat(old.askCluster("EXISTS", "{key}1", "{key}2")).isEqualTo("2");
        }
    }

    /** The second server gets only slot 0. */
    private static void form(TrialNode first, TrialNode second) throws IOException {
        first.addSlots(1, Slot.COUNT);
        second.ask("CLUSTER", "ADDSLOTS", 0);
        first.ask("CLUSTER", "MEET", Address.LOOPBACK, second.address().port());
        for (TrialNode each : List.of(first, second)) {
            await().until(() -> each.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
        }
    }
}
