package io.granary.node.endurance;

import static io.granary.node.problem.Effect.AT_RISK;
import static io.granary.node.problem.Effect.NONE;
import static io.granary.node.problem.Effect.NO_SERVICE;
import static io.granary.node.problem.Effect.NO_WRITES;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Problems;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A node of a cluster says what is wrong with it, its clients suffer just that, and the problem ends with its cause. */
@Tag("system")
class ClusterProblemsTest {

    private static final int NODE_TIMEOUT_MS = 3000;
    private static final String FIRST_SLOTS = "0-5460";

    private DurableCluster cluster;
    private JvmNode primary;
    private JvmNode replica;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS, "--cluster-shared", "");
        primary = cluster.p1;
        replica = cluster.newReplica("R1", primary);
        cluster.awaitCountedReplicas();
        awaitNoProblem();
        assertThat(write()).isEqualTo("OK");
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    /** The primary then excludes no replica. */
    private void requireTwoCopies() {
        assertThat(primary.accepts("CONFIG", "SET", "min-replicas-to-write", "1", "min-replicas-max-lag", "600")).isTrue();
    }

    @Simulated
    void aSilentReplicaIsNamedBeforeAnyWriteHasFailed() {
        requireTwoCopies();
        cluster.isolate(replica);
        long cutMs = System.currentTimeMillis();
        Reported quorum = Reported.await(() -> Reported.by(primary.port()), ProblemCode.NO_QUORUM, NO_WRITES);
        assertThat(quorum.nodes()).containsExactly(address(replica));
        assertThat(quorum.slots()).isEqualTo(FIRST_SLOTS);
        assertThat(quorum.sinceMs()).isBetween(cutMs, System.currentTimeMillis() - Problems.MOMENT_MS / 2);

        assertThat(write()).startsWith("UNCONFIRMED");
        // the unconfirmed write stops only the linearizable reads of its slot
        assertThat(awaitProblem(primary, ProblemCode.NO_QUORUM, NO_WRITES).sinceMs()).isEqualTo(quorum.sinceMs());
        assertThat(primary.ask("GET", "{b}")).matches("(NOREPLICAS|TRYAGAIN) .*");
        assertThat(awaitProblem(cluster.p2, ProblemCode.NODE_UNREACHABLE, AT_RISK).nodes()).containsExactly(address(replica));

        cluster.heal(replica);
        awaitNoProblem();
    }

    @Simulated
    void aFullDiskStopsAllReadsAfterAChangeOfAllSlots() {
        primary.disk().full(true);
        assertThat(primary.accepts("FLUSHALL")).isFalse();
        assertThat(primary.ask("GET", "{b}")).startsWith("TRYAGAIN");
        assertThat(Reported.await(() -> Reported.by(primary.port()), ProblemCode.AOF_FAILED, NO_SERVICE).slots()).isEqualTo(FIRST_SLOTS);
        primary.disk().full(false);
        cluster.await("the primary accepts writes", () -> write().equals("OK"));
        assertThat(Reported.by(primary.port())).extracting(Reported::code).doesNotContain("aof-failed");
    }

    @Simulated
    void aFullDiskIsAProblemOfItsNodeAndOfThePrimaryThatWaitsForIt() {
        requireTwoCopies();
        replica.disk().full(true);
        assertThat(write()).startsWith("UNCONFIRMED");
        assertThat(awaitProblem(primary, ProblemCode.NO_QUORUM, NO_WRITES).nodes()).containsExactly(address(replica));
        awaitProblem(replica, ProblemCode.AOF_FAILED, AT_RISK);
        replica.disk().full(false);
        awaitNoProblem();

        primary.disk().full(true);
        assertThat(write()).startsWith("UNCONFIRMED");
        awaitProblem(primary, ProblemCode.AOF_FAILED, NO_WRITES);
        assertThat(primary.ask("CLUSTER", "SAVECONFIG")).startsWith("ERR");
        awaitProblem(primary, ProblemCode.NODES_FILE_FAILED, AT_RISK);
        primary.disk().full(false);
        awaitNoProblem();
    }

    @Simulated
    void aFailedSaveOrRewriteIsAProblemUntilItSucceeds() {
        for (ProblemCode code : List.of(ProblemCode.SAVE_FAILED, ProblemCode.REWRITE_FAILED)) {
            String command = code == ProblemCode.SAVE_FAILED ? "BGSAVE" : "BGREWRITEAOF";
            replica.disk().full(true);
            replica.ask(command);
            awaitProblem(replica, code, AT_RISK);
            replica.disk().full(false);
            assertThat(replica.ask(command)).startsWith("Background");
            awaitNoProblem();
        }
    }

    @Simulated
    void aDiskThatHangsDelaysWritesButNotTheList() {
        assertThat(primary.accepts("CONFIG", "SET", "appendfsync", "everysec")).isTrue();
        cluster.await("the nodes file knows the setting", () -> primary.ask("INFO", "replication").contains("in_sync_durable:0"));
        primary.disk().syncMs(10_000);
        assertThat(write()).isEqualTo("OK");
        awaitProblem(primary, ProblemCode.DISK_STALLED, NO_WRITES);
        primary.disk().syncMs(0);
        awaitNoProblem();
    }

    @Simulated
    void aLostShardStopsAllSlotsUnlessCoverageMayBePartial() {
        cluster.p2.kill(false);
        Reported failed = awaitProblem(primary, ProblemCode.SHARD_FAILED, NO_SERVICE);
        assertThat(failed.nodes()).containsExactly(address(cluster.p2));
        assertThat(failed.slots()).isEqualTo("0-10921");
        assertThat(write()).startsWith("CLUSTERDOWN");

        assertThat(primary.accepts("CONFIG", "SET", "cluster-require-full-coverage", "no")).isTrue();
        cluster.await("the other shards serve", () -> write().equals("OK"));
        assertThat(awaitProblem(primary, ProblemCode.SHARD_FAILED, NO_SERVICE).slots()).isEqualTo("5461-10921");
        cluster.p2.start();
        awaitNoProblem();
    }

    @Simulated
    void aPrimaryWithoutAMajorityNamesTheMissingPrimaries() {
        DurableCluster.fail(List.of(cluster.p2, cluster.p3), true);
        Reported alone = awaitProblem(primary, ProblemCode.NO_MAJORITY, NO_SERVICE);
        assertThat(alone.cause()).isEqualTo("serves no client, because it reaches only 1 of 3 primaries");
        assertThat(alone.nodes()).containsExactlyInAnyOrder(address(cluster.p2), address(cluster.p3));
        assertThat(write()).startsWith("CLUSTERDOWN");
        cluster.startAllBut(List.of());
        awaitNoProblem();
    }

    @Simulated
    void aShardThatReturnsInPartSaysForWhichNodeItWaits() {
        DurableCluster.failUnsynced(List.of(primary, replica));
        replica.start();
        Reported election = awaitProblem(replica, ProblemCode.NO_ELECTION, AT_RISK);
        assertThat(election.nodes()).containsExactly(address(primary));
        assertThat(election.cause()).contains("I was not in sync with my master");
        awaitProblem(replica, ProblemCode.REPLICA_LINK, AT_RISK);

        replica.kill(true);
        primary.start();
        assertThat(awaitProblem(primary, ProblemCode.AWAITS_REPLICA, NO_SERVICE).nodes()).containsExactly(address(replica));
        replica.start();
        awaitNoProblem();
    }

    @Simulated
    void aPasswordThatTheNodesDoNotUseIsNoticedWhileTheirLinksAreOpen() {
        try (Connection toPrimary = Connection.raw(primary.port()); Connection toReplica = Connection.raw(replica.port())) {
            assertThat(toReplica.cli("PING")).isEqualTo("PONG");
            assertThat(toPrimary.cli("CONFIG", "SET", "requirepass", "new")).isEqualTo("OK");
            assertThat(toReplica.cli("CONFIG", "SET", "requirepass", "new")).isEqualTo("OK");
            Reported login = Reported.await(() -> Reported.by(toReplica), ProblemCode.NODE_LOGIN, AT_RISK);
            assertThat(login.cause()).startsWith("cannot log in to " + address(primary) + " (NOAUTH");
            assertThat(toReplica.cli("INFO", "replication")).contains("master_link_status:up");

            assertThat(toReplica.cli("CONFIG", "SET", "masterauth", "new")).isEqualTo("OK");
            cluster.await("the login works", () -> Reported.by(toReplica).stream().noneMatch(each -> each.code().equals("node-login")));
        }
    }

    /** Nothing has changed on the replica, so it has no other reason to try its login. */
    @Simulated
    void aReplicaWhoseLinkIsRefusedNamesTheLoginAtOnce() {
        try (Connection toPrimary = Connection.raw(primary.port())) {
            assertThat(toPrimary.cli("CONFIG", "SET", "requirepass", "new")).isEqualTo("OK");
            long cutMs = System.currentTimeMillis();
            assertThat(toPrimary.cli("CLIENT", "KILL", "TYPE", "replica")).isEqualTo("(integer) 1");
            assertThat(awaitProblem(replica, ProblemCode.NODE_LOGIN, AT_RISK).sinceMs()).isLessThan(cutMs + 5 * Problems.PERIOD_MS);
        }
    }

    @Simulated
    void aPrimaryKnowsOfAReplicaWithLessMemory() {
        assertThat(primary.accepts("CONFIG", "SET", "maxmemory", "100mb")).isTrue();
        assertThat(replica.accepts("CONFIG", "SET", "maxmemory", "1mb")).isTrue();
        assertThat(awaitProblem(primary, ProblemCode.REPLICA_SMALL, NONE).nodes()).containsExactly(address(replica));
        assertThat(primary.ask("SETRANGE", "{b}", "2000000", "x")).isEqualTo("2000001");
        awaitProblem(primary, ProblemCode.REPLICA_SMALL, AT_RISK);
        assertThat(replica.accepts("CONFIG", "SET", "maxmemory", "0")).isTrue();
        awaitNoProblem();
    }

    @Simulated
    void aMoveIsAProblemOnlyWhileItDoesNotEnd() {
        String slot = Integer.toString(DurableCluster.SLOT);
        assertThat(primary.accepts("CLUSTER", "SETSLOT", slot, "MIGRATING", cluster.p2.id().hex())).isTrue();
        assertThat(awaitProblem(primary, ProblemCode.SLOT_OPEN, AT_RISK).slots()).isEqualTo(slot);
        assertThat(primary.accepts("CLUSTER", "SETSLOT", slot, "STABLE")).isTrue();
        awaitNoProblem();

        cluster.p2.disk().syncMs(200);
        assertThat(cluster.beginsMoveTo(cluster.p2)).isTrue();
        cluster.await("the source has granted the slot", () -> !primary.view().handOvers().grants().isEmpty());
        cluster.isolate(cluster.p2);
        assertThat(awaitProblem(primary, ProblemCode.HAND_OVER_OPEN, NO_SERVICE).slots()).isEqualTo(slot);
        cluster.heal(cluster.p2);
        awaitNoProblem();
    }

    @Simulated
    void slotsWithoutAnOwnerStopAllSlots() {
        assertThat(primary.accepts("CLUSTER", "DELSLOTSRANGE", "100", "199")).isTrue();
        Reported unowned = awaitProblem(primary, ProblemCode.SLOTS_UNOWNED, NO_SERVICE);
        assertThat(unowned.cause()).isEqualTo("knows no owner of 100 slots");
        assertThat(unowned.slots()).isEqualTo(FIRST_SLOTS);
        assertThat(write()).startsWith("CLUSTERDOWN");
        assertThat(primary.accepts("CLUSTER", "ADDSLOTSRANGE", "100", "199")).isTrue();
        awaitNoProblem();
    }

    /** The primary would miss the other nodes only after its long timeout. */
    @Simulated
    void aPrimaryWithoutALeaseSaysSoBeforeItMissesTheOthers() {
        assertThat(primary.accepts("CONFIG", "SET", "cluster-node-timeout", "60000")).isTrue();
        DurableCluster.fail(List.of(cluster.p2, cluster.p3), true);
        assertThat(awaitProblem(primary, ProblemCode.NO_LEASE, NO_SERVICE).slots()).isEqualTo(FIRST_SLOTS);
        cluster.startAllBut(List.of());
        awaitNoProblem();
    }

    @Simulated
    void aPrimaryThatReturnsFromAPartitionDoubtsItsSlots() {
        cluster.isolate(cluster.p2);
        awaitProblem(cluster.p2, ProblemCode.NO_MAJORITY, NO_SERVICE);
        cluster.heal(cluster.p2);
        assertThat(awaitProblem(cluster.p2, ProblemCode.UNCONFIRMED_SLOTS, NO_SERVICE).slots()).isEqualTo("5461-10921");
        awaitNoProblem();
    }

    @Simulated
    void aFailoverDelaysWritesWhileTheReplicaLags() {
        assertThat(primary.accepts("CLUSTER", "PROMISE", "OFF")).isTrue();
        primary.host().cutTowards(replica.host());
        assertThat(write()).isEqualTo("OK");
        assertThat(replica.accepts("CLUSTER", "FAILOVER")).isTrue();
        awaitProblem(primary, ProblemCode.FAILOVER_WAITS, NO_WRITES);
        primary.host().healTowards(replica.host());
        awaitNoProblem();
    }

    /** The node has got the port after its start. */
    @Simulated
    void theStandalonePortIsNotServedWhileItsSlotMovesKeyByKey() {
        assertThat(primary.accepts("CONFIG", "SET", "standalone-port", Integer.toString(NodePorts.next()))).isTrue();
        assertThat(primary.accepts("CLUSTER", "SETSLOT", "0", "MIGRATING", cluster.p2.id().hex())).isTrue();
        awaitProblem(primary, ProblemCode.STANDALONE_UNSERVED, NO_SERVICE);
        assertThat(primary.accepts("CLUSTER", "SETSLOT", "0", "STABLE")).isTrue();
        awaitNoProblem();
    }

    @Simulated
    void aSharedSettingThatCannotBeSavedIsAProblem() {
        cluster.nodes().forEach(node -> assertThat(node.accepts("CONFIG", "SET", "cluster-shared", "users settings")).isTrue());
        awaitNoProblem();
        cluster.p2.disk().full(true);
        assertThat(primary.accepts("CONFIG", "SET", "timeout", "1000")).isTrue();
        awaitProblem(cluster.p2, ProblemCode.SHARED_STATE_UNSAVED, AT_RISK);
        cluster.p2.disk().full(false);
        awaitNoProblem();
    }

    @Simulated
    void aChangeOfTheVotersNamesTheNodeThatItWaitsFor() {
        Thread.startVirtualThread(() -> primary.setsVoters(List.of(primary, cluster.p2, cluster.p3)));
        Simulation.awaitLogged("The voters change to", 0);
        cluster.isolate(replica);
        Pause.ms(10_000);
        assertThat(awaitProblem(primary, ProblemCode.VOTERS_CHANGING, AT_RISK).nodes()).containsExactly(address(replica));
        cluster.heal(replica);
        awaitNoProblem();
    }

    private String write() {
        return primary.ask("SET", "{b}", "value");
    }

    private static Reported awaitProblem(JvmNode node, ProblemCode code, Effect effect) {
        return Reported.await(() -> Reported.by(node.port()), code, effect);
    }

    private void awaitNoProblem() {
        Awaitility.await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> cluster.nodes().forEach(node -> assertThat(Reported.by(node.port())).as("%s", node).isEmpty()));
    }

    private static String address(JvmNode node) {
        return "127.0.0.1:" + node.port();
    }
}
