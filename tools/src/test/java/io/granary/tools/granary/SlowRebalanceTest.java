package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A cluster doubles its shards while each save of nodes.conf takes about a second. */
@Tag("system")
class SlowRebalanceTest {

    private static final int SHARDS = 3;

    private final List<SimulatedServer> servers = new ArrayList<>();

    @TempDir
    Path folders;

    @AfterEach
    void stop() {
        servers.forEach(SimulatedServer::close);
    }

    @Simulated
    void noSlotIsCopiedTwice() throws IOException {
        for (int i = 0; i < 2 * SHARDS; i++) {
            start(i);
        }
        await().pollInterval(Duration.ofSeconds(1)).atMost(Duration.ofMinutes(1)).until(() -> servers.stream().map(SimulatedServer::view)
                .allMatch(view -> view.ok() && servers.stream().allMatch(other -> view.node(other.view().myself().id()) != null)));
        Keys keys = Keys.write(new Address("127.0.0.1", servers.getFirst().port()), 1000);
        SplittableRandom random = new SplittableRandom(Simulation.seed());
        servers.forEach(server -> server.disk().syncMs(random.nextInt(300, 900)));

        Run.expecting(0, "rebalance", servers.getFirst().address(), "--use-empty-primaries");

        assertThat(Simulation.lines()).filteredOn(line -> line.text().contains("State: failed")).isEmpty();
        assertThat(servers).allSatisfy(server -> assertThat(server.view().ownedBy(server.view().myself()).size())
                .isBetween(Slot.COUNT / servers.size(), Slot.COUNT / servers.size() + 1));
        keys.assertIntact();
    }

    /** The owners of the slots have the greater epochs, so all new primaries need another one at the same time. */
    private void start(int index) throws IOException {
        SimulatedServer server = new SimulatedServer(
                folders, List.of("--cluster-enabled", "yes", "--cluster-node-timeout", "15000", "--save", ""));
        server.start();
        servers.add(server);
        try (Connection node = Connection.to(server.port())) {
            node.ask("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(2 * SHARDS - index));
            if (index < SHARDS) {
                node.ask("CLUSTER", "ADDSLOTSRANGE", Integer.toString(Slot.COUNT * index / SHARDS),
                        Integer.toString(Slot.COUNT * (index + 1) / SHARDS - 1));
            }
            node.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(servers.getFirst().port()));
        }
    }
}
