package io.granary.gossip.simulation;

/** Chooses by the seed whether nodes of release 0.6 void the in-sync records from time to time. */
final class Releases {

    private static final int SWITCHES = 12;
    private static final long PERIOD_MS_MAX = 4000;

    private Releases() {}

    static void begin(Simulation simulation) {
        if (Math.floorMod(simulation.seed(), 4) == 3) {
            alternate(simulation, SWITCHES);
        }
    }

    private static void alternate(Simulation simulation, int left) {
        SimulatedNode node = simulation.nodes().get(simulation.random().nextInt(simulation.nodes().size()));
        node.appearAs(Server.PREVIOUS_RELEASE);
        simulation.timeline().in(simulation.random().nextLong(PERIOD_MS_MAX), () -> {
            node.appearAs(Server.GRANARY);
            if (left > 0) {
                simulation.timeline().in(simulation.random().nextLong(PERIOD_MS_MAX), () -> alternate(simulation, left - 1));
            }
        });
    }
}
