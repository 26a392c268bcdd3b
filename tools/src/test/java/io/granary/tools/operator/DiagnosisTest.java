package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Connection;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** {@code status} and {@code check} blame only what is wrong. */
@Tag("system")
class DiagnosisTest extends WithOperator {

    private static final int LOAD_MICROS_PER_KEY = 2_000_000;

    private static String ask(String verb, String address) {
        Run run = Run.of(verb, address, "-a", Site.OLD_PASSWORD, "--timeout", "1");
        return run.out() + run.err();
    }

    private static void fill(Site site) throws IOException {
        new Clients(site).fill();
        for (List<SimulatedServer> shard : site.shards()) {
            await().until(() -> Site.call(shard.getFirst().port(), "INFO", "replication").text().contains("write_quorum_replicas:1"));
        }
    }

    @Simulated
    void aRestartedPrimaryBlamesOnlyItsReplica() throws IOException {
        try (Site site = formed(Setting.IN_MEMORY, 3, 1)) {
            fill(site);
            List<SimulatedServer> shard = site.shards().getLast();
            site.pause(shard.getLast());
            shard.forEach(server -> site.kill(server, false));
            site.revive(shard.getFirst());
            Pause.ms(6L * NODE_TIMEOUT_MS);

            assertThat(ask("status", shard.getFirst().address())).contains("may have more data")
                    .doesNotContain("zone", "refuses writes", "new writes have one copy");
        }
    }

    @Simulated
    void aRestartedPrimaryWithoutAnInSyncSetBlamesNoZones() throws IOException {
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 3, 1)) {
            List<SimulatedServer> shard = site.shards().getLast();
            shard.reversed().forEach(server -> site.kill(server, false));
            shard.getFirst().startWith("--cluster-promise", "on");
            Pause.ms(6L * NODE_TIMEOUT_MS);

            assertThat(ask("check", shard.getFirst().address())).contains("may have more data").doesNotContain("zone", "refuses writes");
        }
    }

    @Simulated
    void aReplicaThatLoadsItsFilesNeedsNoRepairOfTheNetwork() throws IOException, InterruptedException {
        try (Site site = formed(Setting.IN_MEMORY, 3, 1)) {
            fill(site);
            SimulatedServer primary = site.shards().getLast().getFirst();
            SimulatedServer replica = site.shards().getLast().getLast();
            site.kill(replica, false);
            Pause.ms(3L * NODE_TIMEOUT_MS);

            Thread start = Thread.startVirtualThread(() -> replica.startWith("--key-load-delay", Integer.toString(LOAD_MICROS_PER_KEY)));
            Pause.ms(20);
            int checks = 0;
            for (String check = ask("check", primary.address()); check.contains("is loading"); check = ask("check", primary.address())) {
                assertThat(check).doesNotContainIgnoringCase("repair the network").doesNotContain("Start a replica", "Start the primary");
                assertThat(check.lines().findFirst().orElseThrow()).contains(replica.address() + " is loading")
                        .endsWith("Wait until the data are loaded");
                checks++;
                Pause.ms(100);
            }
            start.join();
            assertThat(checks).isGreaterThan(5);
        }
    }

    @Simulated
    void aPrimaryThatRunsALongCommandIsNotDown() throws IOException {
        try (Site site = new Site(folders, Setting.IN_MEMORY, NODE_TIMEOUT_MS, 3, 1, List.of("--enable-debug-command", "yes"))) {
            site.form();
            SimulatedServer busy = site.shards().getLast().getFirst();
            String other = site.servers().getFirst().address();
            try (Connection client = Site.connect(busy.port())) {
                client.send("DEBUG", "SLEEP", 12);
                Pause.ms(100);

                assertThat(ask("status", other)).startsWith("No client is served for 5,462 slots: " + busy.address() + " runs, but")
                        .containsPattern(busy.address() + " +- +- +busy").doesNotContain("lost for good", "down");
                assertThat(ask("check", other)).doesNotContain("lost for good", "down");
                assertThat(ask("fix", other)).contains("hears it").doesNotContain("lost for good");
                assertThat(ask("status", busy.address())).contains("name another node").doesNotContainIgnoringCase("start ");
            }
        }
    }

    @Simulated
    void aPrimaryThatHangsIsDownOnceTheClusterRegardsItAsFailed() throws IOException {
        try (Site site = formed(Setting.ASYNCHRONOUS_IN_MEMORY, 3, 0)) {
            SimulatedServer hung = site.servers().getLast();
            site.pause(hung);
            Pause.ms(2L * NODE_TIMEOUT_MS);

            assertThat(ask("status", site.servers().getFirst().address())).containsPattern(hung.address() + " +- +- +down")
                    .contains("lost for good");
        }
    }

    @Simulated
    void aStandalonePortLacksNoSettingOfItsCluster() throws IOException {
        try (Site site = new Site(folders, Setting.IN_MEMORY, NODE_TIMEOUT_MS, 3, 1, List.of("--min-replicas-max-lag", "20"))) {
            site.form();
            fill(site);
            for (SimulatedServer server : site.shards().getFirst()) {
                String port = "127.0.0.1:" + site.standalonePort(server);
                assertThat(ask("status", port)).contains("The server is ok").doesNotContain("falls short", "missing");
                assertThat(ask("check", port)).startsWith("The server is ok");
            }
        }
    }
}
