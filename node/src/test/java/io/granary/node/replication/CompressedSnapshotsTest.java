package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.Compressor;
import io.granary.persistence.codec.Envelope;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Values of all types pass through the files of {@code rdbcompression}, and the syncs and migrations of {@code repl-compression}. */
@Tag("system")
class CompressedSnapshotsTest {

    private static final String TEXT = "a sentence that occurs in many keys, once in each";

    @TempDir
    private Path folder;

    private static Map<String, String> fill(Connection connection, String prefix) {
        SampleValues.fill(connection, prefix);
        SampleValues.fillTypesOfRedis8(connection, prefix);
        SampleValues.fillSketches(connection, prefix);
        return SampleValues.digests(connection);
    }

    private static String codecOf(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            String header = new String(in.readNBytes(5), StandardCharsets.ISO_8859_1);
            return Map.of("VCS\1\1", "lz4", "VCS\1\2", "zstd", "REDIS", "no").get(header);
        }
    }

    private static void rewrite(Peer node) {
        assertThat(node.text("BGREWRITEAOF")).contains("started");
        await().until(() -> node.info("persistence").get("aof_rewrite_in_progress").equals("0"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lz4", "zstd"})
    void aNodeWithoutTheDirectiveLoadsTheRdbFileAndSavesOneForRedis(String codec) throws IOException {
        Map<String, String> expected;
        try (Peer writer = Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--rdbcompression", codec)) {
            expected = fill(writer.connection(), "");
            writer.save();
            assertThat(writer.info("persistence")).containsEntry("codecs_in_use", "rdbcompression=" + codec + ",rdb_file=" + codec);
        }
        assertThat(codecOf(folder.resolve("dump.rdb"))).isEqualTo(codec);
        try (Peer reader = Peer.start(Kind.GRANARY, "--dir", folder.toString())) {
            assertThat(SampleValues.digests(reader.connection())).isEqualTo(expected);
            assertThat(reader.info("persistence")).containsEntry("codecs_in_use", "rdb_file=" + codec);
            reader.save();
            assertThat(reader.info("persistence")).doesNotContainKey("codecs_in_use");
        }
        assertThat(codecOf(folder.resolve("dump.rdb"))).isEqualTo("no");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lz4", "zstd"})
    void theBaseOfTheAppendOnlyFileIsCompressed(String codec) throws IOException {
        Map<String, String> expected;
        try (Peer writer = Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--appendonly", "yes", "--rdbcompression", codec)) {
            fill(writer.connection(), "");
            rewrite(writer);
            writer.ask("SET", "since", "the rewrite");
            expected = SampleValues.digests(writer.connection());
        }
        assertThat(codecOf(folder.resolve("appendonlydir/appendonly.aof.2.base.rdb"))).isEqualTo(codec);
        try (Peer reader = Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--appendonly", "yes")) {
            await().until(() -> reader.info("persistence").get("loading").equals("0"));
            assertThat(SampleValues.digests(reader.connection())).isEqualTo(expected);
            assertThat(reader.info("persistence")).containsEntry("codecs_in_use", "aof_base=" + codec);
            rewrite(reader);
            assertThat(reader.info("persistence")).doesNotContainKey("codecs_in_use");
        }
    }

    @Test
    void aTruncatedFileStopsTheStart() throws IOException {
        try (Peer writer = Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--rdbcompression", "zstd")) {
            writer.ask("SET", "key", TEXT);
            writer.save();
        }
        byte[] file = Files.readAllBytes(folder.resolve("dump.rdb"));
        Files.write(folder.resolve("dump.rdb"), Arrays.copyOf(file, file.length - 2));
        assertThatThrownBy(() -> Peer.start(Kind.GRANARY, "--dir", folder.toString()).close())
                .hasStackTraceContaining("the compressed data is truncated");
    }

    /** The replica that loads through a file keeps this file, which has to have the codec of its own {@code rdbcompression}. */
    @ParameterizedTest
    @CsvSource({
        "zstd, zstd, zstd, yes, swapdb, no", "zstd, yes, lz4, no, swapdb, no", "lz4, zstd, lz4, yes, disabled, zstd",
        "zstd, zstd, zstd, no, disabled, no", "zstd, no, no, yes, disabled, lz4"
    })
    void aFullSyncHasTheStrongestCommonCodec(String ofPrimary, String ofReplica, String common, String diskless, String load, String ofFile)
            throws IOException {
        try (Peer primary = Peer.start(Kind.GRANARY, "--repl-compression", ofPrimary, "--repl-diskless-sync", diskless);
                Peer replica = Peer.start(Kind.GRANARY, "--repl-compression", ofReplica, "--repl-diskless-load", load,
                        "--rdbcompression", ofFile, "--dir", folder.toString(), "--save", "3600 1",
                        "--loading-process-events-interval-bytes", "1024")) {
            fill(primary.connection(), "");
            replica.follow(primary.port());
            replica.awaitLink();
            primary.ask("SET", "since", "the sync");
            replica.awaitSame(primary);
            assertThat(SampleValues.digests(replica.connection())).isEqualTo(SampleValues.digests(primary.connection()));
            assertThat(replica.log().lines().filter(line -> line.contains("snapshot is compressed with"))
                    .map(line -> line.substring(line.lastIndexOf(' ') + 1)).findFirst().orElse("no")).isEqualTo(common);
            await().until(() -> Files.exists(folder.resolve("dump.rdb")));
            assertThat(codecOf(folder.resolve("dump.rdb"))).isEqualTo(ofFile);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"swapdb", "disabled"})
    void aReplicaRefusesASnapshotThatIsCompressedTwice(String load) throws IOException {
        String rdb = compress(compress("REDIS0011\0\1k\1v\377" + "\0".repeat(8)));
        try (Peer replica = Peer.start(Kind.GRANARY, "--repl-diskless-load", load);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say("+FULLRESYNC " + "a".repeat(40) + " 0\r\n$" + rdb.length() + "\r\n" + rdb).listen();
                })) {
            replica.follow(primary.port());
            await().untilAsserted(() -> assertThat(replica.log()).contains("its content is compressed again"));
            assertThat(replica.info("keyspace")).isEmpty();
        }
    }

    private static String compress(String plain) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (Compressor compressor = Compressor.of(Codec.ZSTD, Envelope.RDB, Compressor.Target.of(Channels.newChannel(out)))) {
            compressor.write(ByteBuffer.wrap(plain.getBytes(StandardCharsets.ISO_8859_1)));
            compressor.finish();
        }
        return out.toString(StandardCharsets.ISO_8859_1);
    }

    @Test
    void redisServerGetsAPlainSnapshot() {
        try (Peer primary = Peer.start(Kind.GRANARY, "--repl-compression", "zstd", "--rdbcompression", "zstd");
                Peer replica = Peer.start(Kind.REDIS)) {
            primary.ask("SET", "key", TEXT);
            replica.follow(primary.port());
            assertThat(replica.awaitLink().text("GET", "key")).isEqualTo(TEXT);
        }
    }

    /** A few reads of the target hold all of the zeros. They must reach its replica without overflowing the output buffer. */
    @ParameterizedTest
    @ValueSource(strings = {"lz4", "zstd"})
    void aMigrationIsCompressedAndStillWaitsForTheReplicasOfTheTarget(String codec) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1, "--enable-debug-command", "yes", "--logfile", "log",
                "--repl-diskless-sync-delay", "0", "--repl-compression", codec, "--client-output-buffer-limit", "replica 4mb 0 0")) {
            int slot = Slot.of("m".getBytes(StandardCharsets.US_ASCII));
            int owner = cluster.node(0).view().owner(slot).id().equals(cluster.node(0).id()) ? 0 : 1;
            EmbeddedNode next = cluster.node(1 - owner);
            try (Connection source = Connection.to(cluster.node(owner).port()); Connection target = Connection.to(next.port());
                    Connection replica = Connection.to(cluster.node(3 - owner).port())) {
                for (int i = 0; i < 40; i++) {
                    source.ask("SETRANGE", "{m}zeros:" + i, "500000", "end");
                }
                Map<String, String> expected = fill(source, "{m}");
                String range = Integer.toString(slot);
                assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", range, range, "NODE", next.id().hex()).text())
                        .isEqualTo("OK");
                await().until(() -> next.view().owner(slot).id().equals(next.id()));
                await().untilAsserted(() -> assertThat(SampleValues.digests(target)).isEqualTo(expected));
                assertThat(Path.of(source.ask("CONFIG", "GET", "dir").items().getLast().text(), "log")).content()
                        .contains("is compressed with " + codec);
                replica.ask("READONLY");
                await().untilAsserted(() -> assertThat(SampleValues.digests(replica)).isEqualTo(expected));
                assertThat(target.ask("INFO", "stats").text()).contains("sync_full:1\r");
            }
        }
    }
}
