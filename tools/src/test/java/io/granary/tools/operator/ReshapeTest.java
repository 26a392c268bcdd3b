package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Survey;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** {@code granary reshape} on simulated clusters with strong consistency. A string of digits lists nodes by their numbers. */
@Tag("system")
class ReshapeTest extends WithOperator {

    private static final Access ACCESS = new Access(null, Site.OLD_PASSWORD, 5000);
    private static final int RUNS_MAX = 30;

    /** Ends a run when it announces its second step. */
    private static final class OneStep extends StringWriter {

        @Override
        public void flush() {
            if (toString().lines().filter(line -> line.startsWith("... ")).count() > 1) {
                throw new CancellationException();
            }
        }
    }

    private Site site(Setting setting, int shards, int replicas, String machines) throws IOException {
        Site site = new Site(folders, setting, NODE_TIMEOUT_MS, shards, replicas, List.of(), machines);
        site.form();
        // In a new cluster, the replicas have the highest config epochs. After a failover, the primaries have them.
        for (List<SimulatedServer> shard : site.shards()) {
            failOverTo(shard.getLast());
            failOverTo(shard.getFirst());
        }
        while (site.servers().size() < machines.length()) {
            site.newServer("zone-" + site.servers().size() % 3, Site.OLD_PASSWORD);
        }
        return site;
    }

    private static void failOverTo(SimulatedServer replica) {
        Run.expecting(0, "failover", replica.address(), "--yes", "-a", Site.OLD_PASSWORD);
    }

    private static List<String> addresses(Site site, String nodes) {
        return nodes.chars().mapToObj(digit -> site.servers().get(digit - '0').address()).toList();
    }

    private static String[] command(Site site, String nodes, int shards, String options) {
        return "reshape %s --shards %d --replicas %d --yes --timeout 10 -a %s %s".formatted(
                String.join(" ", addresses(site, nodes)), shards, nodes.length() / shards - 1, Site.OLD_PASSWORD, options)
                .strip().split(" ", -1);
    }

    private static Survey survey(Site site) {
        return Survey.of(site.servers().stream().map(server -> Address.local(server.port())).toList(), ACCESS);
    }

    /** Of the first five nodes. */
    private static List<String> roles(Site site) {
        return survey(site).reports().stream().limit(5)
                .map(node -> node.self().primaryId() + node.self().slots() + node.known().size()).toList();
    }

    private static Frame call(Site site, int node, Object... command) throws IOException {
        return Site.call(site.servers().get(node).port(), command);
    }

    @Simulated
    void twoIdenticalRunsBothSucceed() throws IOException {
        try (Site site = site(Setting.DEFAULT, 3, 1, "abcdefgh")) {
            List<CompletableFuture<Run>> runs = Stream.generate(() -> CompletableFuture.supplyAsync(
                    () -> Run.printingTo(new StringWriter(), command(site, "01234567", 4, "")), Thread::startVirtualThread))
                    .limit(2).toList();
            assertThat(runs).map(CompletableFuture::join).allSatisfy(run -> assertThat(run.code()).as(run.err()).isZero());
            assertThat(survey(site).owners()).hasSize(4);
        }
    }

    @Simulated
    void aSyncMayOutlastTheTimeoutWhileItMakesProgress() throws IOException {
        try (Site site = site(Setting.DEFAULT, 1, 2, "abcd")) {
            Run.expecting(0, command(site, "012", 1, ""));
            SplittableRandom random = new SplittableRandom(Simulation.seed());
            for (int key = 0; key < 60; key++) {
                byte[] value = new byte[64 << 10];
                random.nextBytes(value);
                call(site, 0, "SET", key, value);
            }
            call(site, 0, "CONFIG", "SET", "rdb-key-save-delay", 500_000);
            long startNs = System.nanoTime();

            Run.expecting(0, command(site, "0123", 1, ""));

            assertThat(Duration.ofNanos(System.nanoTime() - startNs)).isGreaterThan(Duration.ofSeconds(20));
            assertThat(call(site, 3, "DBSIZE").text()).isEqualTo("60");
        }
    }

    /** Reshapes under load, with a new run for each step. */
    private static void reshapeStepByStep(Site site, Clients clients, String nodes, int shards, String... options) throws IOException {
        underLoad(clients, () -> {
            for (int runs = 0; runs < RUNS_MAX; runs++) {
                try {
                    Run run = Run.printingTo(new OneStep(), command(site, nodes, shards, String.join(" ", options)));
                    if (run.code() == 0) {
                        return;
                    }
                    assertThat(run.err()).as(run.out()).contains("CancellationException");
                } catch (CancellationException _) {
                    // picocli has flushed the output again
                }
            }
        });
        assertShape(site, clients, nodes, shards);
    }

    private static void underLoad(Clients clients, Runnable change) {
        CompletableFuture<Void> running = CompletableFuture.runAsync(change, Thread::startVirtualThread);
        while (!running.isDone()) {
            clients.work(true);
            Pause.ms(200);
        }
        running.join();
    }

    private static void assertShape(Site site, Clients clients, String nodes, int shards) throws IOException {
        Survey all = survey(site);
        Survey cluster = all.members();
        assertThat(cluster.reports()).map(node -> node.address().toString()).isEqualTo(addresses(site, nodes));
        assertThat(cluster.reports()).allMatch(node -> node.known().size() == nodes.length());
        assertThat(cluster.owners()).hasSize(shards).allMatch(owner -> cluster.replicasOf(owner).size() == nodes.length() / shards - 1);
        assertThat(all.outsiders()).allMatch(node -> node.keys() == 0);
        assertThat(Run.expecting(0, command(site, nodes, shards, "--json")).json().get("executed")).isEmpty();
        // the cluster may now spread its primaries, and the clients follow no redirects
        Pause.ms(4L * NODE_TIMEOUT_MS);
        assertThat(clients.work(true).unwritable()).isZero();
        clients.requireWrites(SlotSet.EMPTY);
    }

    private static void assertSurvives(Site site, Clients clients, String machine) throws IOException {
        site.on(machine).forEach(server -> site.lose(server, true));
        Pause.ms(6L * NODE_TIMEOUT_MS);
        assertThat(clients.work(true).unwritable()).isZero();
        clients.requireWrites(SlotSet.EMPTY);
    }

    @Simulated
    @Tag("soak")
    void aClusterGrowsAndThenLosesAWholeShardAndTwoPrimaries() throws IOException {
        try (Site site = site(Setting.DEFAULT, 3, 1, "abbccaab")) {
            Clients clients = new Clients(site);
            reshapeStepByStep(site, clients, "01234567", 4);
            reshapeStepByStep(site, clients, "1345", 2);
            assertSurvives(site, clients, "c");
        }
    }

    @Simulated
    void aShardSplitsAndMergesWithoutItsFirstVoter() throws IOException {
        try (Site site = site(Setting.ZONES, 1, 3, "abca")) {
            Clients clients = new Clients(site);
            call(site, 0, "FUNCTION", "LOAD", "#!lua name=shop\nredis.register_function('one', function() return 1 end)");
            // a shard of two nodes has no second zone after a loss
            reshapeStepByStep(site, clients, "0123", 2, "--allow-no-failover");
            assertThat(survey(site).reports()).allMatch(node -> node.info().number("number_of_libraries") == 1);
            reshapeStepByStep(site, clients, "123", 1);
            assertSurvives(site, clients, survey(site).owners().getFirst().location().host());
        }
    }

    @Simulated
    @Tag("soak")
    void aRunResumesAfterAPowerFailureOfAnyNode() throws IOException {
        SplittableRandom random = new SplittableRandom(Simulation.seed());
        try (Site site = site(Setting.DEFAULT, 3, 1, "abbccad")) {
            Clients clients = new Clients(site);
            Run.expecting(0, command(site, "012345", 3, ""));
            underLoad(clients, () -> {
                CompletableFuture<Run> first = CompletableFuture.supplyAsync(
                        () -> Run.of(command(site, "1356", 2, "")), Thread::startVirtualThread);
                Pause.ms(random.nextInt(300, 8000));
                SimulatedServer victim = site.servers().get(random.nextInt(7));
                site.kill(victim, true);
                Pause.ms(random.nextInt(3000));
                site.revive(victim);
                Simulation.note(first.join().toString());
                Run.expecting(0, command(site, "1356", 2, ""));
            });
            assertShape(site, clients, "1356", 2);
        }
    }

    @Simulated
    @Tag("soak")
    void aHalfRemovedReplicaIsResetAndCanReturn() throws IOException {
        try (Site site = site(Setting.DEFAULT, 1, 3, "abcd")) {
            Clients clients = new Clients(site);
            reshapeStepByStep(site, clients, "0123", 1);
            call(site, 0, "CLUSTER", "FORGET", call(site, 3, "CLUSTER", "MYID").text());
            reshapeStepByStep(site, clients, "012", 1);
            Run.expecting(0, command(site, "0123", 1, ""));
            assertShape(site, clients, "0123", 1);
        }
    }

    @Simulated
    void refusalsAndDryRunsChangeNothing() throws IOException {
        try (Site site = site(Setting.DEFAULT, 3, 1, "abbccaab")) {
            Run.expecting(0, command(site, "012345", 3, ""));
            call(site, 4, "SET", "foo", "x".repeat(2 << 20));
            List<String> before = roles(site);

            assertThat(Run.expecting(0, command(site, "01234567", 4, "--dry-run --json")).json().get("plan").findValuesAsText("action"))
                    .containsExactly("add", "add", "set-voters", "replicate", "move-slots");
            assertThat(Run.expecting(1, command(site, "024", 3, "")).err()).contains("automatic failover would be lost");
            assertThat(Run.expecting(1, command(site, "01", 1, "")).err()).contains("automatic failover would be lost");
            assertThat(Run.expecting(1, command(site, "056", 1, "")).err()).contains("but not of the machine a");
            assertThat(Run.expecting(1, command(site, "0123456", 3, "")).err()).contains("needs 6 data nodes");
            assertThat(Run.expecting(1, command(site, "012344", 3, "")).err()).contains("listed twice");
            call(site, 1, "CONFIG", "SET", "maxmemory", "2mb");
            assertThat(Run.expecting(1, command(site, "013", 1, "")).err()).contains("would not fit", site.servers().get(1).address());
            call(site, 7, "CLUSTER", "ADDSLOTSRANGE", 0, Slot.COUNT - 1);
            assertThat(Run.expecting(1, command(site, "01234567", 4, "")).err()).contains("different clusters");
            site.kill(site.servers().get(5), false);
            assertThat(Run.expecting(3, command(site, "0123", 2, "")).err()).contains("nothing was changed", "does not answer");
            assertThat(roles(site)).isEqualTo(before);
            assertThat(survey(site).voters().areNamed()).isFalse();

            site.revive(site.servers().get(5));
            Run.expecting(0, command(site, "3", 1, "--allow-no-failover"));
            assertThat(call(site, 3, "STRLEN", "foo").text()).isEqualTo(Integer.toString(2 << 20));
        }
    }
}
