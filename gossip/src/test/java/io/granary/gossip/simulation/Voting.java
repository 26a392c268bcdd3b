package io.granary.gossip.simulation;

import io.granary.gossip.OperatorRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.random.RandomGenerator;

/** Which nodes vote in a play. The seeds take turns, unless {@code -Dgranary.voters} names one kind. */
enum Voting {
    NAMED,
    /** Operators at any nodes ask for random lists all the time, also for the owners. */
    CHANGING,
    OWNERS;

    private static final int NAMED_MOST = 5;
    private static final long PAUSE_MS_MAX = 3000;

    static Voting of(Simulation simulation) {
        String chosen = System.getProperty("granary.voters");
        return chosen == null ? values()[(int) (simulation.seed() % values().length)] : valueOf(chosen.toUpperCase(Locale.ROOT));
    }

    /** The number of shards of a play. With named voters, one or two are enough. */
    static int shards(Simulation simulation, int usual) {
        return of(simulation) == OWNERS || simulation.random().nextBoolean() ? usual : 1 + simulation.random().nextInt(2);
    }

    /** Gives a healthy cluster the voters of its seed. */
    static void begin(Simulation simulation) {
        Voting kind = of(simulation);
        if (kind == NAMED || (kind == CHANGING && simulation.random().nextBoolean())) {
            simulation.nameVoters(anyNodes(simulation));
        }
        if (kind == CHANGING) {
            changeSoon(simulation);
        }
    }

    /** For a play that needs certain nodes for its majority. These are named, unless the seed lets the owners vote. */
    static void begin(Simulation simulation, List<SimulatedNode> voters) {
        if (of(simulation) != OWNERS) {
            simulation.nameVoters(voters);
        }
    }

    static OperatorRequest request(List<SimulatedNode> voters, boolean force) {
        return new OperatorRequest.SetVoters(voters.stream().map(node -> node.id().hex()).toList(), force);
    }

    private static void changeSoon(Simulation simulation) {
        RandomGenerator random = simulation.random();
        simulation.timeline().in(random.nextLong(random.nextInt(4) == 0 ? 30 : PAUSE_MS_MAX), () -> {
            SimulatedNode node = simulation.nodes().get(random.nextInt(simulation.nodes().size()));
            if (node.fate() == SimulatedNode.Fate.RUNNING) {
                node.ask(request(random.nextInt(5) == 0 ? List.of() : anyNodes(simulation), false), _ -> { });
            }
            changeSoon(simulation);
        });
    }

    private static List<SimulatedNode> anyNodes(Simulation simulation) {
        RandomGenerator random = simulation.random();
        List<SimulatedNode> nodes = new ArrayList<>(simulation.nodes());
        Collections.shuffle(nodes, random);
        return nodes.subList(0, Math.min(nodes.size(), random.nextBoolean() ? 3 : 1 + random.nextInt(NAMED_MOST)));
    }
}
