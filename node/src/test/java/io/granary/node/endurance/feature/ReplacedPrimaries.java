package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.history.Operation.Outcome;
import io.granary.resp.Frame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * With any settings, a primary that has been replaced acknowledges no write. With {@code cluster-linearizable-reads}, it shows no old value
 * either. As soon as another node acknowledges a write to a key, the client asks the former primary of this key, which may be cut off.
 */
final class ReplacedPrimaries implements ProductionFeature {

    private static final int CLIENTS = 2;
    /** A read waits for the unconfirmed writes of its slot, which would hide a fault. So the keys are in many slots. */
    private static final int KEYS_PER_CLIENT = 10;
    private static final int REQUESTS_PER_WRITE_MAX = 3;
    private static final Duration TIMEOUT = Duration.ofMillis(60);
    private static final Pattern EPOCH = Pattern.compile("cluster_my_epoch:(\\d+)");

    private final boolean reads;
    private final List<Client> clients = new ArrayList<>();

    /** @param reads whether reads are linearizable */
    ReplacedPrimaries(boolean reads) {
        this.reads = reads;
        IntStream.range(0, CLIENTS).forEach(i -> clients.add(new Client("successor-" + i)));
    }

    @Override
    public List<String> directives() {
        return reads ? List.of("--cluster-linearizable-reads", "yes") : List.of();
    }

    @Override
    public void begin(ClusterClient cluster) {
        clients.forEach(client -> client.keys.forEach(key -> client.write(cluster, key)));
    }

    @Override
    public List<Worker> workers() {
        return List.copyOf(clients);
    }

    @Override
    public void check(ClusterClient cluster) {
        assertThat(clients).as("each client has written").noneMatch(client -> client.primaries.isEmpty());
    }

    @Override
    public void close() {
        clients.forEach(client -> client.witness.close());
    }

    private final class Client implements Worker {

        private final Witness witness;
        private final List<String> keys;
        /** The node that has acknowledged the last write to each key. */
        private final Map<String, Integer> primaries = new HashMap<>();

        Client(String name) {
            witness = new Witness(name, TIMEOUT);
            keys = IntStream.range(0, KEYS_PER_CLIENT).mapToObj(i -> name + ":" + i).toList();
        }

        @Override
        public void work(ClusterClient cluster) {
            write(cluster, Load.any(keys));
        }

        /** Begins at any node, so that it finds a new primary early. */
        void write(ClusterClient cluster, String key) {
            int port = cluster.anyPort();
            for (int i = 0; i < REQUESTS_PER_WRITE_MAX && port != 0; i++) {
                int former = primaries.getOrDefault(key, port);
                Witness.Report write =
                        witness.send(port, port == former ? CheckedRequest.increment(key, "") : CheckedRequest.incrementWithInfo(key));
                if (write.operation().outcome() == Outcome.DONE) {
                    primaries.put(key, port);
                    if (port != former) {
                        askFormerPrimary(former, key, write);
                    }
                    return;
                }
                port = write.movedTo();
            }
        }

        /** The node may serve the key again by now, but only in a later epoch. */
        private void askFormerPrimary(int port, String key, Witness.Report newer) {
            if (reads) {
                Witness.Report read = witness.send(port, CheckedRequest.count(key));
                if (read.operation().outcome() == Outcome.DONE) {
                    assertThat(number(read.reply())).as("%s after %s", read.operation(), newer.operation())
                            .isGreaterThanOrEqualTo(number(newer.reply().items().getFirst()));
                }
            }
            Witness.Report write = witness.send(port, CheckedRequest.incrementWithInfo(key));
            if (write.operation().outcome() == Outcome.DONE) {
                assertThat(epoch(write)).as("the epoch of %s after %s", write.operation(), newer.operation()).isGreaterThan(epoch(newer));
            }
        }

        private static long number(Frame reply) {
            return reply instanceof Frame.Null ? 0 : Long.parseLong(reply.text());
        }

        private static long epoch(Witness.Report write) {
            Matcher epoch = EPOCH.matcher(write.reply().items().getLast().text());
            assertThat(epoch.find()).isTrue();
            return Long.parseLong(epoch.group(1));
        }
    }
}
