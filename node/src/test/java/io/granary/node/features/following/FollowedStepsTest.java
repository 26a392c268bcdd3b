package io.granary.node.features.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/** What an owner of slots answers to a runner, and to clients meanwhile. Each test follows a server anew. */
@TestInstance(Lifecycle.PER_CLASS)
final class FollowedStepsTest {

    /** Its slot is 0. */
    private static final String KEY = "{06S}:key";

    private final int standalonePort = NodePorts.next();
    private EmbeddedCluster cluster;
    private Connection client;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.start(
                1, "--cluster-databases", "4", "--standalone-port", Integer.toString(standalonePort));
        client = Connection.raw(cluster.node(0).port());
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    /**
     * Lets the cluster follow a server that is not there. The test is the runner. Returns the number of a copy that no runner of the
     * cluster begins.
     */
    static long follow(EmbeddedCluster cluster) {
        try (Connection operator = Connection.raw(cluster.node(0).port())) {
            assertThat(operator.cli("CLUSTER", "FOLLOW", "START", "127.0.0.1", "1")).isEqualTo("OK");
        }
        return FollowPlan.copyNumberAt(System.currentTimeMillis() + 1_000_000);
    }

    /** A connection that carries the steps of one copy. */
    private record Runner(Connection wire, long copyNumber) implements AutoCloseable {
        @Override
        public void close() {
            wire.close();
        }
    }

    private Runner begin(long copyNumber) {
        Connection runner = Connection.raw(cluster.node(0).port());
        assertThat(runner.cli("CLUSTER", "FOLLOWED", "BEGIN", "link", Long.toString(copyNumber))).isEqualTo("OK");
        assertThat(runner.send("CLUSTER FOLLOWED CLEAR 0 " + copyNumber + "\r\n").reply()).isEqualTo("(integer) 1");
        return new Runner(runner, copyNumber);
    }

    private static String step(Runner runner, long previous, long position, String unit) {
        return runner.wire().send("CLUSTER FOLLOWED STEP 0 " + runner.copyNumber() + " " + previous + " " + position + "\r\n" + unit
                + "\r\n").reply();
    }

    /** Ends the plan, and removes what the test has left. */
    private void end() {
        assertThat(client.cli("CLUSTER", "FOLLOW", "END")).isEqualTo("OK");
        assertThat(client.cli("FLUSHALL")).isEqualTo("OK");
    }

    @Test
    void eachStepIsDoneOnceAndInOrder() {
        try (Runner runner = begin(follow(cluster))) {
            assertThat(step(runner, 0, 5, "INCR " + KEY)).isEqualTo("(integer) 2");
            assertThat(step(runner, 0, 5, "INCR " + KEY)).isEqualTo("(integer) 3");
            assertThat(step(runner, 5, 9, "MULTI\r\nINCR " + KEY + "\r\nINCR " + KEY + "\r\nEXEC")).isEqualTo("(integer) 4");
            assertThat(client.cli("GET", KEY)).isEqualTo("\"3\"");
            assertThat(step(runner, 12, 15, "INCR " + KEY)).isEqualTo("(error) GAP 0 9");
            assertThat(client.cli("GET", KEY)).isEqualTo("\"3\"");
        }
        end();
    }

    @Test
    void aLaterCopyReplacesAnEarlierOne() {
        long copyNumber = follow(cluster);
        try (Runner earlier = begin(copyNumber)) {
            assertThat(step(earlier, 0, 5, "SET " + KEY + " old")).isEqualTo("(integer) 2");
            try (Runner later = begin(copyNumber + 1)) {
                assertThat(client.cli("EXISTS", KEY)).isEqualTo("(integer) 0");
                assertThat(step(earlier, 5, 6, "SET " + KEY + " older")).isEqualTo("(error) TERM 0 " + (copyNumber + 1));
                assertThat(step(later, 0, 1, "SET " + KEY + " new")).isEqualTo("(integer) 2");
            }
            assertThat(client.cli("GET", KEY)).isEqualTo("\"new\"");
        }
        end();
    }

    @Test
    void anOwnerAnswersWhileItGetsTheNamesOfASlot() {
        try (Runner runner = begin(follow(cluster))) {
            assertThat(runner.wire().cli("CLUSTER", "FOLLOWED", "KEEP", "0", "2", "47", "11")).isEqualTo("(integer) 1");
            assertThat(runner.wire().cli("CLUSTER", "FOLLOWED", "NAMES", "12345678")).isEqualTo("(integer) 1");
        }
        end();
    }

    @Test
    void aStepBeforeItsTurnOnlyReplacesValuesThatBecomeSmaller() {
        String large = "x".repeat(1000);
        try (Runner runner = begin(follow(cluster))) {
            step(runner, 0, 1, "MSET " + KEY + " " + large + " " + KEY + ":short 1");
            assertThat(client.cli("CONFIG", "SET", "rdbcompression", "no")).isEqualTo("OK");
            byte[] ofLarge = ((Frame.Bulk) client.ask("DUMP", KEY)).bytes();
            byte[] ofShort = ((Frame.Bulk) client.ask("DUMP", KEY + ":short")).bytes();

            shrink(runner, 1, KEY, ofShort);
            assertThat(client.cli("STRLEN", KEY)).as("after a step that the slot has").isEqualTo("(integer) 1000");
            shrink(runner, 2, KEY, ofShort);
            shrink(runner, 2, KEY + ":short", ofLarge);
            shrink(runner, 2, KEY + ":new", ofShort);

            assertThat(client.cli("MGET", KEY, KEY + ":short", KEY + ":new")).isEqualTo("1) \"1\"\n2) \"1\"\n3) (nil)");
            assertThat(step(runner, 2, 3, "DEL " + KEY)).isEqualTo("(error) GAP 0 1");
        }
        end();
    }

    private static void shrink(Runner runner, long position, String key, byte[] payload) {
        runner.wire().send("CLUSTER FOLLOWED SHRINK 0 " + runner.copyNumber() + " " + position + "\r\n");
        assertThat(runner.wire().ask(List.of(ascii("RESTORE"), ascii(key), ascii("0"), payload, ascii("REPLACE"))).isError()).isFalse();
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void clientsReadAndMayNotWriteUntilThePlanHasEnded() {
        try (Runner runner = begin(follow(cluster)); Connection blocked = Connection.raw(cluster.node(0).port())) {
            String error = "(error) READONLY This cluster follows 127.0.0.1:1. Write there until 'granary take-over' has ended";
            assertThat(client.cli("SET", KEY, "1")).isEqualTo(error);
            assertThat(client.cli("EVAL", "return redis.call('SET', KEYS[1], '1')", "1", KEY)).contains("READONLY This cluster follows");
            assertThat(client.cli("FLUSHALL")).isEqualTo(error);
            assertThat(client.cli("MULTI")).isEqualTo("OK");
            assertThat(client.cli("SET", KEY, "1")).isEqualTo(error);
            assertThat(client.cli("EXEC")).startsWith("(error) EXECABORT");
            assertThat(client.cli("FUNCTION", "LOAD", "#!lua name=followed\nredis.register_function('f', function() return 1 end)"))
                    .isEqualTo("\"followed\"");
            blocked.request("XREAD", "BLOCK", "0", "STREAMS", KEY, "0");
            assertThat(blocked.isSilent(50)).isTrue();
            assertThat(step(runner, 0, 1, "XADD " + KEY + " 1-1 field value")).isEqualTo("(integer) 2");
            assertThat(blocked.reply()).contains("1-1");
        }
        end();
        assertThat(client.cli("SET", KEY, "1")).isEqualTo("OK");
        assertThat(client.cli("DEL", KEY)).isEqualTo("(integer) 1");
    }

    @Test
    void keysExpireOnlyWhenTheSourceSaysSo() {
        try (Runner runner = begin(follow(cluster))) {
            assertThat(step(runner, 0, 1, "SET " + KEY + " 1 PXAT 1")).isEqualTo("(integer) 2");
            assertThat(client.cli("GET", KEY)).isEqualTo("(nil)");
            assertThat(step(runner, 1, 2, "INCR " + KEY)).isEqualTo("(integer) 3");
            assertThat(step(runner, 2, 3, "PERSIST " + KEY)).isEqualTo("(integer) 4");
            assertThat(client.cli("GET", KEY)).isEqualTo("\"2\"");
        }
        end();
    }

    @Test
    void eachDatabaseIsOneOfTheSource() {
        try (Runner runner = begin(follow(cluster))) {
            assertThat(step(runner, 0, 1, "SET " + KEY + " zero")).isEqualTo("(integer) 2");
            runner.wire().send("SELECT 3\r\n");
            assertThat(step(runner, 1, 2, "SET " + KEY + " three")).isEqualTo("(integer) 3");
            assertThat(step(runner, 2, 3, "APPEND " + KEY + " !")).isEqualTo("(integer) 4");
            assertThat(step(runner, 3, 4, "MULTI\r\nSELECT 0\r\nAPPEND " + KEY + " ?\r\nEXEC")).isEqualTo("(integer) 5");
            assertThat(step(runner, 4, 5, "APPEND " + KEY + " .")).isEqualTo("(integer) 6");
            assertThat(client.cli("GET", KEY)).isEqualTo("\"zero?.\"");
            runner.wire().send("SELECT 3\r\n");
            assertThat(step(runner, 5, 6, "FLUSHDB")).isEqualTo("(integer) 7");
            assertThat(client.cli("GET", KEY)).isEqualTo("\"zero?.\"");
            runner.wire().send("SELECT 4\r\n");
            assertThat(runner.wire().reply()).isEqualTo("(error) ERR DB index is out of range (the target has 4 databases)");
        }
        end();
    }

    @Test
    void programsDoNotFindTheMarkers() {
        try (Runner runner = begin(follow(cluster))) {
            assertThat(step(runner, 0, 1, "SET " + KEY + " 1")).isEqualTo("(integer) 2");
            assertThat(client.cli("KEYS", "*")).isEqualTo("1) \"" + KEY + "\"");
            await().until(() -> client.cli("DBSIZE").equals("(integer) 1"));
            assertThat(client.cli("CLUSTER", "COUNTKEYSINSLOT", "0")).isEqualTo("(integer) 1");
        }
        end();
        assertThat(client.cli("DBSIZE")).isEqualTo("(integer) 0");
    }

    @Test
    void aCopyThatIsGivenUpCanBeDeleted() {
        try (Runner runner = begin(follow(cluster))) {
            assertThat(step(runner, 0, 1, "MSET " + KEY + " 1 " + KEY + ":2 2")).isEqualTo("(integer) 2");
            assertThat(client.cli("CLUSTER", "FOLLOW", "STOP", "DISCARD")).isEqualTo("OK");
            assertThat(client.cli("KEYS", "*")).isEqualTo("(empty array)");
            assertThat(step(runner, 1, 2, "SET " + KEY + " 1")).startsWith("(error) ENDED ");
        }
        assertThat(client.cli("SET", KEY, "1")).isEqualTo("OK");
        assertThat(client.cli("DEL", KEY)).isEqualTo("(integer) 1");
    }

    /** The keys of the others go on to expire, because clients use them. */
    @Test
    void onlyTheCopyKeepsExpiredKeys() {
        assertThat(client.cli("SET", KEY, "1", "PX", "300")).isEqualTo("OK");
        assertThat(client.cli("CLUSTER", "FOLLOW", "START", "127.0.0.1", "1", "STANDALONE", "2")).isEqualTo("OK");
        assertThat(client.cli("SET", KEY + ":2", "1", "PX", "1")).isEqualTo("OK");
        await().until(() -> client.cli("CLUSTER", "COUNTKEYSINSLOT", "0").equals("(integer) 0"));
        end();
    }

    @Test
    void onlyTheStandaloneServerThatFollowsRefusesWrites() {
        assertThat(client.cli("CLUSTER", "FOLLOW", "START", "127.0.0.1", "1", "STANDALONE", "1")).isEqualTo("OK");
        try (Connection server = Connection.raw(standalonePort);
                Runner runner = begin(FollowPlan.copyNumberAt(System.currentTimeMillis() + 1_000_000))) {
            assertThat(client.cli("SET", KEY, "1")).isEqualTo("OK");
            assertThat(server.cli("SET", "key", "1")).startsWith("(error) READONLY This server follows 127.0.0.1:1.");
            assertThat(step(runner, 0, 1, "MSET a 1 b 2")).isEqualTo("(integer) 2");
            assertThat(step(runner, 1, 2, "SWAPDB 0 15")).isEqualTo("(integer) 3");
            assertThat(step(runner, 2, 3, "FLUSHDB")).isEqualTo("(integer) 4");
            assertThat(server.cli("SELECT", "15")).isEqualTo("OK");
            assertThat(server.cli("MGET", "a", "b")).isEqualTo("1) \"1\"\n2) \"2\"");
            assertThat(step(runner, 3, 4, "FLUSHALL")).isEqualTo("(integer) 5");
            assertThat(server.cli("DBSIZE")).isEqualTo("(integer) 0");
        }
        end();
        assertThat(client.cli("GET", KEY)).isEqualTo("(nil)");
    }

    @Test
    void aTargetWithKeysIsRefused() {
        assertThat(client.cli("SET", KEY, "1")).isEqualTo("OK");
        assertThat(client.cli("CLUSTER", "FOLLOW", "START", "127.0.0.1", "1")).startsWith("(error) ERR The target has keys already");
        assertThat(client.cli("DEL", KEY)).isEqualTo("(integer) 1");
    }

    @Test
    void whatDoesNotBelongIntoAStepIsRefused() {
        long copyNumber = follow(cluster);
        for (String unit : new String[] {"SET other 1", "GET " + KEY, "EVAL return 0", "MSET " + KEY + " 1 other 2", "PUBLISH a b"}) {
            try (Runner runner = begin(copyNumber)) {
                assertThat(step(runner, 0, 1, unit)).as(unit).startsWith("(error) ERR ");
            }
        }
        end();
    }
}
