package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.Scrape;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Groups of keys share a node, but not their fate when memory is full. */
@Timeout(300)
@Tag("system")
class MemoryGroupsTest {

    private static final String VALUE = "v".repeat(1_000);
    private static final String FULL = "(error) OOM command not allowed when used memory > 'maxmemory'.";

    /** A simple queue in the manner of BullMQ: an id, a hash for the job, and a list of waiting jobs, changed in one script. */
    private static final String ADD_JOB = """
            local id = redis.call('INCR', KEYS[1])
            redis.call('HSET', KEYS[3] .. id, 'data', ARGV[1], 'attempts', 0)
            redis.call('LPUSH', KEYS[2], id)
            return id""";

    private TestNode node;
    private Connection client;

    private void start(String... directives) {
        node = TestNode.start(directives);
        client = Connection.raw(node);
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }

    private Map<String, String> group(String name) {
        try (Connection connection = node.connect()) {
            return InfoText.of(connection, "memory").parts("memory_group_" + name);
        }
    }

    private long number(String group, String figure) {
        return Long.parseLong(group(group).get(figure));
    }

    private void awaitRegrouping() {
        await().until(() -> client.cli("INFO", "memory").contains("memory_groups_changing:0"));
    }

    /** BullMQ and Sidekiq warn that jobs will get lost unless they read {@code noeviction}. */
    @Test
    void infoShowsThePolicyOfTheSelectedDatabase() {
        start("--maxmemory-policy", "allkeys-lru", "--memory-group",
                "pages pattern page:* policy allkeys-lfu ; jobs database 3 policy noeviction");
        assertThat(client.cli("INFO", "memory")).contains("maxmemory_policy:allkeys-lru");
        client.cli("SELECT", "3");
        assertThat(client.cli("INFO", "memory")).contains("maxmemory_policy:noeviction");
        assertThat(client.cli("CONFIG", "GET", "maxmemory-policy")).contains("allkeys-lru");
    }

    @Test
    void aFullGroupRefusesItsWritesAndOnlyThem() {
        start("--memory-group", "queue pattern q:* limit 100kb policy noeviction", "--io-threads", "2");
        String reply = "OK";
        int written = 0;
        while (reply.equals("OK")) {
            assertThat(written).isLessThan(200);
            reply = client.cli("SET", "q:" + written, VALUE);
            written++;
        }
        String full = FULL + " Memory group: queue";
        assertThat(reply).isEqualTo(full);
        assertThat(number("queue", "bytes")).isBetween(100L << 10, (100L << 10) + 2_000);
        assertThat(client.cli("SET", "other", VALUE)).isEqualTo("OK");
        assertThat(client.cli("MSET", "other", VALUE, "q:1", VALUE)).isEqualTo(full);
        assertThat(client.cli("COPY", "q:1", "copy")).isEqualTo("(integer) 1");
        assertThat(client.cli("COPY", "copy", "q:copy")).isEqualTo(full);
        assertThat(client.cli("STRLEN", "q:1")).isEqualTo("(integer) 1000");
        assertThat(client.cli("EVAL", "return redis.call('STRLEN', KEYS[1])", "1", "q:1")).isEqualTo("(integer) 1000");
        assertThat(client.cli("EVAL", "return redis.call('SET', KEYS[1], 'x')", "1", "q:new")).startsWith(full);
        client.cli("MULTI");
        assertThat(client.cli("SET", "q:new", "x")).isEqualTo(full);
        assertThat(client.cli("EXEC")).isEqualTo("(error) EXECABORT Transaction discarded because of previous errors.");
        assertThat(number("queue", "refused")).isEqualTo(5);
        assertThat(number("queue", "evicted")).isZero();
        assertThat(client.cli("DEL", "q:1", "q:2")).isEqualTo("(integer) 2");
        assertThat(client.cli("SET", "q:new", "x")).isEqualTo("OK");
        client.cli("CONFIG", "RESETSTAT");
        assertThat(number("queue", "refused")).isZero();
    }

    @Test
    void aTransactionWritesToTheGroupsOfTheDatabasesThatItSelects() {
        start("--databases", "3", "--memory-group", "queue database 1 limit 2kb policy noeviction");
        client.cli("SELECT", "1");
        while (client.cli("RPUSH", "full", VALUE).startsWith("(integer)")) {
            assertThat(client.cli("LLEN", "full")).isNotEqualTo("(integer) 100");
        }
        client.cli("MULTI");
        client.cli("SELECT", "2");
        assertThat(client.cli("SET", "other", "x")).isEqualTo("QUEUED");
        assertThat(client.cli("EXEC")).isEqualTo("1) OK\n2) OK");
        client.cli("MULTI");
        client.cli("SELECT", "1");
        assertThat(client.cli("SET", "new", "x")).isEqualTo(FULL + " Memory group: queue");
        assertThat(client.cli("EXEC")).startsWith("(error) EXECABORT");
        assertThat(client.cli("EXISTS", "other", "new")).isEqualTo("(integer) 1");
    }

    @Test
    void aGroupEvictsItsOwnKeysByItsOwnPolicy() {
        start("--memory-group", "cache pattern c:* limit 200kb policy volatile-lru");
        for (int i = 0; i < 500; i++) {
            client.cli("SET", "other:" + i, VALUE, "EX", "1000");
            assertThat(client.cli("SET", "c:" + i, VALUE, "EX", "1000")).isEqualTo("OK");
        }
        assertThat(number("default", "keys")).isEqualTo(500);
        assertThat(number("cache", "bytes")).isLessThanOrEqualTo((200 << 10) + 2_000);
        // the last SET leaves the group above its limit, and the node evicts a further key in the background
        await().until(() -> number("cache", "bytes") <= 200 << 10);
        await().untilAsserted(() -> assertThat(number("cache", "evicted")).isEqualTo(500 - number("cache", "keys")));
        for (int i = 0; i < 500; i++) {
            client.cli("PERSIST", "c:" + i);
        }
        String reply = "";
        for (int i = 0; i < 10; i++) {
            reply = client.cli("SET", "c:new" + i, VALUE);
        }
        assertThat(reply).isEqualTo(FULL + " Memory group: cache");
    }

    @Test
    void eachGroupCountsAccessesAsItsPolicyNeeds() {
        start("--maxmemory-policy", "allkeys-lru", "--lfu-decay-time", "0", "--memory-group", "cache pattern c:* policy allkeys-lfu");
        client.cli("SET", "c:1", "x");
        client.cli("SET", "other", "x");
        for (int i = 0; i < 2_000; i++) {
            client.cli("GET", "c:1");
        }
        int frequency = Integer.parseInt(client.cli("OBJECT", "FREQ", "c:1").replace("(integer) ", ""));
        assertThat(frequency).isGreaterThan(5);
        assertThat(client.cli("OBJECT", "IDLETIME", "c:1")).startsWith("(error) ERR An LFU maxmemory policy is selected");
        assertThat(idleSeconds("other")).isLessThan(300);
        assertThat(client.cli("DEBUG", "RELOAD")).isEqualTo("OK");
        assertThat(client.cli("OBJECT", "FREQ", "c:1")).isEqualTo("(integer) " + frequency);
        assertThat(idleSeconds("other")).isLessThan(300);
    }

    private int idleSeconds(String key) {
        return Integer.parseInt(client.cli("OBJECT", "IDLETIME", key).replace("(integer) ", ""));
    }

    @Test
    void aFullMemoryTakesNothingFromTheReserveOfAnotherGroup() {
        start("--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru",
                "--memory-group", "queue pattern q:* reserve 1mb policy noeviction");
        for (int i = 0; i < 6_000; i++) {
            assertThat(client.cli("SET", "k" + i, VALUE)).isEqualTo("OK");
        }
        assertThat(number("default", "evicted")).isPositive();
        assertThat(number("default", "bytes")).isLessThan(3 << 20);
        client.cli("CONFIG", "SET", "maxmemory-policy", "noeviction");
        await().until(() -> client.cli("APPEND", "k", VALUE).equals(FULL));
        for (int i = 0; i < 900; i++) {
            assertThat(client.cli("SET", "q:" + i, VALUE)).isEqualTo("OK");
        }
        assertThat(client.cli("SET", "k", VALUE)).isEqualTo(FULL);
    }

    @Test
    void aCacheAtFullSpeedTakesNoJobFromAQueue() throws Exception {
        start("--maxmemory", "20mb", "--maxmemory-policy", "allkeys-lru", "--io-threads", "2", "--databases", "2",
                "--memory-group", "cache pattern cache:* policy allkeys-lru",
                "--memory-group", "queue database 1 limit 8mb policy noeviction reserve 4mb");
        AtomicBoolean over = new AtomicBoolean();
        try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
            List<Future<Integer>> caches = new ArrayList<>();
            for (int thread = 0; thread < 2; thread++) {
                String prefix = "cache:" + thread + ":";
                caches.add(threads.submit(() -> fill(prefix, over)));
            }
            await().until(() -> number("cache", "evicted") > 0);
            client.cli("SELECT", "1");
            for (int i = 1; i <= 2_000; i++) {
                assertThat(client.cli("EVAL", ADD_JOB, "3", "bull:mail:id", "bull:mail:wait", "bull:mail:", VALUE))
                        .isEqualTo("(integer) " + i);
            }
            over.set(true);
            for (Future<Integer> cache : caches) {
                assertThat(cache.get()).isPositive();
            }
        } finally {
            over.set(true);
        }
        assertThat(client.cli("LLEN", "bull:mail:wait")).isEqualTo("(integer) 2000");
        assertThat(client.cli("DBSIZE")).isEqualTo("(integer) 2002");
        assertThat(number("queue", "evicted")).isZero();
        assertThat(number("queue", "refused")).isZero();
    }

    private int fill(String prefix, AtomicBoolean over) {
        int written = 0;
        try (Connection cache = Connection.raw(node)) {
            for (; !over.get(); written++) {
                assertThat(cache.cli("SET", prefix + written, VALUE)).isEqualTo("OK");
            }
        }
        return written;
    }

    @Test
    void metricsHaveTheFiguresOfEachGroup() {
        start("--memory-group", "cache pattern c:* limit 1mb");
        client.cli("SET", "c:1", "x");
        try (Connection connection = node.connect()) {
            Scrape page = Scrape.of(Scrape.open(connection));
            assertThat(page.value("granary_memory_group_keys{group=\"cache\"}")).isEqualTo(1);
            assertThat(page.value("granary_memory_group_limit_bytes{group=\"cache\"}")).isEqualTo(1 << 20);
            assertThat(page.value("granary_memory_group_keys{group=\"default\"}")).isZero();
        }
    }

    @Test
    void groupsChangeWhileKeysAreInPlace() {
        start();
        assertThat(client.cli("MEMORY", "GROUPS")).isEqualTo("(empty array)");
        assertThat(client.cli("INFO", "memory")).doesNotContain("memory_group");
        client.cli("DEBUG", "POPULATE", "5000", "a", "100");
        client.cli("DEBUG", "POPULATE", "5000", "b", "100");
        assertThat(client.cli("CONFIG", "SET", "memory-group", "first pattern a:* ; second pattern b:*")).isEqualTo("OK");
        awaitRegrouping();
        long bytes = number("first", "bytes");
        assertThat(bytes).isGreaterThanOrEqualTo(5_000 * 100);
        assertThat(number("first", "keys")).isEqualTo(5_000);
        assertThat(number("default", "keys")).isZero();
        assertThat(client.cli("CONFIG", "SET", "memory-group", "first remove")).isEqualTo("OK");
        awaitRegrouping();
        assertThat(number("default", "bytes")).isEqualTo(bytes);
        assertThat(client.cli("MEMORY", "GROUPS")).contains("\"second\"", "\"default\"").doesNotContain("\"first\"");
        assertThat(client.cli("CONFIG", "SET", "memory-group", "second limit 100kb policy allkeys-random")).isEqualTo("OK");
        await().until(() -> number("second", "bytes") <= 100 << 10);
        assertThat(number("default", "keys")).isEqualTo(5_000);
        assertThat(client.cli("CONFIG", "SET", "memory-group", "")).isEqualTo("OK");
        assertThat(client.cli("MEMORY", "GROUPS")).isEqualTo("(empty array)");
    }

    @Test
    void keysThatChangeTheirDatabaseChangeTheirGroup() {
        start("--databases", "3", "--memory-group", "queue database 1");
        client.cli("SET", "a", VALUE);
        client.cli("SET", "b", VALUE);
        assertThat(client.cli("MOVE", "a", "1")).isEqualTo("(integer) 1");
        assertThat(number("queue", "keys")).isEqualTo(1);
        client.cli("SWAPDB", "0", "1");
        client.cli("SWAPDB", "1", "2");
        awaitRegrouping();
        assertThat(number("queue", "keys")).isZero();
        client.cli("FLUSHALL");
        await().until(() -> number("default", "keys") == 0 && number("default", "bytes") == 0);
    }

    @Test
    void replicasAndLoadedFilesHaveTheSameGroups() {
        start("--memory-group", "cache pattern c:* limit 1mb policy allkeys-lru");
        for (int i = 0; i < 100; i++) {
            client.cli("SET", "c:" + i, VALUE);
            client.cli("SET", "d:" + i, VALUE);
        }
        long bytes = number("cache", "bytes");
        client.cli("DEBUG", "RELOAD");
        await().until(() -> number("cache", "bytes") == bytes && number("default", "keys") == 100);
        client.cli("CONFIG", "SET", "repl-diskless-sync-delay", "0");
        TestNode primary = node;
        try (TestNode replica = TestNode.start(
                "--memory-group", "cache pattern c:* limit 10kb policy allkeys-lru", "--replicaof", "127.0.0.1 " + primary.port())) {
            node = replica;
            await().until(() -> number("cache", "keys") == 100 && number("default", "keys") == 100);
            client.cli("SET", "c:more", VALUE);
            await().until(() -> number("cache", "keys") == 101);
            assertThat(number("cache", "evicted")).isZero();
        } finally {
            node = primary;
        }
    }
}
