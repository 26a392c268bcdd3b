package io.granary.tools.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.system.Version;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The distribution, of which all packages are made, names the licence of each library in it. */
class ThirdPartyTest {

    private static final Pattern CODE = Pattern.compile("`([^`]+)`");

    private final Path distribution = TestDistribution.built();

    @Test
    void eachLibraryHasARow() throws IOException {
        List<String> globs = listedFiles();
        assertThat(libraries()).isNotEmpty().filteredOn(library -> globs.stream().noneMatch(glob -> matches(glob, library)))
                .as("libraries that THIRD-PARTY.md lacks").isEmpty();
    }

    @Test
    void eachRowHasALibrary() throws IOException {
        List<Path> libraries = libraries();
        assertThat(listedFiles()).isNotEmpty().filteredOn(glob -> libraries.stream().noneMatch(library -> matches(glob, library)))
                .as("files that only THIRD-PARTY.md has").isEmpty();
    }

    private List<Path> libraries() throws IOException {
        Path lib = distribution.resolve("lib");
        try (Stream<Path> files = Files.walk(lib)) {
            return files.map(lib::relativize).filter(file -> matches("**.{jar,so,jnilib}", file))
                    .filter(file -> !isGranary(file)).toList();
        }
    }

    private static boolean isGranary(Path jar) {
        return jar.toString().endsWith("-" + Version.GRANARY + ".jar");
    }

    /** The first column of the table of libraries. */
    private List<String> listedFiles() throws IOException {
        String page = Files.readString(distribution.resolve("THIRD-PARTY.md"));
        return Stream.of(page.split("\n\n")).filter(block -> block.startsWith("| files in `lib` |")).flatMap(table -> table.lines().skip(2))
                .flatMap(row -> CODE.matcher(row.split("\\|", -1)[1]).results()).map(found -> found.group(1)).toList();
    }

    private static boolean matches(String glob, Path file) {
        return FileSystems.getDefault().getPathMatcher("glob:" + glob).matches(file);
    }
}
