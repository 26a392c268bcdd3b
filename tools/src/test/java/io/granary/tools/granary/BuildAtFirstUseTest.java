package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When and how the launchers build a checkout. A script stands for Maven. */
class BuildAtFirstUseTest {

    private static final String MAVEN = """
            #!/bin/sh
            echo "$*" >> calls
            echo '[INFO] Building Granary 1.0.0                  [1/2]'
            echo '[INFO] Building Granary slots 1.0.0            [2/2]'
            echo '[INFO] Building jar: slots.jar'
            [ ! -f broken ] || { echo '[ERROR] Slot.java: cannot find symbol'; exit 1; }
            mkdir -p target/dist/lib
            touch target/dist/lib/built
            case $* in *-Pfull*) touch target/dist/lib/aot.release target/dist/granary.cdx.json ;; esac
            """;

    private Path checkout;

    @BeforeEach
    void layOut(@TempDir Path folder) throws IOException {
        checkout = folder.resolve("my projects");
        TestDistribution.in(checkout, Path.of(".."));
        Files.createFile(checkout.resolve("pom.xml"));
        assertThat(Files.writeString(checkout.resolve("mvnw"), MAVEN).toFile().setExecutable(true)).isTrue();
    }

    @Test
    void theFirstUseShowsTheModulesAndNamesTheFullBuild() throws IOException, InterruptedException {
        assertThat(locate("", 0)).contains("[2/2] slots", "./mvnw package -Pfull").doesNotContain("slots.jar");
        assertThat(locate("", 0)).isEmpty();
        assertThat(calls()).singleElement().asString().doesNotContain("-Pfull");
    }

    @Test
    void theImageGetsTheFullBuildAndLaunchersKeepIt() throws IOException, InterruptedException {
        locate("", 0);
        locate("full", 0);
        locate("full", 0);
        locate("", 0);
        assertThat(calls()).hasSize(2).last().asString().contains("-Pfull");
    }

    @Test
    void aFailedBuildDoesNotStartTheFormerOne() throws IOException, InterruptedException {
        locate("", 0);
        Files.setLastModifiedTime(checkout.resolve("target/dist/lib/built"), FileTime.fromMillis(0));
        Files.createFile(checkout.resolve("broken"));
        assertThat(locate("", 1)).contains("the sources have changed", "cannot find symbol", "the build failed");
        assertThat(checkout.resolve("target/build.lock")).doesNotExist();
    }

    private List<String> calls() throws IOException {
        return Files.readAllLines(checkout.resolve("calls"));
    }

    private String locate(String profile, int exitCode) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-euc", ". \"$0/launcher.sh\"; locate \"$0\" $1",
                checkout.resolve("bin").toString(), profile).redirectErrorStream(true);
        builder.environment().remove("GRANARY_NO_BUILD");
        builder.environment().put("JAVA25_HOME", System.getProperty("java.home"));
        Process shell = builder.start();
        String output = new String(shell.getInputStream().readAllBytes());
        assertThat(shell.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
