package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Which words of a call are data, and which are options. */
class CallWordsTest {

    private static ParseResult parsed(String arguments) {
        String[] words = arguments.split(" ");
        return GranaryCli.commandLine(words).parseArgs(words).subcommand();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            call :1 ACL SETUSER u -acl -publish -hgetall -unlink | :1 ACL SETUSER u -acl -publish -hgetall -unlink | ''
            call RPUSH l -yes -Version --jso -1 - @f             | RPUSH l -yes -Version --jso -1 - @f             | ''
            --json call SET k --cluster                          | SET k --cluster                                 | --json
            -p 1 --cluster call SET k -append                    | SET k -append                                   | -p
            call :1 --user GET SET k -acl --timeout=5 --json     | :1 SET k -acl                                   | --user --timeout --json
            call PING -h host -p7001 --only-node :2              | PING                                            | -h -p --only-node
            call --json :1 -- RPUSH l -h -- -a b --json          | :1 RPUSH l -h -- -a b --json                    | --json
            call ACL SETUSER u --json -- -acl                    | ACL SETUSER u -acl                              | --json
            """)
    void onlyExactOptionsAroundTheCommandAreOptions(String arguments, String data, String options) {
        ParseResult call = parsed(arguments);
        assertThat(String.join(" ", call.matchedPositionalValue(0, List.<String>of()))).isEqualTo(data);
        assertThat(String.join(" ", call.matchedOptions().stream().map(OptionSpec::longestName).toList())).isEqualTo(options);
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "RPUSH l -y b", "RPUSH l -a b c", "RPUSH l a -- b", "SET k --", "SET k -a", "SET k -h", "SET k -V", "SET k --help"})
    void aWordThatMayBeBothIsRefused(String command) {
        assertThat(Run.expecting(2, ("call 127.0.0.1:1 " + command).split(" ")).err()).contains("write -- before the command");
    }

    @Test
    void theUserLearnsThatALastWordWasAnOption() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1)) {
            String node = cluster.node(0).address();
            assertThat(Run.expecting(0, "call", node, "RPUSH", "l", "a", "-y").err()).contains("-y counts as an option");
            assertThat(Run.expecting(0, "call", node, "RPUSH", "l", "ls", "--json").err()).containsOnlyOnce("--json counts as an option");
            assertThat(Run.expecting(0, "call", node, "RPUSH", "l", "rm", "--", "-f").err()).contains("-- counts as an option");
            assertThat(Run.expecting(0, "call", node, "--json", "--", "RPUSH", "l", "--", "-f").err()).isEmpty();
            assertThat(Run.expecting(1, "call", node, "SET", "k", "--json").err()).contains("write -- before the command");
            assertThat(Run.expecting(1, "call", node, "SET", "k").err()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"check -a -h7Qx, -a", "check --password=-h7Qx, -a", "-a -h7Qx call PING, -a", "call PING -a -h7Qx, -a",
        "follow --from-pass -h7Qx, --from-pass", "restore folder --match -h7Qx, --match", "restore folder --prefix -h7Qx, --prefix"})
    void passwordsAndPartsOfKeysMayBeginLikeAnOption(String arguments, String option) {
        assertThat(parsed(arguments).commandSpec().findOption(option).<String>getValue()).isEqualTo("-h7Qx");
    }

    @Test
    @Tag("system")
    void aMissingPasswordDoesNotTakeTheNextOption() {
        assertThat(Run.expecting(2, "fix", "127.0.0.1:1", "-a", "--dry-run").err()).contains("missing: the PASSWORD");
    }

    @Test
    void bytesThatTheJvmHasReplacedAreNotSent() {
        assertThat(Run.expecting(2, "call", "127.0.0.1:1", "SET", "k", "caf" + (char) 0xfffd).err())
                .contains("argument 5 is not valid UTF-8");
    }
}
