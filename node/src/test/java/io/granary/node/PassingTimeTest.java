package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.LateClock;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Events that happen only because time passes: for idle clients, idle keys, expired keys and ends of pauses. */
@Tag("system")
class PassingTimeTest {

    private final LateClock clock = new LateClock();
    private TestNode node;
    private Connection client;

    @BeforeEach
    void start() {
        node = TestNode.startAt(clock);
        client = node.connect();
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }

    @Test
    void keysExpireWithoutBeingRead() {
        for (int i = 0; i < 1000; i++) {
            client.ask("SET", "k" + i, "v", "PX", Integer.toString(1 + 60 * i));
        }
        client.ask("SET", "stays", "v");
        clock.advance(60_000);
        await().until(() -> client.ask("DBSIZE").text().equals("1"));
        InfoText info = InfoText.of(client, "stats", "keyspace");
        assertThat(info.number("expired_keys")).isEqualTo(1000);
        assertThat(info.text("db0")).startsWith("keys=1,expires=0");
    }

    @Test
    void fieldsThatNoCommandAsksForExpireToo() {
        client.ask("HSETEX", "dies", "PX", "1000", "FIELDS", "2", "a", "1", "b", "2");
        client.ask("HSETEX", "shrinks", "PX", "1000", "FIELDS", "1", "a", "1");
        client.ask("HSETEX", "shrinks", "PX", "90000", "FIELDS", "1", "b", "2");
        client.ask("HSET", "shrinks", "c", "3");
        for (int i = 0; i < 2000; i++) {
            client.ask("HSETEX", "large", "PX", i % 2 == 0 ? "1000" : "90000", "FIELDS", "1", "field" + i, "value" + i);
        }
        clock.advance(60_000);
        await().until(() -> client.ask("HLEN", "large").text().equals("1000"));
        await().until(() -> client.ask("HLEN", "shrinks").text().equals("2"));
        await().until(() -> client.ask("DBSIZE").text().equals("2"));
        clock.advance(60_000);
        await().until(() -> client.ask("DBSIZE").text().equals("1"));
        assertThat(client.ask("HGET", "shrinks", "c").text()).isEqualTo("3");
        assertThat(InfoText.of(client, "stats").number("expired_subkeys")).isEqualTo(2004);
    }

    @Test
    void aRandomFieldIsChosenAfterExpiredOnesWereRemoved() {
        client.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
        client.ask("HSET", "h", "a", "1", "b", "2", "stays", "3");
        client.ask("HPEXPIRE", "h", "1000", "FIELDS", "2", "a", "b");
        client.ask("HSETEX", "goes", "PX", "1000", "FIELDS", "2", "a", "1", "b", "2");
        for (int i = 0; i < 1000; i++) {
            client.ask("HSET", "large", "field" + i, "value" + i);
        }
        client.ask("HPEXPIRE", "large", "1000", "FIELDS", "2", "field1", "field7");
        assertThat(InfoText.of(client, "keyspace").text("db0")).endsWith(",subexpiry=3");
        clock.advance(60_000);
        assertThat(client.ask("HLEN", "h").text()).isEqualTo("3");
        assertThat(client.ask("HRANDFIELD", "h").text()).isEqualTo("stays");
        assertThat(client.ask("HLEN", "h").text()).isEqualTo("1");
        assertThat(client.ask("HRANDFIELD", "goes", "5").toString()).isEqualTo(client.ask("HRANDFIELD", "missing", "5").toString());
        assertThat(client.ask("EXISTS", "goes").text()).isEqualTo("0");
        client.ask("HRANDFIELD", "large", "0");
        assertThat(client.ask("HLEN", "large").text()).isEqualTo("998");
        assertThat(InfoText.of(client, "keyspace").text("db0")).endsWith(",subexpiry=0");
        assertThat(InfoText.of(client, "stats").number("expired_subkeys")).isEqualTo(6);
    }

    @Test
    void whoDoesNotTouchLeavesKeysIdle() {
        client.ask("SET", "k", "v");
        clock.advance(20_000);
        client.ask("CLIENT", "NO-TOUCH", "on");
        client.ask("GET", "k");
        client.ask("STRLEN", "k");
        assertThat(Long.parseLong(client.ask("OBJECT", "IDLETIME", "k").text())).isBetween(19L, 39L);
        client.ask("TOUCH", "k");
        assertThat(Long.parseLong(client.ask("OBJECT", "IDLETIME", "k").text())).isBetween(0L, 18L);
        clock.advance(20_000);
        client.ask("CLIENT", "NO-TOUCH", "off");
        client.ask("EXISTS", "k");
        client.ask("TTL", "k");
        client.ask("OBJECT", "ENCODING", "k");
        assertThat(Long.parseLong(client.ask("OBJECT", "IDLETIME", "k").text())).isBetween(19L, 39L);
        client.ask("GET", "k");
        assertThat(Long.parseLong(client.ask("OBJECT", "IDLETIME", "k").text())).isBetween(0L, 18L);
    }

    /** A worker that has waited for its job for long needs its connection when it has done the job. */
    @Test
    void aClientThatHasJustGotSomethingIsNotIdle() {
        client.configure("timeout", "60");
        try (Connection worker = Connection.raw(node); Connection reader = Connection.raw(node); Connection cache = Connection.raw(node);
                Connection idle = Connection.raw(node)) {
            worker.request("BLPOP", "jobs", "0");
            reader.request("XREAD", "BLOCK", "0", "STREAMS", "log", "$");
            cache.cli("HELLO", "3");
            cache.cli("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "k");
            idle.cli("PING");
            await().until(() -> client.ask("INFO", "clients").text().contains("blocked_clients:2"));
            clock.advance(50_000);
            client.ask("SET", "k", "v");
            assertThat(cache.reply()).contains("invalidate");
            try (Connection later = Connection.raw(node)) {
                later.cli("PING");
                clock.advance(50_000);
                client.ask("RPUSH", "jobs", "job");
                client.ask("XADD", "log", "*", "f", "v");
                assertThat(worker.reply()).contains("job");
                assertThat(reader.reply()).contains("log");
                // all older clients were checked before this one was closed
                assertThat(idle.rest()).isEmpty();
                assertThat(cache.cli("PING")).isEqualTo("PONG");
                clock.advance(50_000);
                client.ask("PING");
                assertThat(later.rest()).isEmpty();
            }
            assertThat(worker.cli("PING")).isEqualTo("PONG");
            assertThat(reader.cli("PING")).isEqualTo("PONG");
        }
    }

    @Test
    void idleClientsAreClosedButMonitorsAreNot() {
        client.configure("timeout", "60");
        try (Connection idle = Connection.raw(node); Connection monitor = Connection.raw(node); Connection half = Connection.raw(node)) {
            assertThat(idle.cli("PING")).isEqualTo("PONG");
            assertThat(monitor.cli("MONITOR")).isEqualTo("OK");
            half.send("*1\r\n$4\r\nPI");
            await().until(() -> client.ask("CLIENT", "LIST").text().contains(" qbuf=10 "));
            clock.advance(50_000);
            client.ask("PING");
            half.send("N");
            await().until(() -> client.ask("CLIENT", "LIST").text().contains(" qbuf=11 "));
            clock.advance(20_000);
            assertThat(idle.rest()).isEmpty();
            assertThat(half.send("G\r\n").reply()).isEqualTo("PONG");
            client.ask("ECHO", "still watched");
            Set<String> seen = new HashSet<>();
            await().until(() -> {
                seen.add(monitor.reply());
                return seen.stream().anyMatch(line -> line.endsWith("\"still watched\""));
            });
        }
    }

    @Test
    void aPauseEndsByItself() {
        client.ask("CLIENT", "PAUSE", "100000", "WRITE");
        try (Connection writer = Connection.raw(node)) {
            writer.request("SET", "a", "1");
            assertThat(writer.isSilent(30)).isTrue();
            clock.advance(100_001);
            assertThat(writer.reply()).isEqualTo("OK");
        }
    }

    @Test
    void ageAndIdleTimeOfAClientAreSeen() {
        clock.advance(40_000);
        String line = client.ask("CLIENT", "INFO").text();
        assertThat(line).containsPattern(" age=4\\d ").contains(" idle=0 ");
        clock.advance(7_000);
        try (Connection other = Connection.raw(node)) {
            assertThat(other.cli("CLIENT", "LIST", "ID", "1")).containsPattern(" idle=(7|8|9|[12]\\d) ");
            assertThat(other.cli("CLIENT", "KILL", "MAXAGE", "30")).isEqualTo("(integer) 1");
        }
    }
}
