package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.spool.SpoolFolder;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * A cluster node with an append-only file, whose memory limit a test changes at run time. The kernel enforces this limit if the machine
 * allows {@link LimitedGroups}. {@code -Dgranary.directives=name=value,name=value} adds directives.
 */
final class LimitedNode implements AutoCloseable {

    /** Below 2 GB, so that the JVM gets the options for small containers. */
    static final long WIDE_BYTES = 1536L << 20;

    private static final long SAMPLE_NANOS = 2_000_000;
    private static final String DIRECTIVES = "bind=127.0.0.1,save=,cluster-enabled=yes,cluster-databases=2,cluster-node-timeout=120000,"
            + "appendonly=yes,auto-aof-rewrite-percentage=0,rdbcompression=no,enable-debug-command=local,repl-diskless-sync-delay=0,";

    private final Path directory;
    private final LimitedGroups groups;
    private final List<String> command;
    private final int port = NodePorts.next();
    private long limitBytes;
    private Process process;
    private Connection client;

    /** @param directives each as {@code name=value} */
    LimitedNode(Path parent, String... directives) throws IOException {
        this(parent, WIDE_BYTES, directives);
    }

    /** @param mostBytes the first limit, from which the JVM gets its options. No later one may be higher */
    LimitedNode(Path parent, long mostBytes, String... directives) throws IOException {
        limitBytes = mostBytes;
        directory = Files.createTempDirectory(parent, "node");
        groups = new LimitedGroups(directory, mostBytes);
        command = new ArrayList<>(groups.real());
        // A node polls its cgroup only once a second. So it sees a wide one, and learns of the limit from memory-limit.
        command.addAll(groups.imitated());
        command.addAll(List.of(TestDistribution.built().resolve("bin/granary-server").toString(), "--port", Integer.toString(port),
                "--dir", directory.toString()));
        for (String directive : (DIRECTIVES + String.join(",", directives) + "," + System.getProperty("granary.directives", ""))
                .split(",", -1)) {
            if (!directive.isEmpty()) {
                command.addAll(List.of(("--" + directive).split("=", 2)));
            }
        }
    }

    /** Starts the process within the present limit, and waits until it has loaded its data. */
    void start(boolean warmsUp) throws IOException {
        launch(warmsUp);
        awaitUntil(() -> log().contains("Ready to accept connections"));
        reconnect();
        awaitUntil(() -> info("persistence", "loading") == 0 && !ask("INFO server").text().contains("rehearsing:1"));
        if (warmsUp) {
            stopC2();
        }
    }

    /** Starts a process that has to end with an error, not by an OOM kill and not above its limit. Returns its log. */
    String failToStart() throws IOException {
        launch(false);
        Path status = Path.of("/proc/" + process.pid(), "status");
        await().atMost(Duration.ofMinutes(3)).pollInSameThread().pollInterval(Duration.ofNanos(SAMPLE_NANOS))
                .ignoreExceptionsInstanceOf(IOException.class).until(() -> {
                    assertThat(log()).doesNotContain("Ready to accept connections");
                    if (!process.isAlive()) {
                        return true;
                    }
                    assertThat(Files.readAllLines(status).stream().filter(line -> line.startsWith("RssAnon:"))
                            .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10).sum()).isLessThan(limitBytes);
                    return false;
                });
        assertThat(process.exitValue()).as(log()).isOne();
        return log();
    }

    Path directory() {
        return directory;
    }

    private void launch(boolean warmsUp) throws IOException {
        Path log = directory.resolve("log");
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(command)).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.command().addAll(List.of("--memory-limit", Long.toString(limitBytes)));
        builder.environment().put("GRANARY_REHEARSAL", warmsUp ? "yes" : "no");
        if (!warmsUp) {
            builder.command().replaceAll(word -> word.startsWith("JAVA_OPTS=") ? word + " -XX:TieredStopAtLevel=1" : word);
        }
        process = builder.start();
    }

    /** A compilation of C2 takes tens of megabytes at a random moment, which a test would ascribe to its request. */
    private void stopC2() throws IOException {
        Path rules = Files.writeString(directory.resolve("compiler.json"), "[{match: \"*.*\", c2: {Exclude: true}}]");
        Process jcmd = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                Long.toString(process.pid()), "Compiler.directives_add", rules.toString()).redirectErrorStream(true).start();
        assertThat(jcmd.inputReader().readAllAsString()).contains("1 compiler directives added");
    }

    void awaitUntil(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(3)).failFast(this::requireAlive).until(condition);
    }

    private void requireAlive() throws IOException {
        if (!process.isAlive()) {
            throw new AssertionError("The node has ended with " + process.exitValue() + ":\n" + log());
        }
    }

    String log() throws IOException {
        return Files.readString(directory.resolve("log"));
    }

    void takeAllSlots() {
        ask("CLUSTER ADDSLOTSRANGE 0 16383");
        awaitUntil(() -> ask("CLUSTER INFO").text().contains("cluster_state:ok"));
    }

    int port() {
        return port;
    }

    Connection client() {
        return client;
    }

    void reconnect() throws IOException {
        requireAlive();
        if (client != null) {
            client.close();
        }
        client = Connection.raw(port).timeoutMs(120_000);
    }

    Frame ask(String request) {
        return client.ask(request.split(" ", -1));
    }

    long info(String section, String field) {
        return ask("INFO " + section).text().lines().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1))).findFirst().orElseThrow();
    }

    void limit(long bytes) {
        limitBytes = bytes;
        await().pollInSameThread().pollDelay(Duration.ZERO).ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> groups.limit(bytes));
        client.configure("memory-limit", Long.toString(bytes));
    }

    /** Sets a limit that leaves so many bytes free, and forgets the peak. */
    void leaveFree(long freeBytes) throws IOException {
        long bytes = statusBytes("RssAnon") + freeBytes;
        limit(bytes + Math.min(statusBytes("RssFile"), bytes / 7));
        Files.writeString(Path.of("/proc/" + process.pid(), "clear_refs"), "5");
    }

    /** The pages of program files that count towards the limit. */
    long countedProgramBytes() throws IOException {
        return Math.min(statusBytes("RssFile"), limitBytes / 8);
    }

    /** By how much the peak of the resident size exceeds the limit. The pages of program files count only up to an eighth of the limit. */
    long excessBytes() throws IOException {
        return statusBytes("VmHWM") - Math.max(0, statusBytes("RssFile") - limitBytes / 8) - limitBytes;
    }

    /**
     * Measures the excess during one request. The peak of the resident size includes the mapped pages of a spill, which Linux can drop.
     * Linux keeps no peak of the anonymous memory, so that is sampled.
     */
    final class Peak {

        private final long earlierSpilledBytes = spilledBytes();
        private final long programBytes;
        private final CompletableFuture<Long> anonymousBytes;
        private volatile boolean ended;

        Peak() throws IOException {
            programBytes = countedProgramBytes();
            anonymousBytes = CompletableFuture.supplyAsync(this::sample, Thread.ofPlatform().daemon()::start);
        }

        private long sample() {
            long bytes = 0;
            try {
                do {
                    bytes = Math.max(bytes, statusBytes("RssAnon"));
                    LockSupport.parkNanos(SAMPLE_NANOS);
                } while (!ended);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
            return bytes;
        }

        /** Returns the {@link LimitedNode#excessBytes} without the pages of spills. */
        long end() throws IOException {
            ended = true;
            long excess = excessBytes();
            long spilled = spilledBytes() - earlierSpilledBytes;
            return spilled <= 0 ? excess : Math.clamp(anonymousBytes.join() + programBytes - limitBytes, excess - spilled, excess);
        }
    }

    long spilledBytes() {
        return info("replication", "spool_written_bytes");
    }

    boolean hasSpills() throws IOException {
        return Files.readString(Path.of("/proc/" + process.pid(), "maps")).contains(SpoolFolder.PREFIX);
    }

    private long statusBytes(String field) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + process.pid(), "status")).stream().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10).findFirst()
                .orElseThrow(() -> new AssertionError("The node was killed"));
    }

    /** Kills the process, and requires that the next one loads the same data within the present limit. */
    void restart() throws IOException {
        String digest = ask("DEBUG DIGEST").text();
        process.destroyForcibly().onExit().join();
        start(false);
        assertThat(ask("DEBUG DIGEST").text()).isEqualTo(digest);
    }

    @Override
    public void close() throws IOException {
        if (client != null) {
            client.close();
        }
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
        groups.close();
    }
}
