package io.granary.node.formation;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Three seeds with {@code cluster-init-voters}, under a scheduler that goes on as soon as all of them are ready. */
@Tag("system")
class SeedVotersTest {

    @TempDir
    private Path folders;
    private final List<SimulatedServer> seeds = new ArrayList<>();
    private final Map<SimulatedServer, Integer> probes = new HashMap<>();
    private int voters = 3;

    private void form(boolean witness) throws IOException {
        for (int i = 0; i < 3; i++) {
            int probe = NodePorts.next();
            seeds.add(new SimulatedServer(folders, List.of("--cluster-enabled", "yes", "--cluster-node-timeout", "1000",
                    "--cluster-promise", "on", "--appendonly", "yes", "--repl-diskless-sync-delay", "0", "--machine-name", "m" + i,
                    "--metrics-port", Integer.toString(probe), "--cluster-init-primaries", "1",
                    "--cluster-init-replicas", witness ? "1" : "2", "--cluster-witness", witness && i == 2 ? "yes" : "no")));
            probes.put(seeds.getLast(), probe);
        }
        seeds.forEach(this::start);
        awaitReady();
    }

    private void start(SimulatedServer seed) {
        seed.startWith("--cluster-seed-nodes", seeds.stream().map(SimulatedServer::address).collect(Collectors.joining(",")),
                "--cluster-init-voters", Integer.toString(voters));
    }

    private void awaitReady() {
        for (SimulatedServer seed : seeds) {
            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                try (Socket probe = new Socket("127.0.0.1", probes.getOrDefault(seed, 0))) {
                    probe.getOutputStream().write("GET /readyz HTTP/1.1\r\nConnection: close\r\n\r\n".getBytes(US_ASCII));
                    assertThat(new String(probe.getInputStream().readAllBytes(), US_ASCII)).startsWith("HTTP/1.1 200");
                }
            });
        }
    }

    private String atPrimary(String command) throws IOException {
        try (Connection primary = seeds.stream().filter(seed -> seed.view().isMine(0)).findFirst().orElseThrow().connect()) {
            return primary.cli(command.split(" "));
        }
    }

    private void assertAllVote(SimulatedServer seed) {
        List<NodeId> ids = seeds.stream().map(each -> each.view().myself().id()).toList();
        assertThat(seed.view().voters().ids()).containsExactlyInAnyOrderElementsOf(ids);
    }

    @AfterEach
    void stop() {
        seeds.forEach(SimulatedServer::close);
    }

    @Simulated
    void threeDataNodesLoseTheirVolumesInTurn() throws IOException {
        form(false);
        loseEachVolume();
    }

    @Simulated
    void twoDataNodesAndAWitnessLoseTheirVolumesInTurn() throws IOException {
        form(true);
        loseEachVolume();
    }

    private void loseEachVolume() throws IOException {
        assertAllVote(seeds.getLast());
        for (SimulatedServer seed : seeds) {
            assertThat(atPrimary("INCR losses")).isEqualTo("(integer) " + (seeds.indexOf(seed) + 1));
            seed.kill(true);
            seed.eraseDisk();
            start(seed);
            awaitReady();
            assertAllVote(seed);
        }
        assertThat(atPrimary("INCR losses")).isEqualTo("(integer) 4");
    }

    @Simulated
    void onlyTheDirectiveNamesVotersAndTheWayBackLasts() throws IOException {
        voters = 0;
        form(false);
        assertThat(seeds).noneMatch(seed -> seed.view().voters().list().isNamed());

        voters = 3;
        restartInTurn();
        await().untilAsserted(() -> seeds.forEach(this::assertAllVote));

        assertThat(atPrimary("CLUSTER VOTERS OWNERS")).isEqualTo("OK");
        restartInTurn();
        assertThat(seeds).noneMatch(seed -> seed.view().voters().list().isNamed());
    }

    @Simulated
    void aSeedWhoseSeatWasRemovedVotesAgain() throws IOException {
        form(false);
        SimulatedServer lost = seeds.getLast();
        lost.kill(true);
        lost.eraseDisk();
        String two = seeds.stream().limit(2).map(seed -> seed.view().myself().id().hex()).collect(Collectors.joining(" "));
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> assertThat(atPrimary("CLUSTER VOTERS SET " + two)).isEqualTo("OK"));

        start(lost);
        awaitReady();
        assertAllVote(lost);
    }

    private void restartInTurn() {
        for (SimulatedServer seed : seeds) {
            seed.terminate();
            start(seed);
            awaitReady();
        }
    }
}
