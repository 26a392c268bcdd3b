package io.granary.tools.sites;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.features.following.ReservedNames;
import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.InfoText;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** A new copy replaces the keys of a standby in place. So a key that both copies have is never missing. */
@Tag("system")
class RefillTest extends TwoSites {

    private static final int KEYS = 20;
    /** More than an owner checks while it holds a lock once. */
    private static final int KEYS_OF_LARGE_SLOT = 2500;
    /** The slot of the tag {@code b}. It belongs to the first of up to four shards. */
    private static final int SLOT = Slot.of("b".getBytes(StandardCharsets.US_ASCII));
    /** DUMP cannot compress it. */
    private static final String PAGE = new SplittableRandom(1).ints(100_000, 'a', 'z').mapToObj(Character::toString).collect(joining());

    private void pair() {
        granary("follow", eu.address(), us.address(), "--standby");
        awaitComplete();
    }

    private void awaitComplete() {
        long nowMs = System.currentTimeMillis();
        soon(() -> assertThat(InfoText.parse(us.ask(us.runner(), "INFO", "following")).number("following_complete_up_to_ms"))
                .isGreaterThan(nowMs));
    }

    /** Cuts the line, and writes more than the backlog holds. No key changes. */
    private void overrunBacklog() {
        line.cut();
        line.reset();
        IntStream.range(0, 4).forEach(_ -> assertThat(eu.ask("SET", "large", "x".repeat(100_000))).isEqualTo("OK"));
        assertThat(eu.ask("DEL", "large")).isEqualTo("1");
    }

    private String marker(SimulatedServer owner) {
        return us.ask(owner, "GET", new String(ReservedNames.marker(SLOT), StandardCharsets.US_ASCII));
    }

    @Simulated
    void theKeysSurviveTheLossOfTheRunnerAndTheActiveSiteDuringARefill() {
        start(new Shape(1, 0), new Shape(3, 1), "--repl-backlog-size", "16kb", "--cluster-require-full-coverage", "no");
        IntStream.range(0, KEYS).forEach(i -> eu.ask("MSET", "{b}order:" + i, "paid", "{b}invoice:" + i, "sent"));
        IntStream.range(0, KEYS).forEach(i -> eu.ask("SET", "customer:" + i, "known"));
        pair();
        Map<String, String> copy = us.contents();
        SimulatedServer runner = us.runner();
        SimulatedServer last = us.owner(Slot.COUNT - 1);
        List<SimulatedServer> lastShard = List.of(last, us.replicasOf(last).getFirst());
        String oldMarker = marker(runner);
        overrunBacklog();

        // the runner sends no key before all owners have begun the new copy
        lastShard.forEach(SimulatedServer::pause);
        line.heal();
        soon(() -> assertThat(marker(runner)).isNotEqualTo(oldMarker).endsWith(" 0"));
        eu.losePower();
        runner.kill(true);
        lastShard.forEach(SimulatedServer::resume);

        soon(() -> granary("take-over", us.runner().address(), "--lost", "--incomplete", "--yes"));
        assertThat(us.contents()).isEqualTo(copy);
    }

    /** The owner has no room, so it refuses the new keys. */
    @Simulated
    void aSlotThatHasMovedKeepsItsKeysUntilTheOwnerTakesTheNewOnes() {
        start(new Shape(2, 0), new Shape(1, 0), "--save", "");
        eu.ask("MSET", "{b}order", "paid", "{b}invoice", "sent");
        IntStream.range(0, 80).forEach(i -> eu.ask("SET", "{a}page:" + i, "x".repeat(100_000)));
        pair();
        assertThat(us.ask("CONFIG", "SET", "maxmemory", "2mb")).isEqualTo("OK");

        eu.moveSlot(SLOT, eu.owner(Slot.COUNT - 1));

        soon(() -> assertThat(us.ask("PROBLEMS")).contains("standby-behind", "OOM"));
        assertThat(us.contents()).isEqualTo(eu.contents());
        assertThat(us.ask("CONFIG", "SET", "maxmemory", "0")).isEqualTo("OK");
        assertThat(eu.ask("DEL", "{b}invoice")).isEqualTo("1");
        awaitComplete();
        assertThat(us.contents()).isEqualTo(eu.contents());
    }

    /** The queue is in the second database, so its new value comes after all new keys. */
    private void pairWithLongQueue(Shape active, String backlog) {
        start(active, new Shape(1, 0), "--save", "", "--repl-backlog-size", backlog, "--cluster-databases", "2",
                "--notify-keyspace-events", "Kg", "--rdbcompression", "no");
        // At the usual delay, the smallest TCP window of the simulator needs minutes for these values.
        line.delayMs(1);
        IntStream.range(0, 160).forEach(_ -> inSecondDatabase(eu, "RPUSH", "{b}queue", PAGE));
        pair();
        assertThat(us.ask("CONFIG", "SET", "maxmemory", "20mb")).isEqualTo("OK");
        line.cut();
        line.reset();
    }

    private void replaceQueueWithPages() {
        try (Connection client = eu.connect(eu.owner(SLOT).port()); Connection listener = us.connect(us.runner().port())) {
            IntStream.range(0, 170).forEach(i -> client.ask("SET", "{b}page:" + i, PAGE));
            client.ask("SELECT", "1");
            assertThat(client.cli("LTRIM", "{b}queue", "0", "0")).isEqualTo("OK");
            listener.ask("SUBSCRIBE", "__keyspace@1__:{b}queue");
            line.heal();
            awaitComplete();
            assertThat(listener.frame().items().getLast().text()).as("the queue was never missing").isEqualTo("restore");
        }
        assertThat(us.contents()).isEqualTo(eu.contents());
        assertThat(inSecondDatabase(us, "LLEN", "{b}queue")).isEqualTo("(integer) 1");
    }

    @Simulated
    @Tag("soak")
    void aRefillEndsIfNewKeysNeedTheRoomOfAValueThatHasShrunk() {
        pairWithLongQueue(new Shape(1, 0), "16kb");
        replaceQueueWithPages();
    }

    @Simulated
    @Tag("soak")
    void theCopyOfAMovedSlotEndsIfNewKeysNeedTheRoomOfAValueThatHasShrunk() {
        pairWithLongQueue(new Shape(2, 0), "64mb");
        eu.moveSlot(SLOT, eu.owner(Slot.COUNT - 1));
        replaceQueueWithPages();
    }

    private static String inSecondDatabase(Site site, String... request) {
        try (Connection connection = site.connect(site.runner().port())) {
            connection.ask("SELECT", "1");
            return connection.cli(request);
        }
    }

    @Simulated
    void aRefillLeavesNothingOfTheOldCopyAndDeletesNothingElse() {
        start(new Shape(1, 0), new Shape(1, 1), "--repl-backlog-size", "16kb", "--cluster-databases", "2",
                "--notify-keyspace-events", "Kg");
        List<String> names = IntStream.range(0, KEYS_OF_LARGE_SLOT).mapToObj(i -> "{b}" + i).toList();
        assertThat(eu.ask("MSET", names.stream().flatMap(name -> Stream.of(name, "old")).toArray())).isEqualTo("OK");
        inSecondDatabase(eu, "MSET", "{b}0", "stays", "{b}1", "goes");
        eu.askStandalone(eu.runner(), "MSET", "job", "stays", "done", "goes");
        eu.ask("RPUSH", "queue", "job");
        assertThat(eu.ask("LIMIT", "queue", "MAXLEN", 5)).doesNotStartWith("ERR");
        assertThat(eu.ask(eu.runner(), "BLESS", "SET", "queue", "NO-EVICT")).isEqualTo("1");
        eu.ask("EXPIRE", "queue", 3600);
        pair();

        overrunBacklog();
        assertThat(eu.ask("DEL", IntStream.range(0, names.size() / 2).mapToObj(i -> names.get(2 * i)).toArray())).isEqualTo("1250");
        eu.ask("MSET", "{b}1", "new", "{b}added", "new");
        inSecondDatabase(eu, "DEL", "{b}1");
        eu.askStandalone(eu.runner(), "DEL", "done");
        eu.ask("DEL", "queue");
        eu.ask("RPUSH", "queue", "job");
        SimulatedServer replica = us.replicasOf(us.runner()).getFirst();
        try (Connection listener = us.connect(us.runner().port())) {
            listener.ask("PSUBSCRIBE", "__keyspace@0__:{b}2499", "__keyspace@1__:{b}0");
            assertThat(listener.reply()).contains("psubscribe");
            line.heal();
            awaitComplete();
            assertThat(List.of(listener.frame(), listener.frame()))
                    .extracting(event -> event.items().getLast().text()).containsOnly("restore");
        }

        us.failOver(replica);
        assertThat(us.contents()).isEqualTo(eu.contents());
        assertThat(inSecondDatabase(us, "KEYS", "*")).isEqualTo("1) \"{b}0\"");
        assertThat(us.askStandalone(replica, "KEYS", "*")).isEqualTo("1) \"job\"");
        assertThat(us.ask("TTL", "queue")).isEqualTo("-1");
        assertThat(us.ask("GETLIMIT", "queue")).isEqualTo("(empty array)");
        assertThat(us.ask(replica, "BLESS", "GET", "queue")).isEqualTo(eu.ask(eu.runner(), "BLESS", "GET", "queue"));
    }
}
