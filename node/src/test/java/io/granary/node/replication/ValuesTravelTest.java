package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/**
 * Values of all types stay the same on every way between Granary nodes and redis-server. The values are those in {@code
 * sample-values.txt}, and a large one for each type with many elements.
 */
@Tag("system")
@Tag("seeded")
class ValuesTravelTest {

    private static final int LARGE = 2000;

    @TempDir
    private Path folder;

    /** Adds the types of Redis 8, unless an older redis-server has to understand them. */
    private static void fillTypesOfRedis8(Connection connection, String prefix, Kind... servers) {
        if (!List.of(servers).contains(Kind.REDIS)) {
            SampleValues.fillTypesOfRedis8(connection, prefix);
            SampleValues.fillSketches(connection, prefix);
        }
    }

    @Test
    void redisServerMakesTheSameValuesOfTheSameRequests() {
        try (Peer redis = Peer.start(Kind.REDIS); Peer granary = Peer.start(Kind.GRANARY)) {
            SampleValues.fill(redis.connection(), "");
            SampleValues.fill(granary.connection(), "");
            assertThat(SampleValues.digests(granary.connection())).isEqualTo(SampleValues.digests(redis.connection()));
            assertThat(granary.text("DEBUG", "DIGEST")).isEqualTo(redis.text("DEBUG", "DIGEST"));
        }
    }

    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY", "GRANARY, REDIS", "REDIS, GRANARY"})
    void aReplicaGetsThemInItsFirstSyncAndInTheStream(Kind from, Kind to) {
        try (Peer primary = Peer.start(from); Peer replica = Peer.start(to)) {
            SampleValues.fill(primary.connection(), "");
            fillTypesOfRedis8(primary.connection(), "", from, to);
            replica.follow(primary.port());
            replica.awaitLink();
            replica.awaitSame(primary);
            assertThat(SampleValues.digests(replica.connection())).isEqualTo(SampleValues.digests(primary.connection()));

            primary.ask("FLUSHALL");
            SampleValues.fill(primary.connection(), "");
            fillTypesOfRedis8(primary.connection(), "", from, to);
            replica.awaitSame(primary);
            assertThat(SampleValues.digests(replica.connection())).isEqualTo(SampleValues.digests(primary.connection()));
        }
    }

    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY", "GRANARY, REDIS", "REDIS, GRANARY"})
    void aPayloadHoldsThem(Kind from, Kind to) {
        try (Peer source = Peer.start(from); Peer target = Peer.start(to)) {
            SampleValues.fill(source.connection(), "");
            fillTypesOfRedis8(source.connection(), "", from, to);
            Map<String, String> expected = SampleValues.digests(source.connection());
            for (String key : expected.keySet()) {
                String ttl = Long.toString(Math.max(0, Long.parseLong(source.text("PEXPIRETIME", key))));
                assertThat(target.text("RESTORE", key, ttl, source.text("DUMP", key), "ABSTTL")).as(key).isEqualTo("OK");
                assertThat(target.text("RESTORE", key, ttl, source.text("DUMP", key), "ABSTTL", "REPLACE")).isEqualTo("OK");
            }
            expected.replaceAll((_, digest) -> SampleValues.withoutNotes(digest));
            assertThat(SampleValues.digests(target.connection())).isEqualTo(expected);
        }
    }

    /** A sorted set whose members expire loses nothing but the expiries, whether it is small or large. */
    @Test
    void redisServerReadsSortedSetsWithoutTheExpiriesOfTheirMembers() {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = Peer.start(Kind.REDIS)) {
            primary.ask("ZADDEX", "short", "EX", "1000", "MEMBERS", "4", "1", "one", "-0.5", "two", "inf", "three", "-inf", "four");
            primary.ask("ZADD", "short", "1e20", "stays");
            primary.connection().askAll(IntStream.range(0, LARGE).mapToObj(i -> CommandLine.split(
                    "ZADDEX large EX 1000 MEMBERS 1 %d.25 member:%d".formatted(i, i))).toList());
            for (String key : List.of("short", "large")) {
                assertThat(replica.text("RESTORE", key, "0", primary.text("DUMP", key))).as(key).isEqualTo("OK");
                assertThat(replica.ask("ZRANGE", key, "0", "-1", "WITHSCORES"))
                        .isEqualTo(primary.ask("ZRANGE", key, "0", "-1", "WITHSCORES"));
            }
        }
    }

    /** Redis 7.0 does not know these values. The new primary repeats no entry of a producer, and offers the released entry again. */
    @Test
    void aStreamKeepsItsProducersAndReleasedEntries() throws IOException {
        String entry;
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = Peer.start(Kind.GRANARY)) {
            primary.ask("XGROUP", "CREATE", "stream", "readers", "0", "MKSTREAM");
            entry = primary.text("XADD", "stream", "IDMP", "producer", "first", "*", "name", "value");
            primary.ask("XREADGROUP", "GROUP", "readers", "alice", "STREAMS", "stream", ">");
            assertThat(primary.text("XNACK", "stream", "readers", "FAIL", "IDS", "1", entry)).isEqualTo("1");
            assertThat(primary.text("RESTORE", "restored", "0", primary.text("DUMP", "stream"))).isEqualTo("OK");
            primary.ask("COPY", "stream", "copy");
            replica.follow(primary.port());
            replica.awaitLink();
            replica.awaitSame(primary);
            replica.lead();
            assertStreamsAreSame(replica, entry);
            replica.save();
            Path saved = Path.of(((Frame.Array) replica.ask("CONFIG", "GET", "dir")).items().getLast().text(), "dump.rdb");
            Files.copy(saved, folder.resolve("dump.rdb"));
        }
        try (Peer reader = Peer.start(Kind.GRANARY, "--dir", folder.toString())) {
            assertStreamsAreSame(reader, entry);
        }
    }

    private static void assertStreamsAreSame(Peer node, String entry) {
        for (String key : List.of("stream", "restored", "copy")) {
            assertThat(node.text("XADD", key, "IDMP", "producer", "first", "*", "name", "value")).as(key).isEqualTo(entry);
            List<Frame> pending = node.ask("XPENDING", key, "readers", "-", "+", "9").items().getFirst().items();
            assertThat(pending).extracting(Frame::text).as(key).containsExactly(entry, "", "-1", "1");
        }
    }

    /** The installed redis-server may be too old for the version of Granary's RDB files, so it only writes a file here. */
    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY", "REDIS, GRANARY"})
    void aFileHoldsThem(Kind from, Kind to) throws IOException {
        Map<String, String> expected;
        try (Peer writer = Peer.start(from, "--rdbcompression", "yes")) {
            SampleValues.fill(writer.connection(), "");
            fillTypesOfRedis8(writer.connection(), "", from, to);
            expected = SampleValues.digests(writer.connection());
            writer.ask("SAVE");
            Path saved = Path.of(((Frame.Array) writer.ask("CONFIG", "GET", "dir")).items().getLast().text(), "dump.rdb");
            Files.copy(saved, folder.resolve("dump.rdb"));
        }
        try (Peer reader = Peer.start(to, "--dir", folder.toString())) {
            assertThat(SampleValues.digests(reader.connection())).isEqualTo(expected);
        }
    }

    /** The values are in the base file, which is an RDB or consists of commands, and in the incremental file. */
    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY, yes", "GRANARY, REDIS, yes", "REDIS, GRANARY, yes",
            "GRANARY, GRANARY, no", "GRANARY, REDIS, no", "REDIS, GRANARY, no"})
    void anAppendOnlyFileHoldsThem(Kind from, Kind to, String snapshot) {
        Map<String, String> expected;
        String[] directives = {"--dir", folder.toString(), "--appendonly", "yes", "--aof-use-rdb-preamble", snapshot};
        try (Peer writer = Peer.start(from, directives)) {
            SampleValues.fill(writer.connection(), "base:");
            fillTypesOfRedis8(writer.connection(), "base:", from, to);
            writer.ask("BGREWRITEAOF");
            String base = "appendonlydir/appendonly.aof.2.base." + (snapshot.equals("yes") ? "rdb" : "aof");
            await().until(() -> Files.exists(folder.resolve(base))
                    && writer.text("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
            SampleValues.fill(writer.connection(), "since:");
            fillTypesOfRedis8(writer.connection(), "since:", from, to);
            expected = SampleValues.digests(writer.connection());
        }
        try (Peer reader = Peer.start(to, directives)) {
            await().until(() -> reader.text("INFO", "persistence").contains("\nloading:0"));
            assertThat(SampleValues.digests(reader.connection())).isEqualTo(expected);
        }
    }

    @Test
    void copiesAndOtherNamesKeepThem() {
        try (Peer node = Peer.start(Kind.GRANARY)) {
            SampleValues.fill(node.connection(), "");
            fillTypesOfRedis8(node.connection(), "");
            Map<String, String> before = SampleValues.digests(node.connection());
            // as in Redis, a copy of a time series has no compaction rules
            for (String key : before.keySet().stream().filter(name -> !name.startsWith("{timeseries}")).toList()) {
                node.ask("COPY", key, "copy");
                node.ask("RENAME", "copy", "renamed");
                node.ask("MOVE", "renamed", "1");
                node.ask("SELECT", "1");
                assertThat(SampleValues.digest(node.connection(), "renamed")).as(key).isEqualTo(before.get(key));
                node.ask("DEL", "renamed");
                node.ask("SELECT", "0");
            }
            assertThat(SampleValues.digests(node.connection())).isEqualTo(before);
        }
    }

    /** Creates a collection that has expired and is still there. It has a limit, which must not travel without it. */
    private static void leaveExpired(Connection connection, String key) {
        connection.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
        connection.ask("RPUSH", key, "element");
        connection.ask("LIMIT", key, "MAXLEN", "1");
        connection.ask("PEXPIRE", key, "1");
        long setMs = System.currentTimeMillis();
        await().until(() -> System.currentTimeMillis() > setMs + 1);
    }

    @Test
    void slotsMoveWithThemAndTheReplicasOfTheNewOwnerHaveThem() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                2, 1, "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0")) {
            int slot = Slot.of("m".getBytes(StandardCharsets.US_ASCII));
            int owner = cluster.node(0).view().owner(slot).id().equals(cluster.node(0).id()) ? 0 : 1;
            EmbeddedNode next = cluster.node(1 - owner);
            try (Connection source = Connection.to(cluster.node(owner).port());
                    Connection target = Connection.to(next.port());
                    Connection replica = Connection.to(cluster.node(3 - owner).port())) {
                SampleValues.fill(source, "{m}");
                fillTypesOfRedis8(source, "{m}");
                Map<String, String> expected = SampleValues.digests(source);
                leaveExpired(source, "{m}expired");
                String number = Integer.toString(slot);
                assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", number, number, "NODE", next.id().hex()).text())
                        .isEqualTo("OK");
                await().until(() -> next.view().owner(slot).id().equals(next.id()));
                await().untilAsserted(() -> assertThat(SampleValues.digests(target)).isEqualTo(expected));
                replica.ask("READONLY");
                await().untilAsserted(() -> assertThat(SampleValues.digests(replica)).isEqualTo(expected));
            }
        }
    }
}
