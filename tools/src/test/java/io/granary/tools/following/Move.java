package io.granary.tools.following;

import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.kit.TcpProxy;
import io.granary.node.trial.JvmCluster;
import io.granary.resp.RequestEncoder;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.granary.Run;
import io.granary.tools.granary.StoryPromise;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The move of applications from a server with ten databases to a cluster of three shards, with the commands that an operator would
 * type. The server is behind a line that can be cut.
 */
final class Move implements AutoCloseable {

    private static final int DATABASES = 10;
    /** The smallest size of a backlog, and how many such changes surely fill it. */
    static final int BACKLOG_BYTES = 16 * 1024;
    private static final int BACKLOG_CHANGES = 20;
    private static final int TIMEOUT_MS = 60_000;
    private static final int SLOT_OF_B = 3300;
    private static final int BATCH = 1000;
    static final Duration PATIENCE = Duration.ofMinutes(2);

    private final OldProgram program;
    private final int standaloneServer;
    private final MoveTarget target;
    private final TcpProxy line;
    private final @Nullable TrialNode replica;
    private final Applications applications = new Applications();
    private volatile TrialNode server;

    /**
     * @param standaloneServer the server inside the cluster that gets the keys, counted from 1, or 0 for the cluster itself
     * @param replicas whether the server and each primary of the cluster have a replica
     * @param directives of the server
     */
    Move(OldProgram program, Path folder, int standaloneServer, boolean replicas, String... directives) throws IOException {
        this.program = program;
        this.standaloneServer = standaloneServer;
        server = program.start(folder.resolve("old"), directives);
        String port = Integer.toString(server.address().port());
        replica = replicas ? program.start(folder.resolve("replica"), "--replicaof", Address.LOOPBACK, port) : null;
        line = new TcpProxy(server.address().port());
        ClusterPlan plan = ClusterPlan.of(3, replicas ? 1 : 0, StoryPromise.directives("--cluster-databases", "16",
                "--enable-debug-command", "yes", "--cluster-shared", "functions"));
        target = new MoveTarget(JvmCluster.startOnOneHost(plan));
    }

    /** Gives the server keys of some types before the cluster follows it. */
    void fill(int keys) throws IOException {
        try (Connection connection = Connection.open(server.address(), TIMEOUT_MS)) {
            for (int i = 0; i < keys; i += BATCH) {
                connection.call("SELECT", i / BATCH % DATABASES);
                connection.callAll(IntStream.range(i, Math.min(keys, i + BATCH)).mapToObj(Move::firstValue).toList());
            }
        }
    }

    /** The request that writes one of the first keys, of various types. */
    static Object[] firstValue(int number) {
        String key = "first:" + number;
        return switch (number % 8) {
            case 0 -> new Object[] {"HSET", key, "a", number, "b", "text"};
            case 1 -> new Object[] {"RPUSH", key, number, "text"};
            case 2 -> new Object[] {"ZADD", key, number, "member"};
            case 3 -> new Object[] {"SADD", key, number, "text"};
            case 4 -> new Object[] {"SET", key, number, "PX", 5_000_000};
            default -> new Object[] {"SET", key, "value " + number};
        };
    }

    /** Starts one application for each database. */
    void startWriters(long seed, long paceNanos) {
        for (int i = 0; i < DATABASES; i++) {
            applications.add(new NumberedWriter("writer:" + i, i, seed, paceNanos, () -> server.address(),
                    NewPlaces.of(target.addresses(), standaloneServer)));
        }
    }

    /** Runs {@code granary follow}, which returns when the cluster has all keys. */
    void follow() {
        List<String> words = new ArrayList<>(List.of("follow", line.address(), target.any()));
        if (standaloneServer > 0) {
            words.addAll(List.of("--standalone-server", Integer.toString(standaloneServer)));
        }
        Run.expecting(0, words.toArray(String[]::new));
    }

    TcpProxy line() {
        return line;
    }

    MoveTarget target() {
        return target;
    }

    Applications applications() {
        return applications;
    }

    /** Waits until the cluster has all changes up to now. */
    void awaitChanges() throws IOException {
        target.awaitChanges(1, _ -> offset(server));
    }

    /** The server fails without notice, and its replica becomes the primary. It has all writes. */
    void failOverOldServer() throws IOException {
        TrialNode next = Objects.requireNonNull(replica, "there are no replicas");
        applications.hold();
        long offset = offset(server);
        await().atMost(PATIENCE).until(() -> offset(next) >= offset);
        server.kill();
        next.ask("REPLICAOF", "NO", "ONE");
        server = next;
        applications.release();
    }

    /**
     * The server is killed, and comes back with its latest snapshot file. So it has forgotten the writes since, and begins another history
     * with another replication ID.
     */
    void restartOldServer() throws IOException {
        server.ask("SAVE");
        applications.awaitWrites(20);
        applications.hold();
        server.kill();
        server.start();
        await().atMost(PATIENCE).ignoreExceptions().until(() -> server.ask("PING").equals("PONG"));
        applications.release();
    }

    /** A server that has restarted from an earlier snapshot may have lost more than its last minute. Then the cluster waits. */
    void allowNewCopy() throws IOException {
        await().atMost(PATIENCE).until(() -> Run.of("following", target.any(), "--copy-again", "--yes").code() == 0 || copies() > 0);
        // Until the new copy begins, the cluster reports its offset in the former history. Redis 6 counts from 0 again.
        server.ask("SET", "{b}restarted", "yes");
        await().atMost(PATIENCE).until(() -> "1".equals(MoveTarget.ask(target.cluster().owner(SLOT_OF_B), "EXISTS", "{b}restarted")));
    }

    /** From now on, the server deletes an expired key only when a client asks for it. */
    void stopExpiry() throws IOException {
        server.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0);
    }

    /** Fills the backlog of the server with other changes. */
    void fillBacklog() throws IOException {
        for (int i = 0; i < BACKLOG_CHANGES; i++) {
            server.ask("SET", "long", "x".repeat(BACKLOG_BYTES) + i);
        }
    }

    /** How many copies the server has sent. */
    int copies() throws IOException {
        return Integer.parseInt(Objects.requireNonNull(server.ask("INFO", "stats")).replaceAll("(?s).*sync_full:(\\d+).*", "$1"));
    }

    private static long offset(TrialNode node) throws IOException {
        return Long.parseLong(Objects.requireNonNull(node.ask("INFO", "replication"))
                .replaceAll("(?s).*master_repl_offset:(\\d+).*", "$1"));
    }

    /** Moves the applications, and checks that nothing is missing, changed or done twice, and how long they waited. */
    void takeOver(double waitMsMax) throws IOException {
        applications.takeOver(target.any(), waitMsMax, program.needsStoppedWriters());
        check();
    }

    /** Begins to take over as the command does, which is killed after some time. */
    void takeOverAndKill(long afterMs) throws IOException {
        try (Socket command = new Socket(Address.LOOPBACK, Address.parse(target.any()).port())) {
            command.getOutputStream().write(RequestEncoder.encode("CLUSTER", "FOLLOW", "TAKEOVER"));
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(afterMs));
        }
    }

    /** Asks a node to take over. Returns whether it did so; it may refuse because of another take-over. */
    boolean asksToTakeOver() throws IOException {
        try (Connection connection = Connection.open(Address.parse(target.any()), TIMEOUT_MS)) {
            connection.call("CLUSTER", "FOLLOW", "TAKEOVER");
            return true;
        } catch (ErrorReply _) {
            return false;
        }
    }

    boolean oldServerRefusesWrites() throws IOException {
        return refusesWrites(server);
    }

    /** Waits until one of both sides accepts writes again. Returns whether it is the cluster. */
    boolean awaitOneSide() {
        // the take-over may end the connection that asks
        await().atMost(PATIENCE).ignoreExceptionsInstanceOf(IOException.class).until(() -> hasTakenOver() || !refusesWrites(server));
        return hasTakenOver();
    }

    /** Waits for the last step of a take-over whose command was killed. */
    void awaitDisconnection() {
        await().atMost(PATIENCE).ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> server.ask("INFO", "commandstats").contains("cmdstat_client|kill:calls=2"));
    }

    private boolean hasTakenOver() {
        return Run.expecting(0, "following", target.any(), "--json").out().contains("\"ended\"");
    }

    private static boolean refusesWrites(TrialNode node) throws IOException {
        try (Connection connection = Connection.open(node.address(), TIMEOUT_MS)) {
            return !connection.call("CONFIG", "GET", "min-replicas-to-write").items().getLast().text().equals("0");
        }
    }

    /**
     * Waits until all applications have moved, and checks that nothing is missing, changed or done twice. Returns for how many milliseconds
     * an application could not write.
     */
    double requireMoved() throws IOException {
        applications.awaitMoved();
        check();
        return applications.waitedMs();
    }

    private void check() throws IOException {
        try (Contents before = Contents.ofServer(server.address()); Contents after = standaloneServer == 0
                ? Contents.ofCluster(Address.parse(target.any()))
                : Contents.ofStandaloneServer(Address.parse(target.any()), standaloneServer)) {
            applications.check(before.withoutReadFence(), after);
        }
    }

    @Override
    public void close() throws IOException {
        applications.close();
        line.close();
        server.kill();
        if (replica != null) {
            replica.kill();
        }
        target.cluster().close();
    }
}
