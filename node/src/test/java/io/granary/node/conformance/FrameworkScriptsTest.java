package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** Scripts of job queues, locks and rate limiters: what they need besides correct results. */
@ParameterizedClass(name = "{0}")
@EitherServer
class FrameworkScriptsTest extends WithWaitingClients {

    private static final String LOCK = """
            if redis.call('EXISTS', KEYS[1]) == 0 or redis.call('HEXISTS', KEYS[1], ARGV[1]) == 1 then
                redis.call('HINCRBY', KEYS[1], ARGV[1], 1)
                redis.call('PEXPIRE', KEYS[1], ARGV[2])
                return nil
            end
            return redis.call('PTTL', KEYS[1])""";
    private static final String UNLOCK = """
            if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then return nil end
            if redis.call('HINCRBY', KEYS[1], ARGV[1], -1) > 0 then return 0 end
            redis.call('DEL', KEYS[1])
            redis.call('PUBLISH', KEYS[2], 'released')
            return 1""";

    @Test
    void aScriptThatAddsAJobWakesAWorker() {
        Connection worker = waits("BZPOPMIN", "marker", "30");
        String add = "redis.call('LPUSH', KEYS[1], ARGV[1]) return redis.call('ZADD', KEYS[2], 5, 'job')";
        assertThat(writer.cli("EVAL", add, "2", "jobs", "marker", "1")).isEqualTo("(integer) 1");
        assertThat(worker.reply()).isEqualTo("1) \"marker\"\n2) \"job\"\n3) \"5\"");
    }

    @Test
    void waitingClientsGetWhatAScriptHasLeft() {
        Connection worker = waits("BLMOVE", "jobs", "active", "RIGHT", "LEFT", "30");
        String script = "redis.call('RPUSH', KEYS[1], 'a', 'b') return redis.call('RPOP', KEYS[1])";
        assertThat(writer.cli("EVAL", script, "1", "jobs")).isEqualTo("\"b\"");
        assertThat(worker.reply()).isEqualTo("\"a\"");
        assertThat(writer.cli("LRANGE", "active", "0", "-1")).isEqualTo("1) \"a\"");
    }

    @Test
    void aLockThatAScriptReleasesIsAnnounced() {
        assertThat(writer.cli("EVAL", LOCK, "1", "lock", "holder", "30000")).isEqualTo("(nil)");
        assertThat(writer.cli("EVAL", LOCK, "1", "lock", "holder", "30000")).isEqualTo("(nil)");
        String waitingMs = writer.cli("EVAL", LOCK, "1", "lock", "other", "30000");
        assertThat(Integer.parseInt(waitingMs.substring("(integer) ".length()))).isBetween(1, 30_000);
        assertThat(writer.cli("EVAL", UNLOCK, "2", "lock", "channel", "other")).isEqualTo("(nil)");
        try (Connection other = Connection.raw(server)) {
            other.cli("SUBSCRIBE", "channel");
            assertThat(writer.cli("EVAL", UNLOCK, "2", "lock", "channel", "holder")).isEqualTo("(integer) 0");
            assertThat(writer.cli("EVAL", UNLOCK, "2", "lock", "channel", "holder")).isEqualTo("(integer) 1");
            assertThat(other.reply()).isEqualTo("1) \"message\"\n2) \"channel\"\n3) \"released\"");
        }
        assertThat(writer.cli("EXISTS", "lock")).isEqualTo("(integer) 0");
    }

    @Test
    void anUnknownScriptInATransactionFailsAlone() {
        String sha = writer.cli("SCRIPT", "LOAD", "return redis.call('INCR', KEYS[1])").replace("\"", "");
        writer.cli("SCRIPT", "FLUSH");
        writer.cli("MULTI");
        writer.cli("SET", "count", "1");
        writer.cli("EVALSHA", sha, "1", "count");
        writer.cli("EVAL", "return redis.call('INCR', KEYS[1])", "1", "count");
        writer.cli("EVALSHA", sha, "1", "count");
        assertThat(writer.cli("EXEC")).isEqualTo(
                "1) OK\n2) (error) NOSCRIPT No matching script. Please use EVAL.\n3) (integer) 2\n4) (integer) 3");
    }

    @Test
    void optionsOfJobsComeInMessagePack() {
        String script = "local o = cmsgpack.unpack(ARGV[1]) return {o.delay, o.name, #o.keys}";
        String options = "\u0083\u00a5delay\u00cd\u0003\u00e8\u00a4name\u00a2up\u00a4keys\u0092\u0001\u0002";
        writer.send("*4\r\n$4\r\nEVAL\r\n$" + script.length() + "\r\n" + script + "\r\n$1\r\n0\r\n$" + options.length() + "\r\n"
                + options + "\r\n");
        assertThat(writer.reply()).isEqualTo("1) (integer) 1000\n2) \"up\"\n3) (integer) 2");
    }

    @Test
    void sessionsThatAScriptStoresEndWithAnEvent() {
        writer.cli("CONFIG", "SET", "notify-keyspace-events", "Egx");
        try (Connection listener = Connection.raw(server)) {
            listener.cli("PSUBSCRIBE", "__keyevent@0__:*");
            writer.cli("EVAL", "redis.call('HSET', KEYS[1], 'user', 'ada') return redis.call('PEXPIRE', KEYS[1], 20)", "1", "session");
            assertThat(listener.reply()).endsWith("3) \"__keyevent@0__:expire\"\n4) \"session\"");
            await().until(() -> writer.cli("EXISTS", "session").equals("(integer) 0"));
            assertThat(listener.reply()).endsWith("3) \"__keyevent@0__:expired\"\n4) \"session\"");
        } finally {
            writer.cli("CONFIG", "SET", "notify-keyspace-events", "");
        }
    }
}
