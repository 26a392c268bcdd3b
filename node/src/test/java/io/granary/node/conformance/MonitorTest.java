package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** How MONITOR shows the commands of other clients. */
@ParameterizedClass(name = "{0}")
@EitherServer
class MonitorTest extends OnEitherServer {

    private static final String END = "\"ECHO\" \"the end\"";

    /** What MONITOR shows for a client's requests: one text for each request, without time and address. Bars separate the words. */
    private List<String> shown(String... requests) {
        try (Connection monitor = Connection.raw(server); Connection client = Connection.raw(server)) {
            assertThat(monitor.cli("MONITOR")).isEqualTo("OK");
            for (String request : requests) {
                client.cli(request.split("\\|"));
            }
            client.cli("ECHO", "the end");
            List<String> lines = new ArrayList<>();
            while (true) {
                String line = monitor.reply();
                String start = "\\d{10}\\.\\d{6} \\[\\d+ (lua|" + client.localAddress() + ")\\] ";
                assertThat(line).matches(start + ".*");
                String rest = line.replaceFirst("^\\S+ \\[(\\d+ lua)\\] ", "$1: ").replaceFirst("^\\S+ \\[(\\d+) \\S+\\] ", "$1: ");
                if (rest.endsWith(END)) {
                    return lines;
                }
                lines.add(rest);
            }
        }
    }

    @Test
    void requestsAreShownWithDatabaseAndQuotes() {
        assertThat(shown("SET|a|1", "get|a", "SELECT|3", "SET|b|two words", "ECHO|q\"\\\n\r\t\u0007\b\u0000\u00ff"))
                .containsExactly(
                        "0: \"SET\" \"a\" \"1\"", "0: \"get\" \"a\"", "3: \"SELECT\" \"3\"",
                        "3: \"SET\" \"b\" \"two words\"",
                        "3: \"ECHO\" \"q\\\"\\\\\\n\\r\\t\\a\\b\\x00\\xff\"");
    }

    @Test
    void whatWasNotRunIsNotShown() {
        assertThat(shown("NOSUCH|a", "GET", "GET|a|b", "CONFIG|GET|maxmemory", "SLOWLOG|LEN", "DEBUG|SLEEP|0")).isEmpty();
    }

    @Test
    void commandsThatFailAreShown() {
        assertThat(shown("SET|text|x", "INCR|text", "SET|a|1|EX|0")).containsExactly(
                "0: \"SET\" \"text\" \"x\"", "0: \"INCR\" \"text\"", "0: \"SET\" \"a\" \"1\" \"EX\" \"0\"");
    }

    @Test
    void passwordsAreNotShown() {
        assertThat(shown(
                "AUTH|secret", "AUTH|default|secret", "HELLO|2|AUTH|default|secret|SETNAME|me", "HELLO|2|SETNAME|AUTH",
                "HELLO|2|SETNAME|auth|AUTH|default|secret"))
                .containsExactly(
                        "0: \"AUTH\" \"(redacted)\"", "0: \"AUTH\" \"(redacted)\" \"(redacted)\"",
                        "0: \"HELLO\" \"2\" \"AUTH\" \"(redacted)\" \"(redacted)\" \"SETNAME\" \"me\"",
                        "0: \"HELLO\" \"2\" \"SETNAME\" \"AUTH\"",
                        "0: \"HELLO\" \"2\" \"SETNAME\" \"auth\" \"AUTH\" \"(redacted)\" \"(redacted)\"");
    }

    @Test
    void aTransactionIsShownWhenItRuns() {
        assertThat(shown("WATCH|w", "MULTI", "SET|a|1", "SELECT|2", "GET|a", "EXEC", "MULTI", "SET|a|1", "DISCARD"))
                .containsExactly(
                        "0: \"WATCH\" \"w\"", "0: \"MULTI\"", "0: \"SET\" \"a\" \"1\"", "2: \"SELECT\" \"2\"",
                        "2: \"GET\" \"a\"", "2: \"EXEC\"", "2: \"MULTI\"", "2: \"DISCARD\"");
    }

    @Test
    void aScriptIsShownBeforeWhatItCalls() {
        assertThat(shown("EVAL|return redis.call('set', 'a', 1)|0", "GET|a")).containsExactly(
                "0: \"EVAL\" \"return redis.call('set', 'a', 1)\" \"0\"", "0 lua: \"set\" \"a\" \"1\"", "0: \"GET\" \"a\"");
    }

    @Test
    void aMonitorMayAskToo() {
        try (Connection monitor = Connection.raw(server)) {
            assertThat(monitor.cli("MONITOR")).isEqualTo("OK");
            monitor.request("PING");
            List<String> lines = List.of(monitor.reply(), monitor.reply());
            assertThat(lines).contains("PONG").anyMatch(line -> line.endsWith("\"PING\""));
            assertThat(monitor.cli("RESET")).endsWith("RESET");
            try (Connection other = Connection.raw(server)) {
                other.cli("PING");
            }
            assertThat(monitor.cli("ECHO", "no more")).isEqualTo("\"no more\"");
        }
    }

    @Test
    void everyMonitorSeesEverything() {
        try (Connection one = Connection.raw(server); Connection two = Connection.raw(server); Connection client = Connection.raw(server)) {
            one.cli("MONITOR");
            two.cli("MONITOR");
            client.cli("PING");
            assertThat(one.reply()).endsWith("\"PING\"");
            assertThat(two.reply()).endsWith("\"PING\"");
            assertThat(client.cli("CLIENT", "LIST")).contains(" flags=O ");
        }
    }
}
