package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;

/** MIGRATE between two servers. Each of them can be redis-server or Granary. */
@ParameterizedClass(name = "{0} to {1}")
@EitherServer({"GRANARY, GRANARY", "GRANARY, REDIS", "REDIS, GRANARY", "REDIS, REDIS"})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MigrateTest {

    private static final String TIMEOUT = "20000";

    @Parameter(0)
    private LiveServer.Kind from;
    @Parameter(1)
    private LiveServer.Kind to;

    private LiveServer source;
    private LiveServer target;
    private LiveServer guarded;
    private Connection here;
    private Connection there;

    @BeforeParameterizedClassInvocation
    void start() {
        source = from.start("--save", "");
        target = to.start("--save", "");
        guarded = to.start("--save", "");
        try (Connection operator = Connection.raw(guarded)) {
            operator.cli("CONFIG", "SET", "requirepass", "secret");
            operator.cli("ACL", "SETUSER", "mover", "on", ">moving", "~k*", "+restore", "+restore-asking", "+select");
        }
    }

    @AfterParameterizedClassInvocation
    void stop() {
        Stream.of(source, target, guarded).filter(each -> each != null).forEach(LiveServer::close);
    }

    @BeforeEach
    void connect() {
        here = Connection.raw(source);
        there = Connection.raw(target);
        here.cli("FLUSHALL");
        there.cli("FLUSHALL");
    }

    @AfterEach
    void disconnect() {
        here.close();
        there.close();
    }

    private String migrate(LiveServer server, String key, String... options) {
        List<String> request = new ArrayList<>(
                List.of("MIGRATE", "127.0.0.1", Integer.toString(server.port()), key, "0", TIMEOUT));
        request.addAll(List.of(options));
        return here.cli(request.toArray(String[]::new));
    }

    @Test
    void aKeyGoesWithItsExpiry() {
        here.cli("SET", "k", "value", "PX", "100000");
        here.cli("SET", "stays", "x");
        assertThat(migrate(target, "k")).isEqualTo("OK");
        assertThat(here.cli("EXISTS", "k")).isEqualTo("(integer) 0");
        assertThat(here.cli("EXISTS", "stays")).isEqualTo("(integer) 1");
        assertThat(there.cli("GET", "k")).isEqualTo("\"value\"");
        assertThat(Long.parseLong(there.cli("PTTL", "k").substring("(integer) ".length()))).isBetween(50_000L, 100_000L);
    }

    @Test
    void manyKeysGoAtOnceAndMissingOnesAreNoHindrance() {
        List<String> request = new ArrayList<>(
                List.of("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "", "0", TIMEOUT, "KEYS", "missing"));
        for (int i = 0; i < 1000; i++) {
            here.cli("SET", "k" + i, "v" + i);
            request.add("k" + i);
        }
        assertThat(here.cli(request.toArray(String[]::new))).isEqualTo("OK");
        assertThat(here.cli("DBSIZE")).isEqualTo("(integer) 0");
        assertThat(there.cli("DBSIZE")).isEqualTo("(integer) 1000");
        assertThat(there.cli("GET", "k999")).isEqualTo("\"v999\"");
        assertThat(here.cli(request.toArray(String[]::new))).isEqualTo("NOKEY");
    }

    @Test
    void theKeysAfterALongValueGoToo() {
        // random text stays long in a compressed payload
        here.cli("SET", "long", new Random(1).ints(1_500_000, '0', 'z')
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append).toString());
        here.cli("SET", "short", "v");
        assertThat(here.cli("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "", "0", TIMEOUT, "KEYS", "long", "short"))
                .isEqualTo("OK");
        assertThat(here.cli("DBSIZE")).isEqualTo("(integer) 0");
        assertThat(there.cli("DBSIZE")).isEqualTo("(integer) 2");
    }

    @Test
    void aLongValueArrivesWhole() {
        here.cli("SETRANGE", "k", "9000000", "end");
        assertThat(migrate(target, "k")).isEqualTo("OK");
        assertThat(there.cli("STRLEN", "k")).isEqualTo("(integer) 9000003");
        assertThat(there.cli("GETRANGE", "k", "8999999", "-1")).isEqualTo("\"\\x00end\"");
    }

    @Test
    void aCopyStaysAndReplacesWhereItMay() {
        here.cli("SET", "k", "new");
        there.cli("SET", "k", "old");
        assertThat(migrate(target, "k", "COPY")).isEqualTo(
                "(error) ERR Target instance replied with error: BUSYKEY Target key name already exists.");
        assertThat(there.cli("GET", "k")).isEqualTo("\"old\"");
        assertThat(migrate(target, "k", "COPY", "REPLACE")).isEqualTo("OK");
        assertThat(there.cli("GET", "k") + here.cli("GET", "k")).isEqualTo("\"new\"\"new\"");
        assertThat(migrate(target, "k", "replace")).isEqualTo("OK");
        assertThat(here.cli("EXISTS", "k")).isEqualTo("(integer) 0");
    }

    @Test
    void whatWasRefusedStaysAndTheRestGoes() {
        there.cli("SET", "b", "busy");
        here.cli("MSET", "a", "1", "b", "2", "c", "3");
        assertThat(migrate(target, "", "KEYS", "a", "b", "c")).isEqualTo(
                "(error) ERR Target instance replied with error: BUSYKEY Target key name already exists.");
        assertThat(here.cli("MGET", "a", "b", "c")).isEqualTo("1) (nil)\n2) \"2\"\n3) (nil)");
        assertThat(there.cli("MGET", "a", "b", "c")).isEqualTo("1) \"1\"\n2) \"busy\"\n3) \"3\"");
    }

    @Test
    void databasesAreSelectedAsNeeded() {
        here.cli("SET", "k", "v");
        assertThat(here.cli("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "k", "3", TIMEOUT)).isEqualTo("OK");
        here.cli("SET", "l", "v");
        assertThat(migrate(target, "l")).isEqualTo("OK");
        assertThat(there.cli("GET", "k") + there.cli("GET", "l")).isEqualTo("(nil)\"v\"");
        there.cli("SELECT", "3");
        assertThat(there.cli("GET", "k")).isEqualTo("\"v\"");
        here.cli("SET", "k", "v");
        assertThat(here.cli("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "k", "99", TIMEOUT))
                .isEqualTo("(error) ERR Target instance replied with error: ERR DB index is out of range");
        assertThat(here.cli("EXISTS", "k")).isEqualTo("(integer) 1");
        // if redis-server is the source, it has migrated the key to the wrong database in spite of the error
        assertThat(migrate(target, "k", "REPLACE")).isEqualTo("OK");
    }

    @Test
    void passwordsAreSentAndErrorsPassedOn() {
        here.cli("SET", "k", "v");
        assertThat(migrate(guarded, "k")).isEqualTo(
                "(error) ERR Target instance replied with error: NOAUTH Authentication required.");
        assertThat(migrate(guarded, "k", "AUTH", "wrong")).startsWith(
                "(error) ERR Target instance replied with error: WRONGPASS invalid username-password pair");
        assertThat(here.cli("EXISTS", "k")).isEqualTo("(integer) 1");
        assertThat(migrate(guarded, "k", "COPY", "AUTH", "secret")).isEqualTo("OK");
        assertThat(migrate(guarded, "k", "COPY", "REPLACE", "AUTH2", "mover", "moving")).isEqualTo("OK");
        assertThat(migrate(guarded, "", "REPLACE", "AUTH2", "default", "secret", "KEYS", "k")).isEqualTo("OK");
        assertThat(here.cli("EXISTS", "k")).isEqualTo("(integer) 0");
    }

    @Test
    void aConnectionThatWasKeptAndIsGoneDoesNoHarm() {
        here.cli("MSET", "a", "1", "b", "2");
        assertThat(migrate(target, "a")).isEqualTo("OK");
        there.cli("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
        assertThat(migrate(target, "b")).isEqualTo("OK");
        assertThat(there.cli("MGET", "a", "b")).isEqualTo("1) \"1\"\n2) \"2\"");
    }

    @Test
    void aTargetThatRefusesTheConnectionIsAnError() {
        here.cli("SET", "k", "v");
        assertThat(here.cli("MIGRATE", "127.0.0.1", "1", "k", "0", TIMEOUT))
                .startsWith("(error) IOERR error or timeout ");
        assertThat(here.cli("GET", "k")).isEqualTo("\"v\"");
    }

    @Test
    void aTargetThatSaysNothingIsAnErrorSoon() throws IOException {
        here.cli("SET", "k", "v");
        try (ServerSocket mute = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            assertThat(here.cli("MIGRATE", "127.0.0.1", Integer.toString(mute.getLocalPort()), "k", "0", "200"))
                    .isEqualTo("(error) IOERR error or timeout reading to target instance");
        }
        assertThat(here.cli("GET", "k")).isEqualTo("\"v\"");
    }

    @Test
    void whatMakesNoSenseIsRefusedInRedissWords() {
        here.cli("SET", "k", "v");
        assertThat(migrate(target, "k", "KEYS", "k")).isEqualTo(
                "(error) ERR When using MIGRATE KEYS option, the key argument must be set to the empty string");
        assertThat(migrate(target, "k", "NONSENSE")).isEqualTo("(error) ERR syntax error");
        assertThat(migrate(target, "k", "AUTH")).isEqualTo("(error) ERR syntax error");
        assertThat(migrate(target, "k", "AUTH2", "user")).isEqualTo("(error) ERR syntax error");
        assertThat(here.cli("MIGRATE", "127.0.0.1", "1", "k", "0", "x"))
                .isEqualTo("(error) ERR value is not an integer or out of range");
        assertThat(here.cli("MIGRATE", "127.0.0.1", "1", "k", "x", "1"))
                .isEqualTo("(error) ERR value is not an integer or out of range");
        assertThat(here.cli("MIGRATE", "127.0.0.1", "1", "k", "0"))
                .isEqualTo("(error) ERR wrong number of arguments for 'migrate' command");
        assertThat(migrate(target, "", "KEYS")).isEqualTo("NOKEY");
        assertThat(migrate(target, "missing")).isEqualTo("NOKEY");
    }

    @Test
    void whoWatchesSeesTheKeyGo() {
        here.cli("SET", "k", "v");
        here.cli("WATCH", "k");
        try (Connection other = Connection.raw(source)) {
            assertThat(other.cli("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "k", "0", TIMEOUT))
                    .isEqualTo("OK");
        }
        here.cli("MULTI");
        here.cli("PING");
        assertThat(here.cli("EXEC")).isEqualTo("(nil)");
    }

    @Test
    void keysOfASlotThatMovesAreMigratedWhereTheyAre() {
        int slot = Slot.of("{b}".getBytes(StandardCharsets.US_ASCII));
        try (LiveServer owner = from.start("--cluster-enabled", "yes");
                LiveServer next = to.start("--cluster-enabled", "yes");
                Connection old = Connection.raw(owner); Connection fresh = Connection.raw(next)) {
            old.cli("CLUSTER", "SET-CONFIG-EPOCH", "1");
            fresh.cli("CLUSTER", "SET-CONFIG-EPOCH", "2");
            old.cli("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
            fresh.cli("CLUSTER", "ADDSLOTSRANGE", "8192", "16383");
            old.cli("CLUSTER", "MEET", "127.0.0.1", Integer.toString(next.port()));
            for (Connection each : List.of(old, fresh)) {
                await().until(() -> each.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
            }
            String oldId = old.cli("CLUSTER", "MYID").replace("\"", "");
            String newId = fresh.cli("CLUSTER", "MYID").replace("\"", "");
            old.cli("MSET", "{b}1", "1", "{b}2", "2");
            fresh.cli("CLUSTER", "SETSLOT", Integer.toString(slot), "IMPORTING", oldId);
            old.cli("CLUSTER", "SETSLOT", Integer.toString(slot), "MIGRATING", newId);
            assertThat(old.cli("MIGRATE", "127.0.0.1", Integer.toString(next.port()), "", "0", TIMEOUT, "KEYS", "{b}1",
                    "{b}gone")).isEqualTo("OK");
            assertThat(old.cli("GET", "{b}1")).isEqualTo("(error) ASK " + slot + " 127.0.0.1:" + next.port());
            assertThat(old.cli("MIGRATE", "127.0.0.1", Integer.toString(next.port()), "{b}1", "0", TIMEOUT))
                    .isEqualTo("NOKEY");
            assertThat(old.cli("CLUSTER", "GETKEYSINSLOT", Integer.toString(slot), "10")).isEqualTo("1) \"{b}2\"");
            assertThat(fresh.cli("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(slot))).isEqualTo("(integer) 1");
            assertThat(fresh.cli("ASKING") + fresh.cli("GET", "{b}1")).isEqualTo("OK\"1\"");
            assertThat(fresh.cli("MIGRATE", "127.0.0.1", Integer.toString(owner.port()), "{b}1", "0", TIMEOUT))
                    .startsWith("(error) ERR Target instance replied with error: ");
            assertThat(old.cli("MIGRATE", "127.0.0.1", Integer.toString(next.port()), "", "0", TIMEOUT, "KEYS", "{b}2", "{a}"))
                    .isEqualTo("(error) CROSSSLOT Keys in request don't hash to the same slot");
        }
    }
}
