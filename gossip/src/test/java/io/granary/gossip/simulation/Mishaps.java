package io.granary.gossip.simulation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;

/** Random faults that can happen in any cluster, and their repair. */
final class Mishaps {

    private final Simulation simulation;
    private final RandomGenerator random;
    private boolean moving;

    Mishaps(Simulation simulation) {
        this.simulation = simulation;
        this.random = simulation.random();
    }

    /** From now on, a stopped node may restart at another address, but only while most nodes are running and can learn the address. */
    void moveNodes() {
        moving = true;
    }

    SimulatedNode any() {
        return simulation.nodes().get(random.nextInt(simulation.nodes().size()));
    }

    void partition() {
        List<SimulatedNode> shuffled = new ArrayList<>(simulation.nodes());
        Collections.shuffle(shuffled, new Random(random.nextLong()));
        int cut = random.nextInt(shuffled.size());
        simulation.network().partition(shuffled.subList(0, cut), shuffled.subList(cut, shuffled.size()));
    }

    /** A firewall rejects the connections between a node and all others, or about half of them. */
    void reject(SimulatedNode node) {
        boolean all = random.nextBoolean();
        simulation.network().reject(node,
                simulation.nodes().stream().filter(other -> other != node && (all || random.nextBoolean())).toList());
    }

    void pauseOrResume(SimulatedNode node) {
        if (node.fate() == SimulatedNode.Fate.RUNNING) {
            node.pause();
        } else if (node.fate() == SimulatedNode.Fate.PAUSED) {
            node.resume();
        }
    }

    void killOrStart(SimulatedNode node) {
        if (node.isAlive()) {
            node.kill(random.nextBoolean());
        } else {
            if (moving && 2 * simulation.nodes().stream().filter(SimulatedNode::isAlive).count() > simulation.nodes().size()) {
                node.move();
            }
            node.start();
        }
    }

    /** Ends all faults. */
    void mend() {
        simulation.network().heal();
        simulation.network().faults(SimulatedNetwork.Faults.NONE);
        for (SimulatedNode node : simulation.nodes()) {
            node.disk().full(false);
            node.disk().latency(20);
            switch (node.fate()) {
                case RUNNING -> { }
                case PAUSED -> node.resume();
                case KILLED, POWERLESS -> node.start();
            }
        }
    }
}
