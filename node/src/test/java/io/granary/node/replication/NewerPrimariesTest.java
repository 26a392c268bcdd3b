package io.granary.node.replication;

import static io.granary.node.replication.ScriptedPrimary.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.Slot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica of a Redis 8 or Valkey 9 primary gets the same data, although these versions use new commands in the stream. */
class NewerPrimariesTest {

    private static final String PRIMARY = ScriptedPrimary.NODE_ID;
    private static final String MYSELF = "b".repeat(40);
    private static final String JOB = "c".repeat(40);

    @TempDir
    private Path folder;

    private static ScriptedPrimary primary(int version, List<String> stream) {
        String rdb = "REDIS%04d\377".formatted(version) + "\0".repeat(8);
        return new ScriptedPrimary(dialogue -> {
            dialogue.untilPsync();
            dialogue.say("+FULLRESYNC " + ID + " 0\r\n$" + rdb.length() + "\r\n" + rdb);
            dialogue.say(String.join("", stream)).listen();
        });
    }

    private static String request(String... words) {
        return new String(RequestEncoder.encode(words), StandardCharsets.ISO_8859_1);
    }

    private static int length(List<String> stream) {
        return stream.stream().mapToInt(String::length).sum();
    }

    @Test
    void everyFormOfAStringCommandIsApplied() {
        List<String> stream = List.of(
                request("SELECT", "0"),
                request("SET", "equal", "1"), request("SET", "equal", "2", "IFEQ", "1"),
                request("SET", "different", "1"), request("SET", "different", "GET", "IFNE", "GET", "KEEPTTL"),
                request("SET", "operand", "GET"), request("SET", "operand", "2", "IFEQ"),
                request("SET", "digest", "1"), request("SET", "digest", "2", "IFDEQ", "65cd25028f98f158"),
                request("SET", "missing", "1", "IFDNE", "65cd25028f98f158"),
                request("MSETEX", "2", "m", "1", "n", "2", "NX", "PXAT", "9999999999999"),
                request("MSETEX", "2", "m", "3", "o", "4", "KEEPTTL"),
                request("SET", "gone", "1"), request("DELEX", "gone"),
                request("RESTORE", "restored", "9999999999998", "\0\1x\16\0" + "\0".repeat(8), "ABSTTL"));
        try (Peer node = Peer.start(Kind.GRANARY); ScriptedPrimary primary = primary(15, stream)) {
            node.follow(primary.port());
            await().until(() -> node.offset() == length(stream));
            assertThat(node.data()).isEqualTo(Map.of(
                    "0 equal", "2, -1", "0 different", "GET, -1", "0 operand", "2, -1",
                    "0 digest", "2, -1", "0 missing", "1, -1",
                    "0 m", "3, 9999999999999", "0 n", "2, 9999999999999", "0 o", "4, -1", "0 restored", "x, 9999999999998"));
            assertThat(primary.connections()).isEqualTo(1);
        }
    }

    /** Each command that primaries of Redis 8.12 and Valkey 9 send to their replicas, in their form. */
    @Test
    void everyNewCommandIsApplied() {
        List<String> stream = List.of(
                request("SELECT", "0"),
                request("HSET", "hash", "old", "1"), request("HSETC", "hash", "age", "7", "name", "ann"),
                request("RPUSH", "list", "1", "2", "3"), request("LMOVEM", "list", "moved", "LEFT", "LEFT", "EXACTLY", "2", "BULK"),
                request("ZADD", "scores", "1", "a", "2", "b", "3", "c"), request("ZMOVE", "scores", "top", "MAX", "COUNT", "1"),
                request("ZMOVEMEMBER", "scores", "top", "MEMBERS", "1", "a"),
                request("ZUNIONSTORE", "count", "2", "scores", "top", "AGGREGATE", "COUNT"),
                request("GEOADD", "geo", "14", "38", "x"),
                request("GEOSEARCHSTORE", "area", "geo", "BYPOLYGON", "3", "13", "37", "16", "37", "14", "40"),
                request("XADD", "stream", "IDMP", "producer", "one", "1-0", "a", "1"),
                request("XADD", "stream", "IDMP", "producer", "one", "*", "a", "1"),
                request("XADD", "stream", "IDMPAUTO", "producer", "2-0", "a", "2"),
                request("XADD", "stream", "3-0", "a", "3"), request("XIDMPRECORD", "stream", "producer", "three", "3-0"),
                request("XCFGSET", "stream", "IDMP-DURATION", "100", "IDMP-MAXSIZE", "100"),
                request("XGROUP", "CREATE", "stream", "group", "0"),
                request("XCLAIM", "stream", "group", "consumer", "0", "1-0", "TIME", "5", "RETRYCOUNT", "1", "FORCE", "JUSTID"),
                request("XNACK", "stream", "group", "FAIL", "IDS", "1", "1-0"),
                request("SADD", "set", "a", "b", "c"), request("SPEXPIREAT", "set", "9999999999999", "MEMBERS", "2", "a", "b"),
                request("SADDEX", "set", "PXAT", "9999999999998", "MEMBERS", "1", "d"),
                request("SPERSIST", "set", "MEMBERS", "2", "a", "c"), request("SMOVE", "set", "others", "b"),
                request("SPEXPIREAT", "set", "1", "MEMBERS", "1", "c"), request("SREM", "set", "c"),
                request("ARSET", "array", "0", "a", "b"), request("ARMSET", "array", "7", "c", "18446744073709551614", "d"),
                request("ARINSERT", "array", "e"), request("ARSEEK", "array", "18446744073709551615"), request("ARSEEK", "array", "3"),
                request("ARDEL", "array", "7"), request("ARDELRANGE", "array", "18446744073709551614", "9"),
                request("ARRING", "array", "2", "f"),
                request("BLESS", "SET", "array", "NO-EVICT"), request("BLESS", "SET", "hash", "NO-EVICT"),
                request("BLESS", "CLEAR", "array", "NO-EVICT"),
                request("PHSET", "paths", "/a", "FNX", "FIELDS", "2", "f", "1", "g", "2"),
                request("PHMSET", "paths", "/a/b", "FIELDS", "1", "f", "3", "/c", "FIELDS", "1", "f", "4"),
                request("PHDEL", "paths", "/a", "g"), request("PHPATHDEL", "paths", "/c", "WITHSUBPATHS"),
                request("BITCONVERT", "bits"), request("SETBIT", "bits", "7", "1"), request("BITCONVERT", "bits"),
                request("BITROAROP", "NOT", "inverse", "bits"), request("BITROAROP", "OR", "inverse", "none"),
                request("VADD", "vectors", "VALUES", "2", "1", "0", "a", "CAS", "SETATTR", "{}"),
                request("VADD", "vectors", "VALUES", "2", "inf", "1", "b"), request("VADD", "vectors", "VALUES", "2", "0", "1", "c"),
                request("VSETATTR", "vectors", "b", "{\"year\":1984}"), request("VREM", "vectors", "c"));
        try (Peer node = Peer.start(Kind.GRANARY); ScriptedPrimary primary = primary(17, stream)) {
            node.follow(primary.port());
            await().until(() -> node.offset() == length(stream));
            assertThat(node.text("HGET", "hash", "name")).isEqualTo("ann");
            assertThat(node.text("HLEN", "hash")).isEqualTo("2");
            assertThat(node.text("LINDEX", "moved", "0")).isEqualTo("1");
            assertThat(node.text("LLEN", "list")).isEqualTo("1");
            assertThat(node.text("ZSCORE", "top", "c") + node.text("ZSCORE", "top", "a")).isEqualTo("31");
            assertThat(node.text("ZSCORE", "count", "b")).isEqualTo("1");
            assertThat(node.text("ZCARD", "area")).isEqualTo("1");
            assertThat(node.text("XLEN", "stream")).isEqualTo("3");
            assertThat(node.ask("XPENDING", "stream", "group", "-", "+", "9").toString()).contains("Bulk[\"\"]");
            assertThat(node.ask("SPEXPIRETIME", "set", "MEMBERS", "3", "a", "c", "d").items()).extracting(Frame::text)
                    .containsExactly("-1", "-2", "9999999999998");
            assertThat(node.ask("SPEXPIRETIME", "others", "MEMBERS", "1", "b").items()).extracting(Frame::text)
                    .containsExactly("9999999999999");
            assertThat(node.ask("ARGETRANGE", "array", "0", "1").items()).extracting(Frame::text).containsExactly("e", "f");
            assertThat(node.ask("BLESS", "SCAN", "0", "NO-EVICT").items().getLast().items()).extracting(Frame::text)
                    .containsExactly("hash");
            assertThat(node.ask("PHPREFIXES", "paths", "/a/b/c").items()).extracting(Frame::text).containsExactly("/a/b", "/a");
            assertThat(node.text("TYPE", "bits") + node.text("BITPOS", "bits", "1") + node.text("EXISTS", "inverse")).isEqualTo("bitmap70");
            assertThat(node.text("VCARD", "vectors") + node.text("VGETATTR", "vectors", "b")).isEqualTo("2{\"year\":1984}");
            assertThat(primary.connections()).isEqualTo(1);
            // the node that takes over knows the producer
            node.lead();
            String added = node.text("XADD", "stream", "IDMP", "producer", "new", "*", "a", "4");
            assertThat(node.text("XADD", "stream", "IDMP", "producer", "new", "*", "a", "4")).isEqualTo(added);
            assertThat(node.text("XLEN", "stream")).isEqualTo("4");
        }
    }

    /** The primary has already compared the strings. The replica must set the new value even if its old value differs. */
    @Test
    void aComparisonIsNotMadeAgain() {
        List<String> stream = List.of(request("SELECT", "0"), request("SET", "a", "2", "IFEQ", "1"));
        try (Peer node = Peer.start(Kind.GRANARY); ScriptedPrimary primary = primary(12, stream)) {
            node.follow(primary.port());
            await().until(() -> node.offset() == length(stream));
            assertThat(node.text("GET", "a")).isEqualTo("2");
        }
    }

    /** Primaries of Redis 8 and Valkey 9 send these commands to delete the keys of slots that have moved away. */
    @Test
    void slotsAreTrimmed() throws IOException {
        inCluster("3", stream(
                request("TRIMSLOTS", "RANGES", "1", slot("a"), slot("a")),
                request("SFLUSH", slot("b"), slot("b"), "ASYNC"),
                request("CLUSTER", "FLUSHSLOT", slot("c"), "SYNC")));
    }

    /** The primary does not serve these slots yet, and may never do so. */
    @Test
    void slotsThatThePrimaryImportsAreHidden() throws IOException {
        String establish = request("CLUSTER", "SYNCSLOTS", "ESTABLISH", "SOURCE", PRIMARY, "NAME", JOB,
                "SLOTSRANGE", slot("a"), slot("a"));
        String task = request("CLUSTER", "SYNCSLOTS", "CONF", "ASM-TASK",
                MYSELF + ":" + PRIMARY + ":" + MYSELF + ":import:accumulate-buffer:" + slot("b") + "-" + slot("b"));
        inCluster("4", stream(request("CLUSTER", "SYNCSLOTS", "CONF", "SLOT-INFO", slot("a") + ":1:0"), establish, task));
        inCluster("5", stream(establish, task,
                request("CLUSTER", "SYNCSLOTS", "FINISH", "STATE", "SUCCESS", "NAME", JOB, "MESSAGE", "done")));
        inCluster("6", stream(establish, task, request("CLUSTER", "SYNCSLOTS", "CONF", "ASM-TASK", "")));
    }

    /** A stream that sets six keys, each in its own slot, and then runs these requests. */
    private static List<String> stream(String... requests) {
        List<String> stream = new ArrayList<>(List.of(request("SELECT", "0")));
        for (String key : List.of("a", "b", "c", "d", "e", "f")) {
            stream.add(request("SET", key, "1"));
        }
        stream.addAll(List.of(requests));
        return stream;
    }

    private void inCluster(String keys, List<String> stream) throws IOException {
        try (ScriptedPrimary primary = primary(14, stream); Peer node = replicaInCluster(primary.port())) {
            await().until(() -> node.offset() == length(stream));
            assertThat(node.text("DBSIZE")).isEqualTo(keys);
            assertThat(primary.connections()).isEqualTo(1);
        }
    }

    private static String slot(String key) {
        return Integer.toString(Slot.of(key.getBytes(StandardCharsets.US_ASCII)));
    }

    private Peer replicaInCluster(int primaryPort) throws IOException {
        Files.writeString(folder.resolve("nodes.conf"), """
                %s 127.0.0.1:1@10001 myself,slave %s 0 0 1 connected
                %s 127.0.0.1:%d@1 master - 0 0 1 connected 0-16383
                vars currentEpoch 1 lastVoteEpoch 0
                """.formatted(MYSELF, PRIMARY, PRIMARY, primaryPort));
        return Peer.start(Kind.GRANARY, "--cluster-enabled", "yes", "--dir", folder.toString());
    }
}
