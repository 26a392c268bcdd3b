package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.problem.Problems;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.granary.Run;
import io.granary.tools.operator.Clients.Experience;
import io.granary.tools.operator.Fault.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * After some faults, the first line of {@code status} says what clients get. Its advice makes the cluster ok within a few rounds. No
 * acknowledged write is gone then, unless a command has named the loss and asked first.
 */
@Tag("system")
class OperatorTest {

    private static final int FAULTS_MAX = 3;
    /** A round starts some nodes, or types one command. The removal of each lost machine takes one more. */
    private static final int ROUNDS_MAX = 12;
    /** The state may change while the CLI asks, but not so many times in a row. */
    private static final int COMPARISONS = 3;
    private static final int NODE_TIMEOUT_MS = 1000;
    /** After this time, a node tries its login only now and then. */
    private static final int LONG_MS = 35_000;
    private static final Pattern UNSERVED = Pattern.compile("[Nn]o client is served(?: for ([\\d,]+) slots?)?");
    private static final Pattern READ_ONLY = Pattern.compile("[Ww]rites are refused(?: for ([\\d,]+) slots?)?");
    /** The part of the first line that says what clients get. */
    private static final Pattern VERDICT = Pattern.compile("(.*?)(?:; |: |\\. |, but |$)");

    @TempDir
    private Path folders;

    /** Seeds in a row take turns with the settings. */
    @Simulated(seeds = 3)
    void theAdviceRepairsTheCluster() throws IOException {
        RandomGenerator random = new SplittableRandom(Simulation.seed());
        List<Fault> faults = Stream.generate(() -> Fault.random(random)).limit(random.nextInt(1, FAULTS_MAX + 1)).toList();
        try (Site site = Site.random(folders, Setting.values()[Math.floorMod(Simulation.seed(), Setting.values().length)], random)) {
            site.form();
            Clients clients = new Clients(site);
            clients.fill();
            for (Fault fault : Simulation.steps(faults)) {
                clients.work(site.setting().keepsAllWrites());
                Simulation.note(fault.toString());
                fault.strike(site);
                Pause.ms(fault.thenMs());
            }
            Operator operator = new Operator(site, random);
            repair(site, clients, operator);
            clients.requireWrites(operator.givenUp());
            Stream.of(Kind.values()).forEach(kind -> Simulation.count(kind.name(), faults.stream().anyMatch(fault -> fault.kind() == kind)));
            Simulation.count("a loss that a command has named", !operator.givenUp().isEmpty());
        }
    }

    /** A node does not try its login at a peer that is silent, so it has to do so when the peer returns. */
    @Simulated
    void aWrongLoginIsKnownAgainWhenTheOwnerOfTheStandaloneServerReturns() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 2, 0)) {
            SimulatedServer owner = site.servers().getFirst();
            new Fault(Kind.HALF_CHANGED_PASSWORD, 0, true, 0).strike(site);
            site.pause(owner);
            Pause.ms(LONG_MS);
            site.revive(owner);
            Pause.ms(3L * site.nodeTimeoutMs());

            assertThat(operator(site).ask("status").out()).startsWith("The standalone port of " + site.servers().getLast().address()
                    + " serves no new client");
        }
    }

    /** Nothing has changed on the other nodes, so they have no reason to try their login. */
    @Simulated
    void aClientThatTheOwnerRefusesIsKnownAtOnce() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 0)) {
            Pause.ms(LONG_MS);
            Site.call(site.servers().getFirst().port(), "CONFIG", "SET", "requirepass", Site.NEW_PASSWORD);
            new Clients(site).crowd();

            for (SimulatedServer other : site.servers().subList(1, 3)) {
                assertThat(Reported.in(Site.call(other.port(), "PROBLEMS"))).singleElement().returns("node-login", Reported::code)
                        .returns(List.of(site.servers().getFirst().address()), Reported::nodes);
            }
        }
    }

    /** The paused replica does not answer the trial login of its primary. */
    @Simulated
    void aPausedNodeDoesNotDelayTheTrialLoginsAtOtherNodes() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 2, 1)) {
            int primary = site.shards().getLast().getFirst().port();
            Site.call(primary, "CONFIG", "SET", "masterauth", "wrong");
            Pause.ms(3 * Problems.PERIOD_MS);
            String owner = site.servers().getFirst().address();
            assertThat(Reported.in(Site.call(primary, "PROBLEMS"))).flatExtracting(Reported::nodes).contains(owner);

            Site.call(site.shards().getLast().getLast().port(), "CLIENT", "PAUSE", LONG_MS, "ALL");
            Site.call(primary, "CONFIG", "SET", "masterauth", Site.OLD_PASSWORD);
            Pause.ms(3 * Problems.PERIOD_MS);
            assertThat(Reported.in(Site.call(primary, "PROBLEMS"))).flatExtracting(Reported::nodes).doesNotContain(owner);
        }
    }

    /** {@code add-node} refuses a cluster in which a node has no majority. */
    @Simulated
    void aPartitionIsRepairedBeforeAReplicaIsAdded() throws IOException {
        try (Site site = formed(Setting.ZONES, 2, 1)) {
            site.cut(site.servers().get(1), site.servers().get(2));
            site.lose(site.servers().get(3), false);
            repair(site, new Clients(site), operator(site));
            assertThat(site.servers()).as("the machines, with one for the new replica").hasSize(5);
        }
    }

    /** A higher config epoch would let the replaced primary take its slots back, without the writes of its successor. */
    @Simulated
    void fixChangesNothingWhileThePrimariesDoNotReachEachOther() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            SimulatedServer former = site.servers().getFirst();
            new Fault(Kind.PARTITION, 0, true, 0).strike(site);
            Pause.ms(3L * site.nodeTimeoutMs());
            Clients clients = new Clients(site);
            clients.work(true);
            new Fault(Kind.UNOWNED_SLOTS, 0, true, 0).strike(site);

            Run fix = Run.expecting(3, "fix", former.address(), "--yes", "-a", Site.OLD_PASSWORD, "--timeout", "2");
            assertThat(Site.call(former.port(), "CLUSTER", "INFO").text()).contains("cluster_my_epoch:1\r");
            assertThat(fix.err()).contains("Repair the network between", "nothing was changed");
            repair(site, clients, operator(site));
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    /** The replica cannot learn of the new owner. */
    @Simulated
    void aPartitionIsRepairedBeforeSlotsGetAnOwner() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 1, 1)) {
            new Fault(Kind.PARTITION, 0, true, 0).strike(site);
            new Fault(Kind.UNOWNED_SLOTS, 0, true, 0).strike(site);
            repair(site, new Clients(site), operator(site));
        }
    }

    /** If the former primary kept these slots, it and its successor would contest each other, and no primary would get a lease. */
    @Simulated
    void aReplacedPrimaryReturnsWithSlotsThatTheOthersHaveForgotten() throws IOException {
        try (Site site = formed(Setting.LINEARIZABLE_ON_DISK, 3, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            site.kill(site.servers().getFirst(), true);
            Pause.ms(3L * site.nodeTimeoutMs());
            clients.work(true);
            new Fault(Kind.UNOWNED_SLOTS, 0, true, 0).strike(site);
            repair(site, clients, operator(site));
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    /** Three of the dead members stay contested, and each heartbeat names them. */
    @Simulated
    void aNodeJoinsAClusterWhoseMembersAreMostlyDead() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            Stream.of(0, 2).forEach(primary -> {
                site.lose(site.servers().get(primary), false);
                Pause.ms(3L * site.nodeTimeoutMs());
            });
            site.shards().getLast().forEach(server -> site.lose(server, false));
            Pause.ms(3L * site.nodeTimeoutMs());
            String member = site.servers().get(1).address();
            Run.of("fix", member, "--fix-with-unreachable-primaries", "--yes", "-a", Site.OLD_PASSWORD, "--timeout", "4");

            Run.expecting(0, "add-node", site.newServer("", Site.OLD_PASSWORD).address(), member, "--replica", "-a", Site.OLD_PASSWORD,
                    "--timeout", "4");
        }
    }

    /** The key of the slot can move only when its primary takes writes again. */
    @Simulated
    void aReplicaIsAddedAlthoughASlotIsOpen() throws IOException {
        try (Site site = formed(Setting.ZONES, 2, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            new Fault(Kind.OPEN_SLOT, 0, true, 0).strike(site);
            assertThat(operator(site).ask("status").out()).contains("left open");
            site.lose(site.servers().get(1), false);
            repair(site, clients, operator(site));
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    @Simulated
    void aNodeWithoutAClusterAsksForNoReplica() throws IOException {
        try (Site site = new Site(folders, Setting.ZONES, NODE_TIMEOUT_MS, 1, 0, List.of())) {
            Pause.ms(LONG_MS);
            assertThat(Reported.in(Site.call(site.servers().getFirst().port(), "PROBLEMS"))).extracting(Reported::code).containsExactly("no-cluster");
        }
    }

    /** The bus is cut, so the members still know the address. */
    @Simulated
    void aNodeOfAnotherClusterAtTheAddressOfAMemberGetsNoCommand() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 1, 1)) {
            SimulatedServer primary = site.servers().getFirst();
            SimulatedServer stranger = site.servers().getLast();
            String member = Site.call(stranger.port(), "CLUSTER", "MYID").text();
            site.cut(primary, stranger);
            site.loseDisk(stranger);
            Site.call(stranger.port(), "CLUSTER", "ADDSLOTSRANGE", 0, Slot.COUNT - 1);

            assertThat(operator(site).ask("status").out()).startsWith("All slots are served; 1 node is down: start the node " + member)
                    .doesNotContain(stranger.address());
            Run.of("call", primary.address(), "CONFIG", "SET", "maxmemory", "5000000", "-a", Site.OLD_PASSWORD);
            assertThat(Site.call(primary.port(), "INFO", "memory").text()).contains("maxmemory:5000000");
            assertThat(Site.call(stranger.port(), "INFO", "memory").text()).contains("maxmemory:0");
        }
    }

    private Site formed(Setting setting, int shards, int replicas) throws IOException {
        Site site = new Site(folders, setting, NODE_TIMEOUT_MS, shards, replicas, List.of());
        site.form();
        return site;
    }

    private static Operator operator(Site site) {
        return new Operator(site, new SplittableRandom(Simulation.seed()));
    }

    private static void repair(Site site, Clients clients, Operator operator) throws IOException {
        List<String> lines = new ArrayList<>();
        long rounds = ROUNDS_MAX + site.servers().stream().filter(site::isLost).count();
        while (true) {
            Run status = truthfulStatus(site, clients, operator);
            if (status.code() == 0 && claim(status.out()).equals(new Experience(0, 0, true)) && operator.ask("check").code() == 0) {
                return;
            }
            lines.add(status.out().lines().findFirst().orElseThrow());
            assertThat((long) lines.size()).as("the rounds of advice:%n%s%n", String.join("\n", lines)).isLessThanOrEqualTo(rounds);
            operator.follow(status.out());
        }
    }

    /** The first line must agree with what clients get just before it or just after it, unless the state has changed in between. */
    private static Run truthfulStatus(Site site, Clients clients, Operator operator) {
        Pause.ms(2L * site.nodeTimeoutMs());
        Experience before = clients.work(true);
        for (int comparison = 1; ; comparison++) {
            Run status = operator.ask("status");
            if (agrees(status.out(), before)) {
                return status;
            }
            clients.crowd();
            Experience after = clients.work(true);
            if (agrees(status.out(), after)) {
                return status;
            }
            assertThat(!after.equals(before) && comparison < COMPARISONS)
                    .as("clients get %s, but the first line says: %s", after, status.out().lines().findFirst().orElseThrow()).isTrue();
            before = after;
        }
    }

    private static boolean agrees(String status, Experience experience) {
        Experience claim = claim(status);
        if (status.contains("this tool")) {
            // The tool cannot know the state of a node that refuses it. It may leave failures out, but must not deny or invent one.
            return status.startsWith("All slots are served") ? experience.unwritable() == 0
                    : claim.unserved() <= experience.unserved() && claim.unwritable() <= experience.unwritable();
        }
        // a node that holds all commands does not tell that it has a standalone port
        return claim.equals(experience)
                || status.contains("delays all commands") && new Experience(claim.unserved(), claim.readOnly(), false).equals(experience);
    }

    private static Experience claim(String line) {
        String verdict = VERDICT.matcher(line.lines().findFirst().orElseThrow()).results().findFirst().orElseThrow().group(1);
        int unserved = slots(UNSERVED.matcher(verdict));
        int readOnly = slots(READ_ONLY.matcher(verdict));
        return new Experience(unserved, readOnly, unserved < Slot.COUNT && readOnly < Slot.COUNT && !verdict.contains("standalone port"));
    }

    private static int slots(Matcher clause) {
        return !clause.find() ? 0 : clause.group(1) == null ? Slot.COUNT : Integer.parseInt(clause.group(1).replace(",", ""));
    }
}
