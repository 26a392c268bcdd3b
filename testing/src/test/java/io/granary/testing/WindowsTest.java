package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster in a JVM that calls its system Windows. */
@Tag("system")
class WindowsTest {

    public static void main(String[] arguments) {
        TestCluster.start(1, 0).close();
    }

    @Test
    void theErrorNamesWsl() throws IOException {
        Process program = new ProcessBuilder(ProcessHandle.current().info().command().orElseThrow(), "-XX:TieredStopAtLevel=1",
                "-Dos.name=Windows 11", "-cp", System.getProperty("java.class.path"), WindowsTest.class.getName())
                .redirectErrorStream(true).start();
        assertThat(new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("UnsupportedOperationException: On Windows, Granary needs WSL 2");
    }
}
