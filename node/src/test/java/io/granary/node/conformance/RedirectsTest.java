package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;

/** Redirects between two nodes. The first node owns the slots 0 to 8191, and the second node owns the rest. */
@ParameterizedClass(name = "{0}")
@EitherServer
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RedirectsTest {

    private static final String CROSS_SLOT = "(error) CROSSSLOT Keys in request don't hash to the same slot";
    private static final String TRY_AGAIN = "(error) TRYAGAIN Multiple keys request during rehashing of slot";

    /** The slots of two keys. The first node owns {@code HERE}, and the second node owns {@code THERE}. */
    private static final int HERE = Slot.of("{b}".getBytes(StandardCharsets.US_ASCII));
    private static final int THERE = Slot.of("{a}".getBytes(StandardCharsets.US_ASCII));

    @Parameter
    private LiveServer.Kind kind;

    private LiveServer first;
    private LiveServer second;
    private String firstId;
    private String secondId;
    private Connection one;
    private Connection two;

    @BeforeParameterizedClassInvocation
    void start() {
        first = kind.start("--cluster-enabled", "yes", "--cluster-require-full-coverage", "no");
        second = kind.start("--cluster-enabled", "yes", "--cluster-require-full-coverage", "no");
        try (Connection one = first.connect(); Connection two = second.connect()) {
            one.ask("CLUSTER", "SET-CONFIG-EPOCH", "1");
            two.ask("CLUSTER", "SET-CONFIG-EPOCH", "2");
            one.ask("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
            two.ask("CLUSTER", "ADDSLOTSRANGE", "8192", "16383");
            one.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(second.port()));
            firstId = one.ask("CLUSTER", "MYID").text();
            secondId = two.ask("CLUSTER", "MYID").text();
            for (Connection each : List.of(one, two)) {
                await().until(() -> {
                    String info = each.ask("CLUSTER", "INFO").text();
                    return info.contains("cluster_state:ok") && info.contains("cluster_slots_assigned:16384");
                });
            }
        }
    }

    @AfterParameterizedClassInvocation
    void stop() {
        if (second != null) {
            second.close();
        }
        if (first != null) {
            first.close();
        }
    }

    @BeforeEach
    void connect() {
        one = Connection.raw(first);
        two = Connection.raw(second);
        one.cli("FLUSHALL");
        two.cli("FLUSHALL");
    }

    @AfterEach
    void settle() {
        for (int slot : new int[] {HERE, THERE}) {
            one.cli("CLUSTER", "SETSLOT", Integer.toString(slot), "STABLE");
            two.cli("CLUSTER", "SETSLOT", Integer.toString(slot), "STABLE");
        }
        one.close();
        two.close();
    }

    private String moved(int slot) {
        return "(error) MOVED " + slot + " 127.0.0.1:" + (slot < 8192 ? first : second).port();
    }

    private String ask(int slot) {
        return "(error) ASK " + slot + " 127.0.0.1:" + second.port();
    }

    @Test
    void theSlotsOfTheTestAreWhereItThinks() {
        assertThat(HERE).isLessThan(8192);
        assertThat(THERE).isGreaterThanOrEqualTo(8192);
    }

    @Test
    void keysOfOthersAreRedirected() {
        assertThat(one.cli("SET", "{b}k", "v")).isEqualTo("OK");
        assertThat(two.cli("GET", "{b}k")).isEqualTo(moved(HERE));
        assertThat(two.cli("SET", "{b}k", "w")).isEqualTo(moved(HERE));
        assertThat(one.cli("MGET", "{a}k", "{a}l")).isEqualTo(moved(THERE));
        assertThat(one.cli("DEL", "{a}k", "{b}k")).isEqualTo(CROSS_SLOT);
        assertThat(two.cli("OBJECT", "ENCODING", "{b}k")).isEqualTo(moved(HERE));
        assertThat(two.cli("WATCH", "{b}k")).isEqualTo(moved(HERE));
        assertThat(two.cli("PING")).isEqualTo("PONG");
        assertThat(two.cli("READONLY")).isEqualTo("OK");
        assertThat(two.cli("GET", "{b}k")).isEqualTo(moved(HERE));
    }

    @Test
    void argumentsAreCheckedBeforeOwners() {
        assertThat(one.cli("GET", "{a}k", "x")).isEqualTo("(error) ERR wrong number of arguments for 'get' command");
        assertThat(one.cli("SET", "{a}k", "v", "NOSUCH")).isEqualTo(moved(THERE));
        assertThat(one.cli("COMMAND", "GETKEYS", "GET", "{a}k")).isEqualTo("1) \"{a}k\"");
    }

    @Test
    void transactionsAreOfOneSlot() {
        one.cli("MULTI");
        assertThat(one.cli("SET", "{b}k", "1")).isEqualTo("QUEUED");
        assertThat(one.cli("SET", "{a}k", "1")).isEqualTo(moved(THERE));
        assertThat(one.cli("EXEC")).isEqualTo("(error) EXECABORT Transaction discarded because of previous errors.");
        one.cli("MULTI");
        one.cli("SET", "{b}k", "1");
        one.cli("GET", "{b}l");
        assertThat(one.cli("EXEC")).isEqualTo("1) OK\n2) (nil)");
        one.cli("MULTI");
        assertThat(one.cli("SET", "{b}k", "2") + one.cli("SET", "c", "2")).isEqualTo("QUEUEDQUEUED");
        assertThat(one.cli("EXEC")).isEqualTo(CROSS_SLOT);
        assertThat(one.cli("GET", "{b}k")).isEqualTo("\"1\"");
        assertThat(one.cli("EXEC")).isEqualTo("(error) ERR EXEC without MULTI");
        one.cli("MULTI");
        assertThat(one.cli("MGET", "{b}k", "c")).isEqualTo(CROSS_SLOT);
        assertThat(one.cli("EXEC")).isEqualTo("(error) EXECABORT Transaction discarded because of previous errors.");
    }

    @Test
    void aSlotThatLeavesIsAskedForElsewhereKeyByKey() {
        one.cli("SET", "{b}stays", "v");
        String slot = Integer.toString(HERE);
        assertThat(two.cli("CLUSTER", "SETSLOT", slot, "IMPORTING", firstId)).isEqualTo("OK");
        assertThat(one.cli("CLUSTER", "SETSLOT", slot, "MIGRATING", secondId)).isEqualTo("OK");
        assertThat(one.cli("GET", "{b}stays")).isEqualTo("\"v\"");
        assertThat(one.cli("GET", "{b}gone")).isEqualTo(ask(HERE));
        assertThat(one.cli("SET", "{b}gone", "v")).isEqualTo(ask(HERE));
        assertThat(one.cli("MGET", "{b}gone", "{b}gone2")).isEqualTo(ask(HERE));
        assertThat(one.cli("MGET", "{b}stays", "{b}gone")).isEqualTo(TRY_AGAIN);
        assertThat(one.cli("MULTI") + one.cli("GET", "{b}stays")).isEqualTo("OKQUEUED");
        assertThat(one.cli("SET", "{b}gone", "v")).isEqualTo(ask(HERE));
        assertThat(one.cli("EXEC")).isEqualTo("(error) EXECABORT Transaction discarded because of previous errors.");
        assertThat(two.cli("GET", "{b}gone")).isEqualTo(moved(HERE));
        assertThat(two.cli("ASKING")).isEqualTo("OK");
        assertThat(two.cli("SET", "{b}gone", "w")).isEqualTo("OK");
        assertThat(two.cli("GET", "{b}gone")).isEqualTo(moved(HERE));
        assertThat(two.cli("ASKING") + two.cli("GET", "{b}gone")).isEqualTo("OK\"w\"");
        assertThat(two.cli("ASKING") + two.cli("MGET", "{b}gone", "{b}stays")).isEqualTo("OK" + TRY_AGAIN);
        assertThat(two.cli("ASKING") + two.cli("PING") + two.cli("GET", "{b}gone")).isEqualTo("OKPONG" + moved(HERE));
        assertThat(two.cli("ASKING") + two.cli("DEL", "{b}gone")).isEqualTo("OK(integer) 1");
    }

    @Test
    void scriptsRunWhileASlotMovesAndUseItsKeysThatAreHere() {
        String other = "(error) ERR Script attempted to access a non local key in a cluster node";
        String get = "return redis.call('GET', ARGV[1])";
        one.cli("SET", "{b}stays", "v");
        String slot = Integer.toString(HERE);
        two.cli("CLUSTER", "SETSLOT", slot, "IMPORTING", firstId);
        one.cli("CLUSTER", "SETSLOT", slot, "MIGRATING", secondId);
        assertThat(one.cli("EVAL", get, "1", "{b}stays", "{b}stays")).isEqualTo("\"v\"");
        assertThat(one.cli("EVAL", get, "1", "{b}stays", "{b}gone")).startsWith(other);
        assertThat(one.cli("EVAL", get, "1", "{b}gone", "{b}gone")).isEqualTo(ask(HERE));
        assertThat(one.cli("EVAL", "return redis.call('MGET', KEYS[1], '{b}gone')", "1", "{b}stays")).startsWith(other);
        assertThat(one.cli("EVAL", "redis.call('SET', KEYS[1], 'x') return redis.call('GET', KEYS[1])", "1", "f")).isEqualTo("\"x\"");
        assertThat(two.cli("EVAL", get, "1", "{a}k", "{a}k")).isEqualTo("(nil)");
        assertThat(two.cli("ASKING") + two.cli("EVAL", get, "1", "{b}gone", "{b}gone")).isEqualTo("OK(nil)");
        assertThat(two.cli("ASKING") + two.cli("EVAL", get, "0", "f")).startsWith("OK" + other);
    }

    @Test
    void anExpiredKeyOfASlotThatLeavesIsAskedForElsewhere() {
        one.cli("SET", "{b}old", "v", "PX", "1");
        one.cli("DEBUG", "SLEEP", "0.005");
        one.cli("CLUSTER", "SETSLOT", Integer.toString(HERE), "MIGRATING", secondId);
        assertThat(one.cli("GET", "{b}old")).isEqualTo(ask(HERE));
    }

    @Test
    void aKeyOfASlotThatLeavesMayHaveALongName() {
        one.cli("CLUSTER", "SETSLOT", Integer.toString(HERE), "MIGRATING", secondId);
        assertThat(one.cli("GET", "{b}" + "x".repeat(17 << 20))).isEqualTo(ask(HERE));
    }

    @Test
    void whoAsksMayDoSoForAWholeTransaction() {
        String slot = Integer.toString(HERE);
        two.cli("CLUSTER", "SETSLOT", slot, "IMPORTING", firstId);
        one.cli("CLUSTER", "SETSLOT", slot, "MIGRATING", secondId);
        assertThat(two.cli("ASKING") + two.cli("MULTI")).isEqualTo("OKOK");
        assertThat(two.cli("SET", "{b}tx", "1") + two.cli("INCR", "{b}tx")).isEqualTo("QUEUEDQUEUED");
        assertThat(two.cli("EXEC")).isEqualTo("1) OK\n2) (integer) 2");
        assertThat(two.cli("GET", "{b}tx")).isEqualTo(moved(HERE));
        assertThat(two.cli("MULTI") + two.cli("SET", "{b}tx", "1")).isEqualTo("OK" + moved(HERE));
        assertThat(two.cli("DISCARD")).isEqualTo("OK");
        assertThat(two.cli("ASKING") + two.cli("DEL", "{b}tx")).isEqualTo("OK(integer) 1");
    }

    @Test
    void aSlotWithoutAnOwnerIsNotServed() {
        String slot = Integer.toString(HERE);
        one.cli("CLUSTER", "DELSLOTS", slot);
        try {
            assertThat(one.cli("GET", "{b}k")).isEqualTo("(error) CLUSTERDOWN Hash slot not served");
            assertThat(one.cli("MGET", "{b}k", "{a}k")).isEqualTo("(error) CLUSTERDOWN Hash slot not served");
            assertThat(one.cli("MGET", "{a}k", "{b}k")).isEqualTo(CROSS_SLOT);
            assertThat(one.cli("GET", "{a}k")).isEqualTo(moved(THERE));
            assertThat(one.cli("PING")).isEqualTo("PONG");
        } finally {
            one.cli("CLUSTER", "ADDSLOTS", slot);
        }
    }

    @Test
    void aClusterHasOneDatabase() {
        assertThat(one.cli("SELECT", "0")).isEqualTo("OK");
        assertThat(one.cli("SELECT", "1")).isEqualTo("(error) ERR SELECT is not allowed in cluster mode");
        assertThat(one.cli("SELECT", "x")).isEqualTo("(error) ERR value is not an integer or out of range");
        assertThat(one.cli("SWAPDB", "0", "1")).isEqualTo("(error) ERR SWAPDB is not allowed in cluster mode");
        assertThat(one.cli("MOVE", "{b}k", "1")).isEqualTo("(error) ERR MOVE is not allowed in cluster mode");
    }
}
