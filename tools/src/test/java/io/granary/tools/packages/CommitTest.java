package io.granary.tools.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code packages/commit} names a commit only if exactly this commit is built. */
@Tag("system")
class CommitTest {

    @TempDir
    private Path folder;

    @Test
    void changedAndNewFilesDoNotPassForTheCommit() throws IOException, InterruptedException {
        Path checkout = sourcesIn(folder.resolve("checkout"));
        String commit = commitAll(checkout).substring(0, 8);
        assertThat(name(checkout)).isEqualTo(commit);

        FileTime early = FileTime.fromMillis(0);
        Files.setLastModifiedTime(folder.resolve("name"), early);
        assertThat(name(checkout)).isEqualTo(commit);
        assertThat(Files.getLastModifiedTime(folder.resolve("name"))).isEqualTo(early);

        Files.writeString(checkout.resolve("New.java"), "");
        assertThat(name(checkout)).isEqualTo(commit + "-dirty");

        Files.move(checkout.resolve("New.java"), checkout.resolve("Old.java"), StandardCopyOption.REPLACE_EXISTING);
        assertThat(name(checkout)).isEqualTo(commit + "-dirty");
    }

    @Test
    void anArchiveInsideAnotherRepositoryHasNoCommit() throws IOException, InterruptedException {
        Path archive = sourcesIn(folder.resolve("other/granary"));
        commitAll(folder.resolve("other"));

        assertThat(name(archive)).isEqualTo("unknown");
    }

    @Test
    void aCheckoutOnAMachineWithoutGitHasNoCommit() throws IOException, InterruptedException {
        Path checkout = sourcesIn(folder.resolve("checkout"));
        commitAll(checkout);
        Path programs = Files.createDirectory(folder.resolve("bin"));
        for (String program : List.of("cat", "dirname", "mkdir", "readlink")) {
            Files.createSymbolicLink(programs.resolve(program), Programs.find(program));
        }

        assertThat(name(checkout, programs.toString())).isEqualTo("unknown");
    }

    private static Path sourcesIn(Path root) throws IOException {
        Files.copy(Path.of("../packages/commit"), Files.createDirectories(root.resolve("packages")).resolve("commit"));
        Files.writeString(root.resolve("Old.java"), "class Old {}");
        return root;
    }

    private String commitAll(Path root) throws IOException, InterruptedException {
        git(root, "init");
        git(root, "add", ".");
        git(root, "-c", "user.name=Test", "-c", "user.email=test@example.org", "commit", "--message", "Test");
        return git(root, "rev-parse", "HEAD");
    }

    private String git(Path root, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(Programs.find("git").toString(), "-C", root.toString()));
        command.addAll(List.of(arguments));
        return run(command, System.getenv("PATH"));
    }

    private String name(Path root) throws IOException, InterruptedException {
        return name(root, System.getenv("PATH"));
    }

    private String name(Path root, String path) throws IOException, InterruptedException {
        run(List.of("/bin/sh", root.resolve("packages/commit").toString(), folder.resolve("name").toString()), path);
        return Files.readString(folder.resolve("name")).strip();
    }

    /** Runs a program without the user's settings of git. */
    private String run(List<String> command, String path) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().putAll(Map.of("PATH", path, "HOME", folder.toString()));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes());
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
