package io.granary.tools.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The entry point gives a new node with the promise the append-only file. The server is a script that prints its arguments. */
class AppendOnlyDefaultTest {

    private static final String APPENDS = "--appendonly yes";

    @TempDir
    Path programs;
    @TempDir
    Path data;

    private String start(String promise, String... options) throws IOException {
        Path server = Files.writeString(programs.resolve("granary-server"), "#!/bin/sh\necho started \"$@\"\n");
        assertThat(server.toFile().setExecutable(true)).isTrue();
        ProcessBuilder builder = new ProcessBuilder(Path.of("../docker/entrypoint").toAbsolutePath().toString()).directory(data.toFile());
        builder.command().addAll(List.of(options));
        builder.environment().putAll(Map.of("PATH", programs + ":" + System.getenv("PATH"), "GRANARY_PROMISE", promise));
        String printed = new String(builder.redirectErrorStream(true).start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(printed).startsWith("started");
        Files.writeString(data.resolve("dump.rdb"), "");
        return printed;
    }

    @Test
    void aNewNodeKeepsTheFileAlsoWithoutTheVariable() throws IOException {
        assertThat(start("on")).contains(APPENDS);
        assertThat(start("")).contains(APPENDS);
    }

    @Test
    void aNodeWithDataKeepsItsFiles() throws IOException {
        assertThat(start("")).doesNotContain(APPENDS);
        assertThat(start("on")).doesNotContain(APPENDS);
    }

    @Test
    void aFileThatHasMissedARunIsNotLoadedAgain() throws IOException {
        assertThat(start("zones")).contains(APPENDS);
        assertThat(start("zones", "--appendonly", "no")).doesNotContain(APPENDS);
        assertThat(start("zones")).doesNotContain(APPENDS);
    }
}
