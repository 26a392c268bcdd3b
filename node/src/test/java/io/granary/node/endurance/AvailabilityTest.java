package io.granary.node.endurance;

import static io.granary.node.endurance.SeededShard.NODE_TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.FolderCopy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two of three nodes serve all acknowledged writes while the third stays dead. The tests named {@code knownFailure} are the exceptions.
 * They exist because only running processes know the in-sync set. Each requires the outage, so a fix has to shorten this list.
 */
@Tag("system")
class AvailabilityTest {
    private static final int SERVICE_MS = 3 * NODE_TIMEOUT_MS;
    private static final int MINUTE_MS = 60_000;
    /** Longer than the default of {@code cluster-replica-validity-factor} allows. */
    private static final int LONG_OUTAGE_MS = (12 * NODE_TIMEOUT_MS) + 11_000;

    /** What happens to one machine. Its node runs again afterwards. */
    private enum Fault { FLAP, CRASH, POWER_CUT, NEW_ADDRESS, EMPTY_VOLUME, RETURNED_VOLUME }

    @TempDir
    private Path folders;
    private final AvailabilityOracle oracle = new AvailabilityOracle();
    private SeededShard shard;
    private SimulatedServer primary;
    private SimulatedServer replica;
    private SimulatedServer third;

    private void form(int replicas, String... directives) throws IOException {
        shard = new SeededShard(folders, replicas, directives);
        primary = shard.nodes().get(0);
        replica = shard.nodes().get(1);
        third = shard.nodes().get(2);
        shard.startAll();
        shard.awaitRecovery();
        shard.nodes().forEach(oracle::watch);
        requireSteadyService();
    }

    @AfterEach
    void stop() {
        oracle.stop();
        shard.close();
        DurableCluster.requireNoLoggedFault();
    }

    /** The shard recovers from one fault. A machine dies at any moment after a second fault, and a third one hits a survivor. */
    @Simulated(seeds = 4)
    void twoNodesServeAfterRandomFaults() throws IOException {
        form(2);
        inject(any(List.of(Fault.values())), any(shard.nodes()));
        shard.awaitRecovery();
        requireSteadyService();

        SimulatedServer dying = any(shard.nodes());
        inject(any(List.of(Fault.values())), dying);
        Pause.ms(ThreadLocalRandom.current().nextInt(NODE_TIMEOUT_MS));
        dying.kill(true);
        requireSteadyService();

        inject(any(List.of(Fault.FLAP, Fault.CRASH, Fault.POWER_CUT, Fault.NEW_ADDRESS)), any(shard.running()));
        requireService();
    }

    private static <T> T any(List<T> choices) {
        return choices.get(ThreadLocalRandom.current().nextInt(choices.size()));
    }

    private void inject(Fault fault, SimulatedServer node) {
        Simulation.note("fault " + fault + " at " + node.port());
        switch (fault) {
            case FLAP -> shard.flap(node, ThreadLocalRandom.current().nextInt(NODE_TIMEOUT_MS / 2, NODE_TIMEOUT_MS * 3 / 2));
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
            assertThat(PlayCluster.ask(primary.port(), "CLUSTER", "FAILOVER")).isEqualTo("OK");
        }
        requireSteadyService();
        replica.terminate();
        SimulatedServer replacement = shard.addMachine(false);
        shard.start(replacement);
        oracle.watch(replacement);
        await().atMost(Duration.ofMillis(MINUTE_MS)).until(() -> SeededShard.isInSync(replacement));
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
        assertThat(PlayCluster.ask(primary.port(), "CONFIG", "SET", "cluster-replica-validity-factor", "10")).isEqualTo("OK");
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
        assertThat(PlayCluster.ask(replica.port(), "CONFIG", "SET", "masteruser", "unknown", "masterauth", "wrong")).isEqualTo("OK");
        assertThat(PlayCluster.ask(primary.port(), "CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
        Pause.ms(LONG_OUTAGE_MS);
        primary.kill(true);
        Pause.ms(MINUTE_MS / 2);
        requireOutageUntilAllRun();
    }

    private void cutThePowerAndLose(SimulatedServer dead) {
        shard.nodes().forEach(node -> node.kill(true));
        shard.nodes().stream().filter(node -> node != dead).forEach(shard::start);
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
    void knownFailureThePrimaryDiesWhileAnInSyncReplicaRestarts() throws IOException {
        form(2);
        primary.kill(true);
        third.kill(true);
        shard.start(third);
        requireOutageUntilAllRun();
    }

    @Simulated
    void knownFailureAnInSyncReplicaDiesWhileThePrimaryRestarts() throws IOException {
        form(2);
        third.kill(true);
        primary.kill(true);
        shard.start(primary);
        requireOutageUntilAllRun();
    }

    @Simulated
    void knownFailureBothSurvivorsRestart() throws IOException {
        form(2);
        third.kill(true);
        requireSteadyService();
        cutThePowerAndLose(third);
        requireOutageUntilAllRun();
    }

    @Simulated
    void knownFailureANewPrimaryDiesBeforeItsReplicasHaveConnected() throws IOException {
        form(2);
        replica.host().dropHandshakes(true);
        assertThat(PlayCluster.ask(replica.port(), "CLUSTER", "FAILOVER")).isEqualTo("OK");
        await().until(() -> !primary.view().isMine(0));
        replica.kill(true);
        replica.host().dropHandshakes(false);
        requireOutageUntilAllRun();
    }

    private void requireService() throws IOException {
        assertThat(oracle.servesWithin(SERVICE_MS)).as("serves within three node timeouts").isTrue();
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
