package io.granary.tools.packages;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.hash.Hashing;
import io.granary.node.system.Version;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The distribution, of which all packages are made, names each library in it and has the text of each licence. */
class ThirdPartyTest {

    private static final Pattern CODE = Pattern.compile("`([^`]+)`");
    private static final Pattern PLATFORM = Pattern.compile("classifier=(linux|osx)-(\\w+)");

    private final Path distribution = TestDistribution.built();
    private final Path lib = distribution.resolve("lib");

    /** A row of the table of libraries, with the patterns of its files in {@code lib} and of its texts in the distribution. */
    private record Row(List<String> files, String licence, List<String> texts) {}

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

    @Test
    void eachRowNamesTheTextOfItsLicence() throws IOException {
        for (Row row : rows()) {
            assertThat(row.texts()).as("the texts of %s", row).isNotEmpty();
            for (String text : row.texts()) {
                assertThat(files(distribution, text + "{,/**}")).as(text).anyMatch(file -> matches("**{LICENSE*,.txt}", file));
            }
            assertThat(!row.texts().contains("LICENSE") || row.licence().equals("Apache-2.0")).as("LICENSE fits %s", row).isTrue();
        }
    }

    @Test
    void theLicencesAndNoticesInTheJarsAreUnpacked() throws IOException {
        for (Path jar : files(lib, "**.jar").stream().filter(file -> !isGranary(file)).toList()) {
            Path unpacked = distribution.resolve("licenses").resolve(artifact(jar));
            try (FileSystem content = FileSystems.newFileSystem(lib.resolve(jar))) {
                for (Path text : files(content.getPath("/"), "**")) {
                    if (text.toString().matches("(?i).*(licen[cs]e|notice|copying).*(?<!\\.class)")) {
                        assertThat(unpacked.resolve(text.toString())).hasBinaryContent(Files.readAllBytes(content.getPath("/" + text)));
                    }
                }
            }
        }
    }

    @Test
    @Tag("system")
    void theSbomListsExactlyTheShippedLibraries() throws IOException {
        JsonNode sbom = new ObjectMapper().readTree(distribution.resolve("granary.cdx.json").toFile());
        JsonNode root = sbom.at("/metadata/component");
        List<Path> listed = new ArrayList<>(files(lib, jarOf(root)));
        for (JsonNode component : sbom.get("components")) {
            String name = component.get("name").asText();
            assertThat(component.path("licenses")).as("the licences of %s", name).isNotEmpty();
            Matcher platform = PLATFORM.matcher(component.get("purl").asText());
            if (platform.find()) {
                String library = name.replace("-boringssl-static", "").replace('-', '_');
                listed.add(onlyFile("native/**/lib" + library + "*_" + platform.group(2) + ".*"));
            } else if (name.equals("zstd-jni") || name.equals("lz4-java")) {
                List<Path> builds = files(lib, "native/**/lib" + name + "{,-" + component.get("version").asText() + "}.so");
                assertThat(builds).as("the builds of %s", name).isNotEmpty();
                listed.addAll(builds);
            } else if (!name.equals("netty-all")) {
                Path jar = onlyFile(jarOf(component));
                listed.add(jar);
                assertThat(component.get("hashes").findValuesAsText("content")).as("the hashes of %s", jar)
                        .contains(Hashing.sha256().hashBytes(Files.readAllBytes(lib.resolve(jar))).toString());
            }
        }
        assertThat(listed).containsExactlyInAnyOrderElementsOf(files(lib, "**.{jar,so,jnilib}"));
    }

    @Test
    void eachJarOfGranaryIsAModuleWithItsLicence() throws IOException {
        List<String> packages = new ArrayList<>();
        for (Path jar : files(lib, "**.jar").stream().filter(ThirdPartyTest::isGranary).toList()) {
            ModuleDescriptor module = ModuleFinder.of(lib.resolve(jar)).findAll().iterator().next().descriptor();
            assertThat(module.name()).isEqualTo("io.granary." + artifact(jar));
            packages.addAll(module.packages());
            try (FileSystem content = FileSystems.newFileSystem(lib.resolve(jar))) {
                assertThat(content.getPath("META-INF/LICENSE")).as(jar.toString()).hasSameTextualContentAs(distribution.resolve("LICENSE"));
            }
        }
        assertThat(packages).contains("io.granary.node").doesNotHaveDuplicates();
    }

    private static String jarOf(JsonNode component) {
        return "{,tools/}" + component.get("name").asText() + "-" + component.get("version").asText() + ".jar";
    }

    private Path onlyFile(String glob) throws IOException {
        List<Path> found = files(lib, glob);
        assertThat(found).as("the files for %s in the SBOM", glob).hasSize(1);
        return found.getFirst();
    }

    private List<Path> libraries() throws IOException {
        return files(lib, "**.{jar,so,jnilib}").stream().filter(file -> !isGranary(file)).toList();
    }

    /** Returns relative paths. */
    private static List<Path> files(Path folder, String glob) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(Files::isRegularFile).map(folder::relativize).filter(file -> matches(glob, file)).toList();
        }
    }

    private static boolean isGranary(Path jar) {
        return jar.toString().endsWith("-" + Version.GRANARY + ".jar");
    }

    private static String artifact(Path jar) {
        return jar.getFileName().toString().replaceFirst("-\\d.*", "");
    }

    private List<String> listedFiles() throws IOException {
        return rows().stream().flatMap(row -> row.files().stream()).toList();
    }

    private List<Row> rows() throws IOException {
        String page = Files.readString(distribution.resolve("THIRD-PARTY.md"));
        return Stream.of(page.split("\n\n")).filter(block -> block.startsWith("| files in `lib` |")).flatMap(table -> table.lines().skip(2))
                .map(row -> row.split("\\|", -1)).map(cells -> new Row(code(cells[1]), cells[3].strip(), code(cells[4]))).toList();
    }

    private static List<String> code(String cell) {
        return CODE.matcher(cell).results().map(found -> found.group(1)).toList();
    }

    private static boolean matches(String glob, Path file) {
        return file.getFileSystem().getPathMatcher("glob:" + glob).matches(file);
    }
}
