package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.tools.granary.Run;
import io.granary.tools.operator.SurvivalOracle.Claim;
import io.granary.tools.operator.SurvivalOracle.Domain;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/**
 * After a random history, a cluster with strong consistency survives each failure that {@code status} says it survives. Once all its nodes
 * run, it regains its tolerance, although the clients never pause.
 */
@Tag("system")
class SurvivalTest extends WithOperator {

    private static final int EVENTS_MAX = 6;
    private static final int NODES_MAX = 8;
    private static final int ROUNDS_MAX = 10;
    private static final int SYNC_MS_MAX = 200;
    private static final List<String> MACHINES = List.of("a", "b", "c");
    /** A word for each shard, and a letter for the machine of each node. */
    private static final List<String> LAYOUTS = List.of("ab bc ca", "abc", "ab bc ca", "ab bc", "abc bca cab", "ab bc ca", "abc bca");
    private static final String NO_FAILOVER = "cluster-replica-no-failover";
    private static final String VALIDITY_FACTOR = "cluster-replica-validity-factor";

    private enum Kind {
        FLAPPING_MACHINE, FLAPPING_LINK, SLOW_DISK, PAUSE, RESTART, CRASH, PRIORITY_ZERO, NO_FAILOVER, VALIDITY_FACTOR, SPARE_REPLICA,
        /** A failure that the line names. The nodes return. */
        OUTAGE,
        /** A failure of a node that the line names. The node never returns, and a new one may replace it. */
        LOSS,
        RESHAPE
    }

    /** @param seed decides the details, so that a shrunk history keeps them */
    private record Event(Kind kind, long seed) {}

    /** The nodes that are gone for good, but still members. */
    private final List<String> lostIds = new ArrayList<>();
    private Site site;
    private Machines machines;
    private SteadyWrites writes;
    private SurvivalOracle oracle;
    private RandomGenerator random;
    private @Nullable SimulatedServer lastHit;

    @AfterEach
    void stop() {
        writes.close();
        site.close();
    }

    @Simulated(seeds = 4)
    void theClusterSurvivesWhatStatusSays() throws IOException {
        random = new SplittableRandom(Simulation.seed());
        form(LAYOUTS.get(Math.floorMod(Simulation.seed(), LAYOUTS.size())));
        List<Event> history = Stream.generate(() -> new Event(any(List.of(Kind.values())), random.nextLong()))
                .limit(random.nextInt(2, EVENTS_MAX + 1)).toList();
        RandomGenerator afterwards = new SplittableRandom(random.nextLong());
        for (Event event : Simulation.steps(history)) {
            random = new SplittableRandom(event.seed);
            Simulation.note("event: " + event.kind);
            // without an fsync for each write, only a crash that the line names must keep all writes
            happen(event.kind == Kind.CRASH && !site.setting().keepsAllWrites() ? Kind.OUTAGE : event.kind);
            Pause.ms(random.nextInt(any(List.of(50, 1000, 3000))));
        }
        random = afterwards;
        failEachPlace();
        regainTolerance();
        writes.finish(site.answering());
        Stream.of(Kind.values()).forEach(kind -> Simulation.count(kind.name(), history.stream().anyMatch(event -> event.kind == kind)));
    }

    private void form(String layout) throws IOException {
        int shards = layout.split(" ", -1).length;
        int replicas = (layout.replace(" ", "").length() / shards) - 1;
        Setting setting = any(List.of(
                Setting.IN_MEMORY, Setting.DEFAULT, replicas > 1 ? Setting.ZONES : Setting.DEFAULT));
        List<String> more = random.nextInt(3) > 0 ? List.of("--appendonly", "yes") : List.of();
        site = new Site(folders, setting, any(List.of(1000, 2000, 2000, 5000)), shards, replicas, more, layout.replace(" ", ""));
        site.form();
        if (shards < 3 || random.nextInt(3) == 0) {
            String voters = MACHINES.stream().map(machine -> any(site.on(machine)).address()).collect(Collectors.joining(","));
            assertThat(granary("voters " + anyNode().address() + " --set " + voters).code()).isZero();
        }
        machines = new Machines(site);
        writes = new SteadyWrites(site);
        oracle = new SurvivalOracle(site, machines, writes);
        regainTolerance();
    }

    private void happen(Kind kind) throws IOException {
        SimulatedServer node = lastHit != null && !site.isLost(lastHit) && random.nextInt(3) == 0 ? lastHit : anyNode();
        lastHit = node;
        int faultMs = random.nextInt(100, 2 * site.nodeTimeoutMs());
        switch (kind) {
            case FLAPPING_MACHINE -> {
                List<SimulatedServer> nodes = site.on(site.machine(node));
                machines.isolate(nodes, random.nextBoolean());
                Pause.ms(faultMs);
                machines.reconnect(nodes);
            }
            case FLAPPING_LINK -> {
                site.cut(node, any(site.answering().stream().filter(other -> other != node).toList()));
                Pause.ms(faultMs);
                site.reconnect(node);
            }
            case SLOW_DISK -> machines.slowDisk(node, random.nextInt(SYNC_MS_MAX / 4, SYNC_MS_MAX));
            case PAUSE -> {
                site.pause(node);
                Pause.ms(faultMs);
                site.revive(node);
            }
            case RESTART -> {
                node.terminate();
                machines.start(node);
            }
            case CRASH -> {
                site.kill(node, random.nextBoolean());
                Pause.ms(random.nextBoolean() ? 0 : faultMs);
                machines.start(node);
            }
            case PRIORITY_ZERO -> machines.configure(node, "replica-priority", "0");
            case NO_FAILOVER -> machines.configure(node, NO_FAILOVER, "yes");
            case VALIDITY_FACTOR -> {
                for (SimulatedServer each : site.answering()) {
                    machines.configure(each, VALIDITY_FACTOR, faultMs % 2 == 0 ? "1" : "10");
                }
            }
            case SPARE_REPLICA -> addReplica(any(List.of("a", "b", "c", "d")));
            case OUTAGE -> {
                Claim claim = oracle.read();
                if (claim.domain() != Domain.NOTHING) {
                    outage(claim, any(oracle.places(Domain.values()[random.nextInt(1, claim.domain().ordinal() + 1)])));
                }
            }
            case LOSS -> lose(node);
            case RESHAPE -> reshape();
        }
    }

    private void outage(Claim claim, List<SimulatedServer> nodes) {
        oracle.requireSurvival(claim, nodes, random);
        nodes.forEach(machines::start);
    }

    private void lose(SimulatedServer node) throws IOException {
        Claim claim = oracle.read();
        if (claim.domain() == Domain.NOTHING) {
            return;
        }
        lostIds.add(node.view().myself().id().toString());
        oracle.requireSurvival(claim, List.of(node), random);
        site.lose(node, false);
        if (random.nextInt(3) > 0) {
            addReplica(site.machine(node));
        }
        if (random.nextBoolean()) {
            forgetLostNodes();
        }
    }

    /** The cluster may be unable to take a node now. */
    private void addReplica(String machine) throws IOException {
        String member = anyNode().address();
        SimulatedServer node = site.newServerOn(machine);
        if (granary("add-node " + node.address() + " " + member + " --replica").code() != 0) {
            dropOutsiders();
        }
    }

    private void forgetLostNodes() {
        lostIds.removeIf(id -> granary("del-node " + anyNode().address() + " " + id + " --yes").code() == 0);
    }

    private void dropOutsiders() {
        site.answering().stream().filter(node -> node.view().nodes().size() == 1).forEach(node -> site.lose(node, false));
    }

    /** A reshape keeps the tolerance, or changes nothing. */
    private void reshape() throws IOException {
        regainTolerance();
        Domain before = oracle.read().domain();
        int nodesPerShard = random.nextInt(2, 4);
        int shards = random.nextInt(nodesPerShard == 2 ? 2 : 1, (NODES_MAX / nodesPerShard) + 1);
        List<SimulatedServer> unused = new ArrayList<>(site.answering());
        Collections.shuffle(unused, random);
        List<String> members = new ArrayList<>();
        for (int i = 0; i < shards * nodesPerShard; i++) {
            String machine = MACHINES.get(i % MACHINES.size());
            SimulatedServer kept = unused.stream().filter(node -> site.machine(node).equals(machine)).findFirst().orElse(null);
            unused.remove(kept);
            members.add((kept != null ? kept : site.newServerOn(machine)).address());
        }
        Run run = granary("reshape %s --shards %d --replicas %d --yes".formatted(String.join(" ", members), shards, nodesPerShard - 1));
        assertThat(run.code() == 0 || run.err().contains("nothing was changed")).as("%s", run).isTrue();
        Simulation.count("a completed reshape", run.code() == 0);
        dropOutsiders();
        if (run.code() == 0) {
            assertThat(run.out()).contains("Survives: the loss of any one machine" + (before == Domain.ZONE ? " or zone" : ""));
        }
    }

    /** Each failure changes the cluster, so the line is read again before the next one. */
    private void failEachPlace() {
        Claim claim = awaitClaim(random.nextBoolean() ? Domain.NODE : Domain.NOTHING);
        Domain domain = claim.domain();
        List<List<SimulatedServer>> places = new ArrayList<>(oracle.places(domain));
        Collections.shuffle(places, random);
        for (List<SimulatedServer> nodes : places) {
            claim = nodes == places.getFirst() ? claim : awaitClaim(domain);
            if (claim.domain().compareTo(domain) >= 0) {
                outage(claim, nodes);
            }
        }
        Stream.of(Domain.values()).forEach(each -> Simulation.count("a history that ends with the tolerance " + each, each == domain));
    }

    /** Returns the first line that names the domain, because a premature claim is the likeliest to be false; or else the last line. */
    private Claim awaitClaim(Domain domain) {
        Claim claim = oracle.read();
        for (int waitMs = 100; waitMs < 4000 && claim.domain().compareTo(domain) < 0; waitMs *= 2) {
            Pause.ms(waitMs);
            claim = oracle.read();
        }
        return claim;
    }

    /** The operator takes back the settings that forbid elections, removes the lost nodes, and follows the advice of the line. */
    private void regainTolerance() throws IOException {
        for (SimulatedServer node : site.answering()) {
            machines.configure(node, NO_FAILOVER, "no");
        }
        assertThat(oracle.unwritable(site.answering()).ranges()).as("slots without writes, although the faults have ended").isEmpty();
        Operator operator = operator(site);
        int rounds = 0;
        for (Claim claim = oracle.read(); claim.domain().compareTo(Domain.MACHINE) < 0 || !lostIds.isEmpty(); claim = oracle.read()) {
            assertThat(++rounds).as("the rounds of advice, the last of which is%n%s%n", claim.line()).isLessThanOrEqualTo(ROUNDS_MAX);
            if (!lostIds.isEmpty()) {
                forgetLostNodes();
            } else if (!claim.line().contains("Wait ")) {
                operator.follow(claim.line());
            }
            Pause.ms(1500);
        }
    }

    private static Run granary(String command) {
        Simulation.note("$ granary " + command);
        Run run = Run.of((command + " --timeout 15 -a " + Site.OLD_PASSWORD).split(" ", -1));
        (run.out() + run.err()).lines().forEach(line -> Simulation.note("> " + line));
        return run;
    }

    private SimulatedServer anyNode() {
        return any(site.answering());
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
