package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.slots.tier.EachOldServer;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.granary.StoryPromise;
import io.granary.tools.trial.SimulatedMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Applications move from a server to a cluster while they write. A take-over from Redis 6 needs stopped writers. */
@Tag("system")
@Tag(StoryPromise.TAG)
class FollowTest {

    private static final int WAIT_MS_MAX = 1000;
    private static final long PACE_NANOS = 5_000_000;
    private static final int HOME_OF_LINK = 0;
    /** How long a manual failover is valid. */
    private static final int FAILOVER_SECONDS = 5;
    private static final int ROUNDS = 5;
    /** Nodes of Granary without a cluster, because the simulator runs no other program. */
    private static final OldProgram SIMULATED =
            (folder, directives) -> OldServer.start(SimulatedMachine.GRANARY, OldServer.ALLOWING_DEBUG, folder, directives);

    private final long seed = Simulation.isRunning() ? Simulation.seed() : Long.getLong("granary.seed", 1);

    @TempDir
    private Path folder;

    private Move move(OldProgram program, int standaloneServer, boolean replicas, int keys, long paceNanos, String... directives)
            throws IOException {
        System.out.println("seed " + seed);
        Move move = new Move(program, folder, standaloneServer, replicas, directives);
        move.fill(keys);
        move.startWriters(seed, paceNanos);
        return move;
    }

    @EachOldServer
    @Tag("soak")
    void tenDatabasesMoveIntoAStandaloneServerWithoutALostWrite(OldServer program) throws IOException {
        try (Move move = move(program, 1, false, 5000, PACE_NANOS)) {
            move.follow();
            move.applications().awaitWrites(200);
            move.takeOver(WAIT_MS_MAX);
        }
    }

    @EachOldServer
    @Tag("seeded")
    @Tag("soak")
    void noWriteIsLostOrDoneTwiceWhileBothSidesFail(OldServer program) throws IOException {
        try (Move move = move(program, 0, true, 5000, 4 * PACE_NANOS)) {
            move.follow();
            failInTurn(move);
            move.failOverOldServer();
            move.applications().awaitWrites(100);
            move.awaitChanges();
            move.takeOver(WAIT_MS_MAX);
        }
    }

    @EachOldServer(except = "REDIS_6")
    @Tag("soak")
    @Tag("seeded")
    void aKilledCommandDoesNotEndTheTakeOver(OldServer program) throws IOException {
        try (Move move = move(program, 0, false, 1000, PACE_NANOS)) {
            move.follow();
            move.applications().awaitWrites(20);
            move.takeOverAndKill(new Random(seed).nextInt(100));
            move.awaitDisconnection();
            move.requireMoved();
        }
    }

    @Simulated
    void ofTwoTakeOversAtOnceTheSecondChangesNothing() throws Exception {
        try (Move move = move(SIMULATED, 0, false, 1000, PACE_NANOS);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            move.follow();
            move.applications().awaitWrites(20);
            Future<Boolean> one = threads.submit(move::asksToTakeOver);
            Future<Boolean> other = threads.submit(move::asksToTakeOver);

            assertThat(List.of(one.get(), other.get())).containsExactlyInAnyOrder(true, false);
            assertThat(move.oldServerRefusesWrites()).isTrue();
            move.requireMoved();
        }
    }

    @Simulated
    @Tag("soak")
    void aTakeOverIsCompletedOrUndoneIfTheNodeThatLeadsItFails() throws IOException {
        try (Move move = move(SIMULATED, 0, true, 1000, 4 * PACE_NANOS)) {
            move.follow();
            move.applications().awaitWrites(20);
            move.takeOverAndKill(new Random(seed).nextInt(300));
            move.target().cluster().failOver(HOME_OF_LINK);
            if (!move.awaitOneSide()) {
                move.awaitChanges();
                move.takeOver(Double.MAX_VALUE);
            } else {
                move.requireMoved();
            }
        }
    }

    /** Its lease is still valid for a moment. Its replica lacks the decision, and the results of some commands over several slots. */
    @Simulated
    void aLeaderThatIsCutOffInTheLastStepDoesNotTakeOverAlone() throws IOException {
        try (Move move = move(SIMULATED, 0, true, 1000, 4 * PACE_NANOS)) {
            JvmCluster cluster = move.target().cluster();
            JvmNode leader = cluster.owner(HOME_OF_LINK);
            JvmNode replica = cluster.replicaOf(leader);
            move.follow();
            cluster.cut(leader, replica);
            move.applications().awaitWrites(20);
            move.applications().hold();
            move.awaitChanges();
            CompletableFuture<Boolean> cutOff = new CompletableFuture<>();
            move.line().before("-NOREPLICAS", () -> {
                cluster.isolate(leader);
                cutOff.complete(true);
            });

            move.takeOverAndKill(0);
            await().atMost(Move.PATIENCE).until(cutOff::isDone);
            // a node that has just become a primary refuses the command
            await().atMost(Move.PATIENCE).ignoreExceptionsInstanceOf(ErrorReply.class).until(() -> {
                if (!replica.view().myself().isPrimary()) {
                    MoveTarget.ask(replica, "CLUSTER", "FAILOVER", "FORCE");
                }
                return Deadline.inSeconds(FAILOVER_SECONDS).await(() -> replica.view().myself().isPrimary());
            });
            await().atMost(Move.PATIENCE).until(() -> !move.oldServerRefusesWrites());

            assertThat(MoveTarget.ask(leader, "CLUSTER", "FOLLOW", "STATUS", "HERE")).doesNotContain("\"ended\"");
            cluster.heal();
            cluster.embedded().awaitOk();
            move.applications().release();
            move.applications().awaitWrites(20);
            move.awaitChanges();
            move.takeOver(Double.MAX_VALUE);
        }
    }

    /**
     * The leader waits for its replica, which leaves it to take its place. The server sends no pings and deletes no keys, because the
     * leader would wait for these changes before it decides.
     */
    @Simulated
    @Tag("soak")
    void aNodeWhoseDecisionWasLostCanLeadTheNextTakeOver() throws IOException {
        try (Move move = move(SIMULATED, 0, true, 1000, 4 * PACE_NANOS, "--repl-ping-replica-period", "3600")) {
            JvmCluster cluster = move.target().cluster();
            JvmNode leader = cluster.owner(HOME_OF_LINK);
            JvmNode replica = cluster.replicaOf(leader);
            move.follow();
            move.applications().hold();
            move.stopExpiry();
            move.awaitChanges();

            cluster.cut(leader, replica);
            move.takeOverAndKill(0);
            await().atMost(Move.PATIENCE).ignoreExceptionsInstanceOf(IOException.class).until(move::oldServerRefusesWrites);
            MoveTarget.ask(replica, "CLUSTER", "FAILOVER", "FORCE");
            // the lease ends, and the replica leaves, during the same wait of the leader
            await().pollInterval(Duration.ofMillis(1)).until(() -> MoveTarget.ask(leader, "INFO", "lease").contains("write_lease_held:0"));
            MoveTarget.ask(leader, "CLIENT", "KILL", "TYPE", "replica");
            awaitPromotion(replica, leader);
            cluster.heal();
            assertThat(move.awaitOneSide()).as("the cluster has taken over").isFalse();

            cluster.embedded().awaitOk();
            leader.order("CLUSTER", "FAILOVER");
            awaitPromotion(leader, replica);
            move.applications().release();
            move.applications().awaitWrites(20);
            move.awaitChanges();
            move.takeOver(Double.MAX_VALUE);
        }
    }

    /** The system property {@code granary.keys} can name another number of keys. */
    @EachOldServer
    @Tag("soak")
    @Tag("scale")
    void aMillionKeysMoveWhileBothSidesFail(OldServer program) throws IOException {
        try (Move move = move(program, 0, true, Integer.getInteger("granary.keys", 1_000_000), PACE_NANOS)) {
            move.follow();
            for (int round = 0; round < ROUNDS; round++) {
                failInTurn(move);
            }
            move.failOverOldServer();
            move.applications().awaitWrites(100);
            move.awaitChanges();
            move.takeOver(WAIT_MS_MAX);
        }
    }

    /** The line is cut, slots move, and a primary of the cluster fails. */
    private static void failInTurn(Move move) throws IOException {
        move.line().cut();
        move.applications().awaitWrites(100);
        move.line().heal();
        move.applications().awaitWrites(10);
        move.target().moveSlots(1000);
        move.awaitChanges();
        move.target().cluster().failOver(HOME_OF_LINK);
        move.awaitChanges();
    }

    private static void awaitPromotion(JvmNode replica, JvmNode primary) {
        await().atMost(Move.PATIENCE).until(() -> replica.view().myself().isPrimary() && !primary.view().myself().isPrimary());
    }
}
