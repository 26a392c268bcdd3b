package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** A hand-over of slots waits for dead nodes. The advice of {@code status} ends the wait, and the moved slots keep their keys. */
@Tag("system")
class HandOverAdviceTest extends WithOperator {

    private static final int FIRST = 1;
    private static final int LAST = 2;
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

    private Site site;
    private Clients clients;
    private SimulatedServer source;
    private SimulatedServer target;

    @AfterEach
    void stop() {
        site.close();
    }

    @Simulated
    void theCandidateOfAContestedSourceIsStarted() throws IOException {
        contestTheSource();
        repairWithoutALoss();
    }

    @Simulated
    void theCandidateOfAContestedSourceIsRemoved() throws IOException {
        SimulatedServer candidate = contestTheSource();
        site.lose(candidate, true);
        repairWithoutALoss();
    }

    /** Seeds in a row take turns with the moments and the machines. */
    @Simulated(seeds = 14)
    void machinesAreLostForGood() throws IOException {
        long turn = Simulation.seed() - 1;
        Loss loss = Loss.values()[Math.floorMod(turn / 2, Loss.values().length)];
        moveUntilTheGrant(loss.shards, 1);
        if (turn % 2 != 0) {
            until(() -> !source.view().isMine(FIRST));
        }
        Simulation.note(loss + (source.view().isMine(FIRST) ? " before the claim" : " after the claim"));
        loss.machines.forEach(machine -> site.lose(site.servers().get(machine), true));
        repairWithoutALoss();
    }

    /** A replica of the source gets votes during the grant, and dies before it hears them. Returns this replica. */
    private SimulatedServer contestTheSource() throws IOException {
        moveUntilTheGrant(3, 1);
        SimulatedServer candidate = site.shards().getFirst().getLast();
        site.cut(source, target);
        site.servers().stream().filter(server -> server != candidate).forEach(server -> server.host().cutTowards(candidate.host()));
        Site.call(candidate.port(), "CLUSTER", "FAILOVER", "FORCE");
        Pause.ms(2 * NODE_TIMEOUT_MS);
        site.kill(candidate, true);
        site.servers().forEach(site::reconnect);
        return candidate;
    }

    private void moveUntilTheGrant(int shards, int replicas) throws IOException {
        site = formed(Setting.PROMISE_ON_DISK, shards, replicas);
        source = site.shards().getFirst().getFirst();
        target = site.shards().get(1).getFirst();
        clients = new Clients(site);
        clients.fill();
        clients.tryApart(SlotSet.of(FIRST, LAST));
        clients.work(true);
        List.of(source, target).forEach(server -> server.disk().syncMs(SYNC_MS));
        Site.call(source.port(), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", FIRST, LAST, "NODE", target.view().myself().id().hex());
        until(() -> !source.view().handOvers().grants().isEmpty());
    }

    private static void until(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(1)).until(condition);
    }

    private void repairWithoutALoss() throws IOException {
        Pause.ms(4 * NODE_TIMEOUT_MS);
        Operator operator = operator(site);
        repair(site, clients, operator);
        clients.requireWrites(operator.givenUp().minus(SlotSet.of(FIRST, LAST)));
    }
}
