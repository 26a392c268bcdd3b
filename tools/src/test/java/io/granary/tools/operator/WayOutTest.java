package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.cluster.NodeProblem;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/**
 * In each wait of a shard with strong consistency, the log, PROBLEMS and {@code status} name the awaited nodes, the price, and the same
 * command. This command alone ends the wait.
 */
@Tag("system")
class WayOutTest extends WithOperator {

    private static final String DISCARD = "discard the writes that only";
    private static final String FEWER_COPIES = "accept writes with fewer copies";
    private static final String[] EVERY_SECOND = {"--appendonly", "yes", "--appendfsync", "everysec"};
    private static final int WAIT_MS = 10_000;
    private static final String RUN = "run granary ";

    private final Map<SimulatedServer, String> ids = new HashMap<>();

    private Site cluster(int shards, int replicas, String... directives) throws IOException {
        Site site = new Site(folders, Setting.IN_MEMORY, NODE_TIMEOUT_MS, shards, replicas, List.of(directives));
        site.form();
        for (List<SimulatedServer> shard : site.shards()) {
            await().until(() -> Site.call(shard.getFirst().port(), "INFO").text().contains("write_quorum_replicas:" + replicas));
        }
        new Clients(site).fill();
        site.servers().forEach(server -> ids.put(server, server.view().myself().id().hex()));
        return site;
    }

    private Site threeNodes(String... directives) throws IOException {
        Site site = cluster(1, 2, directives);
        List<String> words = new ArrayList<>(List.of("voters", site.servers().getFirst().address(), "--set"));
        words.add(String.join(",", site.servers().stream().map(SimulatedServer::address).toList()));
        words.addAll(List.of("-a", Site.OLD_PASSWORD));
        Run.expecting(0, words.toArray(String[]::new));
        return site;
    }

    /** No node notices the end of another. */
    private static void cutPower(Site site, List<SimulatedServer> servers) {
        servers.forEach(site::pause);
        servers.forEach(server -> site.kill(server, true));
        servers.forEach(server -> server.host().boot());
    }

    @Simulated
    void aCrashedPrimaryAwaitsItsReplica() throws IOException {
        crashedPrimary(1);
    }

    @Simulated
    void aCrashedPrimaryAwaitsBothReplicas() throws IOException {
        crashedPrimary(2);
    }

    private void crashedPrimary(int replicas) throws IOException {
        try (Site site = cluster(3, replicas, EVERY_SECOND)) {
            List<SimulatedServer> shard = site.shards().getLast();
            cutPower(site, shard);
            site.revive(shard.getFirst());
            requireWayOut(site, shard.getFirst(), shard.subList(1, shard.size()), DISCARD);
        }
    }

    @Simulated
    void twoOfThreeCrashedNodesAwaitTheThird() throws IOException {
        try (Site site = threeNodes(EVERY_SECOND)) {
            List<SimulatedServer> nodes = site.servers();
            cutPower(site, nodes);
            nodes.subList(0, 2).forEach(site::revive);
            requireWayOut(site, nodes.getFirst(), List.of(nodes.getLast()), DISCARD);
        }
    }

    @Simulated
    void aCrashedPrimaryAwaitsAReplicaThatNeverFailsOver() throws IOException {
        try (Site site = cluster(3, 1, "--cluster-replica-no-failover", "yes", "--save", "")) {
            List<SimulatedServer> shard = site.shards().getLast();
            new Clients(site).work(true);
            site.kill(shard.getFirst(), false);
            site.revive(shard.getFirst());
            requireWayOut(site, shard.getFirst(), List.of(shard.getLast()), "discard any write that it lacks");
        }
    }

    @Simulated
    void anExcludedReplicaAwaitsItsPrimary() throws IOException {
        try (Site site = cluster(3, 1, EVERY_SECOND)) {
            List<SimulatedServer> shard = site.shards().getLast();
            site.kill(shard.getLast(), false);
            assertThat(new Clients(site).writableAt(site.answering())).isEqualTo(SlotSet.ALL);
            site.kill(shard.getFirst(), false);
            site.revive(shard.getLast());
            requireWayOut(site, shard.getLast(), List.of(shard.getFirst()), DISCARD);
        }
    }

    @Simulated
    void aCandidateAwaitsItsSiblingOrItsPrimary() throws IOException {
        try (Site site = cluster(3, 2)) {
            List<SimulatedServer> shard = site.shards().getLast();
            cutPower(site, shard.subList(0, 2));
            requireWayOut(site, shard.getLast(), shard.subList(0, 2), DISCARD);
        }
    }

    @Simulated
    void aPrimaryAwaitsTheReplicaThatMinReplicasToWriteDemands() throws IOException {
        try (Site site = cluster(3, 1, "--min-replicas-to-write", "1")) {
            List<SimulatedServer> shard = site.shards().getLast();
            site.kill(shard.getLast(), false);
            requireWayOut(site, shard.getFirst(), List.of(shard.getLast()), FEWER_COPIES);
        }
    }

    /** The replica gets its votes, and dies before it hears them. The other primary alone is no majority for a new election. */
    @Simulated
    void aContestedPrimaryAwaitsTheCandidate() throws IOException {
        try (Site site = cluster(2, 1)) {
            SimulatedServer candidate = site.shards().getLast().getLast();
            site.servers().stream().filter(server -> server != candidate).forEach(server -> server.host().cutTowards(candidate.host()));
            Site.call(candidate.port(), "CLUSTER", "FAILOVER", "FORCE");
            Pause.ms(2L * NODE_TIMEOUT_MS);
            site.kill(candidate, true);
            site.servers().forEach(site::reconnect);
            requireWayOut(site, site.shards().getLast().getFirst(), List.of(candidate), DISCARD);
        }
    }

    @Simulated
    void aPrimaryAwaitsMostOtherPrimaries() throws IOException {
        try (Site site = cluster(3, 1)) {
            List<SimulatedServer> lost = site.shards().subList(1, 3).stream().map(List::getFirst).toList();
            cutPower(site, lost);
            requireWayOut(site, site.servers().getFirst(), lost, DISCARD);
        }
    }

    @Simulated
    void aPrimaryAwaitsMostNamedVoters() throws IOException {
        try (Site site = threeNodes()) {
            cutPower(site, site.servers().subList(1, 3));
            requireWayOut(site, site.servers().getFirst(), site.servers().subList(1, 3), DISCARD);
        }
    }

    @Simulated
    void aReplicaAwaitsMostNamedVoters() throws IOException {
        try (Site site = threeNodes()) {
            cutPower(site, site.servers().subList(0, 2));
            requireWayOut(site, site.servers().getLast(), site.servers().subList(0, 2), DISCARD);
        }
    }

    /** The loss of a majority does not revoke the operator's demand for two copies. */
    @Simulated
    void theLastOfThreeNodesThenAwaitsASecondCopy() throws IOException {
        try (Site site = threeNodes("--min-replicas-to-write", "1")) {
            List<SimulatedServer> lost = site.servers().subList(0, 2);
            cutPower(site, lost);
            pasteCommand(site, site.servers().getLast(), lost, DISCARD);
            requireWayOut(site, site.servers().getLast(), lost, FEWER_COPIES);
        }
    }

    private void requireWayOut(Site site, SimulatedServer waiting, List<SimulatedServer> awaited, String price) throws IOException {
        Run run = pasteCommand(site, waiting, awaited, price);
        Clients clients = new Clients(site);
        await().untilAsserted(() -> assertThat(clients.writableAt(site.answering())).as("%s", run).isEqualTo(SlotSet.ALL));
    }

    private Run pasteCommand(Site site, SimulatedServer waiting, List<SimulatedServer> awaited, String price) throws IOException {
        Clients clients = new Clients(site);
        clients.writableAt(site.answering());
        Pause.ms(WAIT_MS);
        assertThat(clients.writableAt(site.answering())).as("the writable slots during the wait").isNotEqualTo(SlotSet.ALL);

        List<String> logged = Files.readAllLines(waiting.folder().resolve("log")).stream().filter(line -> line.contains(RUN)).toList();
        List<String> told = NodeProblem.parseAll(Site.call(waiting.port(), "PROBLEMS")).stream().map(NodeProblem::advice)
                .filter(advice -> advice.contains(RUN)).toList();
        String status = Run.expecting(3, "status", waiting.address(), "-a", Site.OLD_PASSWORD, "--timeout", "1").out()
                .lines().findFirst().orElseThrow().replace(" --askpass", "");
        assertThat(logged).as("the log").isNotEmpty();
        assertThat(told).as("PROBLEMS").isNotEmpty();
        for (SimulatedServer node : awaited) {
            assertThat(List.of(logged.getLast(), told.getFirst()))
                    .allSatisfy(text -> assertThat(text).contains(node.address() + " (" + ids.get(node) + ")", price));
            assertThat(status).contains(node.address() + " (" + ids.get(node).substring(0, NodeEntry.SHORT_ID), price);
        }
        List<String> command = command(logged.getLast());
        assertThat(told.stream().map(WayOutTest::command)).containsOnly(command);
        List<String> ofStatus = new ArrayList<>(command(status));
        assertThat(site.answering()).extracting(SimulatedServer::address).contains(ofStatus.set(1, waiting.address()));
        assertThat(ofStatus).as("%s", status).isEqualTo(command);

        return Run.of(Stream.concat(command.stream(), Stream.of("--yes", "-a", Site.OLD_PASSWORD)).toArray(String[]::new));
    }

    /** The words of the only command in a text. */
    private static List<String> command(String text) {
        assertThat(text).containsOnlyOnce("granary ").doesNotContain("CLUSTER F");
        return List.of(text.substring(text.indexOf(RUN) + RUN.length()).split(" "));
    }
}
