package io.granary.lua;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays files of scripts with their results. A script begins with {@code >} and goes on with {@code >>}; the lines after it are
 * the texts of its results, with blanks in between, or its error.
 */
class ScriptTranscriptTest {

    private record Step(int line, String script, String results) {}

    @ParameterizedTest
    @ValueSource(strings = {"cjson", "cmsgpack", "coroutines", "errors", "functions", "metatables", "numbers", "others", "patterns",
        "strings", "struct", "syntax", "tables"})
    void scriptsHaveTheResultsOfTheirTranscript(String name) throws IOException {
        ScriptRunner runner = new ScriptRunner();
        play(name, read(name), runner::run);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cjson", "cmsgpack", "coroutines", "errors", "functions", "metatables", "numbers", "patterns", "strings",
        "struct", "syntax", "tables"})
    @Tag("system")
    void redisServerGivesTheSameResults(String name) throws IOException {
        try (RedisServer server = RedisServer.start()) {
            play(name, read(name), script -> ScriptRunner.withoutAddresses(
                    server.ask("EVAL", ScriptRunner.WRAPPER, "0", script).text()));
        }
    }

    private static void play(String name, List<Step> steps, UnaryOperator<String> run) {
        assertAll(name, steps.stream().map(step -> (Executable) () ->
                assertEquals(step.results(), run.apply(step.script()), name + ".txt:" + step.line())));
    }

    private static List<Step> read(String name) throws IOException {
        List<String> lines;
        try (InputStream file = ScriptTranscriptTest.class.getResourceAsStream("/lua/" + name + ".txt")) {
            lines = new String(file.readAllBytes(), StandardCharsets.ISO_8859_1).lines().toList();
        }
        List<Step> steps = new ArrayList<>();
        int at = 0;
        while (at < lines.size()) {
            if (!lines.get(at).startsWith("> ")) {
                at++;
                continue;
            }
            int start = at;
            List<String> script = new ArrayList<>(List.of(lines.get(at++).substring(2)));
            while (at < lines.size() && lines.get(at).startsWith(">> ")) {
                script.add(lines.get(at++).substring(3));
            }
            List<String> results = new ArrayList<>();
            while (at < lines.size() && !lines.get(at).isEmpty() && ">#".indexOf(lines.get(at).charAt(0)) < 0) {
                results.add(lines.get(at++));
            }
            steps.add(new Step(start + 1, String.join("\n", script), String.join("\n", results)));
        }
        return steps;
    }
}
