package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Collections that stay at their size by themselves, on a primary and on the replica that takes over. */
class LimitedCollectionsTest {

    private static final int KEYS = 100;

    private static String ask(Peer node, String request) {
        Frame reply = node.connection().ask(CommandLine.split(request));
        return reply instanceof Frame.Array array
                ? String.join(" ", array.items().stream().map(Frame::text).toList()) : reply.text();
    }

    @Test
    void aCollectionDropsWhatIsAboveItsLimit() {
        try (Peer node = Peer.start(Kind.GRANARY)) {
            ask(node, "RPUSH list a b c");
            assertThat(ask(node, "LIMIT list MAXLEN 2")).isEqualTo("OK");
            assertThat(ask(node, "LRANGE list 0 -1")).isEqualTo("a b");
            assertThat(ask(node, "RPUSH list d")).isEqualTo("3");
            assertThat(ask(node, "LRANGE list 0 -1")).isEqualTo("b d");
            ask(node, "LPUSH list e");
            assertThat(ask(node, "LRANGE list 0 -1")).isEqualTo("e b");
            ask(node, "RPUSH other x");
            ask(node, "LMOVE other list LEFT RIGHT");
            assertThat(ask(node, "LRANGE list 0 -1")).isEqualTo("b x");
            assertThat(ask(node, "EVAL \"redis.call('LPUSH', KEYS[1], 'y') return redis.call('LLEN', KEYS[1])\" 1 list")).isEqualTo("2");
            ask(node, "MULTI");
            ask(node, "RPUSH list z");
            assertThat(ask(node, "EXEC")).isEqualTo("3");
            assertThat(ask(node, "LRANGE list 0 -1")).isEqualTo("b z");

            ask(node, "ZADD scores 1 a 2 b 3 c");
            ask(node, "LIMIT scores MAXLEN 2");
            ask(node, "ZADD scores 9 d 0 e");
            assertThat(ask(node, "ZRANGE scores 0 -1")).isEqualTo("c d");
            ask(node, "SADD set 1 2 3");
            ask(node, "LIMIT set MAXLEN 3");
            ask(node, "SADD set 4 5 6 7");
            assertThat(ask(node, "SCARD set")).isEqualTo("3");
            ask(node, "XADD stream 1-1 a 1");
            ask(node, "LIMIT stream MAXLEN 2");
            ask(node, "XADD stream 2-1 a 1");
            ask(node, "XADD stream 3-1 a 1");
            assertThat(ask(node, "XLEN stream") + ask(node, "XRANGE stream 1-1 1-1")).isEqualTo("2");

            ask(node, "LIMIT list MAXBYTES 5000");
            for (int i = 0; i < 300; i++) {
                ask(node, "RPUSH list element:" + i);
            }
            assertThat(Integer.parseInt(ask(node, "MEMORY USAGE list"))).isBetween(2000, 5000);
            assertThat(ask(node, "LINDEX list -1")).isEqualTo("element:299");
        }
    }

    @Test
    void aLimitCanBeReadAndRemovedAndEndsWithItsKey() {
        try (Peer node = Peer.start(Kind.GRANARY)) {
            ask(node, "RPUSH list a b c");
            assertThat(ask(node, "GETLIMIT list")).isEmpty();
            ask(node, "LIMIT list MAXBYTES 100000");
            assertThat(ask(node, "GETLIMIT list")).isEqualTo("MAXBYTES 100000");
            ask(node, "RENAME list renamed");
            ask(node, "COPY renamed copy");
            for (String key : List.of("renamed", "copy")) {
                assertThat(ask(node, "GETLIMIT " + key)).isEqualTo("MAXBYTES 100000");
            }
            assertThat(ask(node, "LIMIT copy NONE")).isEqualTo("OK");
            assertThat(ask(node, "GETLIMIT copy")).isEmpty();
            ask(node, "DEL renamed");
            ask(node, "RPUSH renamed a");
            assertThat(ask(node, "GETLIMIT renamed")).isEmpty();
            ask(node, "LIMIT renamed MAXLEN 5");
            ask(node, "SET renamed x");
            assertThat(ask(node, "GETLIMIT renamed")).isEmpty();

            ask(node, "SET string x");
            assertThat(ask(node, "LIMIT string MAXLEN 1")).startsWith("WRONGTYPE");
            assertThat(ask(node, "LIMIT missing MAXLEN 1")).isEqualTo("ERR no such key");
            assertThat(ask(node, "LIMIT copy MAXLEN 0")).isEqualTo("ERR the limit must be greater than 0");
            assertThat(ask(node, "LIMIT copy MAXLEN")).isEqualTo("ERR syntax error");
        }
    }

    @Test
    void aReplicaGetsTheRemovalsAndTheLimit() {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = Peer.start(Kind.GRANARY)) {
            ask(primary, "SADD before 1 2 3");
            ask(primary, "LIMIT before MAXLEN 3");
            replica.follow(primary.port());
            replica.awaitLink();
            ask(primary, "SADD before 4 5 6");
            ask(primary, "RPUSH since a b");
            ask(primary, "LIMIT since MAXLEN 2");
            ask(primary, "RPUSH since c d e");
            replica.awaitSame(primary);
            assertThat(ask(replica, "LRANGE since 0 -1")).isEqualTo("d e");
            assertThat(replica.ask("SMEMBERS", "before").items()).containsExactlyInAnyOrderElementsOf(
                    primary.ask("SMEMBERS", "before").items());
            replica.lead();
            ask(replica, "SADD before 7 8 9");
            ask(replica, "RPUSH since f");
            assertThat(ask(replica, "SCARD before") + ask(replica, "LRANGE since 0 -1")).isEqualTo("3e f");
        }
    }

    /** A file has the limits that the collections had when it was begun. What has changed since follows in the next file. */
    @ParameterizedTest
    @ValueSource(strings = {"yes", "no"})
    void anAppendOnlyFileHasTheLimitsOfKeysThatChangeWhileItIsRewritten(String preamble, @TempDir Path folder) {
        String[] directives = {"--dir", folder.toString(), "--appendonly", "yes", "--aof-use-rdb-preamble", preamble};
        try (Peer node = Peer.start(Kind.GRANARY, directives)) {
            for (String key : List.of("list", "highest")) {
                ask(node, "RPUSH " + key + " a b");
            }
            ask(node, "LIMIT list MAXLEN 2");
            ask(node, "LIMIT highest MAXBYTES " + Long.MAX_VALUE);
            for (int i = 0; i < KEYS; i++) {
                ask(node, "SET key:" + i + " value");
            }
            ask(node, "CONFIG SET rdb-key-save-delay 20000");
            assertThat(ask(node, "BGREWRITEAOF")).startsWith("Background");
            await().until(() -> !node.info("persistence").get("current_save_keys_processed").equals("0"));
            ask(node, "RENAME list renamed");
            ask(node, "RPUSH since a");
            ask(node, "LIMIT since MAXLEN 3");
            assertThat(node.info("persistence")).containsEntry("aof_rewrite_in_progress", "1");
            ask(node, "CONFIG SET rdb-key-save-delay 0");
            await().until(() -> node.info("persistence").get("aof_rewrite_in_progress").equals("0"));
        }
        try (Peer node = Peer.start(Kind.GRANARY, directives)) {
            await().until(() -> node.info("persistence").get("loading").equals("0"));
            assertThat(ask(node, "GETLIMIT renamed")).isEqualTo("MAXLEN 2");
            assertThat(ask(node, "GETLIMIT since")).isEqualTo("MAXLEN 3");
            assertThat(ask(node, "GETLIMIT highest")).isEqualTo("MAXBYTES " + Long.MAX_VALUE);
        }
    }
}
