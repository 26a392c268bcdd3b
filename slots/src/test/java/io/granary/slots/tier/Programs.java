package io.granary.slots.tier;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Finds the programs and files that tests need beside the JDK. A test fails if one is missing, so that a lost package cannot remove tests
 * silently. A test of {@link Tier#VERIFY} fails even if the machine has it, because other machines do not.
 */
public final class Programs {

    private static final String ADVICE = ".ci/install installs all that the tests need";

    private Programs() {}

    /** The path of a program on the PATH or in {@code /usr/sbin}. A name with a folder is the path itself. */
    public static Path find(String program) {
        requireLaterTier(program);
        return Stream.concat(Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator)), Stream.of("/usr/sbin"))
                .map(folder -> Path.of(folder).resolve(program)).filter(Files::isExecutable).findFirst()
                .orElseThrow(() -> new AssertionError(program + " is not installed. " + ADVICE));
    }

    /**
     * The path of a file that {@code .ci/install} puts below the {@code target} of the repository, such as
     * {@code redis-6/bin/redis-server}.
     */
    public static Path installed(String file) {
        requireLaterTier(file);
        Path path = Path.of("..", "target", file).toAbsolutePath().normalize();
        if (!Files.exists(path)) {
            throw new AssertionError(path + " does not exist. " + ADVICE);
        }
        return path;
    }

    /** The distribution of the last release. */
    public static Path lastRelease() {
        return installed("released/target/dist");
    }

    private static void requireLaterTier(String needed) {
        assertNotEquals(Tier.VERIFY, Tier.current(),
                () -> "./mvnw verify needs only a JDK, so a test with " + needed + " needs the tag system");
    }
}
