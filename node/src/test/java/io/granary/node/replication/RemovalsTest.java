package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Only the primary expires and evicts data. Each removal reaches its replica and its append-only file. */
class RemovalsTest {

    private static final String VALUE = "x".repeat(10_000);

    @TempDir
    private Path folder;
    private Peer primary;
    private Peer replica;

    @BeforeEach
    void start() {
        primary = startWithFile();
        replica = Peer.start(Kind.GRANARY);
        ok(replica, "DEBUG SET-ACTIVE-EXPIRE 1");
        replica.follow(primary.port());
        replica.awaitSame(primary);
    }

    private Peer startWithFile() {
        return Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--appendonly", "yes", "--appendfsync", "always");
    }

    @AfterEach
    void stop() {
        primary.close();
        replica.close();
    }

    @Simulated
    void keysAndElementsThatExpireInTheBackground() throws InterruptedException {
        createExpiredData();

        ok(primary, "DEBUG SET-ACTIVE-EXPIRE 1");
        await().until(() -> primary.count("expired_keys") == 2 && primary.count("expired_subkeys") == 9);

        requireSameCopies();
    }

    @Simulated
    @Tag("system")
    void keysAndElementsThatExpireWhenACommandFindsThem() throws InterruptedException {
        createExpiredData();

        for (String request : List.of("GET string", "RPUSH list new", "HINCRBY hash:small a 1", "HGETALL hash:whole", "HGET hash:large a",
                "SADD set:small a", "SADD set:whole b", "SADD set:large a", "ZINCRBY zset:small 1 a", "ZRANGE zset:whole 0 -1",
                "ZADD zset:large 5 a")) {
            ok(primary, request);
        }
        assertThat(primary.count("expired_keys")).isEqualTo(2);

        requireSameCopies();
    }

    /** The offset of a paused primary must not grow: its successor waits for exactly this offset. */
    @Simulated
    void nothingExpiresOrIsEvictedWhileWritesArePaused() throws InterruptedException {
        createExpiredData();
        long offset = primary.offset();

        for (String request : List.of("CLIENT PAUSE 60000 WRITE", "DEBUG SET-ACTIVE-EXPIRE 1", "GET string", "HGET hash:small a",
                "ZRANGE zset:small 0 -1", "CONFIG SET maxmemory-policy allkeys-random maxmemory 1")) {
            ok(primary, request);
        }
        Thread.sleep(2000);

        assertThat(primary.offset()).isEqualTo(offset);
        ok(primary, "CONFIG SET maxmemory 0");
        ok(primary, "CLIENT UNPAUSE");
        await().until(() -> primary.count("expired_keys") == 2);
        requireSameCopies();
    }

    @Simulated
    void aPromotedReplicaExpiresWhatItHasKept() throws InterruptedException {
        createExpiredData();

        replica.lead();
        primary.follow(replica.port());
        await().until(() -> replica.count("expired_keys") == 2 && replica.count("expired_subkeys") == 9);

        primary.awaitSame(replica);
        assertThat(digest(primary)).isEqualTo(digest(replica));
    }

    @Simulated
    void keysThatAWriteEvicts() {
        ok(primary, "CONFIG SET maxmemory-policy allkeys-lru maxmemory 400kb");
        fill();

        requireEvictions();
    }

    @Simulated
    void keysThatAreEvictedInTheBackground() {
        fill();
        ok(primary, "CONFIG SET lazyfree-lazy-eviction yes maxmemory-policy allkeys-random maxmemory 400kb");

        requireEvictions();
    }

    @Simulated
    void keysThatAMemoryGroupEvicts() {
        ok(primary, "CONFIG SET memory-group \"cache pattern key:* limit 400kb policy allkeys-random\"");
        fill();

        requireEvictions();
    }

    @Simulated
    void aReplicaAboveItsLimitEvictsNothing() throws InterruptedException {
        ok(replica, "CONFIG SET maxmemory-policy allkeys-random maxmemory 400kb");
        fill();
        Thread.sleep(2000);

        requireSameCopies();
    }

    /** Creates two keys, and an element in each of nine collections. They have expired, but neither node has removed them. */
    private void createExpiredData() throws InterruptedException {
        ok(primary, "SET string value PX 100");
        ok(primary, "RPUSH list old");
        ok(primary, "PEXPIRE list 100");
        for (String size : List.of("whole", "small", "large")) {
            List<String> others = IntStream.range(0, size.equals("whole") ? 0 : size.equals("small") ? 1 : 200)
                    .mapToObj(i -> i + "x".repeat(50)).toList();
            ok(primary, "HSET hash:" + size + " a 1" + each(others, " %s 1"));
            ok(primary, "HPEXPIRE hash:" + size + " 100 FIELDS 1 a");
            ok(primary, "SADD set:" + size + " a" + each(others, " %s"));
            ok(primary, "SPEXPIRE set:" + size + " 100 MEMBERS 1 a");
            ok(primary, "ZADD zset:" + size + " 1 a" + each(others, " 1 %s"));
            ok(primary, "ZPEXPIRE zset:" + size + " 100 MEMBERS 1 a");
        }
        leaveDatabase();
        Thread.sleep(2000);
        for (String request : List.of("GET string", "HGET hash:small a", "ZRANGE zset:small 0 -1")) {
            ok(replica, request);
        }
        assertThat(replica.count("expired_keys") + replica.count("expired_subkeys")).isZero();
    }

    private static String each(List<String> elements, String arguments) {
        return elements.stream().map(element -> arguments.replace("%s", element)).collect(Collectors.joining());
    }

    private void fill() {
        for (int i = 0; i < 60; i++) {
            ok(primary, "SET key:" + i + " " + VALUE);
        }
        leaveDatabase();
    }

    /** Lets the stream end in another database, so that the next removal has to select its own. */
    private void leaveDatabase() {
        ok(primary, "SELECT 1");
        ok(primary, "SET other 1");
        ok(primary, "SELECT 0");
    }

    private void requireEvictions() {
        await().until(() -> primary.count("evicted_keys") > 10);
        ok(primary, "CONFIG SET maxmemory 0 memory-group \"\"");
        requireSameCopies();
    }

    private void requireSameCopies() {
        ok(primary, "SET last 1");
        replica.awaitSame(primary);
        String expected = digest(primary);
        assertThat(digest(replica)).as("the replica").isEqualTo(expected);

        primary.close();
        primary = startWithFile();
        assertThat(digest(primary)).as("the append-only file").isEqualTo(expected);
    }

    private static String digest(Peer node) {
        return node.text("DBSIZE") + " keys, " + node.text("DEBUG", "DIGEST");
    }

    private static void ok(Peer node, String request) {
        Frame reply = node.connection().ask(CommandLine.split(request));
        assertThat(reply.isError()).as(reply.toString()).isFalse();
    }
}
