package io.granary.gossip.handover;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the checker spin search the model of the hand-over. Spin writes the search as a C program. */
final class HandOverModelTest {

    private static final Path MODEL = Path.of("../docs/internals/protocols/slot-hand-over.pml");
    private static final long MINUTES_MAX = 20;

    @TempDir
    Path folder;

    @Test
    @Tag("system")
    void noStateHasTwoWritersOrALostWrite() throws IOException, InterruptedException {
        String report = search(List.of(), "-O2");
        System.out.println(report);
        assertThat(report).contains("errors: 0").doesNotContain("Search not completed", "too small", "out of memory");
    }

    @Test
    @Tag("system")
    void aSuccessorThatGivesTheSlotBackLosesWrites() throws IOException, InterruptedException {
        aRuleOfTheLastReleaseLosesWrites("SUCCESSOR_DOUBTS");
    }

    /** A search in breadth finds the shortest sequence. */
    @ParameterizedTest
    @Tag("soak")
    @ValueSource(strings = {"RESTART_HIDES_CLAIM", "VOTERS_TELL_LITTLE", "LOSER_DELETES", "DEMOTION_IS_SILENT"})
    void aRuleOfTheLastReleaseLosesWrites(String rule) throws IOException, InterruptedException {
        assertThat(search(List.of("-D" + rule), "-O1", "-DBFS")).contains("assertion violated");
    }

    private String search(List<String> macros, String... options) throws IOException, InterruptedException {
        Files.copy(MODEL, folder.resolve("model.pml"));
        run(Programs.find("spin"), macros, "-a", "model.pml");
        run(Programs.find("gcc"), List.of(options), "-w", "-DSAFETY", "-DNOREDUCE", "-DNOCOMP", "-DMEMLIM=4096", "-o", "search", "pan.c");
        // a state in which no step is possible is no error, and neither is a step that is never taken
        return run(folder.resolve("search"), List.of(), "-E", "-n", "-w25");
    }

    private String run(Path program, List<String> options, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(options);
        command.addAll(List.of(arguments));
        Path output = folder.resolve("output");
        Process process = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertThat(process.waitFor(MINUTES_MAX, TimeUnit.MINUTES)).as("%s ends", program).isTrue();
        } finally {
            process.destroyForcibly();
        }
        String text = Files.readString(output);
        assertThat(process.exitValue()).as(text).isZero();
        return text;
    }
}
