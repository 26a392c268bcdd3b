package io.granary.node.endurance;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One run of a protocol under writes, which an {@link Outage} interrupts at one of its {@link ProtocolMoments}. */
final class Sweep {

    static final int NODE_TIMEOUT_MS = 1000;

    private static final int SECOND_FAILURE_MS = NODE_TIMEOUT_MS / 2;
    /** Long enough for the answers that need no save. */
    private static final int UNSAVED_MS = 50;
    private static final int REELECTION_MS = 2000;
    private static final int DOWN_MS = 200;
    /** So a replica often has writes on its disk that its primary loses with its power. After a kill, the primary has more. */
    private static final int SYNC_MS_OF_PRIMARIES = 3;

    private final DurableCluster cluster;
    private final KeyWriters writers;
    private final List<JvmNode> parties;
    private final List<Outage> outages;
    /** Takes the steps. The outage ends it, so that no command arrives later, when it is no longer right. */
    private final Host operator = Simulation.newHost("operator");
    private final List<Step> steps = new ArrayList<>();
    private Runnable cause = () -> { };

    private record Step(String name, BooleanSupplier attempt, boolean repeated) {}

    /** @param parties the nodes that take part in the protocol */
    Sweep(DurableCluster cluster, KeyWriters writers, JvmNode... parties) {
        this.cluster = cluster;
        this.writers = writers;
        this.parties = List.of(parties);
        outages = new ArrayList<>(Outage.of(this.parties, cluster.nodes()));
    }

    /** Leaves out the outages of several nodes. */
    Sweep ofSingleNodes() {
        outages.removeIf(outage -> outage.first().size() + outage.second().size() > 1);
        return this;
    }

    /** Sets what begins the protocol. It has no moments. */
    Sweep after(Runnable action) {
        cause = action;
        return this;
    }

    /** Adds a step, which is attempted until it returns true. The outage ends the steps. */
    Sweep step(String name, BooleanSupplier attempt) {
        steps.add(new Step(name, attempt, false));
        return this;
    }

    /** Adds a step of a change that an operator repeats when all nodes have returned. */
    Sweep repeatedStep(String name, BooleanSupplier attempt) {
        steps.add(new Step(name, attempt, true));
        return this;
    }

    void play() throws IOException {
        Stream.of(cluster.p1, cluster.p2, cluster.p3).filter(Objects::nonNull).forEach(node -> node.disk().syncMs(SYNC_MS_OF_PRIMARIES));
        writers.burst(2);
        cause.run();
        ProtocolMoments moments = new ProtocolMoments(
                Stream.concat(Stream.of(operator), parties.stream().map(JvmNode::host))
                        .collect(Collectors.toMap(host -> host, Host::name)));
        operator.run(() -> Thread.startVirtualThread(this::takeSteps));
        moments.awaitCase(outages).ifPresent(this::suffer);
        writers.checkWholeCluster();
        cluster.requireNoLeakedBuffers();
    }

    private void takeSteps() {
        for (Step step : steps) {
            cluster.await(step.name, step.attempt);
            Simulation.note(step.name);
        }
        cluster.awaitWhole();
        ProtocolMoments.noteEnd();
    }

    private void suffer(Outage outage) {
        operator.kill(false, () -> { });
        if (!outage.unsaved().isEmpty()) {
            outage.unsaved().forEach(node -> node.disk().hang(false));
            Pause.ms(UNSAVED_MS);
            writers.burst(2);
        }
        DurableCluster.fail(outage.first(), outage.withoutPower());
        if (!outage.second().isEmpty()) {
            Pause.ms(SECOND_FAILURE_MS);
            writers.burst(2);
            DurableCluster.fail(outage.second(), outage.withoutPower());
        }
        cluster.heal();
        Pause.ms(DOWN_MS);
        cluster.startAllBut(outage.late());
        writers.trickle();
        if (!outage.unsaved().isEmpty()) {
            restartAgain(outage);
        }
        if (!outage.late().isEmpty()) {
            cluster.awaitAbsenceOf(outage.late());
            cluster.startAllBut(List.of());
        }
        writers.writeToEachSlot();
        Thread.startVirtualThread(() -> {
            Pause.ms(NODE_TIMEOUT_MS);
            cluster.shortenReplicationTimeout();
        });
        steps.stream().filter(Step::repeated).forEach(step -> cluster.await(step.name, step.attempt));
    }

    /** A primary that has crashed waits for each node that might be its replica, unless its nodes file shows that node as failed. */
    private void restartAgain(Outage outage) {
        cluster.awaitAbsenceOf(outage.late());
        DurableCluster.fail(outage.unsaved(), false);
        cluster.startAllBut(outage.late());
        Pause.ms(REELECTION_MS);
    }
}
