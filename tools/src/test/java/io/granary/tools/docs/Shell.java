package io.granary.tools.docs;

import io.granary.tools.cluster.TestLauncher;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A folder, ports and programs in which commands of a page are run. Ports of the page from 7000 to 7019, and those of the
 * bus above them, stand for others that are free. The machines 10.0.0.x of the page are loopback addresses, and each has a
 * folder here for {@code ssh} and {@code scp}. What a command exports the later ones have. All processes that were begun here
 * end with it. {@code bin/granary up} is told its first port, and so opens the port before it in the place of 6379.
 */
final class Shell implements AutoCloseable {

    static final int PORTS = 20;
    private static final int SECONDS_MAX = 180;
    private static final Pattern PORT = Pattern.compile("(?<![\\d.])(1?70[01]\\d)(?!\\d)");
    private static final int PAGE_PORT = 7000;
    private static final int BUS_OFFSET = 10_000;
    private static final String EXPORT = "export ";
    private static final Map<String, String> REMOTE = Map.of(
            "ssh", """
                    #!/bin/bash
                    mkdir -p "machines/$1" && cd "machines/$1" && shift && exec bash -c "$*"
                    """,
            "scp", """
                    #!/bin/bash
                    to=${!#}
                    exec cp "${@:1:$#-1}" "machines/${to%%:*}/${to#*:}"
                    """);
    /** A replica of the page gets its data at once, where others could come in the next five seconds and share them. */
    private static final String AT_ONCE = "repl-diskless-sync-delay 0\n";

    /**
     * All test JVMs together have one shell at a time, because each starts many JVMs. Side by side on two cores, nodes wait so long for the
     * processor that they miss the node timeout of the page, and the commands their own timeouts.
     */
    private final FileChannel turn;
    private final Path folder;
    private final Path programs;
    private final Path remote;
    private final int firstPort;
    private final Map<String, String> exported = new HashMap<>();
    private List<String> entrance = List.of();

    /**
     * @param programs the folder of {@code granary} and {@code granary-server}
     * @param firstPort the first of {@link #PORTS} free ports
     */
    Shell(Path folder, Path programs, int firstPort) throws IOException {
        this.folder = folder;
        this.programs = programs;
        this.firstPort = firstPort;
        remote = Files.createDirectories(folder.resolve("remote"));
        for (Map.Entry<String, String> program : REMOTE.entrySet()) {
            Path file = Files.writeString(remote.resolve(program.getKey()), program.getValue());
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
        }
        turn = FileChannel.open(Path.of("target", "shell.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        turn.lock();
    }

    /** What a command did. */
    record Result(int status, String printed) {}

    /** The text of the page with the addresses and ports that are in use here. */
    String withAddresses(String text) {
        String local = text.replace("10.0.0.", "127.0.0.").replaceAll("bin/granary up(?!.*(--port|--data))", "$0 --port 7001")
                .replaceAll("\\b6379\\b", "7000");
        return PORT.matcher(local).replaceAll(found -> {
            int port = Integer.parseInt(found.group(1));
            int offset = port >= BUS_OFFSET ? BUS_OFFSET : 0;
            return Integer.toString(firstPort + offset + port - offset - PAGE_PORT);
        });
    }

    void write(String path, String content) throws IOException {
        Path file = folder.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, withAddresses(content) + (path.equals("granary.conf") ? AT_ONCE : ""));
    }

    /** Runs the next commands after these words, such as {@code ip netns exec NAME}. */
    void enter(List<String> words) {
        entrance = words;
    }

    Result run(String command) throws IOException, InterruptedException {
        if (command.startsWith(EXPORT)) {
            String[] assignment = command.substring(EXPORT.length()).split("=", 2);
            exported.put(assignment[0], assignment[1]);
            return new Result(0, "");
        }
        Path out = Files.createTempFile("story", ".out");
        try {
            // Linux may give each session the same share of the cores. Each daemon has its own session, so the command gets one, too.
            List<String> words = Stream.of(List.of("setsid"), entrance, List.of("bash", "-c", withAddresses(command)))
                    .flatMap(List::stream).toList();
            ProcessBuilder builder = new ProcessBuilder(words).directory(folder.toFile())
                    .redirectInput(new File("/dev/null")).redirectErrorStream(true).redirectOutput(out.toFile());
            Map<String, String> environment = builder.environment();
            environment.put("PATH", remote + File.pathSeparator + programs + File.pathSeparator + environment.get("PATH"));
            environment.put("JAVA25_HOME", System.getProperty("java.home"));
            environment.put("JAVA_OPTS", TestLauncher.SHORT_LIFE);
            environment.put("GRANARY_NO_BUILD", "1");
            environment.remove("JAVA_TOOL_OPTIONS");
            environment.putAll(exported);
            Process process = builder.start();
            if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
            }
            return new Result(process.exitValue(), Files.readString(out).replaceAll("\u001b\\[[0-9;]*m", ""));
        } finally {
            Files.delete(out);
        }
    }

    /** Ends every process that works in this shell's folder. */
    @Override
    public void close() throws IOException {
        try (turn; Stream<Path> processes = Files.list(Path.of("/proc"))) {
            processes.filter(process -> process.getFileName().toString().matches("\\d+")).filter(this::isOurs)
                    .forEach(process -> ProcessHandle.of(Long.parseLong(process.getFileName().toString()))
                            .ifPresent(Shell::end));
        }
    }

    private static void end(ProcessHandle process) {
        process.destroyForcibly();
        process.onExit().orTimeout(SECONDS_MAX, TimeUnit.SECONDS).join();
    }

    private boolean isOurs(Path process) {
        try {
            return Files.readSymbolicLink(process.resolve("cwd")).startsWith(folder.toRealPath());
        } catch (IOException _) {
            // it is another user's, or has just ended
            return false;
        }
    }
}
