package io.granary.node.limits;

import static org.awaitility.Awaitility.await;

import io.granary.node.Main;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.kit.Connection;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A node in a process of its own, with the heap that it has in a container of 256 MB. The process ends if the heap is full. */
final class SmallHeapNode implements AutoCloseable {

    static final int EVENT_LOOPS = 4;

    private static final String JVM_OPTIONS = """
            -XX:+UseSerialGC -Xms24m -Xmn16m -Xmx64m -XX:MaxDirectMemorySize=4g -XX:+UseCompactObjectHeaders -XX:+ExitOnOutOfMemoryError
            -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
            --add-opens=java.base/java.nio=ALL-UNNAMED --add-exports=java.base/jdk.internal.vm=ALL-UNNAMED""";

    private final int port = NodePorts.next();
    private final Path log;
    private final Process process;

    /** Starts the process, and does not wait for it. */
    SmallHeapNode(Path folder, String... directives) throws IOException {
        log = folder.resolve("log");
        List<String> command = new ArrayList<>(List.of(ProcessHandle.current().info().command().orElseThrow()));
        command.addAll(List.of(JVM_OPTIONS.split("\\s+", -1)));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName(), "--port", Integer.toString(port),
                // scripts that exhaust the heap run for seconds, and other clients must not get BUSY meanwhile
                "--busy-reply-threshold", "3600000",
                "--bind", "127.0.0.1", "--dir", folder.toString(), "--save", "", "--io-threads", Integer.toString(EVENT_LOOPS)));
        command.addAll(List.of(directives));
        process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }

    void awaitStart() {
        await().until(() -> Files.readString(log).contains("Ready to accept connections"));
    }

    Connection connect() {
        return Connection.raw(port);
    }

    /** Collects the garbage, and counts the objects of each class. The collector's fillers for the remaining gaps do not count. */
    Map<String, Long> liveObjects() throws IOException {
        Process jcmd = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                Long.toString(process.pid()), "GC.class_histogram").redirectErrorStream(true).start();
        try (BufferedReader histogram = jcmd.inputReader()) {
            return Pattern.compile("\\d+: +(\\d+) +\\d+ +(\\S+)").matcher(histogram.readAllAsString()).results()
                    .filter(row -> !row.group(2).contains("jdk.internal.vm.Filler"))
                    .collect(Collectors.toMap(row -> row.group(2), row -> Long.parseLong(row.group(1)), Long::sum));
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
