package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.system.Build;
import io.granary.node.system.Version;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What is told of arguments alone, without a cluster. */
class UsageTest {

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(strings = {
        "check --no-such-option", "check a:b:c", "check :0", "call", "call 127.0.0.1:1", "set-timeout",
        "set-timeout :1 soon", "set-timeout :1 99", "create", "create :1 :2", "create :1 :2 :3 --replicas 1",
        "create :1 :2 :3 --replicas -1",
        "add-node", "del-node", "failover", "failover :1 :2 --force --takeover", "import :1", "import :1 --from x",
        "import :1 --from :2 --pipeline 0", "follow", "follow :1 :2 --standalone-server 9", "following :1 --discard",
        "check :1 --timeout 0", "completion", "completion fish", "set-timeout :1 1000 1000",
        "voters :1 --owners --force", "create :1 :2 --voters",
        "call :1 PING --only-primaries --only-replicas", "rebalance :1 --weight abc", "rebalance :1 --weight abc=-1",
        "rebalance :1 --weight abc=much", "check :1 --replicas -1", "up --timeout -1",
        "-h 127.0.0.1 -p 7001", "check --no-such-option --help", "help no-such-verb", "chek --help", "up -h 127.0.0.1 -p 7001",
        "check 127.0.0.1:1 -p 1", "check -p 0", "check -u 127.0.0.1:1", "check -p 1 -u redis://127.0.0.1:1", "create :1 :2 :3 -p 4",
        "create redis://:a@:1 redis://:b@:2 :3", "check redis://:a@:1 -a b"})
    void wrongUsageIsExitCode2AndToldInTwoLines(String arguments) {
        Run run = Run.expecting(2, arguments.split(" "));

        assertThat(run.out()).isEmpty();
        assertThat(run.err()).startsWith("granary: ").containsPattern("\nsee granary[ a-z-]* --help").hasLineCount(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-h", "--help", "check -h", "check -h --json", "check --help", "-h check", "up -h", "create --help"})
    void helpIsShownWhereNothingElseIsWanted(String arguments) {
        assertThat(Run.expecting(0, arguments.split(" ")).out()).containsIgnoringCase("usage: granary");
    }

    @ParameterizedTest
    @ValueSource(strings = {"version", "--version", "-V", "check --version", "up -V"})
    void theVersionIsThatOfTheNodes(String arguments) {
        assertThat(Run.expecting(0, arguments.split(" ")).out())
                .isEqualTo("granary " + Version.GRANARY + " (commit " + Build.COMMIT + ")\n");
    }

    @Test
    void theVersionIsADocumentToPrograms() throws IOException {
        assertThat(Run.expecting(0, "--json", "version").json().get("version").asText()).isEqualTo(Version.GRANARY);
    }

    /** Each names the node 127.0.0.1:PORT, where no server listens. */
    @ParameterizedTest
    @ValueSource(strings = {
        "check -h 127.0.0.1 -p PORT", "check -p PORT", "check -pPORT", "-h 127.0.0.1 -p PORT check", "-p PORT -a check check",
        "--json -p PORT --timeout=5 status", "check redis://127.0.0.1:PORT", "check -u redis://127.0.0.1:PORT/0",
        "-u redis://me:secret@127.0.0.1:PORT info", "--cluster check 127.0.0.1:PORT --no-auth-warning",
        "-a secret --cluster call 127.0.0.1:PORT PING", "call -p PORT GET -1", "failover -p PORT 127.0.0.1:1",
        "del-node -h 127.0.0.1 -p PORT 127.0.0.1:1", "backup -p PORT no-such-folder", "set-timeout -p PORT 1000"})
    void redisClisWaysToNameANodeAreUnderstood(String arguments) throws IOException {
        String port = Integer.toString(unusedPort());
        Run run = Run.expecting(1, arguments.replace("PORT", port).split(" "));

        assertThat(run.out() + run.err()).contains("127.0.0.1:" + port).contains("refused");
    }

    @ParameterizedTest
    @CsvSource({"set-timeout :1 soon, 'MILLISECONDS must be a number from 100 on, not soon'",
            "rebalance :1 --weight abc, ': ''abc'' is not NODE=W with W in 0..1000000'"})
    void theWordThatIsWrongIsNamed(String arguments, String problem) {
        assertThat(Run.expecting(2, arguments.split(" ")).err()).contains(problem).doesNotContain("option option");
    }

    /** A node's address may follow the weights. */
    @Test
    void severalWeightsMayBeGivenAtOnce() {
        List<String> words = GranaryCli.commandLine().parseArgs("rebalance", "--weight", "abc=1", "def=0.5", "localhost:1")
                .subcommand().matchedPositionalValue(0, List.of());
        assertThat(words).containsExactly("localhost:1");
    }

    @Test
    void aVerbThatThereIsNotIsWrongUsageToo() {
        assertThat(Run.expecting(2, "no-such-verb").err()).contains("'no-such-verb'");
        assertThat(Run.expecting(2, "chekc").err()).contains("did you mean check?");
    }

    /** A value that begins with an @ is no file of arguments, and a folder of that name is not read. */
    @Test
    void valuesAreTakenAsTheyAre() throws IOException {
        Path file = Files.writeString(folder.resolve("words"), "other");
        List<String> words = GranaryCli.commandLine().parseArgs("call", ":1", "SET", "key", "@" + file)
                .subcommand().matchedPositionalValue(0, List.of());
        assertThat(words).containsExactly(":1", "SET", "key", "@" + file);
    }

    @ParameterizedTest
    @ValueSource(strings = {"check", "info", "fix --yes", "call PING", "failover 0123456789", "del-node 0123456789"})
    void withoutAnAddressAndALocalClusterTheUserIsToldWhatToDo(String arguments) {
        Run run = Run.expecting(1, arguments.replaceFirst("\\S+", "$0 --data " + folder).split(" "));

        assertThat(run.err()).startsWith("granary: no cluster in " + folder).contains("HOST:PORT").contains("granary up");
    }

    @ParameterizedTest
    @ValueSource(strings = {"check", "info", "fix --yes", "call PING", "set-timeout 1000", "failover :7", "del-node :7"})
    void aNodeThatRefusesTheConnectionIsAnError(String arguments) throws IOException {
        String[] words = arguments.split(" ", 2);
        String rest = words.length > 1 ? " " + words[1] : "";
        Run run = Run.expecting(1, (words[0] + " 127.0.0.1:" + unusedPort() + rest).split(" "));

        assertThat(run.err()).startsWith("granary: node 127.0.0.1:").contains("refused; if it belongs to a cluster, name another node");
    }

    @ParameterizedTest
    @ValueSource(strings = {"check", "status", "rebalance", "top --once"})
    void theLocalClusterIsKnownToBeDown(String arguments) throws IOException {
        Path node = Files.createDirectories(folder.resolve(Integer.toString(unusedPort())));
        Files.createFile(node.resolve("granary.conf"));

        Run run = Run.expecting(3, (arguments + " --data " + folder).split(" "));

        assertThat(run.out() + run.err()).contains("refused");
    }

    @Test
    void aNodeThatIsSilentIsGivenUpWithinTheTimeout() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            Run run = Run.expecting(1, "check", "127.0.0.1:" + silent.getLocalPort(), "--timeout", "0.2");

            assertThat(run.err()).contains("no answer within 0.2 s");
        }
    }

    private static int unusedPort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    @Test
    void aFileThatIsNoPlanIsNamedWithTheReasonInOneLine() throws IOException {
        Path missing = folder.resolve("missing");
        Path script = Files.writeString(folder.resolve("script"), "export NAME=value\n");
        assertThat(Run.expecting(1, "apply", missing.toString()).err())
                .isEqualTo("granary: " + missing + ": no such file or directory\n");
        assertThat(Run.expecting(1, "apply", folder.toString()).err())
                .isEqualTo("granary: " + folder + " is a directory, not a plan\n");
        assertThat(Run.expecting(1, "apply", script.toString()).err())
                .startsWith("granary: " + script + " is no plan: ").contains("'export'").hasLineCount(1);
    }

    @ParameterizedTest
    @CsvSource({"1, restore no-such-folder", "1, apply no-such-file", "2, check a:b:c", "2, check --no-such-option"})
    void aFailureIsADocumentToPrograms(int code, String arguments) throws IOException {
        Run run = Run.expecting(code, (arguments + " --json").split(" "));

        assertThat(Run.fields(run.json())).containsExactly("ok", "problem");
        assertThat(run.json().get("ok").asBoolean()).isFalse();
        assertThat(run.err()).contains(run.json().get("problem").asText());
    }

    @Test
    @Tag("system")
    void helpKnowsEveryVerb() {
        Run all = Run.expecting(0, "help");
        GranaryCli.commandLine().getSubcommands().keySet().forEach(verb -> {
            assertThat(all.out()).contains("  " + verb + " ");
            assertThat(verb.equals("help") ? "" : Run.expecting(0, "help", verb).out())
                    .contains(verb.equals("help") ? "" : "granary " + verb);
        });
        assertThat(all.out()).contains("Exit codes").contains("3   the cluster is not ok");
    }

    @Test
    void helpListsEachVerbUnderExactlyOneTask() {
        String help = Run.expecting(0, "help").out();
        List<List<String>> tasks = Stream.of(help.substring(0, help.indexOf("Exit codes")).split("\\R\\R")).skip(1)
                .map(task -> task.lines().filter(line -> line.matches(" {2}[a-z].*")).map(line -> line.strip().split(" ")[0]).toList())
                .toList();

        assertThat(tasks).contains(List.of("reshard", "rebalance", "apply")).allSatisfy(verbs -> assertThat(verbs).hasSizeBetween(2, 8));
        assertThat(tasks.stream().flatMap(List::stream))
                .containsExactlyInAnyOrderElementsOf(GranaryCli.commandLine().getSubcommands().keySet());
        assertThat(help).containsSubsequence("Move slots:", "  reshard ");
    }

    @Test
    @Tag("system")
    void aCallReadsTheOptionsOfOtherVerbsOnlyIfItNeedsThem() {
        assertThat(GranaryCli.commandLine("status", "help").getSubcommands()).containsOnlyKeys("status");
        int all = GranaryCli.commandLine().getSubcommands().size();
        for (String word : List.of("help", "completion", "--json", "statsu")) {
            assertThat(GranaryCli.commandLine(word, "status").getSubcommands()).as(word).hasSize(all);
        }
    }

    @Test
    @Tag("system")
    void theCompletionIsAScriptThatBashCanRead() throws IOException, InterruptedException {
        Run run = Run.expecting(0, "completion", "bash");
        assertThat(run.out()).contains("set-timeout").contains("--only-primaries").contains("complete -F");
        assertThat(Run.expecting(0, "completion", "zsh").out()).contains("bashcompinit");

        Path script = Files.writeString(folder.resolve("granary.bash"), run.out());
        Process bash = new ProcessBuilder(Programs.find("bash").toString(), "-n", script.toString()).inheritIO().start();
        assertThat(bash.waitFor()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "create :1 :2 :3 :4 :5 :6 --cluster-replicas 1 --cluster-yes", "check :1 --cluster-search-multiple-owners",
        "fix 127.0.0.1 1 --cluster-fix-with-unreachable-masters --cluster-search-multiple-owners",
        "add-node :1 :2 --cluster-slave --cluster-master-id abc", "del-node :1 abc", "call :1 --cluster-only-masters get -1",
        "call :1 info --cluster-only-replicas", "set-timeout :1 1000",
        "rebalance :1 --cluster-yes --cluster-weight abc=1 --cluster-use-empty-masters --cluster-timeout 5 --cluster-simulate",
        "reshard :1 --cluster-from a --cluster-to b --cluster-slots 5 --cluster-yes --cluster-pipeline 5 --cluster-replace",
        "del-node :1 abc --cluster-yes", "backup :1 folder --cluster-yes",
        "import :1 --cluster-from :2 --cluster-from-user u --cluster-from-pass p --cluster-copy --cluster-replace"})
    void redisClisWordsAreUnderstood(String arguments) {
        assertThat(GranaryCli.commandLine().parseArgs(arguments.split(" ")).errors()).isEmpty();
    }
}
