package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import io.granary.tools.granary.Run;
import io.granary.tools.operator.Clients.Experience;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** The verbs of the CLI on clusters with named voters. In a command, {@code @2} is the address of the third node. */
@Tag("system")
class VotersVerbTest extends WithOperator {

    private static final Experience SERVED = new Experience(0, 0, true);

    private Site unformed(int shards, int replicas, String machines) throws IOException {
        return new Site(folders, Setting.DEFAULT, NODE_TIMEOUT_MS, shards, replicas, List.of(), machines);
    }

    private Site threeNodes() throws IOException {
        Site site = unformed(1, 2, "abc");
        assertThat(type(site, 0, "create @0 @1 @2 --replicas 2 --voters --yes")).contains("3 nodes, 1 primary");
        return site;
    }

    /** Runs a command, whose questions get no answer. Returns all that it has printed, with the addresses in their short form. */
    private static String type(Site site, int exitCode, String command) {
        String typed = command;
        for (SimulatedServer server : site.servers()) {
            typed = typed.replace("@" + site.servers().indexOf(server), server.address());
        }
        Run run = Run.withoutInput(exitCode, (typed + " --timeout 15 -a " + Site.OLD_PASSWORD).split(" "));
        String printed = run.out() + run.err();
        for (SimulatedServer server : site.servers()) {
            printed = printed.replace(server.address(), "@" + site.servers().indexOf(server));
        }
        Simulation.note("$ " + command + "\n" + printed);
        return printed;
    }

    private static List<String> voters(String printed) {
        String line = printed.lines().filter(each -> each.startsWith("Voters: ")).findFirst().orElseThrow();
        return Stream.of(line.substring("Voters: ".length()).split(", ")).sorted().toList();
    }

    private static void lose(Site site, Integer... nodes) {
        Stream.of(nodes).forEach(node -> site.lose(site.servers().get(node), true));
        Pause.ms(4L * NODE_TIMEOUT_MS);
    }

    @Simulated
    void twoShardsChangeTheirVotersWithoutARefusedWrite() throws IOException {
        try (Site site = unformed(2, 1, "aabc")) {
            assertThat(type(site, 2, "create @0 @1 @2 @3 --replicas 1 --yes")).contains("With --voters");
            assertThat(voters(type(site, 0, "create @0 @1 @2 @3 --replicas 1 --voters --yes"))).hasSize(3).contains("@2", "@3");
            Clients clients = new Clients(site);
            CompletableFuture<Void> changes = CompletableFuture.runAsync(() -> {
                assertThat(type(site, 0, "voters @0 --set @0,@1,@2,@3")).contains("the number of voters is even");
                assertThat(type(site, 0, "voters @0 --owners")).contains("the primaries with slots", "no replica takes over");
                assertThat(type(site, 0, "voters @0 --set @0,@1,@2")).contains("the machine a has 2 of the 3 voters");
            }, Thread::startVirtualThread);
            while (!changes.isDone()) {
                assertThat(clients.work(true)).isEqualTo(SERVED);
                Pause.ms(50);
            }
            changes.join();

            String line = operator(site).ask("status").out().lines().filter(each -> each.startsWith("Survives")).findFirst().orElseThrow();
            assertThat(line).contains("machine a: 1 of 3 voters would remain");
            operator(site).follow(line);
            assertThat(type(site, 0, "status @0")).contains("Survives: the loss of any one machine\n").doesNotContain("warning");
            assertThat(type(site, 2, "voters @0 --set @1,@1")).contains("twice");
            lose(site, 0, 1);
            assertThat(clients.work(true)).isEqualTo(SERVED);
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    @Simulated
    void aWitnessVotesAndGetsNoSlots() throws IOException {
        try (Site site = unformed(1, 1, "abc")) {
            site.newServer("", Site.OLD_PASSWORD, "--cluster-witness", "yes");
            assertThat(voters(type(site, 0, "create @2 @0 @1 --replicas 1 --voters --yes")))
                    .containsExactly("@0", "@1", "@2 (witness)");
            Clients clients = new Clients(site);
            clients.fill();
            assertThat(type(site, 0, "rebalance @0 --use-empty-primaries")).contains("Nothing to move");
            assertThat(type(site, 0, "check @2")).contains("1 primary, 1 replica, 1 witness").doesNotContain("warning");
            type(site, 0, "backup @2 " + folders.resolve("backup"));
            type(site, 0, "call @0 CLUSTER DELSLOTS 100");
            assertThat(type(site, 0, "fix @2 --yes")).contains("@0 becomes it");

            lose(site, 0);
            assertThat(clients.work(true)).isEqualTo(SERVED);
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    @Simulated
    void aNodeThatLeavesPassesItsVoteOn() throws IOException {
        try (Site site = threeNodes()) {
            lose(site, 2);
            assertThat(type(site, 3, "voters @0 --force --yes")).contains("a majority of the voters runs");
            assertThat(type(site, 3, "voters @0 --owners")).contains("needs all members");
            assertThat(type(site, 3, "del-node @0 @1")).contains("would lose its vote, too");
            site.newServer("", Site.OLD_PASSWORD);
            type(site, 0, "add-node @3 @0 --replica");
            assertThat(voters(type(site, 0, "del-node @0 @2"))).containsExactly("@0", "@1", "@3");

            assertThat(type(site, 0, "del-node @0 @1")).contains("only 2 voters");
            assertThat(type(site, 3, "upgrade @0 --run true{port} --yes")).contains("the voters would have no majority");
        }
    }

    @Simulated
    void aReplacementGetsTheVoteAndTheSettingsInEitherOrder() throws IOException {
        List<String> commands = List.of("del-node @0 @2", "add-node @3 @0 --replica");
        for (List<String> order : List.of(commands, commands.reversed())) {
            try (Site site = threeNodes()) {
                Clients clients = new Clients(site);
                clients.fill();
                lose(site, 2);
                site.newServer("", Site.OLD_PASSWORD, "--appendonly", "no", "--appendfsync", "no");
                type(site, 0, order.getFirst());
                assertThat(voters(type(site, 0, order.getLast()))).containsExactly("@0", "@1", "@3");
                Pause.ms(3L * NODE_TIMEOUT_MS);
                assertThat(type(site, 0, "call @0 INFO promise --only-node @3")).contains("aof_fsync:always");
                assertThat(type(site, 0, "check @0")).doesNotContain("warning");

                lose(site, 0);
                assertThat(clients.work(true)).isEqualTo(SERVED);
                clients.requireWrites(SlotSet.EMPTY);
            }
        }
    }

    @Simulated
    void twoVotersAmongThreeNodesFailTheCheck() throws IOException {
        try (Site site = threeNodes()) {
            type(site, 0, "voters @0 --set @0,@1");
            assertThat(type(site, 3, "check @0")).contains("only 2 voters");
            repair(site, new Clients(site), operator(site));
            assertThat(voters(type(site, 0, "voters @0"))).containsExactly("@0", "@1", "@2");
        }
    }

    @Simulated
    void eachWayOutOfALostMajorityStatesTheLossAndAsks() throws IOException {
        for (String way : List.of("voters @0 --force", "failover @2 --takeover", "fix @2 --fix-with-unreachable-primaries")) {
            try (Site site = threeNodes()) {
                Clients clients = new Clients(site);
                clients.fill();
                int survivor = way.contains("@0") ? 0 : 2;
                lose(site, 1, 2 - survivor);
                assertThat(type(site, 3, "del-node @" + survivor + " @1 --yes")).contains("no majority of the voters runs");
                assertThat(type(site, 3, "fix @" + survivor + " --yes")).contains("lost for good");
                assertThat(type(site, 1, way)).contains("are lost", "must stay off", "nothing was changed");
                assertThat(type(site, 3, "voters @" + survivor)).contains("@1 (down)", "No majority");

                // fix reports the dead members
                type(site, way.startsWith("fix") ? 3 : 0, way + " --yes");
                Pause.ms(3L * NODE_TIMEOUT_MS);
                assertThat(clients.work(true)).as(way).isEqualTo(SERVED);
                repair(site, clients, operator(site));
                clients.requireWrites(SlotSet.EMPTY);
            }
        }
    }

    @Simulated
    void theRemovalOfALostReplicaEndsTheWaitOfARestartedPrimary() throws IOException {
        try (Site site = threeNodes()) {
            Clients clients = new Clients(site);
            clients.fill();
            site.servers().forEach(server -> site.kill(server, true));
            site.revive(site.servers().get(1));
            lose(site, 2);
            site.revive(site.servers().getFirst());
            Pause.ms(3L * NODE_TIMEOUT_MS);

            assertThat(voters(type(site, 0, "del-node @0 @2 --yes"))).containsExactly("@0", "@1");
            repair(site, clients, operator(site));
            clients.requireWrites(SlotSet.EMPTY);
        }
    }

    @Simulated
    void anEmptySeatIsFilledByTheAdvice() throws IOException {
        try (Site site = threeNodes()) {
            String lost = site.servers().getLast().view().myself().id().hex();
            lose(site, 2);
            Site.call(site.servers().getFirst().port(), "CLUSTER", "FORGET", lost);
            Pause.ms(3L * NODE_TIMEOUT_MS);
            assertThat(voters(type(site, 0, "voters @0"))).containsExactly("@0", "@1", "an empty seat");
            repair(site, new Clients(site), operator(site));
            assertThat(voters(type(site, 0, "voters @0"))).containsExactly("@0", "@1", "@3");
        }
    }

    @Simulated
    void aClusterThatShrinksIsOfferedVotersButGetsNone() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 0)) {
            assertThat(type(site, 1, "rebalance @0 --weight " + site.servers().getLast().port() + "=0")).contains("HOST:PORT, such as @2");
            assertThat(type(site, 0, "rebalance @0 --weight @2=0")).contains("needs named voters. Run granary voters");
            assertThat(type(site, 0, "voters @0 --json")).containsPattern("\"named\" ?: ?false");
        }
    }
}
