package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** An operator follows the line "Survives" of {@code status}. Then the cluster does survive what the line says. */
@Tag("system")
class SurvivalAdviceTest extends WithOperator {

    private static final String ANY_MACHINE = "Survives: the loss of any one machine";
    private static final int ROUNDS_MAX = 10;
    private static final String[] TWO_COPIES = {"--min-replicas-to-write", "1"};

    /** @param machines a letter for each node, and a word for each shard with its primary first */
    private Site site(Setting setting, String machines, String... directives) throws IOException {
        String[] shards = machines.split(" ");
        int replicas = shards[0].length() - 1;
        Site site = new Site(folders, setting, NODE_TIMEOUT_MS, shards.length, replicas, List.of(directives), machines.replace(" ", ""));
        site.form();
        return site;
    }

    private static String line(Operator operator) {
        Pause.ms(2L * NODE_TIMEOUT_MS);
        return operator.ask("status").out().lines().filter(line -> line.startsWith("Survives: ")).findFirst().orElseThrow();
    }

    /** Follows the advice until there is none, and cuts the power of the first machine. Returns the lines that had an advice. */
    private static List<String> follow(Site site) throws IOException {
        Operator operator = operator(site);
        List<String> lines = new ArrayList<>();
        for (String line = line(operator); !line.matches(ANY_MACHINE + "( or zone)?"); line = line(operator)) {
            lines.add(line);
            assertThat(lines).hasSizeLessThanOrEqualTo(ROUNDS_MAX);
            assertThat(operator.ask("check").out()).containsPattern("warning  the cluster (survives|does not survive) the loss");
            operator.follow(line);
        }
        assertThat(operator.ask("check").out()).doesNotContain("survive");
        site.on("a").forEach(server -> site.kill(server, true));
        await().pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(operator.ask("status").out()).startsWith("All slots are served"));
        return lines;
    }

    @Simulated
    void oneShardGetsAThirdNodeAndVoters() throws IOException {
        try (Site site = site(Setting.DEFAULT, "ab")) {
            assertThat(follow(site)).satisfiesExactly(
                    line -> assertThat(line).contains("the cluster has 1", "add-node"), line -> assertThat(line).contains("--set"));
        }
    }

    @Simulated
    void theNodesOfOneMachineGetReplicasElsewhere() throws IOException {
        try (Site site = site(Setting.DEFAULT, "aa aa aa")) {
            JsonNode facts = Run.expecting(0, "status", site.servers().getFirst().address(), "--json", "-a", Site.OLD_PASSWORD).json();
            assertThat(facts.get("survives").toString()).startsWith("{\"node\":true,\"machine\":false,\"zone\":false,");
            assertThat(follow(site).getFirst()).contains("any one node, but not of the machine a: all nodes run there");
        }
    }

    @Simulated
    void aShardOnOneMachineExchangesItsReplica() throws IOException {
        try (Site site = site(Setting.DEFAULT, "aa bc cb")) {
            assertThat(follow(site)).singleElement().asString().contains("no replica elsewhere", "--zones");
        }
    }

    @Simulated
    void aPrimaryMakesRoomForOneOfTheMachineWithTheMajority() throws IOException {
        try (Site site = site(Setting.ASYNCHRONOUS, "ab ab bc")) {
            assertThat(follow(site)).hasSize(2).allMatch(line -> line.contains("machine a: it has 2 of the 3 primaries"));
        }
    }

    @Simulated
    void aZoneWithTheMajorityHandsAPrimaryOver() throws IOException {
        try (Site site = site(Setting.DEFAULT, "ab cd ef")) {
            for (int i = 0; i < 6; i++) {
                Site.call(site.servers().get(i).port(), "CONFIG", "SET", "availability-zone", "xyxzyz".substring(i, i + 1));
            }
            assertThat(follow(site)).singleElement().asString().startsWith(ANY_MACHINE + ", but not of the zone x: it has 2 of the 3");
        }
    }

    @Simulated
    void replicasThatAreDownOrAbstainDoNotCount() throws IOException {
        try (Site site = site(Setting.DEFAULT, "ab bc ca")) {
            Site.call(site.servers().get(1).port(), "CONFIG", "SET", "cluster-replica-no-failover", "yes");
            site.kill(site.servers().get(3), false);
            assertThat(follow(site).toString()).contains("has cluster-replica-no-failover yes", "Start " + site.servers().get(3).address());
        }
    }

    @Simulated
    void aReplicaOnThePrimarysMachineCostsNoTolerance() throws IOException {
        try (Site site = site(Setting.DEFAULT, "aab bcd cde")) {
            assertThat(follow(site)).isEmpty();
        }
    }

    @Simulated
    void aPrimaryContinuesWithoutBothOfItsReplicas() throws IOException {
        try (Site site = site(Setting.DEFAULT, "baa cde dec")) {
            assertThat(follow(site)).isEmpty();
        }
    }

    @Simulated
    void twoCopiesNeedOneOfTwoReplicas() throws IOException {
        try (Site site = site(Setting.DEFAULT, "baa cde dec", TWO_COPIES)) {
            assertThat(follow(site)).singleElement().asString().contains("machine a", "because of min-replicas-to-write");
        }
    }

    @Simulated
    void aShardOfThreeWithADeadNodeSurvivesNoFurtherLoss() throws IOException {
        try (Site site = site(Setting.DEFAULT, "abc bca cab", TWO_COPIES)) {
            site.kill(site.servers().getFirst(), false);
            assertThat(line(operator(site))).contains("not the loss", "because of min-replicas-to-write");
        }
    }

    @Simulated
    void theAdviceOnPowerCutsLetsTwoMachinesResume() throws IOException {
        try (Site site = site(Setting.DEFAULT, "abc bca cab")) {
            assertThat(statusWithFsync(site, "everysec")).containsPattern("Power cut: can lose writes.* an operator.*appendfsync always");
            assertThat(statusWithFsync(site, "always")).contains("service resumes even if one machine stays down");
            site.servers().forEach(server -> site.kill(server, true));
            site.servers().stream().filter(server -> !site.on("c").contains(server)).forEach(SimulatedServer::start);
            await().pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> assertThat(operator(site).ask("status").out())
                    .startsWith("All slots are served").contains("Power cut: loses no acknowledged write"));
        }
    }

    private static String statusWithFsync(Site site, String policy) throws IOException {
        for (SimulatedServer server : site.servers()) {
            Site.call(server.port(), "CONFIG", "SET", "appendfsync", policy);
        }
        Pause.ms(2L * NODE_TIMEOUT_MS);
        return operator(site).ask("status").out();
    }

    @Simulated
    void aPrimaryThatNeverWritesAloneNeedsASecondReplica() throws IOException {
        try (Site site = site(Setting.NEVER_ALONE, "ab bc ca")) {
            assertThat(follow(site)).hasSize(3).allMatch(line -> line.contains("min-replicas-to-write"));
        }
    }

    @Simulated
    void eachShardNeedsThreeZonesForThePromiseOfTwo() throws IOException {
        try (Site site = site(Setting.ZONES, "ab bc")) {
            assertThat(follow(site).toString()).contains("the cluster has 2", "without a second zone");
        }
    }
}
