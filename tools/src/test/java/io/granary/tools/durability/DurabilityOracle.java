package io.granary.tools.durability;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.Writer;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Fails machines while clients write new keys to all shards, and finds the acknowledged writes that are missing afterwards. It changes no
 * setting, and its clients send no WAIT. Each failure ends when all machines are back and all shards accept writes. The port of a node
 * identifies its machine.
 */
final class DurabilityOracle implements AutoCloseable {

    private static final int CLIENTS = 2;
    private static final long PACE_NANOS = 20_000_000;
    private static final int REPLY_TIMEOUT_MS = 1000;
    /** So many consecutive keys cover all shards. */
    private static final int CONSECUTIVE_WRITES = 30;
    private static final int POLL_MS = 100;
    private static final int GAP_MS_MAX = 1000;

    private final List<Integer> ports;
    private final String[] login;
    private final IntConsumer failure;
    private final IntConsumer restart;
    private final int absenceMs;
    private final SplittableRandom random;
    private final Writer writer = new Writer(PACE_NANOS, number -> List.of("SET", "key:" + number, number));

    /**
     * Starts the clients, and returns when all shards have acknowledged their first writes. The replicas may not be in sync yet.
     *
     * @param absenceMs how long a late machine stays down, unless the others serve all slots before
     */
    DurabilityOracle(List<Integer> ports, @Nullable String password, IntConsumer failure, IntConsumer restart, int absenceMs, long seed) {
        this.ports = ports;
        this.failure = failure;
        this.restart = restart;
        this.absenceMs = absenceMs;
        login = password == null ? new String[0] : new String[] {"AUTH", password};
        random = new SplittableRandom(seed);
        for (int i = 0; i < CLIENTS; i++) {
            writer.start(client(REPLY_TIMEOUT_MS));
        }
        try {
            require("all shards accept writes", servesFromNow());
        } catch (AssertionError timeout) {
            close();
            throw timeout;
        }
    }

    /** Only the disks protect the writes. */
    void failAll() {
        fail(ports);
        recover(ports, List.of());
    }

    /**
     * A primary fails shortly after a network partition has separated it from the other nodes, but not from the clients. Its replica takes
     * over without the writes of that time. Does nothing if there is no replica.
     */
    void failIsolatedPrimary(IntConsumer isolation, IntConsumer healing) {
        shuffled(ports).stream().map(this::replication).filter(info -> info.text("role").equals("slave")).findFirst().ifPresent(replica -> {
            int primary = Math.toIntExact(replica.number("master_port"));
            isolation.accept(primary);
            Pause.ms(GAP_MS_MAX);
            fail(List.of(primary));
            healing.accept(primary);
            recover(List.of(), List.of(primary));
        });
    }

    /** Any machines fail in two groups, and return in two other groups. */
    void failRandomMachines() {
        List<Integer> failing = shuffled(ports).subList(0, 1 + random.nextInt(ports.size()));
        int first = random.nextInt(failing.size());
        fail(failing.subList(0, first));
        Pause.ms(random.nextInt(GAP_MS_MAX));
        fail(failing.subList(first, failing.size()));
        List<Integer> returning = shuffled(failing);
        int early = random.nextInt(failing.size() + 1);
        recover(returning.subList(0, early), returning.subList(early, returning.size()));
    }

    /** Stops the clients, and returns the numbers of the acknowledged writes that are missing. */
    List<Integer> lostWrites() {
        writer.stop();
        try (ClusterConnection<Integer> reader = client(TIMEOUT_MS)) {
            List<Integer> lost = writer.history().lost(number -> read(reader, writer.key(number)).equals(Frame.Bulk.of(number.toString())));
            System.out.println(lost.size() + " of " + writer.count() + " acknowledged writes are lost");
            return lost;
        }
    }

    /** A section of a node's INFO. */
    InfoText info(int port, String section) throws IOException {
        try (Connection connection = Connection.raw(port).timeoutMs(TIMEOUT_MS)) {
            if (login.length > 0) {
                connection.ask(login);
            }
            return InfoText.parse(connection.ask("INFO", section).text());
        }
    }

    @Override
    public void close() {
        writer.stop();
    }

    private void fail(List<Integer> machines) {
        System.out.println("failing: " + machines);
        atOnce(machines, failure);
    }

    private void recover(List<Integer> early, List<Integer> late) {
        System.out.println("starting: " + early + ", and later " + late);
        atOnce(early, restart);
        if (!late.isEmpty()) {
            boolean served = Pause.until(servesFromNow(), absenceMs, _ -> Pause.ms(POLL_MS));
            System.out.println((served ? "all shards serve without " : "a shard is down without ") + late);
            atOnce(late, restart);
        }
        require("all nodes are back", () -> ports.stream().map(this::replication)
                .allMatch(info -> info.text("role").equals("master") || info.text("master_link_status").equals("up")));
        require("all shards accept writes", servesFromNow());
    }

    private static void atOnce(List<Integer> machines, IntConsumer action) {
        machines.stream().map(port -> CompletableFuture.runAsync(() -> action.accept(port), Thread::startVirtualThread)).toList()
                .forEach(CompletableFuture::join);
    }

    /** Holds once a series of further writes has been acknowledged without a gap. */
    private BooleanSupplier servesFromNow() {
        int before = writer.count();
        return () -> {
            List<Integer> numbers = writer.history().acknowledged().stream().skip(before).sorted().toList();
            return IntStream.range(CONSECUTIVE_WRITES, numbers.size())
                    .anyMatch(i -> numbers.get(i) - numbers.get(i - CONSECUTIVE_WRITES) == CONSECUTIVE_WRITES);
        };
    }

    private void require(String what, BooleanSupplier condition) {
        assertThat(Pause.until(condition, TIMEOUT_MS, _ -> Pause.ms(POLL_MS)))
                .as(() -> what + "; errors: " + writer.errors().map(error -> error.replaceAll("\\d+", "N")).distinct().toList()).isTrue();
    }

    /** A node may refuse a read while a failover is still in progress. */
    private Frame read(ClusterConnection<Integer> reader, String key) {
        List<Frame> replies = new ArrayList<>();
        BooleanSupplier answered = () -> {
            try {
                replies.add(reader.call(key, "GET", key));
                return !replies.getLast().isError();
            } catch (IOException _) {
                return false;
            }
        };
        require("a node serves " + key, answered);
        return replies.getLast();
    }

    /** Empty if the node does not answer. */
    private InfoText replication(int port) {
        try {
            return info(port, "replication");
        } catch (IOException | UncheckedIOException _) {
            return InfoText.parse("");
        }
    }

    private List<Integer> shuffled(List<Integer> machines) {
        List<Integer> copy = new ArrayList<>(machines);
        Collections.shuffle(copy, random);
        return copy;
    }

    private ClusterConnection<Integer> client(int timeoutMs) {
        return ClusterConnection.to(ports, port -> Connection.raw(port).timeoutMs(timeoutMs), login);
    }
}
