package io.granary.tools.granary;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code top} on a terminal, which {@code script} makes. */
@Tag("system")
class TopVerbTest extends EmbeddedStories {

    private static final String RESTORED = "terminal: ";

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.start(2);
    }

    @Test
    void aNarrowTerminalShowsTheStateAndTheLetterQQuits(@TempDir Path folder) throws IOException, InterruptedException {
        Path program = Files.writeString(folder.resolve("program"), "stty cols 50 rows 20\n"
                + String.join(" ", CliProcess.command("top", cluster.node(0).address(), "--interval", "60"))
                + "\nended=$?\nstty -a | grep -o ' icanon' && echo '" + RESTORED + "'$ended\n");
        Process terminal = new ProcessBuilder(Programs.find("script").toString(), "-qc", "sh " + program, "/dev/null")
                .redirectErrorStream(true).start();
        try {
            String page = readUntil(terminal.getInputStream(), "slots served");
            assertThat(page).contains("q quits").containsPattern("node +.*state").doesNotContain("clients")
                    .containsPattern("127.0.0.1:" + cluster.node(1).port() + " .* ok");

            terminal.getOutputStream().write("xq".getBytes(StandardCharsets.US_ASCII));
            terminal.getOutputStream().flush();

            assertThat(readUntil(terminal.getInputStream(), RESTORED + "0")).contains("\u001b[?1049l");
            assertThat(terminal.waitFor(TIMEOUT)).isTrue();
        } finally {
            terminal.destroy();
        }
    }

    @Test
    void itEndsWhenNobodyReadsItAnyMore(@TempDir Path folder) throws IOException, InterruptedException {
        Path program = Files.writeString(folder.resolve("program"),
                String.join(" ", CliProcess.command("top", cluster.node(0).address(), "--interval", "0.1")) + " </dev/null | head -n 3\n");
        Process pipe = new ProcessBuilder("sh", program.toString()).redirectErrorStream(true).start();
        try {
            assertThat(pipe.waitFor(TIMEOUT)).isTrue();
            assertThat(new String(pipe.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines()).hasSize(3);
        } finally {
            pipe.descendants().forEach(ProcessHandle::destroy);
            pipe.destroy();
        }
    }

    /** Everything up to a text, or to the end of the stream. */
    private static String readUntil(InputStream in, String text) throws IOException {
        StringBuilder read = new StringBuilder();
        for (int next = in.read(); next >= 0; next = in.read()) {
            read.append((char) next);
            if (read.indexOf(text, read.length() - text.length()) >= 0) {
                break;
            }
        }
        return read.toString();
    }
}
