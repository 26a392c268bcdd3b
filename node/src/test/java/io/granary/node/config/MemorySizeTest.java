package io.granary.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MemorySizeTest {

    private static final String LIMIT = "memory-limit";

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource(textBlock = """
            512Mi,       536870912
            512mb,       536870912
            512 MB,      536870912
            512m,        512000000
            524288Ki,    536870912
            536870912,   536870912
            1Gi,         1073741824
            1GiB,        1073741824
            1G,          1000000000
            1.5gb,       1610612736
            .5Gi,        536870912
            0.1Gi,       107374183
            2Ti,         2199023255552
            16777216tb,  9223372036854775807
            0,           0
            """)
    void aFileAnOptionAndConfigSetReadTheSameSize(String size, long bytes) throws IOException, BadValueException {
        Path file = Files.writeString(folder.resolve("node.conf"), LIMIT + " " + size + "\r\n");
        Configuration running = Configuration.of("--" + LIMIT, "7gb");
        running.set(List.of(LIMIT, size), true);
        assertThat(List.of(Configuration.of(file.toString()), Configuration.of("--" + LIMIT, size), running))
                .extracting(each -> each.number(LIMIT).value()).containsOnly(bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1,5gb", "1.5", "1 024mb", "-1gb", "1gb 2gb", "1e9", "80%", "1gig", "Gi", "auto"})
    void theRefusalOfAnotherTextNamesTheUnits(String size) {
        assertThatThrownBy(() -> Configuration.initial().set(List.of(LIMIT, size), true)).hasMessageContaining("512mb, 512Mi");
    }

    @Test
    void configRewriteWritesWhatEarlierReleasesRead() throws IOException, BadValueException {
        Path file = Files.writeString(folder.resolve("node.conf"), LIMIT + " 512 MiB\n");
        Configuration configuration = Configuration.of(file.toString());
        configuration.set(List.of(LIMIT, "1.5Gi"), true);
        configuration.rewrite();
        assertThat(file).content().contains(LIMIT + " 1536mb\n").doesNotContain("512");
    }

    @ParameterizedTest
    @ValueSource(strings = {"2048", "95mb", "1.024mb", "0.0001k"})
    void noPartOfAProcessSeesALimitInWhichItCannotRun(String size) throws BadValueException {
        assertThatThrownBy(() -> MemorySize.requireRoomForProcess(Configuration.of("--" + LIMIT, size)))
                .hasMessageContaining("at least 96mb");

        Configuration running = Configuration.initial();
        MemorySize.requireRoomForProcess(running);
        List<Long> seen = new ArrayList<>();
        running.number(LIMIT).onChange(() -> seen.add(running.number(LIMIT).value()));
        running.set(List.of(LIMIT, "96mb"), true);
        assertThatThrownBy(() -> running.set(List.of(LIMIT, size), true)).hasMessageContainingAll("at least 96mb", "512Mi");
        assertThat(seen).containsExactly(96L << 20).containsExactly(running.number(LIMIT).value());
    }
}
