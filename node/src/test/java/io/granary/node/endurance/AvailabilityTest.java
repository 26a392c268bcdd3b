package io.granary.node.endurance;

import static io.granary.node.endurance.ShardOfThree.NODE_TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.ShardOfThree.Voters;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.FolderCopy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Two intact nodes of three serve all acknowledged writes while the third stays dead, and no such write has only one copy. */
@Tag("system")
class AvailabilityTest {
    private static final int SERVICE_MS = 3 * NODE_TIMEOUT_MS;
    private static final int SLOW_SYNC_MS = 60;
    private static final int MINUTE_MS = 60_000;
    /** Longer than the default of {@code cluster-replica-validity-factor} allows. */
    private static final int LONG_OUTAGE_MS = (12 * NODE_TIMEOUT_MS) + 11_000;

    /** What happens to one machine, or with BLACKOUT to all that run. Each node runs again afterwards. */
    private enum Fault { FLAP, FAILOVER, RESTART, NEW_ADDRESS, CRASH, POWER_CUT, BLACKOUT, EMPTY_VOLUME, RETURNED_VOLUME }

    @TempDir
    private Path folders;
    private final AvailabilityOracle oracle = new AvailabilityOracle();
    private ShardOfThree shard;
    private SimulatedServer primary;
    private SimulatedServer replica;
    private SimulatedServer third;
    private boolean syncsAlways;

    private void form(int replicas, String... directives) throws IOException {
        form(Voters.NAMED, replicas, directives);
    }

    private void form(Voters voters, int replicas, String... directives) throws IOException {
        shard = new ShardOfThree(folders, voters, replicas, directives);
        syncsAlways = !List.of(directives).contains("everysec");
        if (syncsAlways && replicas == 2 && !List.of(directives).contains("--cluster-promise")) {
            oracle.requireTwoCopies();
        }
        primary = shard.nodes().get(0);
        replica = shard.nodes().get(1);
        third = shard.nodes().get(2);
        shard.form();
        shard.nodes().forEach(oracle::watch);
        requireSteadyService();
    }

    @AfterEach
    void stop() {
        shard.close();
        oracle.stop();
        DurableCluster.requireNoLoggedFault();
    }

    @Simulated(seeds = 3)
    void twoNamedVotersServeAfterRandomFaults() throws IOException {
        loseANodeAmidFaults(Voters.NAMED);
    }

    @Simulated(seeds = 2)
    void twoNodesServeAfterRandomFaultsWhileTheOwnersVote() throws IOException {
        loseANodeAmidFaults(Voters.OWNERS);
    }

    /** Faults overlap with the recovery from earlier ones. Then a machine dies at any moment, and a last fault hits the survivors. */
    private void loseANodeAmidFaults(Voters voters) throws IOException {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        form(voters, 2, "--appendfsync", random.nextInt(4) == 0 ? "everysec" : "always");
        for (int left = random.nextInt(3); left >= 0; left--) {
            SimulatedServer node = any(shard.nodes());
            Fault fault = any(possibleFaults());
            if (damages(fault) && !oracle.areIntactExcept(node)) {
                recover();
            }
            inject(fault, node);
            // a slow disk lets the next fault hit a sync, or a change of the set
            any(shard.nodes()).disk().syncMs(random.nextInt(SLOW_SYNC_MS));
            Pause.ms(random.nextInt(any(List.of(20, 500, 2 * NODE_TIMEOUT_MS))));
        }
        SimulatedServer dying = any(shard.nodes());
        if (!oracle.areIntactExcept(dying)) {
            // the shard may wait now, but must not serve without a write
            shard.cutOff(dying);
            oracle.servesWithin(SERVICE_MS);
            shard.heal();
            recover();
        }
        Simulation.note("fault: " + dying.port() + " dies");
        dying.kill(random.nextBoolean());
        requireService();

        Pause.ms(random.nextInt(NODE_TIMEOUT_MS));
        inject(any(possibleFaults().stream().filter(fault -> !damages(fault)).toList()), any(shard.running()));
        requireService();
    }

    /** With {@code everysec}, a blackout loses writes. Only a seed node joins again after it was forgotten. */
    private List<Fault> possibleFaults() {
        return Stream.of(Fault.values()).filter(fault -> fault != Fault.BLACKOUT || syncsAlways)
                .filter(fault -> fault != Fault.RETURNED_VOLUME || shard.voters() == Voters.NAMED).toList();
    }

    private boolean damages(Fault fault) {
        return switch (fault) {
            case FLAP, FAILOVER, RESTART -> false;
            case NEW_ADDRESS, CRASH, POWER_CUT, BLACKOUT -> !syncsAlways;
            case EMPTY_VOLUME, RETURNED_VOLUME -> true;
        };
    }

    private void recover() throws IOException {
        shard.awaitRecovery();
        requireSteadyService();
        oracle.regardAllAsIntact();
    }

    private static <T> T any(List<T> choices) {
        return choices.get(ThreadLocalRandom.current().nextInt(choices.size()));
    }

    private void inject(Fault fault, SimulatedServer node) {
        Simulation.note("fault " + fault + " at " + node.port());
        if (damages(fault)) {
            oracle.damage(node);
        }
        switch (fault) {
            case FLAP -> shard.flap(node, ThreadLocalRandom.current().nextInt(NODE_TIMEOUT_MS / 2, NODE_TIMEOUT_MS * 3 / 2));
            case FAILOVER -> Simulation.note(OneRequest.tryAsk(node.port(), "CLUSTER", "FAILOVER"));
            case RESTART -> node.terminate();
            case BLACKOUT -> AtOnce.each(cutThePower(), shard::start);
            case CRASH -> node.kill(false);
            case POWER_CUT -> {
                node.kill(true);
                Pause.ms(ThreadLocalRandom.current().nextInt(2 * NODE_TIMEOUT_MS));
            }
            case NEW_ADDRESS -> {
                node.kill(false);
                shard.move(node);
            }
            case EMPTY_VOLUME -> {
                node.kill(true);
                node.eraseDisk();
            }
            case RETURNED_VOLUME -> replaceAndRestoreVolume(node);
        }
        if (!node.isRunning()) {
            shard.start(node);
        }
    }

    private void replaceAndRestoreVolume(SimulatedServer node) {
        oracle.damage(node);
        node.kill(false);
        FolderCopy volume = node.copyFolder();
        node.eraseDisk();
        shard.start(node);
        shard.awaitRecovery();
        node.kill(false);
        volume.restore();
    }

    @Simulated
    void aFlappingPrimaryKeepsOneOfItsReplicas() throws IOException {
        form(2);
        shard.flap(primary, NODE_TIMEOUT_MS * 3 / 4);
        Pause.ms(NODE_TIMEOUT_MS / 2);
        primary.kill(true);
        requireService();
    }

    @Simulated
    void aRepairedReplicaWaitsForAReplacementThatItHasNeverHeard() throws IOException {
        form(1);
        primary.kill(false);
        FolderCopy older = primary.copyFolder();
        shard.start(primary);
        shard.awaitRecovery();
        if (!primary.view().isMine(0)) {
            assertThat(OneRequest.tryAsk(primary.port(), "CLUSTER", "FAILOVER")).isEqualTo("OK");
        }
        requireSteadyService();
        replica.terminate();
        SimulatedServer replacement = shard.addMachine(false);
        shard.start(replacement);
        oracle.watch(replacement);
        await().atMost(Duration.ofMillis(MINUTE_MS)).until(() -> ShardOfThree.isInSync(replacement));
        requireSteadyService();

        shard.cutOff(replacement);
        primary.kill(false);
        older.restore();
        shard.startAll();
        assertThat(oracle.servesWithin(3 * SERVICE_MS)).as("serves without the only copy").isFalse();
        shard.heal();
        assertThat(oracle.servesWithin(MINUTE_MS)).as("serves").isTrue();
    }

    @Simulated
    void aLateMajorityElectsTheReplicaWithAllWrites() throws IOException {
        form(2);
        loseTheMajorityForLong();
        requireService();
    }

    @Simulated
    void aValidityFactorOfTheOperatorForbidsALateElection() throws IOException {
        form(2, "--cluster-replica-validity-factor", "10");
        loseTheMajorityForLong();
        requireOutageUntilAllRun();
    }

    @Simulated
    void aValidityFactorFromConfigSetCountsAtOnceOnAllNodes() throws IOException {
        form(2, "--cluster-shared", "settings");
        assertThat(OneRequest.tryAsk(primary.port(), "CONFIG", "SET", "cluster-replica-validity-factor", "10")).isEqualTo("OK");
        loseTheMajorityForLong();
        requireOutageUntilAllRun();
    }

    private void loseTheMajorityForLong() throws IOException {
        third.terminate();
        requireSteadyService();
        primary.kill(true);
        Pause.ms(LONG_OUTAGE_MS);
        shard.start(third);
    }

    @Simulated
    void withoutAWriteQuorumTwoReplicasElectAPrimaryAfterAPowerCut() throws IOException {
        form(2, "--cluster-promise", "off");
        cutThePowerAndLose(primary);
        oracle.forgiveLatestWrite();
        assertThat(oracle.servesWithin(MINUTE_MS / 3)).as("serves while the primary may still boot").isFalse();
        assertThat(oracle.servesWithin(MINUTE_MS / 3)).as("serves").isTrue();
    }

    @Simulated
    void withoutAWriteQuorumAReplicaThatHasSeenItselfFallBehindIsNotElected() throws IOException {
        form(1, "--cluster-promise", "off");
        assertThat(OneRequest.tryAsk(replica.port(), "CONFIG", "SET", "masteruser", "unknown", "masterauth", "wrong")).isEqualTo("OK");
        assertThat(OneRequest.tryAsk(primary.port(), "CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
        Pause.ms(LONG_OUTAGE_MS);
        primary.kill(true);
        Pause.ms(MINUTE_MS / 2);
        requireOutageUntilAllRun();
    }

    /**
     * Returns the nodes that were running. The other owners shut down gracefully: they have no replicas and so no record, and would wait
     * for any dead node after a crash.
     */
    private List<SimulatedServer> cutThePower() {
        List<SimulatedServer> running = shard.cluster().stream().filter(SimulatedServer::isRunning).toList();
        AtOnce.each(running, node -> {
            if (shard.nodes().contains(node)) {
                node.kill(true);
            } else {
                node.terminate();
            }
        });
        return running;
    }

    private void cutThePowerAndLose(SimulatedServer dead) {
        AtOnce.each(cutThePower().stream().filter(node -> node != dead).toList(), shard::start);
    }

    @Simulated
    void aPrimaryGetsANewAddressBesideADeadReplica() throws IOException {
        form(2);
        third.kill(true);
        requireSteadyService();
        inject(Fault.NEW_ADDRESS, primary);
        requireService();
    }

    @Simulated
    void aReplicaLosesItsVolumeWhileAllNodesAreDown() throws IOException {
        form(2);
        shard.nodes().forEach(node -> node.kill(true));
        oracle.damage(third);
        third.eraseDisk();
        shard.startAll();
        shard.awaitRecovery();
        requireService();
    }

    @Simulated
    void aReplicaWhoseVolumeReturnsVotesAgain() throws IOException {
        form(2);
        inject(Fault.RETURNED_VOLUME, third);
        shard.awaitRecovery();
        primary.kill(true);
        requireService();
    }

    @Simulated
    void aFormerPrimaryWhoseVolumeReturnsJoinsNodesThatStartLater() throws IOException {
        form(2);
        replaceAndRestoreVolume(primary);
        shard.running().forEach(node -> node.kill(true));
        shard.start(primary);
        Pause.ms(SERVICE_MS);
        shard.startAll();
        shard.awaitRecovery();
        requireService();
    }

    @Simulated
    void thePrimaryDiesWhileAnInSyncReplicaRestarts() throws IOException {
        form(2);
        primary.kill(true);
        third.kill(true);
        shard.start(third);
        requireService();
    }

    @Simulated
    void anInSyncReplicaDiesWhileThePrimaryRestarts() throws IOException {
        form(2);
        third.kill(true);
        primary.kill(true);
        shard.start(primary);
        requireService();
    }

    @Simulated
    void bothSurvivorsRestart() throws IOException {
        form(2);
        third.kill(true);
        requireSteadyService();
        cutThePowerAndLose(third);
        requireService();
    }

    @Simulated
    void aNewPrimaryDiesBeforeItsReplicasHaveConnected() throws IOException {
        form(2);
        replica.host().dropHandshakes(true);
        assertThat(OneRequest.tryAsk(replica.port(), "CLUSTER", "FAILOVER")).isEqualTo("OK");
        await().until(() -> !primary.view().isMine(0));
        replica.kill(true);
        replica.host().dropHandshakes(false);
        requireService();
    }

    @Simulated
    void thePrimaryStaysDeadAfterAPowerCut() throws IOException {
        form(2);
        cutThePowerAndLose(primary);
        requireService();
    }

    @Simulated
    void aVotingOwnerStaysDeadAfterAPowerCut() throws IOException {
        form(Voters.OWNERS, 2);
        cutThePowerAndLose(primary);
        requireService();
    }

    @Simulated
    void thePrimaryDiesWhileAnInSyncReplicaLoadsAFullSync() throws IOException {
        beginLoadingAFullSync();
        primary.kill(true);
        requireService();
    }

    @Simulated
    void thePowerFailsWhileAnInSyncReplicaLoadsAFullSync() throws IOException {
        beginLoadingAFullSync();
        cutThePowerAndLose(primary);
        requireService();
    }

    private void beginLoadingAFullSync() throws IOException {
        form(2, LoadingReplicaTest.throughAFile("--key-load-delay", "300000", "--repl-backlog-size", "16kb"));
        shard.cutOff(third);
        third.host().resetConnectionsWith(primary.host());
        assertThat(OneRequest.tryAsk(primary.port(), "SET", "large", "x".repeat(200_000))).isEqualTo("OK");
        Pause.ms(NODE_TIMEOUT_MS / 10);
        int seen = Simulation.lines().size();
        shard.heal();
        await().until(() -> Simulation.lines().stream().skip(seen).anyMatch(line -> line.text().contains("Loading DB in memory")));
        Pause.ms(NODE_TIMEOUT_MS / 10);
    }

    @Simulated
    void withEverysecACrashedReplicaDoesNotVouchForALaggingOne() throws IOException {
        form(2, "--appendfsync", "everysec");
        shard.cutOff(replica);
        requireService();
        primary.kill(false);
        inject(Fault.POWER_CUT, third);
        // a graceful restart must not hide the power cut
        inject(Fault.RESTART, third);
        shard.heal();
        requireOutageUntilAllRun();
    }

    @Simulated
    void besideAWitnessARestartedNodeServesWithoutTheOtherInSyncNode() throws IOException {
        form(1);
        cutThePowerAndLose(primary);
        requireService();
    }

    private void requireService() throws IOException {
        assertThat(oracle.servesWithin(shard.stalledMs() + SERVICE_MS)).as("serves within three node timeouts").isTrue();
    }

    /** Also leaves the primary the time to exclude a dead replica. */
    private void requireSteadyService() throws IOException {
        requireService();
        Pause.ms(NODE_TIMEOUT_MS);
        requireService();
    }

    private void requireOutageUntilAllRun() throws IOException {
        assertThat(oracle.servesWithin(2 * SERVICE_MS)).as("serves without the dead node").isFalse();
        shard.startAll();
        assertThat(oracle.servesWithin(MINUTE_MS)).as("serves with all nodes").isTrue();
    }
}
