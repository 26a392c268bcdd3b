package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the line "Survives:" of {@code status}, causes failures that it names, and requires service and all acknowledged writes. */
final class SurvivalOracle {

    private static final Pattern CLAIM = Pattern.compile("Survives: the loss of any one (node|machine or zone|machine)");
    private static final int POLL_MS = 500;
    private static final int BACKOFF_MS_MAX = 500;
    /** The time that a failover may take besides its node timeouts: the delays of ranks, and fsyncs of slow disks. */
    private static final int ELECTION_MS = 8000;

    private final Site site;
    private final Machines machines;
    private final SteadyWrites writes;
    private final Clients clients;
    private final Operator operator;

    /** Each domain includes the earlier ones. */
    enum Domain { NOTHING, NODE, MACHINE, ZONE }

    enum Failure {
        KILL,
        POWER_CUT,
        /** All packets are dropped. */
        SILENCE,
        /** Only the clients still reach the nodes. */
        PARTITION,
        /** The network fails and returns, and then the power fails. */
        FLAP_AND_POWER_CUT
    }

    record Claim(String line, Domain domain) {}

    SurvivalOracle(Site site, Machines machines, SteadyWrites writes) {
        this.site = site;
        this.machines = machines;
        this.writes = writes;
        clients = new Clients(site);
        operator = WithOperator.operator(site);
    }

    Claim read() {
        String line = operator.ask("status").out().lines().filter(each -> each.startsWith("Survives: ")).findFirst().orElse("");
        Matcher claim = CLAIM.matcher(line);
        return new Claim(line, !claim.lookingAt() ? Domain.NOTHING : switch (claim.group(1)) {
            case "node" -> Domain.NODE;
            case "machine" -> Domain.MACHINE;
            default -> Domain.ZONE;
        });
    }

    /** The running nodes of each node, machine or zone. */
    List<List<SimulatedServer>> places(Domain domain) {
        Function<SimulatedServer, String> place = switch (domain) {
            case NOTHING, NODE -> SimulatedServer::address;
            case MACHINE -> site::machine;
            case ZONE -> site::zone;
        };
        List<SimulatedServer> running = domain == Domain.NOTHING ? List.of() : site.answering();
        return running.stream().map(place).distinct()
                .map(name -> running.stream().filter(node -> place.apply(node).equals(name)).toList()).toList();
    }

    /** The nodes are dead when this returns. */
    void requireSurvival(Claim claim, List<SimulatedServer> nodes, RandomGenerator random) {
        Failure failure = random.nextInt(4) == 0 ? Failure.FLAP_AND_POWER_CUT : Failure.values()[random.nextInt(Failure.values().length)];
        String event = failure + " of " + nodes.stream().map(SimulatedServer::port).toList();
        Simulation.note("failure: " + event);
        switch (failure) {
            case KILL, POWER_CUT -> machines.kill(nodes, failure == Failure.POWER_CUT);
            case SILENCE, PARTITION -> machines.isolate(nodes, failure == Failure.SILENCE);
            case FLAP_AND_POWER_CUT -> {
                machines.isolate(nodes, true);
                // mostly long enough for a lease to end, and too short for an election
                Pause.ms((site.nodeTimeoutMs() * random.nextInt(70, random.nextInt(4) == 0 ? 200 : 100)) / 100);
                // TCP backs off, so some connections resume later than others
                machines.reconnect(nodes, site.servers().stream().filter(_ -> random.nextInt(3) > 0).toList());
                Pause.ms(random.nextInt(BACKOFF_MS_MAX));
                machines.reconnect(nodes);
                Pause.ms(random.nextInt(3) > 0 ? 0 : random.nextInt(1500));
                machines.kill(nodes, true);
            }
        }
        List<SimulatedServer> survivors = site.answering().stream().filter(node -> !nodes.contains(node)).toList();
        // until the others have noticed the failure, their leases hide a lost majority
        Pause.ms(site.nodeTimeoutMs());
        assertThat(unwritable(survivors).ranges()).as("slots without writes after %s, although status said%n%s%n", event, claim.line())
                .isEmpty();
        writes.requireAll(survivors);
        machines.kill(nodes.stream().filter(SimulatedServer::isRunning).toList(), false);
        machines.reconnect(nodes);
        Stream.of(Failure.values()).forEach(each -> Simulation.count(each.name(), each == failure));
    }

    /** Waits for service, and returns the slots that still lack it. */
    SlotSet unwritable(List<SimulatedServer> nodes) {
        long endNanos = Simulation.nowNanos() + TimeUnit.MILLISECONDS.toNanos((3L * site.nodeTimeoutMs()) + ELECTION_MS);
        while (true) {
            SlotSet unwritable = SlotSet.ALL.minus(clients.writableAt(nodes));
            if (unwritable.isEmpty() || Simulation.nowNanos() > endNanos) {
                return unwritable;
            }
            Pause.ms(POLL_MS);
        }
    }
}
