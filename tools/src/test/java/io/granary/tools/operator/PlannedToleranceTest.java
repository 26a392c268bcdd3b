package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotSet;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;

/** {@code create} and {@code reshape} judge a planned layout as {@code status} judges the result. */
@Tag("system")
class PlannedToleranceTest extends WithOperator {

    private static final String ANY_MACHINE = "Survives: the loss of any one machine";

    /** @param machines a letter for each node. The nodes are empty */
    private Site site(Setting setting, int shards, String machines) throws IOException {
        return new Site(folders, setting, NODE_TIMEOUT_MS, shards, 1, List.of(), machines);
    }

    private static Run run(int code, Site site, String subcommand, String options) {
        String nodes = site.servers().stream().map(SimulatedServer::address).collect(Collectors.joining(" "));
        return Run.expecting(code, String.join(" ", subcommand, nodes, options, "--yes -a", Site.OLD_PASSWORD).split(" ", -1));
    }

    private static void assertSurvivesMachineA(Site site) throws IOException {
        Clients clients = new Clients(site);
        assertThat(clients.work(true).unwritable()).isZero();
        assertThat(operator(site).ask("status").out()).contains(ANY_MACHINE);
        site.on("a").forEach(server -> site.lose(server, true));
        Pause.ms(6L * NODE_TIMEOUT_MS);
        assertThat(clients.work(true).unwritable()).isZero();
        clients.requireWrites(SlotSet.EMPTY);
    }

    @Simulated
    void aFourthShardOnThreeMachinesGetsVoters() throws IOException {
        try (Site site = site(Setting.DEFAULT, 3, "abbccaab")) {
            site.form();
            site.newServer("", Site.OLD_PASSWORD);
            site.newServer("", Site.OLD_PASSWORD);
            assertThat(run(0, site, "reshape", "--shards 4 --replicas 1").out()).contains("Give the votes to", ANY_MACHINE);
            assertSurvivesMachineA(site);
        }
    }

    @Simulated
    void aNewClusterOfFourShardsOnThreeMachinesGetsVoters() throws IOException {
        try (Site site = site(Setting.DEFAULT, 4, "abcabcab")) {
            Run created = run(0, site, "create", "--replicas 1");
            assertThat(created.out()).containsSubsequence(ANY_MACHINE, "naming the voters");
            assertThat(created.out()).contains("Promise: linearizable; each write is on two machines, on disk");
            assertSurvivesMachineA(site);
        }
    }

    @Simulated
    void aClusterWithItsShapeGetsVotersOnlyIfNoFailoverHelps() throws IOException {
        try (Site site = site(Setting.DEFAULT, 3, "abacbc")) {
            site.form();
            assertThat(run(0, site, "reshape", "--shards 3 --replicas 1").out()).contains("Nothing to change");
        }
        try (Site site = site(Setting.DEFAULT, 4, "abbccaab")) {
            site.form();
            assertThat(operator(site).ask("status").out()).containsPattern("it has 2 of the 4 primaries.* voters .* --set");
            assertThat(run(0, site, "reshape", "--shards 4 --replicas 1").out()).contains("Give the votes to", ANY_MACHINE);
        }
    }

    @Simulated
    void aReshapeDoesNotWaitForAReplicaThatNeverFailsOver() throws IOException {
        try (Site site = new Site(folders, Setting.DEFAULT, NODE_TIMEOUT_MS, 1, 2, List.of(), "abc")) {
            site.form();
            Site.call(site.servers().getLast().port(), "CONFIG", "SET", "cluster-replica-no-failover", "yes");
            Pause.ms(2L * NODE_TIMEOUT_MS);
            assertThat(run(0, site, "reshape", "--shards 1 --replicas 2").out()).contains(ANY_MACHINE);
            assertSurvivesMachineA(site);
        }
    }

    @Simulated
    void aSecondReplicaOnTheMachineOfAnotherCopyCostsNoTolerance() throws IOException {
        try (Site site = site(Setting.DEFAULT, 3, "abcabcaaa")) {
            Run created = run(0, site, "create", "--replicas 1");
            assertThat(created.out()).contains(ANY_MACHINE).doesNotContain("voters");
            assertThat(created.err()).isEmpty();
            for (int i = 0; i < 3; i++) {
                site.newServer("", Site.OLD_PASSWORD);
            }
            assertThat(run(0, site, "reshape", "--shards 3 --replicas 2").out()).contains(ANY_MACHINE);
        }
    }
}
