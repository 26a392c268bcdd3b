package io.granary.node.endurance;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One run of a protocol under writes, which an {@link Outage} interrupts at one of its moments. The recording has no outage, and offers a
 * case for each moment with each outage.
 *
 * <p>A moment is a line that a party of the protocol logs, a file that it saves, or the end of a step. Its name has the node and the first
 * words, such as {@code P2.Claiming-slots}. So it keeps its name when the code changes a little.
 */
final class Sweep {

    static final int NODE_TIMEOUT_MS = 1000;

    /** A node that does several things within this time has only one moment, the first. */
    private static final long SAME_MOMENT_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final Pattern PREFIX = Pattern.compile("^\\d+:. .*?\\.\\d{3} . ");
    private static final Pattern WORD = Pattern.compile("\\b([A-Za-z]+|[A-Z]\\d)\\b");
    private static final int WORDS_OF_NAME = 4;
    private static final String END = "the protocol has ended";
    private static final int SECOND_FAILURE_MS = NODE_TIMEOUT_MS / 2;
    private static final int DOWN_MS = 200;
    /** So a replica often has writes on its disk that its primary loses with its power. After a kill, the primary has more. */
    private static final int SYNC_MS_OF_PRIMARIES = 3;

    private final DurableCluster cluster;
    private final KeyWriters writers;
    private final List<DurableNode> parties;
    private final List<Outage> outages;
    /** Takes the steps. The outage ends it, so that no command arrives later, when it is no longer right. */
    private final Host operator = Simulation.newHost("operator");
    private final List<Step> steps = new ArrayList<>();
    private final Map<String, Integer> occurrences = new HashMap<>();
    private final Map<String, Long> lastMomentNanos = new HashMap<>();
    private Runnable cause = () -> { };
    private int nextLine;

    private record Step(String name, BooleanSupplier attempt, boolean repeated) {}

    /** @param parties the nodes that take part in the protocol */
    Sweep(DurableCluster cluster, KeyWriters writers, DurableNode... parties) {
        this.cluster = cluster;
        this.writers = writers;
        this.parties = List.of(parties);
        outages = Outage.of(this.parties, cluster.nodes());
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
        List.of(cluster.p1, cluster.p2, cluster.p3).forEach(node -> node.disk().syncMs(SYNC_MS_OF_PRIMARIES));
        writers.burst(2);
        cause.run();
        nextLine = Simulation.lines().size();
        operator.run(() -> Thread.startVirtualThread(this::takeSteps));
        String chosen = Simulation.chosenCase().orElse(null);
        List<String> cases = new ArrayList<>();
        for (String moment = awaitMoment(); moment != null; moment = awaitMoment()) {
            for (Outage outage : outages) {
                cases.add(moment + "/" + outage);
                if (cases.getLast().equals(chosen)) {
                    suffer(outage);
                    writers.checkWholeCluster();
                    return;
                }
            }
        }
        if (chosen != null) {
            throw new AssertionError("The play has not reached its case, so it differs from the recording");
        }
        writers.checkWholeCluster();
        Simulation.offerCases(cases);
    }

    private void takeSteps() {
        for (Step step : steps) {
            cluster.await(step.name, step.attempt);
            Simulation.note(step.name);
        }
        cluster.await("the cluster is whole", cluster::isWhole);
        Simulation.note(END);
    }

    /** Returns the name of the next moment as soon as it happens; null after the last one. */
    private String awaitMoment() {
        while (Simulation.awaitLine(nextLine, Integer.MAX_VALUE)) {
            Line line = Simulation.lines().get(nextLine++);
            String host = line.host().name();
            if (line.text().equals(END)) {
                break;
            }
            boolean counts = line.host() == operator || parties.stream().anyMatch(party -> party.host() == line.host());
            if (counts && line.nanos() - lastMomentNanos.getOrDefault(host, 0L) > SAME_MOMENT_NANOS) {
                lastMomentNanos.put(host, line.nanos());
                String name = host + "." + WORD.matcher(PREFIX.matcher(line.text()).replaceFirst("")).results().limit(WORDS_OF_NAME)
                        .map(MatchResult::group).collect(Collectors.joining("-"));
                int occurrence = occurrences.merge(name, 1, Integer::sum);
                return occurrence == 1 ? name : name + "." + occurrence;
            }
        }
        return null;
    }

    private void suffer(Outage outage) {
        operator.kill(false, () -> { });
        DurableCluster.fail(outage.first(), outage.withoutPower());
        if (!outage.second().isEmpty()) {
            Pause.ms(SECOND_FAILURE_MS);
            writers.burst(2);
            DurableCluster.fail(outage.second(), outage.withoutPower());
        }
        cluster.nodes().forEach(node -> cluster.cutOff(node, false));
        Pause.ms(DOWN_MS);
        cluster.startAllBut(outage.late());
        writers.trickle();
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
}
