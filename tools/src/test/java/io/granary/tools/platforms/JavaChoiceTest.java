package io.granary.tools.platforms;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Java that {@code bin/jdk25} chooses. Here it wants 95 and accepts up to 97, so that the Javas of this machine do not count. */
class JavaChoiceTest {

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # option  | JAVA25_HOME | JAVA_HOME  | JDK_HOME   | the output begins with
            ''        | jdk-97      | jre-95     | jdk-95.0.1 | jdk-95.0.1
            --runtime |             | jdk-97     | jre-95     | jre-95
            --runtime | jre-97      | jdk-95     |            | jre-97
            --runtime | jdk-98      | jdk-1.8.0  | jre-96-ea  | jre-96-ea
            --runtime | jdk-98      | jdk-17     |            | Granary needs Java 95 to 97, but has found Java 98 in jdk-98:
            ''        |             | jdk-97.0.1 |            | Granary needs a JDK 95, but has found Java 97.0.1 in jdk-97.0.1:
            ''        | jre-95      |            |            | Granary needs a JDK 95, but has found Java 95 without a compiler in jre-95:
            """)
    void aNewerJavaRunsGranaryAndAnUnfitOneIsNamed(String option, String named, String usual, String other, String output)
            throws IOException {
        String script = Files.readString(Path.of("../bin/jdk25"))
                .replaceFirst("wanted=\\d+", "wanted=95").replaceFirst("newest=\\d+", "newest=97");
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", script, "jdk25", option).directory(folder.toFile()).redirectErrorStream(true);
        shell.environment().putAll(Map.of("JAVA25_HOME", home(named), "JAVA_HOME", home(usual), "JDK_HOME", home(other)));
        Process process = shell.start();
        assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)).startsWith(output).hasLineCount(1);
        assertThat(process.onExit().join().exitValue()).isEqualTo(output.startsWith("Granary") ? 1 : 0);
    }

    private String home(String name) throws IOException {
        if (name == null) {
            return "";
        }
        Path bin = Files.createDirectories(folder.resolve(name).resolve("bin"));
        Files.writeString(bin.resolveSibling("release"), "JAVA_VERSION=\"" + name.substring(4) + "\"\nJAVA_VERSION_DATE=\"2060-09-21\"\n");
        for (String tool : name.startsWith("jdk") ? List.of("java", "javac") : List.of("java")) {
            Files.createFile(bin.resolve(tool), PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
        return name;
    }
}
