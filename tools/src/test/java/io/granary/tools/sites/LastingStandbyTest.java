package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.shared.SharedUsers;
import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import io.granary.tools.cluster.InfoText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** A standby goes on through what happens to two sites in some months, and keeps its copy until it has a better one. */
@Tag("system")
class LastingStandbyTest extends TwoSites {

    private static final int KEYS = 12;
    /** Its slot belongs to the first of two shards. */
    private static final String MOVING = "b";
    private static final int MOVING_SLOT = Slot.of(MOVING.getBytes(StandardCharsets.US_ASCII));

    private void pair() {
        write();
        granary("follow", eu.address(), us.address(), "--standby");
        awaitEqual();
    }

    /** A change that is lost or repeated shows in the counters. */
    private void write() {
        IntStream.range(0, KEYS).forEach(i -> soon(() -> assertThat(eu.ask("INCR", "key:" + i)).containsOnlyDigits()));
    }

    private void awaitEqual() {
        Map<String, String> wanted = eu.contents();
        soon(() -> assertThat(us.contents()).isEqualTo(wanted));
    }

    /** Stands for a line on which the runner gets the log, but no timely answer about the owners of the slots. */
    private void letRunnerSeeOwners(boolean sees) {
        eu.running().forEach(server -> assertThat(eu.ask(server, "ACL", "SETUSER", SharedUsers.PAIR, (sees ? "+" : "-") + "cluster|nodes"))
                .isEqualTo("OK"));
    }

    /** Writes more to the first shard than its backlog holds, while the line is down. */
    private void overrunBacklog() {
        line.cut();
        line.reset();
        IntStream.range(0, 4).forEach(i -> assertThat(eu.ask("SET", "{06S}large", Integer.toString(i).repeat(100_000))).isEqualTo("OK"));
    }

    /** Letters that compression hardly shortens. */
    private static String noise(int length) {
        return new Random(length).ints(length, 'a', 'z').mapToObj(Character::toString).collect(Collectors.joining());
    }

    private void drainLastShard() {
        SimulatedServer last = eu.owner(Slot.COUNT - 1);
        granary("rebalance", eu.address(), "--weight", eu.id(last) + "=0", "--yes");
    }

    private void restartOneByOne(Site site) {
        for (SimulatedServer server : site.servers()) {
            if (site.myself(server).isPrimary()) {
                site.failOver(site.replicasOf(server).getFirst());
            }
            server.kill(false);
            write();
            server.start();
            site.awaitWhole();
        }
    }

    @Simulated
    void bothSitesRestartNodeByNodeAndMoveSlots() {
        start(new Shape(2, 1), new Shape(2, 1), "--appendonly", "yes");
        eu.ask("SET", MOVING, "rests");
        pair();

        restartOneByOne(us);
        restartOneByOne(eu);
        eu.moveSlot(MOVING_SLOT, eu.owner(Slot.COUNT - 1));
        us.moveSlot(0, us.owner(Slot.COUNT - 1));
        write();
        eu.ask("APPEND", MOVING, " no more");
        eu.ask(eu.runner(), "ACL", "SETUSER", "late", "on", ">secret");

        awaitEqual();
        soon(() -> us.servers().forEach(server -> assertThat(us.ask(server, "AUTH", "late", "secret")).isEqualTo("OK")));
    }

    @Simulated
    void theSitesKeepTheirOwnPasswordsAndChangeThem() {
        start(new Shape(1, 0), new Shape(1, 0), "--requirepass", "first", "--masterauth", "first");
        write();
        granary("follow", "redis://:first@" + eu.address(), "redis://:first@" + us.address(), "--standby");

        for (Site site : List.of(eu, us)) {
            assertThat(site.ask(site.runner(), "CONFIG", "SET", "requirepass", "of " + site, "masterauth", "of " + site)).isEqualTo("OK");
            site.logIn("of " + site);
        }
        line.reset();
        write();
        awaitEqual();

        assertThat(eu.sum("stats", "sync_full")).isOne();
        assertThat(us.ask(us.runner(), "AUTH", "of eu")).startsWith("WRONGPASS");
    }

    @Simulated
    void theOldCopyServesReadsWhileTheNewOneArrives() {
        start(new Shape(1, 0), new Shape(2, 0), "--repl-backlog-size", "16kb", "--rdbcompression", "no");
        pair();
        Map<String, String> old = us.contents();
        overrunBacklog();
        eu.ask("SETRANGE", "{06S}large", 0, noise(200_000));
        write();

        line.bytesPerSecond(10_000);
        line.heal();
        soon(() -> assertThat(eu.sum("stats", "sync_full")).isEqualTo(2));
        Pause.ms(3000);
        assertThat(us.contents()).isEqualTo(old);

        awaitEqual();
    }

    @Simulated
    void aSlotThatHasMovedKeepsItsKeysUntilItsNextOwnerIsKnown() {
        start(new Shape(2, 0), new Shape(1, 0), "--repl-backlog-size", "16kb");
        eu.ask("SET", MOVING, "rests");
        pair();
        letRunnerSeeOwners(false);

        eu.moveSlot(MOVING_SLOT, eu.owner(Slot.COUNT - 1));
        soon(() -> assertThat(eu.ask(eu.runner(), "CLUSTER", "COUNTKEYSINSLOT", MOVING_SLOT)).isEqualTo("0"));
        write();
        awaitEqual();
        assertThat(us.ask("GET", MOVING)).as("after the deletions in the log").isEqualTo("rests");

        overrunBacklog();
        line.heal();
        soon(() -> assertThat(us.ask("EXISTS", "{06S}large")).isEqualTo("1"));
        assertThat(us.ask("GET", MOVING)).as("after a snapshot without the slot").isEqualTo("rests");

        letRunnerSeeOwners(true);
        eu.ask("APPEND", MOVING, " no more");
        awaitEqual();
    }

    @Simulated
    void anActiveSiteThatReturnsEmptyLeavesTheCopyAlone() {
        start(new Shape(2, 0), new Shape(1, 0), "--save", "");
        eu.ask(eu.runner(), "ACL", "SETUSER", "shop", "on", ">secret");
        pair();
        Map<String, String> copy = us.contents();

        eu.runner().kill(false);
        eu.start();
        soon(() -> assertThat(us.ask(us.runner(), "INFO", "following")).contains("may have lost its data"));
        assertThat(us.contents()).as("after a primary has restarted without its keys").isEqualTo(copy);

        eu.returnEmpty();
        Pause.ms(5000);
        assertThat(us.contents()).as("after the site was created anew").isEqualTo(copy);
        assertThat(us.ask(us.runner(), "AUTH", "shop", "secret")).isEqualTo("OK");
    }

    @Simulated
    void theSlotsOfAPrimaryThatHasLostItsKeysKeepThemWhereverTheyMove() {
        start(new Shape(2, 0), List.of("--save", ""), new Shape(1, 1), List.of());
        eu.ask("SET", MOVING, "only copy");
        pair();
        eu.runner().kill(false);
        eu.start();
        soon(() -> assertThat(us.ask(us.runner(), "INFO", "following")).contains("may have lost its data"));

        eu.awaitWhole();
        eu.moveSlot(MOVING_SLOT, eu.owner(Slot.COUNT - 1));
        Pause.ms(4000);
        us.failOver(us.replicasOf(us.runner()).getFirst());
        Pause.ms(4000);
        assertThat(us.ask("GET", MOVING)).isEqualTo("only copy");

        granary("following", us.address(), "--copy-again", "--yes");
        awaitEqual();
    }

    @Simulated
    void aSlotKeepsItsKeysIfItsPrimaryLosesThemAndItMovesDuringACut() {
        start(new Shape(2, 0), List.of("--save", ""), new Shape(1, 1), List.of());
        eu.ask("SET", MOVING, "only copy");
        pair();
        line.cut();
        eu.runner().kill(false);
        eu.start();
        eu.awaitWhole();
        eu.moveSlot(MOVING_SLOT, eu.owner(Slot.COUNT - 1));
        us.failOver(us.replicasOf(us.runner()).getFirst());

        line.heal();
        soon(() -> assertThat(us.ask(us.runner(), "INFO", "following")).contains("may have lost its data"));
        Pause.ms(4000);
        assertThat(us.ask("GET", MOVING)).isEqualTo("only copy");

        granary("following", us.address(), "--copy-again", "--yes");
        awaitEqual();
    }

    @Simulated
    @Tag("soak")
    void aShardThatGivesAwayAllItsSlotsHoldsItsLinkOnlyAfterACut() {
        start(new Shape(3, 0), new Shape(1, 0));
        pair();
        drainLastShard();
        write();
        awaitEqual();

        line.cut();
        Pause.ms(11_000);
        drainLastShard();
        line.heal();
        write();
        soon(() -> assertThat(us.ask(us.runner(), "INFO", "following")).contains("may have lost its data"));
        granary("following", us.address(), "--copy-again", "--yes");
        awaitEqual();
    }

    @Simulated
    void aSlotThatLeavesEmptyAndReturnsShowsNoPartOfItsImport() {
        start(new Shape(2, 0), new Shape(1, 0));
        pair();
        SimulatedServer first = eu.runner();
        letRunnerSeeOwners(false);
        line.bytesPerSecond(20_000);

        eu.moveSlot(MOVING_SLOT, eu.owner(Slot.COUNT - 1));
        eu.ask("MSET", "{b}1", noise(50_000), "{b}2", noise(50_001));
        eu.moveSlot(MOVING_SLOT, first);

        List<String> counts = new ArrayList<>();
        soon(() -> {
            counts.add(us.ask("EXISTS", "{b}1", "{b}2"));
            assertThat(counts).endsWith("2");
        });
        assertThat(counts).doesNotContain("1");
    }

    @Simulated
    void aLinkThatIsLateDoesNotBringBackAnOlderStateOfASlot() {
        start(new Shape(2, 0), new Shape(2, 0));
        eu.ask("SET", MOVING, "old");
        pair();
        SimulatedServer first = eu.runner();
        SimulatedServer second = eu.owner(Slot.COUNT - 1);
        // only the log of the second shard stops
        eu.ask(second, "ACL", "SETUSER", SharedUsers.PAIR, "-psync");
        eu.ask(second, "CLIENT", "KILL", "USER", SharedUsers.PAIR);
        eu.ask("SET", "a", "late");

        eu.moveSlot(MOVING_SLOT, second);
        soon(() -> assertThat(eu.ask(second, "INFO", "commandstats")).contains("cmdstat_dump"));
        eu.moveSlot(MOVING_SLOT, first);
        eu.ask("SET", MOVING, "new");
        soon(() -> assertThat(us.ask("GET", MOVING)).isEqualTo("new"));
        assertThat(us.ask("EXISTS", "a")).as("the link of the second shard is still late").isEqualTo("0");

        eu.ask(second, "ACL", "SETUSER", SharedUsers.PAIR, "+psync");
        soon(() -> assertThat(us.ask("EXISTS", "a")).isEqualTo("1"));
        Pause.ms(1000);
        assertThat(us.ask("GET", MOVING)).isEqualTo("new");
    }

    @Simulated
    void aLinkDoesNotWaitForASlotFromAPrimaryThatHasRestarted() {
        start(new Shape(2, 0), new Shape(1, 0), "--appendonly", "yes", "--appendfsync", "always", "--rdbcompression", "no",
                "--repl-timeout", "600");
        eu.ask("SET", MOVING, noise(200_000));
        pair();
        SimulatedServer second = eu.owner(Slot.COUNT - 1);
        line.bytesPerSecond(20_000);
        eu.moveSlot(MOVING_SLOT, second);
        soon(() -> assertThat(eu.ask(second, "INFO", "commandstats")).contains("cmdstat_dump"));

        second.kill(true);
        line.bytesPerSecond(Long.MAX_VALUE);
        eu.start();
        write();

        awaitEqual();
    }

    @Simulated
    void theLinkGoesOnAfterTwoFailoversWithAFullSyncBetweenThem() {
        start(new Shape(1, 1), new Shape(1, 0), "--save", "");
        pair();
        SimulatedServer first = eu.runner();
        line.cut();
        eu.failOver(eu.replicasOf(first).getFirst());
        write();
        first.kill(false);
        first.start();
        eu.awaitWhole();
        eu.failOver(first);
        write();

        line.heal();

        awaitEqual();
    }

    @Simulated
    void theLinkGoesOnWithAReplicaThatWasDownWhenTheLineWasCut() {
        start(new Shape(1, 1), new Shape(1, 0), "--appendonly", "yes");
        pair();
        SimulatedServer first = eu.runner();
        SimulatedServer replica = eu.replicasOf(first).getFirst();
        replica.kill(false);
        Pause.ms(4 * Site.NODE_TIMEOUT_MS);
        line.cut();
        replica.start();
        eu.awaitWhole();
        eu.failOver(replica);
        first.kill(false);
        Pause.ms(4 * Site.NODE_TIMEOUT_MS);

        line.heal();
        write();

        awaitEqual();
        Pause.ms(4000);
        assertThat(us.ask("INFO", "following")).contains("following_up:1");
    }

    @Simulated
    void theLinkGoesOnAfterRestartsFromRewrittenFiles() {
        start(new Shape(1, 0), new Shape(1, 0), "--appendonly", "yes", "--appendfsync", "always");
        pair();
        SimulatedServer only = eu.runner();
        line.cut();
        for (int restart = 0; restart < 2; restart++) {
            only.kill(false);
            only.start();
            eu.granary("following", eu.address(), "--open", "--yes");
            write();
            eu.ask("BGREWRITEAOF");
            soon(() -> assertThat(eu.ask("INFO", "persistence")).contains("aof_rewrites:1", "aof_rewrite_in_progress:0"));
        }

        line.heal();

        awaitEqual();
    }

    @Simulated
    void aPrimaryThatLoadsItsFilesHoldsNoLink() {
        start(new Shape(1, 0), new Shape(1, 0), "--key-load-delay", "300000", "--appendonly", "no");
        pair();
        write();
        awaitEqual();

        eu.ask("SAVE");
        eu.runner().kill(false);
        CompletableFuture<Void> started = CompletableFuture.runAsync(eu::start);
        List<String> problems = new ArrayList<>();
        soon(() -> {
            problems.add(InfoText.parse(us.ask(us.runner(), "INFO", "following")).text("following_problem"));
            assertThat(started).isCompleted();
        });
        write();
        awaitEqual();

        assertThat(problems).noneMatch(problem -> problem.contains("--copy-again")).anyMatch(problem -> problem.contains("loads its data"));
    }

    @Simulated
    void anOwnerThatReturnsEmptyToTheNextRunnerGetsAllItsSlots() {
        start(new Shape(1, 0), new Shape(2, 0), "--save", "");
        pair();
        SimulatedServer runner = us.runner();
        SimulatedServer owner = us.owner(Slot.COUNT - 1);
        // the runner stores at most one checkpoint a second. The other keys rest, so no step shows their loss
        Pause.ms(2000);
        eu.ask("SET", "a", "last step");
        awaitEqual();

        us.ask(runner, "SAVE");
        runner.kill(false);
        owner.kill(false);
        us.start();

        awaitEqual();
    }
}
