package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

/** A primary has started from an older folder while its replica is away. {@code status} names both ways out, and each one works. */
@Tag("system")
class WaitingPrimaryTest extends WithOperator {

    /** Returns the absent replica. */
    private static SimulatedServer letPrimaryWait(Site site, Clients clients) throws IOException {
        SimulatedServer replica = site.shards().getLast().getLast();
        String id = replica.view().myself().id().hex();
        clients.fill();
        // files that were synced after each write would vouch for the primary
        Site.call(site.shards().getLast().getFirst().port(), "CONFIG", "SET", "appendfsync", "everysec");
        Pause.ms(NODE_TIMEOUT_MS);
        site.takeSnapshots();
        clients.work(true);
        site.kill(replica, true);
        site.setBack(site.shards().getLast().getFirst(), true);
        replica.host().boot();
        Pause.ms(3L * NODE_TIMEOUT_MS);
        assertThat(operator(site).ask("status").out().lines().findFirst().orElseThrow()).contains("may have more data")
                .containsPattern("Start " + replica.address() + " \\S+; if it is lost for good, discard .* del-node \\S+ " + id);
        return replica;
    }

    @Simulated
    void theReplicaReturnsWithAllWrites() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            Clients clients = new Clients(site);
            letPrimaryWait(site, clients);
            repair(site, clients, operator(site));
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    /** Another shard has lost its primary, and needs a new replica. No node can join until the wait has ended. */
    @Simulated
    void theAdviceEndsTheWaitBeforeItAddsAReplica() throws IOException {
        try (Site site = formed(Setting.ZONES, 3, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            clients.work(true);
            new Fault(Fault.Kind.LOST_DURING_STOP, 1, false, 0).strike(site);
            Operator operator = operator(site);
            repair(site, clients, operator);
            clients.requireWrites(operator.givenUp());
        }
    }

    @Simulated
    void theCommandThatGivesUpTheReplicaStatesTheLossAndAsks() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            Clients clients = new Clients(site);
            site.lose(letPrimaryWait(site, clients), false);
            Operator operator = operator(site);
            repair(site, clients, operator);
            assertThat(operator.givenUp().size()).isEqualTo(Slot.COUNT - site.firstSlot(2));
            clients.requireWrites(operator.givenUp());
        }
    }
}
