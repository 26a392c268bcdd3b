package io.granary.tools.docs;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The real launchers over the classes under test: laid out as the distribution is, with one jar that names all others. */
public final class TestDistribution {

    private TestDistribution() {}

    /** The built distribution. The build names it in the system property {@code granary.dist}. */
    public static Path built() {
        String built = System.getProperty("granary.dist");
        assertNotNull(built, "this test needs the built distribution: -Dgranary.dist=FOLDER");
        return Path.of(built);
    }

    /** The bin folder of the built distribution if the system property {@code granary.dist} names one, or else of one in {@code folder}. */
    static Path builtOrIn(Path folder, Path repository) throws IOException {
        String built = System.getProperty("granary.dist");
        return built == null ? in(folder, repository) : Path.of(built, "bin");
    }

    /**
     * Lays out a checkout whose distribution is the built one if the system property {@code granary.dist} names one, or else as
     * {@link #in}. Returns its bin folder.
     */
    public static Path checkoutOr(Path folder, Path repository) throws IOException {
        String built = System.getProperty("granary.dist");
        if (built == null) {
            return in(folder, repository);
        }
        Files.createFile(folder.resolve("pom.xml"));
        Files.createSymbolicLink(Files.createDirectory(folder.resolve("target")).resolve("dist"), Path.of(built));
        return copyLaunchers(folder, repository);
    }

    /** Lays it out; returns its bin folder. */
    public static Path in(Path folder, Path repository) throws IOException {
        Path bin = copyLaunchers(folder, repository);
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.CLASS_PATH, classPath());
        Path jar = Files.createDirectories(folder.resolve("lib/tools")).resolveSibling("all.jar");
        try (OutputStream out = Files.newOutputStream(jar)) {
            new JarOutputStream(out, manifest).close();
        }
        return bin;
    }

    private static Path copyLaunchers(Path folder, Path repository) throws IOException {
        Path bin = Files.createDirectories(folder.resolve("bin"));
        try (Stream<Path> launchers = Files.list(repository.resolve("bin"))) {
            for (Path launcher : launchers.toList()) {
                Path copy = Files.copy(launcher, bin.resolve(launcher.getFileName()));
                if (!copy.toFile().setExecutable(true)) {
                    throw new IOException("cannot make " + copy + " executable");
                }
            }
        }
        return bin;
    }

    private static String classPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(entry -> Path.of(entry).toAbsolutePath().toUri().toString()).collect(Collectors.joining(" "));
    }
}
