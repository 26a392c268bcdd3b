package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.history.Operation.Outcome;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * With any settings, a primary that has been replaced acknowledges no write. With strong consistency, it shows no old value
 * either. As soon as another node acknowledges a write to a key, the client asks the former primary of this key, which may be cut off.
 *
 * <p>A primary cannot know whether it has been replaced. So each of these replies also needs a lease, whether or not there is a successor.
 */
final class ReplacedPrimaries implements ProductionFeature {

    /** A read waits for the unconfirmed writes of its slot, which would hide a fault. So the keys are in many slots. */
    private static final int KEYS_PER_CLIENT = 10;
    private static final int REQUESTS_PER_WRITE_MAX = 3;
    private static final int ELECTION_WAIT_MS = 500;
    private static final int PROMOTION_MS_MAX = 20;
    private static final Duration TIMEOUT = Duration.ofMillis(60);
    private static final Pattern EPOCH = Pattern.compile("cluster_my_epoch:(\\d+)");

    private final Leases leases = new Leases();
    private final boolean quorum;
    private final Client steady = new Client("successor-0");
    private final Client alert = new Client("successor-1");
    private final Witness reader = new Witness("reader", TIMEOUT);
    private final List<Client> clients = List.of(steady, alert);

    ReplacedPrimaries(boolean quorum) {
        this.quorum = quorum;
    }

    @Override
    public void begin(ClusterClient cluster) {
        clients.forEach(client -> client.keys.forEach(key -> client.write(cluster.anyPort(), key)));
    }

    @Override
    public List<Worker> workers() {
        return List.of(cluster -> steady.write(cluster.anyPort(), Load.any(steady.keys)), _ -> writeAtNextWinner(),
                _ -> readAtLastPrimary());
    }

    /** A lease that lasts too long shows only just after an election. */
    private void writeAtNextWinner() {
        for (int next = Simulation.lines().size(); Simulation.awaitLine(next, ELECTION_WAIT_MS); next++) {
            Simulation.Line line = Simulation.lines().get(next);
            if (line.text().contains("New replication ID is")) {
                Pause.ms(Load.random(PROMOTION_MS_MAX));
                alert.keys.forEach(key -> alert.write(Integer.parseInt(line.host().name()), key));
                return;
            }
        }
    }

    /** With a quorum, a write that changes nothing counts as a write. */
    private void readAtLastPrimary() {
        String key = Load.any(alert.keys);
        if (quorum && alert.primaries.containsKey(key)) {
            send(reader, alert.primaries.get(key), Load.random(2) == 0 ? CheckedRequest.count(key) : CheckedRequest.getEx(key));
        }
    }

    private Witness.Report send(Witness witness, int port, CheckedRequest request) {
        long sentNanos = Simulation.nowNanos();
        Witness.Report report = witness.send(port, request);
        if (report.operation().outcome() == Outcome.DONE && !leases.hadOneSince(port, sentNanos)) {
            throw new AssertionError("a node without a lease has answered: " + report.operation());
        }
        return report;
    }

    @Override
    public void check(ClusterClient cluster) {
        assertThat(clients).as("each client has written").noneMatch(client -> client.primaries.isEmpty());
    }

    @Override
    public void close() {
        clients.forEach(client -> client.witness.close());
        reader.close();
    }

    private final class Client {

        private final Witness witness;
        private final List<String> keys;
        /** The node that has acknowledged the last write to each key. */
        private final Map<String, Integer> primaries = new HashMap<>();

        Client(String name) {
            witness = new Witness(name, TIMEOUT);
            keys = IntStream.range(0, KEYS_PER_CLIENT).mapToObj(i -> name + ":" + i).toList();
        }

        /** Follows redirections. */
        void write(int firstPort, String key) {
            int port = firstPort;
            for (int i = 0; i < REQUESTS_PER_WRITE_MAX && port != 0; i++) {
                int former = primaries.getOrDefault(key, port);
                Witness.Report write =
                        send(witness, port, port == former ? CheckedRequest.increment(key, "") : CheckedRequest.incrementWithInfo(key));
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
            if (quorum) {
                Witness.Report read = send(witness, port, CheckedRequest.count(key));
                if (read.operation().outcome() == Outcome.DONE) {
                    assertThat(number(read.reply())).as("%s after %s", read.operation(), newer.operation())
                            .isGreaterThanOrEqualTo(number(newer.reply().items().getFirst()));
                }
            }
            Witness.Report write = send(witness, port, CheckedRequest.incrementWithInfo(key));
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
