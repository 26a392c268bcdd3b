package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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

    private Wire caller;
    private Wire other;

    @BeforeEach
    void connect() {
        caller = Wire.to(server);
        other = Wire.to(server);
        other.ask("CONFIG", "SET", "busy-reply-threshold", "20");
        other.ask("FUNCTION", "LOAD", "REPLACE", LIBRARY);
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
        await().until(() -> other.ask("PING").startsWith("(error) BUSY"));
    }

    @Test
    void othersMayDoNextToNothing() {
        begin("EVAL", ENDLESS, "0");
        String busy = BUSY.formatted("SCRIPT");
        assertThat(other.ask("GET", "key")).isEqualTo(busy);
        assertThat(other.ask("FUNCTION", "KILL")).isEqualTo(busy);
        assertThat(other.ask("FUNCTION", "STATS")).isEqualTo(busy);
        assertThat(other.ask("SHUTDOWN")).isEqualTo(busy);
        assertThat(other.ask("MULTI")).isEqualTo("OK");
        assertThat(other.ask("DISCARD")).isEqualTo("OK");
        try (Wire late = Wire.to(server)) {
            assertThat(late.ask("GET", "key")).isEqualTo(busy);
        }
        assertThat(other.ask("SCRIPT", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).startsWith(KILLED).endsWith(", on @user_script:2.");
        assertThat(other.ask("GET", "missing")).isEqualTo("(nil)");
        assertThat(other.ask("SCRIPT", "KILL")).isEqualTo("(error) NOTBUSY No scripts in execution right now.");
    }

    @Test
    void aFunctionIsEndedAsOne() {
        begin("FCALL", "endless", "0");
        assertThat(other.ask("SCRIPT", "KILL")).isEqualTo(BUSY.formatted("FUNCTION"));
        assertThat(other.ask("FUNCTION", "STATS")).contains("\"name\"\n   2) \"endless\"", "\"FCALL\"", "\"duration_ms\"");
        assertThat(other.ask("FUNCTION", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).isEqualTo(KILLED + "endless, on @user_function:2.");
    }

    @Test
    void noScriptSurvivesByCatchingErrors() {
        begin("EVAL", "while true do pcall(function() while true do end end) end", "0");
        assertThat(other.ask("SCRIPT", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).startsWith(KILLED);
        begin("EVAL", "coroutine.wrap(function() while true do end end)()", "0");
        assertThat(other.ask("SCRIPT", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).startsWith(KILLED);
    }

    @Test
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
        assertThat(other.ask("SCRIPT", "KILL")).startsWith("(error) UNKILLABLE Sorry the script already executed write commands");
        assertThat(other.ask("GET", "written")).isEqualTo(BUSY.formatted("SCRIPT"));
        assertThat(caller.reply()).isEqualTo("\"done\"");
        assertThat(other.ask("GET", "written")).isEqualTo("\"2\"");
    }

    @Test
    void aTransactionGoesOnBehindIt() {
        caller.ask("MULTI");
        caller.ask("SET", "first", "1");
        caller.ask("EVAL", ENDLESS, "0");
        caller.ask("SET", "last", "1");
        begin("EXEC");
        assertThat(other.ask("GET", "first")).isEqualTo(BUSY.formatted("SCRIPT"));
        assertThat(other.ask("SCRIPT", "KILL")).isEqualTo("OK");
        assertThat(caller.reply()).startsWith("1) OK\n2) " + KILLED).endsWith("\n3) OK");
        assertThat(other.ask("GET", "last")).isEqualTo("\"1\"");
    }

    @Test
    void clientsMayLeaveMeanwhile() {
        try (Wire watching = Wire.to(server); Wire waiting = Wire.to(server)) {
            watching.ask("WATCH", "watched");
            waiting.request("BLPOP", "list", "0");
            begin("EVAL", ENDLESS, "0");
        }
        caller.close();
        assertThat(other.ask("GET", "watched")).isEqualTo(BUSY.formatted("SCRIPT"));
        assertThat(other.ask("SCRIPT", "KILL")).isEqualTo("OK");
        await().until(() -> other.ask("PING").equals("PONG"));
        assertThat(other.ask("RPUSH", "list", "kept")).isEqualTo("(integer) 1");
        assertThat(other.ask("LPOP", "list")).isEqualTo("\"kept\"");
        assertThat(other.ask("SET", "watched", "1")).isEqualTo("OK");
    }
}
