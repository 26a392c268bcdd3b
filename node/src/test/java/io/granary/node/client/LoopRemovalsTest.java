package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.ClusterView;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.condition.Restriction;
import io.granary.node.config.BadValueException;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.StripeLock;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An event loop removes what its clients add. The fixture has no housekeeping that could help it. */
class LoopRemovalsTest {

    private static final String VALUE = "v".repeat(500);
    private static final int KEYS = 1000;

    private final ClusterView view = LoopFixture.ownerOfAll();
    private final LoopFixture loop = new LoopFixture(List.of(), () -> view);
    private final Peer client = loop.connect();

    @AfterEach
    void close() {
        loop.close();
    }

    /** Sends a pipeline. Each request has its number in place of {@code #}, and a value in place of {@code $}. */
    private String send(String request, int count) {
        return client.send(IntStream.range(0, count)
                .mapToObj(i -> request.replace("#", Integer.toString(i)).replace("$", VALUE) + "\r\n").collect(Collectors.joining()));
    }

    private void configure(String... namesAndValues) throws BadValueException {
        loop.configuration.set(List.of(namesAndValues), false);
    }

    /** Afterwards, what the requests have added with {@code PX 1} has expired. */
    private void addAndLetExpire(String request) {
        assertThat(send(request, 2 * KEYS)).doesNotContain("-");
        long expiredMs = System.currentTimeMillis() + 2;
        await().pollInterval(Duration.ofMillis(1)).until(() -> System.currentTimeMillis() > expiredMs);
    }

    @ParameterizedTest
    @CsvSource({
        "SET k:dead# $ PX 1, noeviction, false", "SET k:{tag}# $ PX 1, noeviction, false", "SET k:{tag}# $ PX 1, allkeys-lru, false",
        "SET k:dead# $ PX 1, noeviction, true", "SET k:{tag}# $ PX 1, allkeys-lru, true",
        "HSETEX k:dead# PX 1 FIELDS 1 f $, noeviction, false", "SADDEX k:{tag}# PX 1 MEMBERS 1 $, allkeys-lru, true"})
    @Tag("system")
    void expiredDataMakeRoomBeforeAnyKeyIsEvictedOrAnyWriteRefused(String request, String policy, boolean inGroup) throws Exception {
        configure("hash-max-listpack-value", "1000", "set-max-listpack-value", "1000", "maxmemory-policy", policy);
        if (inGroup) {
            configure("memory-group", "cache pattern k:* limit 1700kb");
        } else {
            configure("maxmemory", "1900kb");
        }
        send("SET k:living# $ EX 1000", KEYS);
        addAndLetExpire(request);

        assertThat(send("SET k:new# $", KEYS)).isEqualTo("+OK\r\n".repeat(KEYS));
        assertThat(loop.keyspace.stats().evicted()).isZero();
        assertThat(loop.keyspace.stats().expired() + loop.keyspace.stats().expiredFields()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SET dead# v PX 1", "SET {tag}# v PX 1", "HSETEX dead# PX 1 FIELDS 1 f v"})
    void writesRemoveExpiredDataWithoutALimit(String request) {
        addAndLetExpire(request);
        loop.letTimeRun();
        for (int i = 0; i < 100_000 && loop.keyspace.size(0) > KEYS / 10; i++) {
            send("SET other v", 100);
        }
        assertThat(loop.keyspace.size(0)).isLessThanOrEqualTo(KEYS / 10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SET k# $", "APPEND k $", "MSET {k}# $", "SADD k #$"})
    void aPipelineIsRefusedAtTheLimit(String request) throws Exception {
        // with a limit for the node, the buffer of the pipeline does not count towards maxmemory
        configure("maxmemory", "200000", "memory-limit", "1gb");
        assertThat(send(request, KEYS)).contains("-OOM");
        assertThat(loop.keyspace.usedMemory()).isBetween(150_000L, request.startsWith("APPEND") ? 330_000L : 210_000L);
    }

    @Test
    void aShortRequestThatAddsMuchSpendsTheCredit() throws Exception {
        configure("maxmemory", "200000");
        assertThat(client.send("SET k v\r\nSETRANGE k 300000 v\r\nSET l v\r\n")).startsWith("+OK\r\n:300001\r\n-OOM");
    }

    @ParameterizedTest
    @CsvSource({"EX 1000, volatile-lru", "PX 1, noeviction"})
    @Tag("system")
    void writesWaitFarAboveTheLimitWhileABusySlotHasAllKeysToRemove(String expiry, String policy) throws Exception {
        addAndLetExpire("SET {a}# $ " + expiry);
        long limit = loop.keyspace.usedMemory() + 100_000;
        configure("maxmemory", Long.toString(limit), "maxmemory-policy", policy);
        StripeLock busy = loop.keyspace.lock(Slot.of("a".getBytes(StandardCharsets.US_ASCII)));
        StringBuilder replies = new StringBuilder();
        try (ExecutorService holder = Executors.newSingleThreadExecutor()) {
            holder.submit(busy::lock).get();
            replies.append(send("SETRANGE {b}# 9999 x", 35));
            assertThat(loop.keyspace.usedMemory()).isBetween(limit, limit + limit / 16 + 20_000);
            holder.submit(busy::unlock).get();
        }
        await().pollInSameThread().untilAsserted(() -> assertThat(replies.append(client.received())).hasToString(":10000\r\n".repeat(35)));
    }

    @Test
    void readsEvictNothing() throws Exception {
        configure("maxmemory", "200000", "maxmemory-policy", "allkeys-lru");
        loop.condition.restrictions().set(Restriction.BUSY_SCRIPT, true);
        send("SET k# $", KEYS);
        loop.condition.restrictions().set(Restriction.BUSY_SCRIPT, false);

        send("GET k#", KEYS);
        assertThat(loop.keyspace.stats().evicted()).isZero();
        send("SET k# $", 1);
        assertThat(loop.keyspace.stats().evicted()).isPositive();
    }
}
