package io.granary.tools.aot;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.granary.node.embedded.NodePorts;
import io.granary.node.warmup.Workload;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.SilentReplica;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The training run for the JVM's AOT caches. It runs a finished distribution for a short time, and stores an AOT cache for each
 * launcher in the distribution's lib folder. A distribution without the caches works, but starts more slowly. So errors are only
 * reported.
 *
 * <p>With {@code --short} after the folder, the run leaves out the load. Its caches then have the classes of a start and of a failover,
 * but no profiles of commands.
 */
public final class AotTraining {

    /** The cache has the profiles of the methods that the second compiler has taken, which it does after some 5,000 calls. */
    private static final int ROUNDS = 5000;
    /** With this many keys, the compiler compiles all code that a primary runs for a full sync. */
    private static final int KEYS = 60_000;
    private static final int BATCH = 500;
    private static final int ROUNDS_WHILE_SYNCING = 20;
    private static final String VALUE = "v".repeat(64);
    /** More than the send buffer of a socket holds. */
    private static final int LARGE_VALUE_BYTES = 8 << 20;
    private static final int LARGE_REPLIES = 4;
    /** For each step. On a busy machine, one takes more than a minute. */
    private static final int SECONDS = 300;
    private static final int ASK_TIMEOUT_MS = 5000;

    private final Path dist;
    private final Path stage;
    private final boolean withLoad;

    private AotTraining(Path dist, Path stage, boolean withLoad) {
        this.dist = dist;
        this.stage = stage;
        this.withLoad = withLoad;
    }

    public static void main(String[] arguments) throws IOException {
        Path dist = Path.of(arguments[0]).toAbsolutePath();
        Path stage = Files.createTempDirectory("granary-training");
        try {
            new AotTraining(dist, stage, !List.of(arguments).contains("--short")).play();
            remove(stage);
        } catch (IOException e) {
            System.out.println("No AOT cache, the launchers will start slower. The logs are in " + stage + ". The reason: "
                    + e.getMessage());
        }
    }

    /** Removes the folder. If some files remain, that is no reason to fail. */
    private static void remove(Path stage) {
        try {
            MoreFiles.deleteRecursively(stage, RecursiveDeleteOption.ALLOW_INSECURE);
        } catch (IOException e) {
            System.out.println("Left behind: " + stage);
        }
    }

    /**
     * Starts a node with {@link CliScene}. The environment names the folder for AOT caches, so the CLI and the node write a cache
     * each when they end.
     */
    private void play() throws IOException {
        // The node also listens on the port before its own, for the standalone server.
        int port = NodePorts.next(2) + 1;
        Path data = stage.resolve("data");
        Process cli = launch(Integer.toString(port), data.toString());
        LocalCluster cluster = LocalCluster.of(data, port, 1);
        try (ClusterScene scene = new ClusterScene(Address.local(port), dist, stage, SECONDS)) {
            if (!Deadline.inSeconds(SECONDS).await(() -> !cli.isAlive()) || cli.exitValue() != 0) {
                throw new IOException(Files.readString(stage.resolve("cli.out")).strip());
            }
            if (withLoad) {
                playLoad(port);
            }
            scene.play();
        } finally {
            cluster.stop(Deadline.inSeconds(SECONDS));
        }
        for (String launcher : List.of("granary-server", "granary")) {
            String cache = launcher + ".aot";
            Files.move(stage.resolve(cache), dist.resolve("lib", cache), StandardCopyOption.REPLACE_EXISTING);
        }
        Path runtime = dist.resolve("runtime");
        Path java = Files.exists(runtime) ? runtime : Path.of(System.getProperty("java.home"));
        Files.copy(java.resolve("release"), dist.resolve("lib/aot.release"), StandardCopyOption.REPLACE_EXISTING);
    }

    private static void playLoad(int port) throws IOException {
        try (Connection connection = Connection.open(Address.local(port), ASK_TIMEOUT_MS)) {
            if (!Deadline.inSeconds(SECONDS).await(() -> connection.text("INFO", "server").contains("rehearsing:0"))) {
                throw new IOException("the JIT warm-up does not end");
            }
            playFullSocket(connection);
            Workload.runAt(port, ROUNDS);
            connection.call("MEMORY", "PURGE");
            playReplica(connection, Address.local(port));
        }
    }

    /** Makes writes to a socket incomplete. Otherwise a node's first slow reader would deoptimize the code that sends all replies. */
    private static void playFullSocket(Connection connection) throws IOException {
        connection.call("SET", "large", "v".repeat(LARGE_VALUE_BYTES));
        for (int i = 0; i < LARGE_REPLIES; i++) {
            connection.call("GET", "large");
        }
        connection.call("DEL", "large");
    }

    /**
     * Attaches a replica, so that the cache covers a full sync. Otherwise clients of a new primary would wait while the
     * compiler is busy with the code for its first replica.
     */
    private static void playReplica(Connection connection, Address node) throws IOException {
        connection.call("CONFIG", "SET", "repl-diskless-sync-delay", "0");
        write(connection, 0, KEYS);
        for (int i = 0; i < 2; i++) {
            CompletableFuture<SilentReplica> attached = CompletableFuture.supplyAsync(() -> attach(node));
            for (int round = 0; round < ROUNDS_WHILE_SYNCING; round++) {
                write(connection, round * BATCH, BATCH);
            }
            try (SilentReplica _ = attached.join()) {
                write(connection, 0, KEYS / 2);
            } catch (CompletionException e) {
                throw new IOException(e.getCause());
            }
        }
    }

    private static SilentReplica attach(Address node) {
        try {
            return SilentReplica.attach(node);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private static void write(Connection connection, int from, int count) throws IOException {
        for (int i = from; i < from + count; i += BATCH) {
            for (int j = i; j < i + BATCH; j++) {
                connection.send("SET", "key:" + j, VALUE);
            }
            for (int j = i; j < i + BATCH; j++) {
                connection.receive();
            }
        }
    }

    private Process launch(String... arguments) throws IOException {
        List<String> words = new ArrayList<>(List.of(arguments));
        words.addFirst(dist.resolve("bin/granary").toString());
        ProcessBuilder builder = new ProcessBuilder(words)
                .redirectErrorStream(true).redirectOutput(stage.resolve("cli.out").toFile());
        builder.environment().put("GRANARY_AOT_OUTPUT", stage.toString());
        builder.environment().put("GRANARY_REHEARSAL", withLoad ? "yes" : "no");
        builder.environment().put("JAVA25_HOME", System.getProperty("java.home"));
        return builder.start();
    }
}
