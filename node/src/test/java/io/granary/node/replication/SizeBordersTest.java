package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.FreePorts;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Values at each size at which a format changes travel from each supported server to Granary, and back. */
@Tag("system")
class SizeBordersTest {

    /** The borders in the lengths of RDB strings, in ziplists, in listpacks, and of the values that Granary packs. */
    private static final int[] BORDERS = {20, 63, 125, 253, 4095, 8170, 8190, 16_380};
    private static final int AROUND = 10;
    private static final List<String> WRITES = List.of("SET key #", "RPUSH key a # z", "HSET key # v f # z 1", "SADD key a # z",
            "ZADD key 1 a 2 # 3 z", "XADD key 1-1 f # # z");

    private enum Other {
        REDIS_6, REDIS_7, REDIS_8, VALKEY_9;

        /** The server keeps long elements in its packed formats, and checks each byte that it loads. */
        RedisServer start(Path folder) throws IOException {
            String program = switch (this) {
                case REDIS_6 -> Programs.installed("redis-6/bin/redis-server").toString();
                case REDIS_7 -> RedisServer.REDIS;
                case REDIS_8 -> NewerServer.REDIS.path();
                case VALKEY_9 -> NewerServer.VALKEY.path();
            };
            int port = FreePorts.next();
            List<String> arguments = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", Integer.toString(port), "--save", "",
                    "--hash-max-ziplist-value", "3000000", "--zset-max-ziplist-value", "3000000", "--list-max-ziplist-size", "-5",
                    "--sanitize-dump-payload", "yes"));
            if (this != REDIS_6) {
                arguments.addAll(List.of("--enable-debug-command", "yes"));
            }
            if (compareTo(REDIS_8) >= 0) {
                arguments.addAll(List.of("--set-max-listpack-value", "3000000"));
            }
            return RedisServer.launch(program, folder, port, arguments);
        }
    }

    @TempDir
    private Path folder;

    private static List<String> fill(Connection server) {
        List<String> keys = new ArrayList<>();
        IntStream sizes = IntStream.of(BORDERS).flatMap(border -> IntStream.rangeClosed(border - AROUND, border + AROUND)).distinct();
        sizes.forEach(size -> WRITES.forEach(write -> {
            String[] request = Stream.of(write.split(" ")).map(word -> word.equals("#") ? "x".repeat(size) : word).toArray(String[]::new);
            request[1] = request[0] + ":" + size;
            keys.add(request[1]);
            assertThat(server.cli(request)).doesNotContain("error");
        }));
        server.ask("XADD", "XADD:2097146", "1-1", "f", "x".repeat(2_097_146));
        keys.add("XADD:2097146");
        // a deleted entry that is after the last ID
        for (String line : List.of("XADD back 1 f v", "XADD back 99 f v", "XDEL back 99", "XSETID back 99 MAXDELETEDID 0-1",
                "XSETID back 1", "XADD back 2 f v")) {
            server.ask(line.split(" "));
        }
        assertThat(server.ask("XLEN", "back").text()).isEqualTo("2");
        keys.add("back");
        return keys;
    }

    private static String digest(Connection server) {
        return server.ask("DEBUG", "DIGEST").text();
    }

    @ParameterizedTest
    @EnumSource
    void filesAndPayloadsOfTheServerLoadAndTheValuesGoBack(Other other) throws IOException {
        try (RedisServer server = other.start(folder)) {
            Connection there = server.connection();
            List<String> keys = fill(there);
            String expected = digest(there);
            there.ask("SAVE");
            try (Peer granary = Peer.start(LiveServer.Kind.GRANARY, "--dir", folder.toString(), "--hash-max-listpack-value", "20000",
                    "--set-max-listpack-value", "20000")) {
                assertThat(digest(granary.connection())).isEqualTo(expected);
                for (String key : keys) {
                    assertThat(granary.text("RESTORE", key, "0", there.ask("DUMP", key).text(), "REPLACE")).as(key).isEqualTo("OK");
                }
                assertThat(digest(granary.connection())).isEqualTo(expected);
                // the way back begins with Redis 7
                if (other != Other.REDIS_6) {
                    migrate(keys, granary, server);
                    assertThat(digest(there)).isEqualTo(expected);
                    replicate(other, granary, there, expected);
                }
            }
        }
    }

    private static void migrate(List<String> keys, Peer from, RedisServer to) {
        to.ask("FLUSHALL");
        Stream<String> words = Stream.of("MIGRATE", "127.0.0.1", Integer.toString(to.port()), "", "0", "60000", "COPY", "KEYS");
        assertThat(from.text(Stream.concat(words, keys.stream()).toArray(String[]::new))).isEqualTo("OK");
    }

    private static void replicate(Other other, Peer primary, Connection replica, String expected) {
        replica.ask("FLUSHALL");
        replica.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
        if (other == Other.REDIS_8) {
            await().untilAsserted(() -> assertThat(primary.log()).containsPattern("Redis 8 gets no full sync.*\"XADD:(16378|2097146)\""));
            assertThat(replica.ask("DBSIZE").text()).isEqualTo("0");
        } else {
            await().until(() -> replica.ask("INFO", "replication").text().contains("master_link_status:up"));
            assertThat(digest(replica)).isEqualTo(expected);
        }
    }
}
