package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.process.MemoryPressure;
import io.granary.node.simulation.Simulation;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The other features keep their promises while one node after the other has little or no memory left. Each play reaches each level. */
final class MemoryShortages implements ProductionFeature {

    /** The free parts of a limit at the three levels. */
    private static final List<Double> FREE_SHARES = List.of(0.09, 0.045, 0.0);
    /** Longer than writes wait before they are refused. */
    private static final int SHORTAGE_MS_MAX = 2000;

    private final Set<MemoryPressure> missing = EnumSet.range(MemoryPressure.LOW, MemoryPressure.FULL);
    private int turn;
    /** The node that may still have a limit; 0 for none. */
    private int limitedPort;

    @Override
    public List<Worker> workers() {
        return List.of(this::limitANode);
    }

    private void limitANode(ClusterClient client) throws IOException {
        liftLimit(client);
        int port = client.anyPort();
        long bytes = (long) (figure(client, port, "memory_limit_used") / (1 - FREE_SHARES.get(turn++ % FREE_SHARES.size())));
        limitedPort = port;
        limit(client, bytes);
        MemoryPressure pressure = MemoryPressure.values()[(int) figure(client, port, "memory_pressure")];
        Simulation.note("node " + port + " has a memory-limit of " + bytes + ": " + pressure);
        missing.remove(pressure);
        Pause.ms(Load.random(SHORTAGE_MS_MAX));
        liftLimit(client);
    }

    private void liftLimit(ClusterClient client) throws IOException {
        if (limitedPort != 0) {
            limit(client, 0);
            limitedPort = 0;
        }
    }

    private void limit(ClusterClient client, long bytes) throws IOException {
        assertThat(client.askNode(limitedPort, "CONFIG", "SET", "memory-limit", Long.toString(bytes)).text()).isEqualTo("OK");
    }

    private static long figure(ClusterClient client, int port, String name) throws IOException {
        return client.askNode(port, "INFO", "memory").text().lines().filter(line -> line.startsWith(name + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(name.length() + 1))).findFirst().orElseThrow();
    }

    @Override
    public boolean needsMoreWork() {
        return !missing.isEmpty();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        liftLimit(client);
        assertThat(missing).as("the levels of pressure that no node has reached").isEmpty();
    }
}
