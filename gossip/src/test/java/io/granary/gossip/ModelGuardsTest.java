package io.granary.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** No change of the Java code can fail a model for spin. So the comment of a model names a Java test for each of its rules. */
final class ModelGuardsTest {

    private static final Pattern MACRO = Pattern.compile("(?m)^#ifn?def (\\w+)");

    @Test
    void eachRuleOfAModelNamesATestThatExists() throws IOException {
        List<Path> tests = new ArrayList<>(files(Path.of("src/test/java"), "Test.java"));
        tests.addAll(files(Path.of("../node/src/test/java"), "Test.java"));
        List<Path> models = files(Spin.MODELS, ".pml");
        assertThat(models).isNotEmpty();
        for (Path model : models) {
            String text = Files.readString(model);
            List<String> macros = MACRO.matcher(text).results().map(found -> found.group(1)).toList();
            assertThat(macros).as("the macros of %s", model).isNotEmpty();
            for (String macro : macros) {
                Matcher guard = Pattern.compile(" \\* +" + macro + " .*\n \\* +(\\w+)#(\\w+)\n").matcher(text);
                assertThat(guard.find()).as("%s names a test below %s", model, macro).isTrue();
                assertThat(tests).as("%s#%s", guard.group(1), guard.group(2)).filteredOn(test -> test.endsWith(guard.group(1) + ".java"))
                        .anySatisfy(test -> assertThat(test).content().contains("void " + guard.group(2) + "("));
            }
        }
    }

    private static List<Path> files(Path folder, String ending) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.toString().endsWith(ending)).toList();
        }
    }
}
