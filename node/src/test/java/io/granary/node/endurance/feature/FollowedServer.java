package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The cluster, or a standalone server inside it, repeats every change of another server once and in order, whatever happens to the nodes:
 * docs/operating/migrate-from-redis.md. No other feature may use the same keys.
 */
final class FollowedServer implements Feature {

    /** The standalone server that no other feature uses, counted from 1. */
    static final int LAST = StandaloneDatabases.SERVERS;
    /** A cluster that follows has a marker in each slot. With the delay that plays choose for a few keys, a snapshot would take 33 s. */
    static final List<String> FOR_MARKERS = List.of("--rdb-key-save-delay", "50");

    private static final int KEYS = 20;
    private static final long PATIENCE_SECONDS = 60;

    /** Counted from 1, or 0 for the cluster itself. */
    private final int server;
    private OtherServer source;
    private Connection writer;
    private final Random random = new Random(1);
    private long number;

    FollowedServer(int standaloneServer) {
        server = standaloneServer;
    }

    @Override
    public List<String> directives() {
        return server == 0 ? FOR_MARKERS : List.of();
    }

    @Override
    public void begin(ClusterClient client) throws IOException {
        source = OtherServer.start();
        writer = Connection.to(source.port());
        SampleValues.fill(writer, "before:");
        List<String> start = new ArrayList<>(List.of("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.port())));
        if (server == 0) {
            // the node that owns this slot follows the server
            client.use(0);
            IntStream.range(0, KEYS).forEach(i -> client.useSlotOf("list:" + i));
        } else {
            client.use(StandaloneDatabases.slotOfServer(server - 1));
            start.addAll(List.of("STANDALONE", Integer.toString(server)));
        }
        assertThat(client.askNode(client.anyPort(), start.toArray(String[]::new)).text()).isEqualTo("OK");
    }

    @Override
    public List<Worker> workers() {
        return List.of(_ -> write());
    }

    private void write() {
        String some = Integer.toString(random.nextInt(KEYS));
        String other = Integer.toString(random.nextInt(KEYS));
        writer.ask("RPUSH", "list:" + some, Long.toString(number++));
        switch (random.nextInt(6)) {
            case 0 -> writer.ask("LMOVE", "list:" + some, "list:" + other, "LEFT", "RIGHT");
            case 1 -> writer.ask("RENAME", "sum:" + some, "sum:" + other);
            case 2 -> writer.ask("SPOP", "set:" + some);
            case 3 -> writer.ask("SADD", "set:" + some, Long.toString(number));
            default -> writer.ask("INCRBY", "sum:" + some, Long.toString(number));
        }
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        String name = "127.0.0.1:" + source.port();
        String offset = writer.ask("INFO", "replication").text().replaceAll("(?s).*master_repl_offset:(\\d+).*", "$1");
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!client.askNode(client.anyPort(), "CLUSTER", "FOLLOW", "REACHED", name, offset).text().equals("1")) {
            assertThat(System.nanoTime() - end).as("%s of %s", status(client), offset).isNegative();
            Pause.ms(10);
        }
        Map<String, String> expected = SampleValues.digests(writer);
        Map<String, String> digests = digestsNow(client);
        // a slot may be at a new owner that was asked before it came
        while (!digests.equals(expected) && System.nanoTime() < end) {
            Pause.ms(10);
            digests = digestsNow(client);
        }
        assertThat(digests).isEqualTo(expected);
    }

    /** As {@link #digests}; empty if a node has closed the connection because it has just handed the standalone server over. */
    private Map<String, String> digestsNow(ClusterClient client) throws IOException {
        try {
            return digests(client);
        } catch (UncheckedIOException _) {
            return Map.of();
        }
    }

    private Map<String, String> digests(ClusterClient client) throws IOException {
        Map<String, String> digests = new TreeMap<>();
        for (int port : client.ports()) {
            try (Connection node = Connection.to(port)) {
                if (node.ask("ROLE").items().getFirst().text().equals("master")
                        && (server == 0 || status(client).contains(":" + port + "\",\"phase\""))) {
                    if (server > 0) {
                        // the node that follows the server also has the keys
                        node.ask("CLUSTER", "STANDALONE", "2", Integer.toString(server - 1), "127.0.0.1:0", "no");
                    }
                    digests.putAll(SampleValues.digests(node));
                }
            }
        }
        return digests;
    }

    private static String status(ClusterClient client) throws IOException {
        return client.askNode(client.anyPort(), "CLUSTER", "FOLLOW", "STATUS").text();
    }

    @Override
    public void close() {
        if (source != null) {
            writer.close();
            source.stop().run();
        }
    }
}
