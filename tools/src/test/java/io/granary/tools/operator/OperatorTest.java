package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.problem.Problems;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Folders;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.granary.Run;
import io.granary.tools.operator.Fault.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/**
 * After some faults, the first line of {@code status} says what clients get. Its advice makes the cluster ok within a few rounds. No
 * acknowledged write is gone then, unless a command has named the loss and asked first.
 */
@Tag("system")
class OperatorTest extends WithOperator {

    private static final int FAULTS_MAX = 3;
    /** After this time, a node tries its login only now and then. */
    private static final int LONG_MS = 35_000;

    /** Seeds in a row take turns with the settings. */
    @Simulated(seeds = 12)
    void theAdviceRepairsTheCluster() throws IOException {
        play(false);
    }

    @Simulated(seeds = 3)
    void theAdviceRepairsAClusterWithNamedVoters() throws IOException {
        play(true);
    }

    private void play(boolean named) throws IOException {
        RandomGenerator random = new SplittableRandom(Simulation.seed());
        // after another fault, the folder that is set back may have the only copy of a write
        List<Fault> faults = Stream.generate(() -> Fault.random(random)).limit(random.nextInt(1, FAULTS_MAX + 1))
                .sorted(Comparator.comparing(fault -> fault.kind() != Kind.OLDER_FOLDER)).toList();
        Setting setting = Setting.values()[Math.floorMod(Simulation.seed(), Setting.values().length)];
        try (Site site = named ? Site.small(folders, setting, random) : Site.random(folders, setting, random)) {
            site.form();
            if (named) {
                List<String> voters = site.servers().stream().limit(3).map(SimulatedServer::address).toList();
                Run.expecting(0, "voters", voters.getFirst(), "--set", String.join(",", voters), "-a", Site.OLD_PASSWORD);
            }
            Clients clients = new Clients(site);
            clients.fill();
            site.takeSnapshots();
            for (Fault fault : Simulation.steps(faults)) {
                clients.work(site.setting().keepsAllWrites());
                Simulation.note(fault.toString());
                fault.strike(site);
                if (fault.kind() == Kind.HANGING_DISK) {
                    // the node notices it only with the next write
                    clients.work(site.setting().keepsAllWrites());
                }
                Pause.ms(fault.thenMs());
            }
            Operator operator = new Operator(site, random);
            repair(site, clients, operator);
            clients.requireWrites(operator.givenUp());
            Stream.of(Kind.values())
                    .forEach(kind -> Simulation.count(kind.name(), faults.stream().anyMatch(fault -> fault.kind() == kind)));
            Simulation.count("a loss that a command has named", !operator.givenUp().isEmpty());
        }
    }

    @Simulated
    void refusedConnectionsAndAnOlderFolderCostNoWrite() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            site.takeSnapshots();
            clients.work(true);
            for (Fault fault : List.of(
                    new Fault(Kind.OLDER_FOLDER, 0, true, 0), new Fault(Kind.REJECTION, 2, false, 0), new Fault(Kind.BOOT, 4, true, 0))) {
                fault.strike(site);
                repair(site, clients, operator(site));
            }
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    @Simulated
    void theFailoverIsNamedIfAPrimaryWaitsForAReplicaThatNeverStands() throws IOException {
        for (int shards : List.of(1, 3)) {
            try (Site site = formed(shards == 1 ? Setting.IN_MEMORY : Setting.ASYNCHRONOUS_IN_MEMORY, shards, 1)) {
                Clients clients = new Clients(site);
                clients.fill();
                clients.work(true);
                Pause.ms(NODE_TIMEOUT_MS);
                new Fault(Kind.RESTART_WITHOUT_FAILOVER, 0, false, 0).strike(site);
                Pause.ms(3L * NODE_TIMEOUT_MS);
                assertThat(operator(site).ask("status").out().lines().findFirst().orElseThrow()).contains(
                        "cluster-replica-no-failover", "discard any write that it lacks",
                        site.servers().get(1).view().myself().id() + " --force");
                repair(site, clients, operator(site));
                clients.requireWrites(SlotSet.EMPTY);
            }
        }
    }

    /** The clone does not step in either while the original restarts. */
    @Simulated
    void aCloneIsNamedAndChangesNothing() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            for (SimulatedServer original : List.of(site.servers().getFirst(), site.servers().getLast())) {
                long clonedNanos = Simulation.nowNanos();
                SimulatedServer clone = site.startClone(original);
                Pause.ms(4L * NODE_TIMEOUT_MS);
                assertThat(clients.work(true).unwritable()).isZero();
                assertThat(operator(site).ask("status").out().lines().findFirst().orElseThrow())
                        .contains("a second process at " + clone.address() + ", which has the node ID of " + original.address());
                assertThat(Simulation.lines()).filteredOn(line -> line.nanos() > clonedNanos)
                        .noneMatch(line -> line.text().contains("Failover auth granted") || line.text().contains("Disconnecting"));

                site.kill(original, false);
                Pause.ms(3L * NODE_TIMEOUT_MS);
                assertThat(Site.call(clone.port(), "INFO", "replication").text()).doesNotContain("master_link_status:up");
                site.revive(original);
                new Fault(Kind.RESTART, 3, false, 0).strike(site);
                repair(site, clients, operator(site));
                assertThat(clone.isRunning()).isFalse();
            }
            assertThat(Simulation.lines()).noneMatch(line -> line.text().contains("Address updated"));
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    @Simulated
    void theCopyOfASilentMachineIsAccepted() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 1, 1)) {
            new Clients(site).fill();
            site.lose(site.servers().getLast(), true);
            SimulatedServer moved = site.startClone(site.servers().getLast());
            Pause.ms(5L * NODE_TIMEOUT_MS);
            Run status = operator(site).ask("status");
            assertThat(status.code()).as(status.out()).isZero();
            assertThat(status.out()).contains(moved.address());
        }
    }

    @Simulated
    void fixDoesNotWaitForAPrimaryWhoseReplicaIsLost() throws IOException {
        try (Site site = formed(Setting.IN_MEMORY, 3, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            new Fault(Kind.LOST_DURING_STOP, 0, false, 0).strike(site);
            Pause.ms(3L * NODE_TIMEOUT_MS);
            long begunNanos = Simulation.nowNanos();
            Run fix = Run.expecting(
                    3, "fix", site.servers().getLast().address(), "--fix-with-unreachable-primaries", "--yes", "-a", Site.OLD_PASSWORD);
            assertThat(Duration.ofNanos(Simulation.nowNanos() - begunNanos)).isLessThan(Duration.ofSeconds(10));
            assertThat(fix.err()).containsPattern("may have more data\\. Start " + site.servers().get(3).address() + ".* del-node ");
            repair(site, clients, operator(site));
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    /** The operator restores the primary as with Redis, but the replica has later data. */
    @Simulated
    void aReplacedDataFileIsKeptAndNamed() throws IOException {
        for (Setting setting : List.of(
                Setting.ASYNCHRONOUS_IN_MEMORY, Setting.ASYNCHRONOUS_EVERY_SECOND, Setting.IN_MEMORY, Setting.DEFAULT)) {
            try (Site site = formed(setting, 1, 1)) {
                SimulatedServer primary = site.servers().getFirst();
                String name = setting.hasAppendOnlyFile() ? "appendonlydir" : "dump.rdb";
                Clients clients = new Clients(site);
                clients.fill();
                Site.call(primary.port(), "SAVE");
                Path backup = Files.createDirectory(folders.resolve("backup-" + setting));
                Folders.copy(primary.folder(), backup);
                clients.work(true);
                Pause.ms(NODE_TIMEOUT_MS);
                site.servers().reversed().forEach(SimulatedServer::terminate);

                Folders.delete(primary.folder().resolve(name));
                Files.move(backup.resolve(name), primary.folder().resolve(name));
                site.servers().forEach(site::revive);

                repair(site, clients, operator(site));
                assertThat(operator(site).ask("status").out().replaceAll("\\s+", " ")).contains(name + ".kept-", "To make it count");
                clients.requireWrites(SlotSet.EMPTY);
            }
        }
    }

    @Simulated
    void theStandalonePortOfAReplacedOwnerIsNamedWhileItIsCutOff() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            new Fault(Kind.BOOT, 0, false, 0).strike(site);
            new Fault(Kind.PARTITION, 0, true, 0).strike(site);
            repair(site, clients, operator(site));
        }
    }

    @Simulated
    void aHangingDiskIsNamedIfItPreventsAnElection() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            site.shards().getFirst().getLast().disk().hang(false);
            new Fault(Kind.LOST_MACHINE, 0, false, 0).strike(site);
            repair(site, clients, operator(site));
        }
    }

    @Simulated
    void aHangingDiskIsNamedIfItHidesThatThereIsRoomAgain() throws IOException {
        for (Setting setting : List.of(Setting.DEFAULT, Setting.IN_MEMORY)) {
            try (Site site = formed(setting, 1, 1)) {
                Clients clients = new Clients(site);
                clients.fill();
                new Fault(Kind.HANGING_DISK, 0, false, 0).strike(site);
                new Fault(Kind.FULL_DISK, 0, true, 0).strike(site);
                repair(site, clients, operator(site));
            }
        }
    }

    /** A node does not try its login at a peer that is silent, so it has to do so when the peer returns. */
    @Simulated
    void aWrongLoginIsKnownAgainWhenTheOwnerOfTheStandaloneServerReturns() throws IOException {
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 2, 0)) {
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
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 3, 0)) {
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
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 2, 1)) {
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
        try (Site site = formed(Setting.ZONES_IN_MEMORY, 2, 1)) {
            site.cut(site.servers().get(1), site.servers().get(2));
            site.lose(site.servers().get(3), false);
            repair(site, new Clients(site), operator(site));
            assertThat(site.servers()).as("the machines, with one for the new replica").hasSize(5);
        }
    }

    /** A higher config epoch would let the replaced primary take its slots back, without the writes of its successor. */
    @Simulated
    void fixChangesNothingWhileThePrimariesDoNotReachEachOther() throws IOException {
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 3, 1)) {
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
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 1, 1)) {
            new Fault(Kind.PARTITION, 0, true, 0).strike(site);
            new Fault(Kind.UNOWNED_SLOTS, 0, true, 0).strike(site);
            repair(site, new Clients(site), operator(site));
        }
    }

    /** If the former primary kept these slots, it and its successor would contest each other, and no primary would get a lease. */
    @Simulated
    void aReplacedPrimaryReturnsWithSlotsThatTheOthersHaveForgotten() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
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
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 3, 1)) {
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
        try (Site site = formed(Setting.ZONES_IN_MEMORY, 2, 1)) {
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
    void aMoveKeyByKeyIsFinishedAfterItsSourceHasFailed() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            Clients clients = new Clients(site);
            clients.fill();
            new Fault(Kind.OPEN_SLOT, 0, true, 0).strike(site);
            site.lose(site.servers().getFirst(), false);
            Pause.ms(4L * NODE_TIMEOUT_MS);
            assertThat(operator(site).ask("check").out()).contains("their move was interrupted");
            repair(site, clients, operator(site));
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    @Simulated
    void aNodeWithoutAClusterAsksForNoReplica() throws IOException {
        try (Site site = new Site(folders, Setting.ZONES_IN_MEMORY, NODE_TIMEOUT_MS, 1, 0, List.of())) {
            Pause.ms(LONG_MS);
            assertThat(Reported.in(Site.call(site.servers().getFirst().port(), "PROBLEMS"))).extracting(Reported::code)
                    .containsExactly("no-cluster");
        }
    }

    /** The bus is cut, so the members still know the address. */
    @Simulated
    void aNodeOfAnotherClusterAtTheAddressOfAMemberGetsNoCommand() throws IOException {
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 1, 1)) {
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
}
