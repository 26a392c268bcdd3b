package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator finds the slowest request and the largest tenant of the whole cluster. Node 0 owns the tag b, and node 1 the tag a. */
@Tag("system")
class CheckReportsTest extends EmbeddedStories {

    private static final Access ACCESS = Access.within(60_000);

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.start(2, "--enable-debug-command", "yes", "--slowlog-log-slower-than", "0", "--slowlog-max-len", "10000");
    }

    @Test
    void memoryIsSummedByPrefixForAllTypesAndServers() throws IOException {
        tell(0, "CONFIG", "SET", "standalone-port", NodePorts.next());
        tell(1, "SET", "acme:{a}:page", "x".repeat(100_000));
        tell(0, "TS.CREATE", "acme:{b}:cpu");
        tell(0, "JSON.SET", "acme:{b}:doc", "$", "[1]");
        tell(1, "HSET", "bolt:{a}", "field", "value");
        try (Connection standalone = Connection.open(Address.parse(cluster.node(0).address()), ACCESS)) {
            standalone.useStandaloneServer(0, ACCESS);
            standalone.call("SELECT", 3);
            standalone.call("SET", "bolt:largest", "x".repeat(300_000));
        }

        JsonNode memory = Run.expecting(0, "check", cluster.node(1).address(), "--key-memory", "--json").json().get("keyMemory");

        assertThat(memory.get("problems")).isEmpty();
        assertThat(memory.get("keys").asLong()).isEqualTo(5);
        assertThat(Run.texts(memory.get("prefixes"), "prefix")).containsExactly("bolt:", "acme:", "acme:{b}:");
        assertThat(Run.texts(memory.get("prefixes"), "keys")).containsExactly("2", "3", "2");
        assertThat(memory.at("/prefixes/0/bytes").asLong() + memory.at("/prefixes/1/bytes").asLong())
                .isEqualTo(memory.get("bytes").asLong());
        assertThat(Run.texts(memory.get("types"), "type")).containsExactlyInAnyOrder("string", "hash", "TSDB-TYPE", "ReJSON-RL");
        assertThat(Run.expecting(0, "check", cluster.node(1).address(), "--key-memory").out())
                .containsPattern("3 of standalone server 1 +\"bolt:largest\"").contains("Measured 5 keys").doesNotContain("incomplete");
    }

    @Test
    void theReportsSayThatANodeIsMissing() throws IOException {
        tell(0, "SET", "acme:{b}", "1");
        String down = cluster.node(1).address();
        cluster.node(1).stop();

        Run run = Run.expecting(3, "check", cluster.node(0).address(), "--key-memory", "--slow-commands");

        assertThat(run.out()).contains("the result is incomplete");
        assertThat(run.err()).contains("keys were not measured at " + down, "no slow log of " + down);
    }

    @Test
    void theSlowCommandsOfAllNodesAreSortedByDuration() throws IOException {
        tell(1, "DEBUG", "SLEEP", "0.3");

        JsonNode slowest = Run.expecting(0, "check", cluster.node(0).address(), "--slow-commands", "--json").json()
                .at("/slowCommands/slowest");
        assertThat(Run.texts(slowest, "usec").stream().map(Long::valueOf).toList().reversed()).isSorted();
        assertThat(Run.expecting(0, "check", cluster.node(0).address(), "--slow-commands").out())
                .containsPattern(" ms .*Z +" + cluster.node(1).address() + " +127.0.0.1:\\d+ +DEBUG SLEEP 0.3");
    }

    @Test
    void thePageSortsTheSlowCommandsAndOmitsItsOwn(@TempDir Path profile) throws IOException {
        tell(1, "SET", "acme:{a}", "1");
        tell(1, "DEBUG", "SLEEP", "0.3");
        try (RunningDashboard dashboard = new RunningDashboard(cluster.node(0).address()); Browser browser = Browser.start(profile)) {
            browser.open(dashboard.url());
            browser.click("[data-view=keys]");
            browser.click("#measure-sizes");
            browser.await("#sizes", "acme:{a}");
            browser.click("[data-view=commands]");
            tell(1, "ECHO", "after the measurement");
            browser.await("#slow", "ECHO after the measurement");
            assertThat(shownCommands(browser)).noneMatch(command -> command.matches("(SCAN|MEMORY USAGE|TYPE|SLOWLOG) .*"));

            browser.click("#slow-order [value=usec]");

            browser.await("#slow", "DEBUG SLEEP 0.3");
            List<String> commands = shownCommands(browser);
            assertThat(commands.indexOf("DEBUG SLEEP 0.3")).isLessThan(commands.indexOf("ECHO after the measurement"));
        }
    }

    private static List<String> shownCommands(Browser browser) {
        return browser.run("return [...document.querySelectorAll('#slow td.text')].map(cell => cell.textContent).join('\\n')")
                .toString().lines().toList();
    }
}
