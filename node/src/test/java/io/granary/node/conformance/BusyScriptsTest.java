package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** During an endless script, other clients get a BUSY error, and can kill the script. */
@ParameterizedClass(name = "{0}")
@EitherServer
class BusyScriptsTest extends OnEitherServer {

    private static final String ENDLESS = "local x = 1\nwhile true do x = x + 1 end";
    private static final String BUSY = "(error) BUSY Redis is busy running a script. You can only call %s KILL or SHUTDOWN NOSAVE.";
    private static final String KILLED = "(error) ERR Script killed by user with SCRIPT KILL... script: ";
    private static final String LIBRARY =
            "#!lua name=endless\nredis.register_function('endless', function() while true do end end)";

    private Connection caller;
    private Connection other;

    @BeforeEach
    void connect() {
        caller = Connection.raw(server);
        other = Connection.raw(server);
        other.cli("CONFIG", "SET", "busy-reply-threshold", "20");
        other.cli("FUNCTION", "LOAD", "REPLACE", LIBRARY);
    }

    @AfterEach
    void disconnect() {
        if (caller != null) {
            caller.close();
            other.close();
        }
    }

    /** Sends a request, and returns when other clients get a BUSY error. */
    private void begin(String... request) {
        caller.request(request);
        await().until(() -> other.cli("PING").startsWith("(error) BUSY"));
    }

    @Test
    void othersMayDoNextToNothing() {
        begin("EVAL", ENDLESS, "0");
        String busy = BUSY.formatted("SCRIPT");
        assertThat(other.cli("GET", "key")).isEqualTo(busy);
        assertThat(other.cli("FUNCTION", "KILL")).isEqualTo(busy);
        assertThat(other.cli("FUNCTION", "STATS")).isEqualTo(busy);
        assertThat(other.cli("SHUTDOWN")).isEqualTo(busy);
        assertThat(other.cli("MULTI")).isEqualTo("OK");
        assertThat(other.cli("DISCARD")).isEqualTo("OK");
        try (Connection late = Connection.raw(server)) {
            assertThat(late.cli("GET", "key")).isEqualTo(busy);
        }
        assertThat(other.cli("SCRIPT", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).startsWith(KILLED).endsWith(", on @user_script:2.");
        assertThat(other.cli("GET", "missing")).isEqualTo("(nil)");
        assertThat(other.cli("SCRIPT", "KILL")).isEqualTo("(error) NOTBUSY No scripts in execution right now.");
    }

    @Test
    void aFunctionIsEndedAsOne() {
        begin("FCALL", "endless", "0");
        assertThat(other.cli("SCRIPT", "KILL")).isEqualTo(BUSY.formatted("FUNCTION"));
        assertThat(other.cli("FUNCTION", "STATS")).contains("\"name\"\n   2) \"endless\"", "\"FCALL\"", "\"duration_ms\"");
        assertThat(other.cli("FUNCTION", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).isEqualTo(KILLED + "endless, on @user_function:2.");
    }

    @Test
    void noScriptSurvivesByCatchingErrors() {
        begin("EVAL", "while true do pcall(function() while true do end end) end", "0");
        assertThat(other.cli("SCRIPT", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).startsWith(KILLED);
        begin("EVAL", "coroutine.wrap(function() while true do end end)()", "0");
        assertThat(other.cli("SCRIPT", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).startsWith(KILLED);
    }

    @Test
    @Tag("system")
    void aScriptThatHasWrittenRunsToItsEnd() {
        // it runs for two to three seconds, however fast the machine is: TIME advances in a busy script
        begin("EVAL", """
                redis.call('SET', KEYS[1], 1)
                local till = redis.call('TIME')[1] + 3
                while tonumber(redis.call('TIME')[1]) < till do
                    for i = 1, 10000 do end
                end
                redis.call('INCR', KEYS[1])
                return 'done'
                """, "1", "written");
        assertThat(other.cli("SCRIPT", "KILL")).startsWith("(error) UNKILLABLE Sorry the script already executed write commands");
        assertThat(other.cli("GET", "written")).isEqualTo(BUSY.formatted("SCRIPT"));
        assertThat(caller.reply()).isEqualTo("\"done\"");
        assertThat(other.cli("GET", "written")).isEqualTo("\"2\"");
    }

    @Test
    void aTransactionGoesOnBehindIt() {
        caller.cli("MULTI");
        caller.cli("SET", "first", "1");
        caller.cli("EVAL", ENDLESS, "0");
        caller.cli("SET", "last", "1");
        begin("EXEC");
        assertThat(other.cli("GET", "first")).isEqualTo(BUSY.formatted("SCRIPT"));
        assertThat(other.cli("SCRIPT", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).startsWith("1) OK\n2) " + KILLED).endsWith("\n3) OK");
        assertThat(other.cli("GET", "last")).isEqualTo("\"1\"");
    }

    @Test
    void clientsMayLeaveMeanwhile() {
        try (Connection watching = Connection.raw(server); Connection waiting = Connection.raw(server)) {
            watching.cli("WATCH", "watched");
            waiting.request("BLPOP", "list", "0");
            begin("EVAL", ENDLESS, "0");
        }
        caller.close();
        assertThat(other.cli("GET", "watched")).isEqualTo(BUSY.formatted("SCRIPT"));
        assertThat(other.cli("SCRIPT", "KILL")).isEqualTo("OK");
        await().until(() -> other.cli("PING").equals("PONG"));
        assertThat(other.cli("RPUSH", "list", "kept")).isEqualTo("(integer) 1");
        assertThat(other.cli("LPOP", "list")).isEqualTo("\"kept\"");
        assertThat(other.cli("SET", "watched", "1")).isEqualTo("OK");
    }
}
