package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Spreading;
import io.granary.tools.cluster.Survey;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** Three shards on the machines a, b and c. A text such as "bbc" names the machine of each primary. */
@Tag("system")
class SpreadPrimariesTest extends WithOperator {

    /** The machine of each node, shard by shard, the primary first. */
    private static final String MACHINES = "abbcca";
    private static final int SETTLE_MS = 5 * NODE_TIMEOUT_MS;

    private Site site;

    @BeforeEach
    void form() throws IOException {
        site = new Site(folders, Setting.DEFAULT, NODE_TIMEOUT_MS, 3, 1, List.of());
        site.servers().forEach(SimulatedServer::kill);
        site.servers().forEach(this::start);
        site.form();
        assertStays("abc");
    }

    @AfterEach
    void stop() {
        site.close();
    }

    @Simulated
    void theClusterSurvivesTheLossOfEachMachineInTurn() throws IOException {
        Clients clients = new Clients(site);
        clients.fill();
        for (String machine : List.of("a", "b", "c")) {
            loseAndReturn(machine);
            clients.work(true);
            awaitPrimaries("abc");
            assertStays("abc");
        }
        clients.requireWrites(operator(site).givenUp());
        assertThat(Simulation.lines()).filteredOn(line -> line.text().contains("to spread the primaries")).hasSize(3);
    }

    @Simulated
    void aMachineThatAnOperatorHasEmptiedStaysEmptyUntilItGetsAPrimaryBack() throws IOException {
        call(1, "CLUSTER", "FAILOVER");
        assertStays("bbc");
        loseAndReturn("a");
        assertStays("bbc");

        call(0, "CLUSTER", "FAILOVER");
        assertStays("abc");
        for (String machine : List.of("b", "a")) {
            loseAndReturn(machine);
            awaitPrimaries("abc");
            assertStays("abc");
        }
    }

    @Simulated
    void allOfHoldsForAMachineWithoutPrimariesAndAcrossRestarts() {
        loseAndReturn("a");
        Run.expecting(0, "failover", site.servers().get(2).address(), "--all-of", "a", "-a", Site.OLD_PASSWORD);
        assertStays("bbc");
        loseAndReturn("a");
        assertStays("bbc");
    }

    @Simulated
    void otherShardsMakeUpForAReplicaThatMustNotTakeOver() throws IOException {
        loseAndReturn("a");
        call(0, "CONFIG", "SET", "replica-priority", 0);
        call(5, "CONFIG", "SET", "cluster-replica-no-failover", "yes");
        assertStays("bbc");
        call(5, "CONFIG", "SET", "replica-priority", 101);
        // the other nodes hear of a priority on the bus, but ask for the rest
        assertStays("bbc");
        call(5, "CONFIG", "SET", "cluster-replica-no-failover", "no");
        assertStays("bbc");
        call(5, "CONFIG", "SET", "replica-priority", 100);
        awaitPrimaries("bca");
    }

    @Simulated
    void aReplicaGetsNoSlotsBeforeItsRehearsalHasEnded() {
        loseAndReturn("a");
        site.servers().forEach(server -> server.rehearsing(machineOf(server).equals("a")));
        assertStays("bbc");
        // If both nodes of the machine became fit during one survey, it could see only the other one, and spread differently.
        site.servers().getFirst().rehearsing(false);
        awaitPrimaries("abc");
    }

    @Simulated
    void theDirectiveTurnsItOff() throws IOException {
        loseAndReturn("a");
        spread("no");
        assertStays("bbc");
        spread("yes");
        awaitPrimaries("abc");
    }

    @Simulated
    void theFailoversOfAnUpgradeStayOnlyUntilItEnds() throws IOException {
        Access access = new Access(null, Site.OLD_PASSWORD, SETTLE_MS);
        Survey survey = Survey.spreadingFrom(List.of(Address.local(site.servers().getFirst().port())), access);
        Spreading.pause(survey.answering(), 100L * SETTLE_MS, access);
        call(1, "CLUSTER", "FAILOVER");
        assertStays("bbc");
        Spreading.pause(survey.answering(), 0, access);
        awaitPrimaries("abc");
    }

    @Simulated
    void aNodeTakesOverAgainWhenItsDiskHasRecovered() throws IOException {
        call(5, "CONFIG", "SET", "replica-priority", 0);
        site.servers().getFirst().disk().hang(false);
        new Clients(site).work(false);
        awaitPrimaries("bbc");
        assertStays("bbc");
        site.servers().getFirst().disk().recover();
        // the node remembers the stall for 20 s
        Pause.ms(2 * SETTLE_MS);
        assertStays("bbc");
        awaitPrimaries("abc");
    }

    private void spread(String value) throws IOException {
        for (int node = 0; node < MACHINES.length(); node++) {
            call(node, "CONFIG", "SET", "cluster-spread-primaries", value);
        }
    }

    private void call(int node, Object... command) throws IOException {
        Site.call(site.servers().get(node).port(), command);
    }

    private String machineOf(SimulatedServer server) {
        return String.valueOf(MACHINES.charAt(site.servers().indexOf(server)));
    }

    private void start(SimulatedServer server) {
        server.startWith("--machine-name", machineOf(server));
    }

    private void loseAndReturn(String machine) {
        List<SimulatedServer> lost = site.servers().stream().filter(server -> machineOf(server).equals(machine)).toList();
        lost.forEach(server -> server.kill(true));
        await().until(() -> primaries().length() == 3);
        lost.forEach(this::start);
        await().until(() -> lost.stream().noneMatch(server -> server.view().myself().isPrimary()));
    }

    private String primaries() {
        return site.answering().stream().filter(server -> server.view().myself().isPrimary()).map(this::machineOf)
                .collect(Collectors.joining());
    }

    private void awaitPrimaries(String expected) {
        await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> assertThat(primaries()).isEqualTo(expected));
    }

    private void assertStays(String expected) {
        Pause.ms(SETTLE_MS);
        assertThat(primaries()).isEqualTo(expected);
    }
}
