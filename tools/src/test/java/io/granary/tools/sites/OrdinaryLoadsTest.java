package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import io.granary.tools.cluster.InfoText;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** What applications usually do neither stops a standby nor costs a new copy. */
@Tag("system")
class OrdinaryLoadsTest extends TwoSites {

    private static final String PAGE = "x".repeat(100_000);
    private static final List<String> CACHE = List.of(
            "--save", "", "--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru", "--repl-backlog-size", "1mb");

    private void pair() {
        granary("follow", eu.address(), us.address(), "--standby");
    }

    private void awaitComplete() {
        long nowMs = System.currentTimeMillis();
        soon(() -> assertThat(InfoText.parse(us.ask("INFO", "following")).number("following_complete_up_to_ms")).isGreaterThan(nowMs));
    }

    private void awaitEqualKeys() {
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
    }

    private void writePages(int count) {
        IntStream.range(0, count).forEach(i -> assertThat(eu.ask("SET", "page:" + i, PAGE)).isEqualTo("OK"));
    }

    @Simulated
    void theStandbyOfAFullCacheKeepsUpWithTheSameLimit() {
        start(new Shape(1, 0), CACHE, new Shape(1, 0), CACHE);
        pair();

        writePages(120);

        assertThat(eu.sum("stats", "evicted_keys")).isPositive();
        awaitComplete();
        assertThat(us.contents()).isEqualTo(eu.contents());
        assertThat(us.ask("PROBLEMS")).doesNotContain("memory-full");
        // the new site evicts keys to make room for its markers
        granary("take-over", us.address(), "--yes");
        assertThat(us.ask("SET", "page:new", PAGE)).isEqualTo("OK");
        awaitEqualKeys();
    }

    @Simulated
    void aStandbyThatIsTooSmallWaitsForRoomButTakesDeletions() {
        start(new Shape(1, 0), new Shape(1, 0), "--save", "");
        pair();
        writePages(80);
        awaitComplete();
        assertThat(us.ask("CONFIG", "SET", "maxmemory", "2mb")).isEqualTo("OK");

        eu.ask("DEL", "page:0");
        awaitEqualKeys();
        eu.ask("SET", "late", "1");
        soon(() -> assertThat(us.ask("PROBLEMS")).contains("standby-behind", "OOM", "memory-full"));
        assertThat(us.ask("EXISTS", "late")).isEqualTo("0");

        assertThat(us.ask("CONFIG", "SET", "maxmemory", "20mb")).isEqualTo("OK");
        awaitEqualKeys();
    }

    @Simulated
    void commandsWithPatternsOrOtherDatabasesNeedNoNewCopy() {
        start(new Shape(1, 0), new Shape(2, 0), "--cluster-databases", "2");
        eu.ask("SADD", "{shop}items", 1, 2, 3);
        eu.ask("MSET", "{shop}price:1", 30, "{shop}price:2", 10, "{shop}price:3", 20);
        pair();

        assertThat(eu.ask("SORT", "{shop}items", "BY", "{shop}price:*", "GET", "{shop}price:*", "STORE", "{shop}prices")).isEqualTo("3");
        assertThat(eu.ask("COPY", "{shop}items", "{shop}kept", "DB", 1)).isEqualTo("1");
        assertThat(eu.ask("MOVE", "{shop}items", 1)).isEqualTo("1");
        assertThat(eu.ask(eu.runner(), "EVAL", "redis.call('DEL', KEYS[1]) return redis.call('MOVE', KEYS[2], 1)", 2,
                "{shop}price:1", "{shop}price:2")).isEqualTo("1");
        awaitComplete();

        assertThat(eu.sum("stats", "sync_full")).isOne();
        assertThat(us.contents()).isEqualTo(eu.contents());
        assertThat(us.ask(us.owner(Slot.of("shop".getBytes(StandardCharsets.US_ASCII))), "INFO", "keyspace")).contains("db1:keys=3,");
    }

    /** The step of a standalone server selects database 0 inside its transaction, for the marker. */
    @Simulated
    void replicasAndFilesOfTheStandbyKeepTheWriteAfterOneToAStandaloneServer() {
        start(new Shape(1, 0), new Shape(1, 1), "--appendonly", "yes", "--appendfsync", "always");
        pair();
        line.cut();
        for (int i = 0; i < 20; i++) {
            assertThat(eu.askStandalone(eu.runner(), "SET", "job", i)).isEqualTo("OK");
            assertThat(eu.ask("INCR", "orders")).containsOnlyDigits();
        }
        line.heal();
        awaitComplete();
        line.cut();

        us.failOver(us.replicasOf(us.runner()).getFirst());
        assertThat(us.ask("GET", "orders")).as("after a failover").isEqualTo("20");

        us.losePower();
        us.start();
        us.awaitWhole();
        assertThat(us.ask("GET", "orders")).as("after a restart").isEqualTo("20");
    }

    @Simulated
    void anUndoCountsNoMarkers() {
        start(new Shape(1, 0), new Shape(1, 0), "--undo-flush-seconds", "600");
        writePages(10);
        pair();
        granary("take-over", us.address(), "--yes");

        us.ask("FLUSHALL");

        soon(() -> assertThat(us.ask("PROBLEMS")).contains("has just deleted 10 keys"));
        assertThat(granary("undo", us.address()).out()).startsWith("10 keys are back");
        assertThat(us.sum("memory", "flushed_keys_kept")).isZero();
        awaitEqualKeys();
    }
}
