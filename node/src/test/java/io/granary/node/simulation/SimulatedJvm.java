package io.granary.node.simulation;

import io.granary.node.simulation.hooks.Hooks;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The process in which the plays run, as the JVM of the tests sees it. All tests share it, because its first play takes longest. */
final class SimulatedJvm {

    static final SimulatedJvm SHARED = new SimulatedJvm();

    /** A failed play leaves the memory of its nodes, so a new process begins after so many of them. */
    private static final int FAILURES_PER_PROCESS = 100;
    private static final Path MEMORY = Path.of("/dev/shm");
    private static final long MEMORY_BYTES_MIN = 2L << 30;

    /** Has the patch of the JDK, the files of the running play, and the standard error. Null before the first play. */
    private Path folder;
    private volatile Process process;
    private int failures;

    private SimulatedJvm() {}

    synchronized Outcome play(Play play) {
        try {
            if (process == null || !process.isAlive() || failures >= FAILURES_PER_PROCESS) {
                failures = 0;
                start();
            }
            Outcome outcome = ask(play);
            failures += outcome.failure() == null ? 0 : 1;
            return outcome;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private Outcome ask(Play play) throws IOException {
        try {
            ObjectOutputStream request = new ObjectOutputStream(process.getOutputStream());
            request.writeObject(play);
            request.flush();
            return (Outcome) new ObjectInputStream(process.getInputStream()).readObject();
        } catch (IOException | ClassNotFoundException failure) {
            stop();
            throw new AssertionError("The simulated JVM has ended during " + play + ":\n"
                    + Files.readString(folder.resolve("errors")), failure);
        }
    }

    private void start() throws IOException {
        stop();
        if (folder == null) {
            Path made = Files.createTempDirectory(fastestFolder(), "granary-simulation");
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                stop();
                Folders.delete(made);
            }));
            patchJdk(made.resolve("java.base"));
            folder = made;
        }
        process = new ProcessBuilder(command()).redirectError(folder.resolve("errors").toFile()).start();
    }

    /** Plays spend a sixth of their time on the files of a real disk. In a container, the folder in memory is often too small. */
    private static Path fastestFolder() {
        return Files.isWritable(MEMORY) && MEMORY.toFile().getUsableSpace() >= MEMORY_BYTES_MIN ? MEMORY
                : Path.of(System.getProperty("java.io.tmpdir"));
    }

    private void stop() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    private List<String> command() throws IOException {
        List<String> words = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-ea:io.granary...", "--patch-module=java.base=" + folder.resolve("java.base"),
                "--add-exports=java.base/" + Hooks.class.getPackageName() + "=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED", "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow",
                // all objects have the same identity hash, so the order of a hash table does not depend on earlier plays
                "-XX:+UnlockExperimentalVMOptions", "-XX:hashCode=2",
                // nodes derive limits from these
                "-XX:ActiveProcessorCount=2", "-XX:+UseSerialGC", "-Xms1g", "-Xmx1g", "-XX:MaxDirectMemorySize=4g",
                // only for speed; only Linux knows the option for huge pages
                "-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UseTransparentHugePages", "-XX:ReservedCodeCacheSize=240m",
                "@../.mvn/fast-c2.args",
                // the standard output belongs to the outcomes
                "-XX:+DisplayVMOutputToStderr", "-Xlog:disable",
                "-Djava.io.tmpdir=" + Files.createDirectories(folder.resolve("files")), "-Duser.timezone=UTC",
                // the JDK would keep the threads of killed nodes
                "-Djdk.trackAllThreads=false",
                "-Djava.system.class.loader=" + RewritingLoader.class.getName(),
                "-Djava.nio.channels.spi.SelectorProvider=" + SimulatedChannels.class.getName(),
                "-Dio.netty.transport.noNative=true", "-Dio.netty.tryReflectionSetAccessible=true", "-Dio.netty.jfr.enabled=false",
                "-Dio.netty.allocator.type=unpooled", "-Dio.netty.leakDetection.level=disabled", "-Dio.netty.machineId=02:00:00:00:00:01",
                "-Dio.netty.processId=1"));
        System.getProperties().stringPropertyNames().stream().filter(name -> name.startsWith("granary."))
                .forEach(name -> words.add("-D" + name + "=" + System.getProperty(name)));
        // simulated time does not depend on the machine's load
        words.add("-Dgranary.wait-seconds=30");
        words.addAll(List.of("-cp", System.getProperty("java.class.path"), Player.class.getName()));
        return words;
    }

    /** Writes the classes that replace those of this JDK. */
    private static void patchJdk(Path patch) throws IOException {
        Path base = Path.of(URI.create("jrt:/java.base"));
        Stream<String> edited = Edits.OF_JDK.keySet().stream().map(type -> type + ".class");
        for (String name : Stream.concat(Edits.TIMED_IN_JDK.stream(), edited).toList()) {
            if (!Files.exists(base.resolve(name))) {
                throw Edits.missing(name);
            }
            try (Stream<Path> files = Files.walk(base.resolve(name))) {
                for (Path file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
                    String relative = base.relativize(file).toString();
                    byte[] original = Files.readAllBytes(file);
                    byte[] changed = Edits.apply(relative.replace(".class", ""), original);
                    if (changed != original) {
                        write(patch.resolve(relative), changed);
                    }
                }
            }
        }
        try (InputStream hooks = Hooks.class.getResourceAsStream("Hooks.class")) {
            write(patch.resolve(Hooks.class.getName().replace('.', '/') + ".class"), hooks.readAllBytes());
        }
    }

    private static void write(Path file, byte[] content) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, content);
    }
}
