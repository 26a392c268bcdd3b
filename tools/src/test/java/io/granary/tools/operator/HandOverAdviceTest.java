package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import io.granary.tools.granary.Run;
import io.granary.tools.operator.Fault.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** A hand-over of slots waits for dead nodes. The advice of {@code status} ends the wait, and the moved slots keep their keys. */
@Tag("system")
class HandOverAdviceTest extends WithOperator {

    private static final int FIRST = 1;
    private static final int FAULTS_MAX = 3;
    private static final Set<Kind> OF_MACHINES = EnumSet.range(Kind.KILL, Kind.FULL_DISK);
    /** A slow disk leaves time for a fault between two steps. */
    private static final int SYNC_MS = 100;

    /** The machines 0 and 1 are the source and its replica, 2 and 3 the target and its replica. */
    private enum Loss {
        TARGET(3, 2, 3), TARGET_AND_PRIMARY_OF_SOURCE(3, 0, 2, 3), TARGET_AND_THIRD(3, 2, 3, 4, 5), TARGET_OF_TWO(2, 2, 3),
        SOURCE(3, 0, 1), SOURCE_AND_PRIMARY_OF_TARGET(3, 0, 1, 2), SOURCE_OF_TWO(2, 0, 1);

        private final int shards;
        private final List<Integer> machines;

        Loss(int shards, Integer... machines) {
            this.shards = shards;
            this.machines = List.of(machines);
        }
    }

    /** The slot in the middle has no key. */
    private SlotSet moved = SlotSet.parse("1-3");
    private Site site;
    private Clients clients;
    private Operator operator;
    private SimulatedServer source;
    private SimulatedServer target;

    @AfterEach
    void stop() {
        site.close();
    }

    @Simulated
    void theCandidateOfAContestedSourceIsStarted() throws IOException {
        contestTheSource();
        repairAndRequire(moved);
    }

    @Simulated
    void theCandidateOfAContestedSourceIsRemoved() throws IOException {
        SimulatedServer candidate = contestTheSource();
        site.lose(candidate, true);
        repairAndRequire(moved);
    }

    @Simulated
    void fixNamesAHandOverThatOnlyWaits() throws IOException {
        moveUntilTheGrant(Setting.DEFAULT, 3, 1);
        target.disk().syncMs(60_000);
        Site.call(site.shards().get(1).getLast().port(), "CONFIG", "SET", "cluster-replica-no-failover", "yes");

        Run fix = operator.ask("fix");

        target.disk().syncMs(0);
        assertThat(fix.out()).doesNotContain("nothing is wrong").contains("3 slots (1-3) in an undecided move");
        assertThat(fix.code()).isEqualTo(3);
    }

    /** Seeds in a row take turns with the moments and the machines. */
    @Simulated(seeds = 14)
    void machinesAreLostForGood() throws IOException {
        long turn = Simulation.seed() - 1;
        Loss loss = Loss.values()[Math.floorMod(turn / 2, Loss.values().length)];
        moveUntilTheGrant(Setting.DEFAULT, loss.shards, 1);
        boolean claimed = turn % 2 != 0;
        if (claimed) {
            until(() -> !source.view().isMine(FIRST));
        }
        Simulation.note(loss + (claimed ? " after the claim" : " before the claim"));
        loss.machines.forEach(machine -> site.lose(site.servers().get(machine), true));
        // before the claim, the shard of the target cannot know that its copy is complete
        repairAndRequire(claimed || !site.shards().getFirst().stream().allMatch(site::isLost) ? moved : SlotSet.EMPTY);
    }

    /** The source has no slots left, and it or its replica has the last copy of their keys. */
    @Simulated(seeds = 4)
    void machinesAreLostWhileTheSourceIsDrained() throws IOException {
        moved = SlotSet.parse("0-5460");
        machinesAreLostForGood();
    }

    /** The other nodes still take the slots for those of the source, whose whole shard is lost. */
    @Simulated
    void onlyTheReplicaOfTheLostTargetKnowsItsClaim() throws IOException {
        // so many that the plan of fix gives the last of them to the third primary
        moved = SlotSet.parse("1-100");
        moveUntilTheGrant(Setting.DEFAULT, 3, 1);
        SimulatedServer replica = site.shards().get(1).getLast();
        until(() -> target.view().isMine(FIRST));
        beHeardOnlyBy(target, replica);
        until(() -> replica.view().isOfMyShard(FIRST));
        Loss.SOURCE_AND_PRIMARY_OF_TARGET.machines.forEach(machine -> site.lose(site.servers().get(machine), true));
        SimulatedServer third = site.shards().getLast().getFirst();
        assertThat(third.view().owner(FIRST)).isSameAs(third.view().owner(0));
        Pause.ms(4L * NODE_TIMEOUT_MS);

        operator.follow("Run granary fix " + third.address() + " --fix-with-unreachable-primaries");
        repairAndRequire(moved);
    }

    @Simulated
    void randomFaultsStrikeDuringAHandOver() throws IOException {
        RandomGenerator random = new SplittableRandom(Simulation.seed());
        List<Fault> faults = Stream.generate(() -> Fault.random(random)).filter(fault -> OF_MACHINES.contains(fault.kind()))
                .limit(random.nextInt(1, FAULTS_MAX + 1)).toList();
        moved = random.nextInt(4) == 0 ? SlotSet.parse("0-5460") : moved;
        moveUntilTheGrant(Setting.DEFAULT, 3, 1);
        Pause.ms(random.nextInt(6 * SYNC_MS));
        for (Fault fault : Simulation.steps(faults)) {
            Simulation.note(fault.toString());
            fault.strike(site);
            Pause.ms(fault.thenMs());
        }
        repairAndRequire(SlotSet.EMPTY);
    }

    /** The first successor of the target wins the slots, and only the source hears of it. The second one is elected without them. */
    @Simulated
    @Tag("soak")
    void aSuccessorThatOnlyTheSourceHasHeardIsLost() throws IOException {
        // with a write quorum, neither replica would be elected without the other
        moveUntilTheGrant(Setting.ASYNCHRONOUS, 6, 2);
        SimulatedServer successor = site.shards().get(1).get(1);
        SimulatedServer sibling = site.shards().get(1).get(2);
        List<SimulatedServer> ofSource = site.shards().getFirst();
        ofSource.forEach(server -> site.cut(server, successor));
        List.of(target, successor).forEach(server -> site.cut(server, sibling));
        site.pause(sibling);
        until(() -> !successor.view().owner(FIRST).id().equals(source.view().myself().id()));
        // the kill of a busy node may take longer than an election
        Site.call(successor.port(), "CONFIG", "SET", "cluster-replica-no-failover", "yes");
        site.lose(target, true);
        successor.disk().syncMs(SYNC_MS);
        Site.call(successor.port(), "CONFIG", "SET", "cluster-replica-no-failover", "no");
        until(() -> successor.view().isMine(FIRST));
        beHeardOnlyBy(successor, source);
        successor.host().healTowards(source.host());
        source.host().healTowards(successor.host());
        ofSource.subList(1, ofSource.size()).forEach(site::pause);
        until(() -> source.view().owner(FIRST).id().equals(successor.view().myself().id()));
        site.lose(successor, true);
        site.pause(source);
        site.revive(sibling);
        until(() -> sibling.view().myself().isPrimary());
        assertThat(sibling.view().isMine(FIRST)).isFalse();
        ofSource.forEach(site::revive);
        repairAndRequire(moved);
    }

    private void beHeardOnlyBy(SimulatedServer sender, SimulatedServer hearer) {
        site.servers().stream().filter(server -> server != hearer && server != sender)
                .forEach(server -> sender.host().cutTowards(server.host()));
    }

    /** A replica of the source gets votes during the grant, and dies before it hears them. Returns this replica. */
    private SimulatedServer contestTheSource() throws IOException {
        moveUntilTheGrant(Setting.DEFAULT, 3, 1);
        SimulatedServer candidate = site.shards().getFirst().getLast();
        site.cut(source, target);
        site.servers().stream().filter(server -> server != candidate).forEach(server -> server.host().cutTowards(candidate.host()));
        Site.call(candidate.port(), "CLUSTER", "FAILOVER", "FORCE");
        Pause.ms(2L * NODE_TIMEOUT_MS);
        site.kill(candidate, true);
        site.servers().forEach(site::reconnect);
        return candidate;
    }

    private void moveUntilTheGrant(Setting setting, int shards, int replicas) throws IOException {
        site = formed(setting, shards, replicas);
        source = site.shards().getFirst().getFirst();
        target = site.shards().get(1).getFirst();
        operator = operator(site);
        clients = new Clients(site);
        clients.fill();
        clients.moving(moved, site.shards().get(1));
        clients.work(true);
        List.of(source, target).forEach(server -> server.disk().syncMs(SYNC_MS));
        Site.call(source.port(), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", moved.next(0), moved.ranges().getLast().last(),
                "NODE", target.view().myself().id().hex());
        until(() -> !source.view().handOvers().grants().isEmpty());
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(1)).until(condition);
    }

    /** @param kept the slots that must have all their writes, even if a command has named a loss */
    private void repairAndRequire(SlotSet kept) throws IOException {
        Pause.ms(4L * NODE_TIMEOUT_MS);
        repair(site, clients, operator);
        clients.requireWrites(operator.givenUp().minus(kept));
    }
}
