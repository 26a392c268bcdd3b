package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.InfoText;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** The markers of a site count neither as keys nor as data that must fit. */
@Tag("system")
class MarkersTest extends TwoSites {

    /** Its slot is 0, where the runner has further keys. */
    private static final String KEY = "{06S}order";
    private static final String PAGE = "x".repeat(400);
    /** So many that most slots get a step, which makes their markers longer. */
    private static final int PAGES = 25_000;
    private static final int PIPELINE = 100;

    private static void requireOneKey(Site site) {
        assertThat(site.ask(site.runner(), "CLUSTER", "COUNTKEYSINSLOT", 0)).isEqualTo("1");
        assertThat(site.ask(site.runner(), "CLUSTER", "COUNTKEYSINSLOT", 5)).isEqualTo("0");
        assertThat(site.ask(site.runner(), "CLUSTER", "GETKEYSINSLOT", 0, 1)).isEqualTo("1) \"" + KEY + "\"");
        assertThat(site.ask(site.runner(), "CLUSTER", "GETKEYSINSLOT", 5, 10)).isEqualTo("(empty array)");
        assertThat(site.ask(site.runner(), "CLUSTER", "SLOT-STATS", "SLOTSRANGE", 0, 1))
                .containsPattern("(?s)key-count\"\\s+2\\) \\(integer\\) 1\\s.*key-count\"\\s+2\\) \\(integer\\) 0\\s");
        assertThat(site.ask("MEMORY", "STATS")).containsPattern("keys.count\"\\s+\\d+\\) \\(integer\\) 1\\s");
        assertThat(site.ask("DBSIZE")).isEqualTo("1");
        assertThat(site.ask("INFO", "keyspace")).contains("db0:keys=1,");
        assertThat(site.ask("RANDOMKEY")).isEqualTo(KEY);
        assertThat(site.contents()).containsOnlyKeys(KEY);
        assertThat(site.granary("status", site.address()).out()).containsPattern("\\b1 key\\b");
    }

    @Simulated
    void neitherSiteCountsItsMarkers() {
        start(new Shape(1, 0), new Shape(1, 0), "--cluster-databases", "2", "--undo-flush-seconds", "600");
        eu.ask("SET", KEY, "paid");
        granary("follow", eu.address(), us.address(), "--standby");
        requireOneKey(us);

        granary("take-over", us.address(), "--yes");

        List.of(us, eu).forEach(MarkersTest::requireOneKey);
        try (Connection client = us.connect(us.runner().port())) {
            client.ask("SELECT", "1");
            client.ask("MSET", "{a}1", "cached", "{a}2", "cached");
            client.ask("FLUSHDB");
        }
        soon(() -> assertThat(us.ask("PROBLEMS")).contains("has just deleted 2 keys"));
    }

    private void pairFullCache(String limitOfStandby) {
        start(new Shape(1, 0), new Shape(1, 0), "--save", "", "--maxmemory-policy", "allkeys-lru", "--repl-backlog-size", "16mb");
        assertThat(eu.ask("CONFIG", "SET", "maxmemory", "8mb")).isEqualTo("OK");
        granary("follow", eu.address(), us.address(), "--standby");
        try (Connection client = eu.connect(eu.runner().port())) {
            for (int first = 0; first < PAGES; first += PIPELINE) {
                client.send(IntStream.range(first, first + PIPELINE).mapToObj(i -> "SET page:" + i + " " + PAGE + "\r\n")
                        .collect(Collectors.joining()));
                IntStream.range(0, PIPELINE).forEach(_ -> assertThat(client.reply()).isEqualTo("OK"));
            }
        }
        assertThat(eu.sum("stats", "evicted_keys")).isPositive();
        long nowMs = System.currentTimeMillis();
        soon(() -> assertThat(InfoText.parse(us.ask("INFO", "following")).number("following_complete_up_to_ms")).isGreaterThan(nowMs));
        assertThat(us.ask("CONFIG", "SET", "maxmemory", limitOfStandby)).isEqualTo("OK");
    }

    @Simulated
    void aFullCacheSwapsItsRolesIfBothSitesHaveTheSameLimit() {
        pairFullCache("8mb");

        granary("take-over", us.address(), "--yes");

        assertThat(us.ask("SET", "page:new", PAGE)).isEqualTo("OK");
        soon(() -> assertThat(List.of(eu.ask("GET", "page:new"), eu.ask("DBSIZE"))).containsExactly(PAGE, us.ask("DBSIZE")));
    }

    @Simulated
    void aStandbyThatIsTooSmallForTheKeysTakesOverOnlyIfTheOperatorInsists() {
        pairFullCache("6mb");

        assertThat(us.granary("take-over", us.address(), "--yes").err()).contains("do not fit", "--ignore-maxmemory");

        assertThat(eu.ask("SET", "late", "1")).isEqualTo("OK");
        granary("take-over", us.address(), "--yes", "--ignore-maxmemory");
    }
}
