package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** docs/features/testing.md shows tests of an application that is built and tested with Granary. */
class TestingPageTest {

    private static final Path PAGE = Path.of("../docs/features/testing.md");
    private static final Path TESTS = Path.of("applications/spring-boot-4/src/test/java/shop");
    private static final Pattern EXAMPLE = Pattern.compile("<!-- (\\w+\\.java) -->\n```java\n.*?```", Pattern.DOTALL);

    /** Run this test with {@code -Dgranary.write-docs=true} to write the examples again. */
    @Test
    void theExamplesAreTests() throws IOException {
        String page = Files.readString(PAGE);
        String expected = EXAMPLE.matcher(page).replaceAll(found -> Matcher.quoteReplacement(example(found.group(1))));
        if (Boolean.getBoolean("granary.write-docs")) {
            Files.writeString(PAGE, expected);
        }
        assertThat(EXAMPLE.matcher(page).results()).hasSize(2);
        assertThat(Files.readString(PAGE)).isEqualTo(expected);
    }

    private static String example(String file) {
        try {
            String test = Files.readString(TESTS.resolve(file));
            return "<!-- " + file + " -->\n```java\n" + test.substring(test.indexOf("import ")) + "```";
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
