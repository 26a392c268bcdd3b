package io.granary.tools.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * The real dpkg installs the package into an empty root, and runs its scripts there with chroot. Small scripts stand for adduser and
 * systemd: the node runs while the file {@code /run/node} exists.
 */
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class DebianPackageTest {

    private static final int GRANARY_UID = 4711;

    @TempDir
    private Path root;

    @Test
    @Tag("system")
    void anInstallationStartsTheNodeAndAnUpgradeKeepsWhatTheAdministratorHasChosen() throws Exception {
        layOutSystem();
        Path node = root.resolve("run/node");
        Path configuration = root.resolve("etc/granary/granary.conf");
        Path data = root.resolve("var/lib/granary");

        install();
        assertThat(node).exists();
        assertThat(ownerAndMode(configuration)).isEqualTo(GRANARY_UID + " rw-r-----");
        assertThat(ownerAndMode(data)).isEqualTo(GRANARY_UID + " rwxr-x---");

        for (Path file : List.of(configuration, data)) {
            Files.setAttribute(file, "unix:uid", 0);
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxrwx---"));
        }
        dpkg("--remove", "granary");
        assertThat(node).doesNotExist();
        assertThat(install()).doesNotContain("restart the node");
        assertThat(node).exists();
        assertThat(ownerAndMode(configuration)).isEqualTo("0 rwxrwx---");

        Files.delete(configuration);
        assertThat(install()).contains("restart the node");
        assertThat(configuration).doesNotExist();
        assertThat(ownerAndMode(data)).isEqualTo("0 rwxrwx---");
    }

    @Test
    @Tag("soak")
    @Tag("release")
    void lintianFindsNoError() throws Exception {
        assertThat(run(Programs.find("lintian"), "--allow-root", "--fail-on", "error", PackagesTest.built("granary_*.deb")))
                .doesNotContainPattern("(?m)^E: ");
    }

    private void layOutSystem() throws IOException, InterruptedException {
        for (String folder : List.of("bin", "dev", "etc", "run/systemd/system", "var/lib/dpkg")) {
            Files.createDirectories(root.resolve(folder));
        }
        for (String name : List.of("sh", "chown", "chmod", "mkdir", "rm")) {
            Path program = Programs.find(name);
            Files.copy(program, root.resolve("bin").resolve(name));
            for (String library : run("ldd", program).lines().flatMap(line -> Stream.of(line.split("\\s"))).toList()) {
                if (library.startsWith("/")) {
                    run("cp", "--parents", "--dereference", library, root);
                }
            }
        }
        script("adduser", "echo granary:x:%1$d:%1$d::/:/bin/sh > /etc/passwd; echo granary:x:%1$d: > /etc/group".formatted(GRANARY_UID));
        script("dpkg-statoverride", "exit 1");
        script("deb-systemd-helper", "exit 0");
        script("deb-systemd-invoke", "case $1 in start) : > /run/node ;; stop) rm /run/node ;; *) exit 1 ;; esac");
        script("systemctl", "case $2 in daemon-reload) ;; is-active) [ -e /run/node ] ;; *) exit 1 ;; esac");
    }

    private void script(String name, String text) throws IOException {
        Path file = Files.writeString(root.resolve("bin").resolve(name), "#!/bin/sh\n" + text + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private String install() throws IOException, InterruptedException {
        return dpkg("--install", PackagesTest.built("granary_*.deb"));
    }

    private String dpkg(String action, Object target) throws IOException, InterruptedException {
        return run("env", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", Programs.find("dpkg"), "--root=" + root,
                "--log=" + root.resolve("dpkg.log"), "--force-depends", "--force-unsafe-io", action, target);
    }

    private static String ownerAndMode(Path file) throws IOException {
        return Files.getAttribute(file, "unix:uid") + " " + PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    private static String run(Object... words) throws IOException, InterruptedException {
        Process program = new ProcessBuilder(Stream.of(words).map(Object::toString).toList()).redirectErrorStream(true).start();
        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(program.waitFor()).as(output).isZero();
        return output;
    }
}
