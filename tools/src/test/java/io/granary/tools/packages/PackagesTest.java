package io.granary.tools.packages;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.system.Build;
import io.granary.node.system.Version;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The packages for Linux as a server has them: in a folder that no user may change, and without a JDK. */
@Tag("system")
@Timeout(60)
@EnabledOnOs(OS.LINUX)
class PackagesTest {

    @TempDir
    private Path folder;
    private Path installed;

    @BeforeEach
    void createFolder() throws IOException {
        installed = Files.createDirectory(folder.resolve("read only"));
    }

    @AfterEach
    void allowRemoval() throws IOException {
        setPermissions("rwxr-xr-x");
    }

    private void setPermissions(String permissions) throws IOException {
        try (Stream<Path> files = Files.walk(installed)) {
            for (Path each : files.filter(file -> Files.isDirectory(file)).toList()) {
                Files.setPosixFilePermissions(each, PosixFilePermissions.fromString(permissions));
            }
        }
    }

    static Path built(String pattern) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(TestDistribution.built().getParent(), pattern)) {
            Iterator<Path> found = files.iterator();
            assertThat(found).as("the build has made %s", pattern).hasNext();
            return found.next();
        }
    }

    /** Starts a program that finds no Java on this machine. A JVM that cannot use its AOT cache does not start. */
    private Process start(Object... words) throws IOException {
        ProcessBuilder program = new ProcessBuilder(Stream.of(words).map(Object::toString).toList()).redirectErrorStream(true);
        program.environment().clear();
        program.environment().putAll(Map.of("PATH", "/usr/bin:/bin", "HOME", folder.toString(), "JAVA_HOME", "/nonexistent",
                "JAVA_OPTS", "-XX:AOTMode=on", "GRANARY_CLI_OPTS", "-XX:AOTMode=on"));
        return program.start();
    }

    private String run(Object... words) throws IOException, InterruptedException {
        Process program = start(words);
        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(program.waitFor()).as(output).isZero();
        return output;
    }

    private Map<Path, FileTime> installedFiles() throws IOException {
        Map<Path, FileTime> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(installed)) {
            for (Path file : all.toList()) {
                files.put(file, Files.getLastModifiedTime(file));
            }
        }
        return files;
    }

    /** {@link ThirdPartyTest} checks these files in the distribution. */
    private void assertThatItHasTheSbomAndTheLicences(Path home) throws IOException, InterruptedException {
        for (String name : List.of("granary.cdx.json", "THIRD-PARTY.md", "LICENSE", "licenses", "runtime/legal", "runtime/release")) {
            run("diff", "-r", TestDistribution.built().resolve(name), home.resolve(name));
        }
    }

    @Test
    void theArchiveRunsAClusterFromAReadOnlyFolder() throws Exception {
        run("tar", "-xzf", built("granary-*.tar.gz"), "--strip-components=1", "-C", installed);
        assertThat(List.of("README.md", "CHANGELOG.md", "SECURITY.md", "LICENSE", "THIRD-PARTY.md", "ARCHITECTURE.md", "CONTRIBUTING.md",
                "docs/operating/install.md", "deploy/monitoring/alerts.yml", "deploy/helm/granary/values.yaml"))
                .allMatch(page -> Files.isReadable(installed.resolve(page)));
        assertThatItHasTheSbomAndTheLicences(installed);
        assertThat(installed.resolve("lib/granary-server.aot"))
                .as("the AOT cache; the log of the build says why it is missing").isNotEmptyFile();
        setPermissions("r-xr-xr-x");
        Map<Path, FileTime> before = installedFiles();
        Path granary = Files.createSymbolicLink(folder.resolve("granary"), installed.resolve("bin/granary"));
        assertThat(run(granary, "--version")).isEqualTo("granary " + Version.GRANARY + " (commit " + Build.COMMIT + ")\n");

        int port = NodePorts.next(2) + 1;
        Path data = folder.resolve("data");
        run(granary, "up", "--nodes", 1, "--port", port, "--data", data);
        try (Connection node = Connection.open(Address.local(port), TIMEOUT_MS)) {
            assertThat(node.text("INFO", "server")).contains("granary_version:" + Version.GRANARY + "\r\n");
            assertThat(node.text("EVAL", "return redis.sha1hex('')", "0")).isEqualTo("da39a3ee5e6b4b0d3255bfef95601890afd80709");
        } finally {
            run(granary, "down", "--data", data);
        }
        assertThat(installedFiles()).isEqualTo(before);
    }

    /** QEMU plays a processor without AVX. */
    @Test
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64")
    void theArchiveRunsOnAnOlderProcessorThanThatOfTheBuild() throws Exception {
        run("tar", "-xzf", built("granary-*.tar.gz"), "--strip-components=1", "-C", installed);
        Path java = installed.resolve("runtime/bin/java");
        Path real = Files.move(java, java.resolveSibling("real-java"));
        Files.writeString(java, """
                #!/bin/sh
                ulimit -c 0
                cd '%s'
                exec '%s' -cpu Westmere '%s' "$@"
                """.formatted(folder, Programs.find("qemu-x86_64"), real));
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (String launcher : List.of("granary-server", "granary")) {
            assertThat(run(installed.resolve("bin").resolve(launcher), "--version")).contains(Version.GRANARY);
        }
    }

    @Test
    void theNodeOfTheDebianPackageServesOnlyItsMachine() throws Exception {
        Path dpkg = Programs.find("dpkg-deb");
        Path debianPackage = built("granary_*.deb");
        assertThat(run(dpkg, "--field", debianPackage, "Version")).isEqualTo(Version.GRANARY + "\n");
        assertThat(run(dpkg, "--field", debianPackage, "Description")).contains("(commit " + Build.COMMIT + ")");
        run(dpkg, "--extract", debianPackage, installed);
        assertThat(installed.resolve("usr/share/doc/granary/copyright")).content().contains("/usr/lib/granary/THIRD-PARTY.md");
        assertThatItHasTheSbomAndTheLicences(installed.resolve("usr/lib/granary"));
        setPermissions("r-xr-xr-x");

        String packaged = Files.readString(installed.resolve("etc/granary/granary.conf"));
        Path configuration = Files.writeString(folder.resolve("granary.conf"), packaged.replace("/var/lib/granary", folder.toString()));
        int port = NodePorts.next();
        Process server = start(installed.resolve("usr/bin/granary-server"), configuration, "--port", port, "--logfile", "");
        try {
            assertThat(server.inputReader().lines().anyMatch(line -> line.contains("Ready to accept connections"))).isTrue();
            try (Connection node = Connection.open(Address.local(port), TIMEOUT_MS)) {
                assertThat(node.call("CONFIG", "GET", "bind").items().get(1).text()).isEqualTo("127.0.0.1 -::1");
                assertThat(node.call("CONFIG", "GET", "protected-mode").items().get(1).text()).isEqualTo("yes");
            }
        } finally {
            server.destroy();
        }
        assertThat(server.waitFor()).isZero();
    }
}
