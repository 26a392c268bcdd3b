package io.granary.gossip.simulation;

import io.granary.gossip.BusMessage;
import io.granary.gossip.OperatorRequest.FailoverKind;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Injects random faults into a cluster with replicas, so that an old primary and its successor run at the same time: kills,
 * pauses and partitions at any moment, and on purpose right after a node has voted or won an election, before other nodes
 * hear of it.
 */
final class FailoverChaos implements Invariant {

    private final Simulation simulation;
    private final RandomGenerator random;
    private final Mishaps mishaps;
    private final long nodeTimeoutMs;
    private int ambushes;
    private boolean mended;
    private boolean neverForces;

    FailoverChaos(Simulation simulation, long nodeTimeoutMs) {
        this.simulation = simulation;
        this.random = simulation.random();
        this.mishaps = new Mishaps(simulation);
        this.nodeTimeoutMs = nodeTimeoutMs;
        simulation.add(this);
    }

    /** From now on, operators never force a failover, so no replica takes over with incomplete data. */
    void neverForce() {
        neverForces = true;
    }

    /** As {@link Mishaps#moveNodes}. */
    void moveNodes() {
        mishaps.moveNodes();
    }

    /** Gives the network random delays and losses. */
    void badWires() {
        simulation.network().faults(switch (random.nextInt(5)) {
            case 0 -> SimulatedNetwork.Faults.NONE;
            case 1 -> new SimulatedNetwork.Faults(60, 5, 20, 50);
            case 2 -> new SimulatedNetwork.Faults(1 + nodeTimeoutMs / 8, 0, 100, 0);
            case 3 -> new SimulatedNetwork.Faults(2 * nodeTimeoutMs, 0, 20, 20);
            default -> new SimulatedNetwork.Faults(200, 100, 50, 200);
        });
    }

    /** Gives each direction between two nodes its own distance, of up to this round trip. Some nodes are near each other. */
    void scatter(long roundTripMs) {
        boolean even = random.nextBoolean();
        for (SimulatedNode from : simulation.nodes()) {
            for (SimulatedNode to : simulation.nodes()) {
                simulation.network().distance(from, to, even ? roundTripMs / 2 : random.nextInt(3) * roundTripMs / 4);
            }
        }
    }

    /** Injects or ends one fault, and lets some time pass. */
    void step() {
        SimulatedNode node = mishaps.any();
        switch (random.nextInt(15)) {
            case 0 -> mishaps.partition();
            case 1, 2 -> simulation.network().cut(node, mishaps.any());
            case 3, 4 -> simulation.network().heal();
            case 5, 6 -> mishaps.pauseOrResume(node);
            case 7, 8 -> mishaps.killOrStart(node);
            case 9 -> node.disk().latency(random.nextBoolean() ? 20 : 1500);
            case 10 -> node.disk().full(random.nextInt(4) == 0);
            case 11 -> order(node);
            case 12 -> ambushes = 3;
            case 13 -> mishaps.reject(node);
            default -> badWires();
        }
        long ms = random.nextBoolean() ? random.nextLong(400) : random.nextLong(3 * nodeTimeoutMs);
        simulation.run(ms);
    }

    private void order(SimulatedNode node) {
        if (node.fate() == SimulatedNode.Fate.RUNNING) {
            boolean current = node.replication().status().silenceMs() < Long.MAX_VALUE;
            // a forced failover to a replica that has only the data of a file would lose writes on purpose
            FailoverKind kind = random.nextInt(3) == 0 && current && !neverForces ? FailoverKind.FORCE : FailoverKind.AGREED;
            node.ask(new OperatorRequest.Failover(kind), _ -> { });
        }
    }

    @Override
    public void does(SimulatedNode node, Output output, long nowMs) {
        boolean won = output instanceof Output.Promote
                || (output instanceof Output.Log(Output.Level _, String text) && text.startsWith("The voters have stored"));
        boolean voted = output instanceof Output.Send(long _, BusMessage.FailoverAuthAck _);
        if (ambushes > 0 && (won || voted && random.nextInt(4) == 0)) {
            ambushes--;
            befallSoon(node);
        }
    }

    /** Injects a random fault into this node within the next milliseconds. */
    void befallSoon(SimulatedNode node) {
        int life = node.incarnation();
        simulation.timeline().in(random.nextLong(3), () -> {
            if (node.incarnation() == life && !mended) {
                befall(node);
            }
        });
    }

    /** The machines of one room lose their power shortly after each other, this node first. They come back in any order. */
    void blackOutSoon(SimulatedNode first) {
        long spreadMs = random.nextBoolean() ? 30 : 1000;
        for (SimulatedNode node : simulation.nodes()) {
            if (node == first || random.nextInt(3) > 0) {
                long offMs = random.nextLong(node == first ? 3 : spreadMs);
                unlessMended(offMs, node::isAlive, () -> losePower(node));
                unlessMended(offMs + 1 + random.nextLong(random.nextBoolean() ? 500 : 5 * nodeTimeoutMs),
                        () -> !node.isAlive(), node::start);
            }
        }
    }

    /** A replica may have a write on its disk that its primary has not synced, and no client has heard of. */
    private void losePower(SimulatedNode node) {
        if (!node.replication().isPrimary() && random.nextBoolean()) {
            node.replication().write(random.nextInt(1, Integer.MAX_VALUE));
        }
        node.kill(true);
    }

    private void unlessMended(long delayMs, BooleanSupplier possible, Runnable fault) {
        simulation.timeline().in(delayMs, () -> {
            if (!mended && possible.getAsBoolean()) {
                fault.run();
            }
        });
    }

    private void befall(SimulatedNode node) {
        switch (random.nextInt(4)) {
            case 0 -> mishaps.killOrStart(node);
            case 1 -> simulation.nodes().forEach(other -> simulation.network().cut(node, other));
            default -> {
                if (node.fate() == SimulatedNode.Fate.RUNNING) {
                    mishaps.pauseOrResume(node);
                }
            }
        }
    }

    /** Ends all faults, for good. */
    void mend() {
        mended = true;
        ambushes = 0;
        mishaps.mend();
    }
}
