package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.TestNode;
import io.granary.persistence.rdb.FunctionsPayload;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The oracle of the memory limit for packed bytes. The most compressible value of each type exceeds the limit of a {@link LimitedNode}, and
 * arrives as a payload, in the stream of a primary, in a full sync, in an RDB file, in an append-only file and in both kinds of migration.
 * The node says that the value does not fit, and stays within its limit.
 *
 * <p>{@code -Dgranary.values=LIST,SET} chooses the values.
 */
class PackedValuesTest {

    private static final int MB = 1 << 20;
    /** The pages of the program count as used, but Linux can drop them. */
    private static final long PROGRAM_BYTES = 8L * MB;
    private static final String STANDALONE = "cluster-enabled=no";
    private static final String NO_AOF = "appendonly=no";

    /** A script runs the requests for each megabyte {@code i}. Each {@code long} is a megabyte of one letter. */
    private enum Value {
        /** No string is longer than 512 MB. So this value and the document have several keys in a large node. */
        STRING("'SETRANGE', '{k}' .. math.floor(i / 400), i % 400 * 2^20, long"),
        LIST("'RPUSH', '{k}0', long"),
        SET("'SADD', '{k}0', long .. i"),
        SORTED_SET("'ZADD', '{k}0', i, long .. i"),
        HASH("'HSET', '{k}0', i, long"),
        STREAM("'XADD', '{k}0', '*', 'f', long"),
        ARRAY("'ARINSERT', '{k}0', long"),
        PATH_HASH("'PHSET', '{k}0', '/' .. i, 'FIELDS', 1, 'f', long"),
        JSON("'JSON.SET', '{k}' .. math.floor(i / 400), '$', '[]', 'NX') "
                + "redis.call('JSON.ARRAPPEND', '{k}' .. math.floor(i / 400), '$', '\"' .. long .. '\"'"),
        VECTOR_SET("'VADD', '{k}0', 'VALUES', 1, i + 1, long .. i"),
        BLOOM("'BF.RESERVE', '{k}' .. i, 0.0426, 2^20"),
        CUCKOO("'CF.RESERVE', '{k}' .. i, 2^20"),
        COUNT_MIN("'CMS.INITBYDIM', '{k}' .. i, 2^18, 1"),
        TOP_K("'TOPK.RESERVE', '{k}' .. i, 10, 2^17, 1, 0.9");

        final String request;

        Value(String request) {
            this.request = request;
        }
    }

    @TempDir
    private Path directory;

    @Test
    @Tag("system")
    void aPackedListKillsNoNode() throws IOException {
        run(Value.LIST, 256);
    }

    @Test
    @Tag("soak")
    void noPackedValueKillsASmallNode() throws IOException {
        runAll(256);
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void noPackedValueKillsALargeNode() throws IOException {
        runAll(1024);
    }

    private void runAll(int limitMb) throws IOException {
        String chosen = System.getProperty("granary.values");
        for (Value value : chosen == null ? List.of(Value.values()) : Stream.of(chosen.split(",", -1)).map(Value::valueOf).toList()) {
            run(value, limitMb);
        }
    }

    private void run(Value value, int limitMb) throws IOException {
        long begunNanos = System.nanoTime();
        long limitBytes = (long) limitMb * MB;
        Path files = Files.createTempDirectory(directory, "source");
        try (TestNode source = TestNode.start("--dir", files.toString(), "--repl-diskless-sync-delay", "0", "--repl-compression", "zstd",
                "--busy-reply-threshold", "600000", "--appendonly", "no", "--save", "", "--cluster-enabled", "yes");
                Connection client = Connection.raw(source.port()).timeoutMs(180_000)) {
            assertThat(client.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383")).isEqualTo("OK");
            await().until(() -> client.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
            assertThat(client.cli("EVAL", "local long = string.rep('x', 2^20) for i = 0, ARGV[1] do redis.call(" + value.request + ") end",
                    "1", "{k}", Integer.toString(limitMb + limitMb / 8))).isEqualTo("(nil)");
            // DUMP does not compress the bytes of a sketch
            List<List<byte[]>> restores = value.compareTo(Value.BLOOM) >= 0 ? List.of() : restores(client);
            long payloadBytes = restores.stream().mapToLong(restore -> restore.get(3).length).sum();
            client.configure("rdbcompression", "zstd");
            assertThat(client.cli("SAVE")).isEqualTo("OK");
            System.out.println(value + " of more than " + limitMb + " MB: payloads of " + payloadBytes + " bytes, a file of "
                    + Files.size(files.resolve("dump.rdb")));
            assertThat(payloadBytes).isLessThan(limitBytes / 16);

            try (LimitedNode node = new LimitedNode(directory, limitBytes, STANDALONE, NO_AOF)) {
                Files.copy(files.resolve("dump.rdb"), node.directory().resolve("dump.rdb"));
                assertThat(node.failToStart()).contains("does not fit into the memory of this node");
            }
            try (LimitedNode node = new LimitedNode(directory, limitBytes, STANDALONE, NO_AOF, "repl-compression=zstd")) {
                node.start(false);
                requireRefusals(value, node, source, client, restores);
            }
            if (!restores.isEmpty()) {
                requireRefusedReplay(limitBytes, restores);
            }
            requireRefusedMigrations(limitBytes, source, client);
        }
        System.out.println(value + " took " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begunNanos) + " s");
    }

    private static List<List<byte[]>> restores(Connection source) {
        return source.ask("KEYS", "*").items().stream().map(key -> {
            List<byte[]> restore = new ArrayList<>(ClusterConnection.request("RESTORE", key.text(), "0"));
            restore.add(((Frame.Bulk) source.ask("DUMP", key.text())).bytes());
            return restore;
        }).toList();
    }

    private static List<byte[]> restoreOfLibraries() {
        List<byte[]> restore = new ArrayList<>(ClusterConnection.request("FUNCTION", "RESTORE"));
        try (Arena arena = Arena.ofConfined()) {
            restore.add(FunctionsPayload.of(Collections.nCopies(400, new byte[100_000]), true, arena).toArray(ValueLayout.JAVA_BYTE));
        }
        return restore;
    }

    private static void requireRefusals(
            Value value, LimitedNode node, TestNode primary, Connection ofPrimary, List<List<byte[]>> restores) throws IOException {
        LimitedNode.Peak peak = node.new Peak();
        assertThat(node.client().ask(restoreOfLibraries()).text()).startsWith("OOM the code of all libraries");
        if (!restores.isEmpty()) {
            assertThat(restores.stream().map(restore -> node.client().ask(restore).text()).toList())
                    .anyMatch(reply -> reply.startsWith("OOM"));
            node.ask("FLUSHALL SYNC");
            ofPrimary.ask("FLUSHALL", "SYNC");
        }
        node.ask("REPLICAOF 127.0.0.1 " + primary.port());
        if (!restores.isEmpty()) {
            node.awaitUntil(() -> node.ask("INFO replication").text().contains("master_link_status:up"));
            restores.forEach(restore -> assertThat(ofPrimary.ask(restore).text()).isEqualTo("OK"));
            // A payload that Redis 7.0 cannot load is replicated unpacked. It exceeds the output buffer, so the primary disconnects.
            String reason = value == Value.ARRAY ? "Connection with master lost" : "there is no memory for what 'RESTORE' stores";
            node.awaitUntil(() -> node.log().contains(reason));
        }
        // a replica that has failed to apply a write requests a full sync
        node.awaitUntil(() -> node.log().contains("not fit"));
        node.ask("REPLICAOF NO ONE");
        assertThat(peak.end()).isLessThan(PROGRAM_BYTES);
    }

    private void requireRefusedMigrations(long limitBytes, TestNode source, Connection ofSource) throws IOException {
        try (LimitedNode node = new LimitedNode(directory, limitBytes, NO_AOF, "repl-compression=zstd")) {
            node.start(false);
            LimitedNode.Peak peak = node.new Peak();
            String keys = ofSource.cli("DBSIZE");
            String slot = ofSource.ask("CLUSTER", "KEYSLOT", "{k}").text();
            String target = node.ask("CLUSTER MYID").text();
            node.ask("CLUSTER MEET 127.0.0.1 " + source.port());
            node.awaitUntil(() -> node.ask("CLUSTER INFO").text().contains("cluster_state:ok"));
            node.awaitUntil(() -> ofSource.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target).equals("OK"));
            node.awaitUntil(() -> ofSource.cli("CLUSTER", "GETSLOTMIGRATIONS").contains("\"failed\""));
            assertThat(ofSource.cli("CLUSTER", "GETSLOTMIGRATIONS")).contains("OOM");

            String importing = "CLUSTER SETSLOT " + slot + " IMPORTING " + ofSource.ask("CLUSTER", "MYID").text();
            node.awaitUntil(() -> node.ask(importing).text().equals("OK"));
            assertThat(ofSource.ask("KEYS", "*").items().stream().map(key -> ofSource
                    .ask("MIGRATE", "127.0.0.1", Integer.toString(node.port()), key.text(), "0", "180000", "COPY").text()))
                    .anyMatch(reply -> reply.contains("OOM"));
            assertThat(ofSource.cli("DBSIZE")).isEqualTo(keys);
            assertThat(peak.end()).isLessThan(PROGRAM_BYTES);
        }
    }

    private void requireRefusedReplay(long limitBytes, List<List<byte[]>> restores) throws IOException {
        try (LimitedNode node = new LimitedNode(directory, limitBytes, STANDALONE)) {
            Path files = Files.createDirectory(node.directory().resolve("appendonlydir"));
            Files.writeString(files.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");
            try (OutputStream file = Files.newOutputStream(files.resolve("appendonly.aof.1.incr.aof"))) {
                for (List<byte[]> restore : restores) {
                    file.write(RequestEncoder.encode(restore.toArray(byte[][]::new)));
                }
            }
            assertThat(node.failToStart()).contains("there is no memory for what 'RESTORE' stores");
        }
    }
}
