package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tables on a terminal, which {@code script} makes. */
@Tag("system")
class NarrowTerminalTest extends EmbeddedStories {

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.start(2);
    }

    @ParameterizedTest
    @CsvSource({"status, 80", "status, 50", "info, 80", "info, 50"})
    void aTableFitsAndStillNamesTheNodes(String verb, int columns, @TempDir Path folder) throws IOException {
        Path program = Files.writeString(folder.resolve("program"), "stty cols " + columns + " rows 20\n"
                + String.join(" ", CliProcess.command(verb, cluster.node(0).address())) + "\n");
        Process terminal = new ProcessBuilder(Programs.find("script").toString(), "-qc", "sh " + program, "/dev/null")
                .redirectErrorStream(true).start();
        terminal.getOutputStream().close();
        String page = new String(terminal.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(page).contains(cluster.node(0).address(), cluster.node(1).address());
        assertThat(page.lines().filter(line -> line.matches("(address|node|127\\.|[0-9a-f]{8}) .*|127\\..*")))
                .isNotEmpty().allMatch(line -> line.replaceAll("\u001b\\[[0-9;]*m", "").stripTrailing().length() <= columns);
    }
}
