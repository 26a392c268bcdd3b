package io.granary.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Lets the checker spin search a model. Spin writes the search as a C program.
 *
 * @param model the name of a file in {@code docs/internals/protocols}
 * @param folder an empty folder
 */
public record Spin(String model, Path folder) {

    static final Path MODELS = Path.of("../docs/internals/protocols");
    private static final long MINUTES_MAX = 20;

    /** Requires that no state of the model violates an assertion. The macros choose a variant of the model. */
    public void requireNoViolation(String... macros) throws IOException, InterruptedException {
        String report = search(List.of(macros), "-O2");
        System.out.println(report);
        assertThat(report).contains("errors: 0").doesNotContain("Search not completed", "too small", "out of memory");
    }

    /** Requires that the checker finds a violation if a macro is defined. A search in breadth finds the shortest sequence. */
    public void requireViolationWith(String macro) throws IOException, InterruptedException {
        assertThat(search(List.of(macro), "-O1", "-DBFS")).contains("assertion violated");
    }

    /** As {@link #requireViolationWith}, for a model whose states have too many successors for a search in breadth. */
    public void requireViolationInDepthWith(String... macros) throws IOException, InterruptedException {
        assertThat(search(List.of(macros), "-O1")).contains("assertion violated");
    }

    private String search(List<String> macros, String... options) throws IOException, InterruptedException {
        Files.copy(MODELS.resolve(model), folder.resolve("model.pml"));
        run(Programs.find("spin"), macros.stream().map(macro -> "-D" + macro).toList(), "-a", "model.pml");
        run(Programs.find("gcc"), List.of(options), "-w", "-DSAFETY", "-DNOREDUCE", "-DNOCOMP", "-DMEMLIM=4096", "-o", "search", "pan.c");
        // a state in which no step is possible is no error, and neither is a step that is never taken
        return run(folder.resolve("search"), List.of(), "-E", "-n", "-w25", "-m1000000");
    }

    private String run(Path program, List<String> options, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(options);
        command.addAll(List.of(arguments));
        Path output = folder.resolve("output");
        Process process = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true)
                .redirectOutput(output.toFile()).start();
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
