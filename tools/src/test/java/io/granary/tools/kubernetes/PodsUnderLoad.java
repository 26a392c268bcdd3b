package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.trial.CheckedLoad;
import io.granary.tools.trial.FillingWriter;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The pods of a StatefulSet, and clients that write to them. It prints for each step how long a client had to wait at most. */
final class PodsUnderLoad implements AutoCloseable {

    private static final int CLIENTS = 4;
    private static final int KEYS_EACH = 50;
    private static final long PACE_NS = 100_000_000;
    private static final int SECONDS_MAX = 60;
    private static final int VALUE_BYTES = 16_000;

    private final Kubernetes kubernetes;
    private final String statefulSet;
    private @Nullable FillingWriter filling;
    private String password = Kubernetes.PASSWORD;
    private CheckedLoad load;

    /** Starts the clients. */
    PodsUnderLoad(Kubernetes kubernetes, String statefulSet) {
        this.kubernetes = kubernetes;
        this.statefulSet = statefulSet;
        load = clients();
    }

    private CheckedLoad clients() {
        return CheckedLoad.start(kubernetes.addresses(statefulSet), password, CLIENTS, KEYS_EACH, PACE_NS);
    }

    /** Adds values until each primary uses this share of its {@code maxmemory}. */
    void fill(double share) throws IOException {
        filling = filling == null ? new FillingWriter(VALUE_BYTES) : filling;
        for (SimulatedPod pod : kubernetes.kubelet().pods(statefulSet)) {
            InfoText memory = pod.info("memory");
            double missingBytes = pod.isPrimary() ? (share * memory.number("maxmemory")) - memory.number("used_memory") : 0;
            Deadline deadline = Deadline.inSeconds(SECONDS_MAX);
            try (Connection connection = pod.connect()) {
                while (missingBytes > 0) {
                    assertThat(deadline.passed()).as("%s still lacks %.0f bytes", pod, missingBytes).isFalse();
                    missingBytes -= filling.write(connection);
                }
            }
        }
    }

    /** Takes a step while clients write. */
    void take(String name, Deadline.Step step) throws IOException {
        awaitMore();
        long began = System.nanoTime();
        step.take();
        awaitMore();
        System.out.printf("%s: %.1f s, longest wait %.0f ms%n", name, (System.nanoTime() - began) / 1e9, load.longestStallMs(began));
    }

    /** Waits until the clients write. */
    void awaitMore() throws IOException {
        long wanted = load.count() + KEYS_EACH;
        assertThat(Deadline.inSeconds(SECONDS_MAX).await(() -> load.count() >= wanted)).as("clients can write").isTrue();
    }

    /** Checks that each acknowledged write was executed exactly once. Then new clients write to other keys. */
    void verify() throws IOException {
        load.stop();
        assertThat(load.faults()).isEmpty();
        if (filling != null) {
            verifyFilling();
        }
        load = clients();
    }

    private void verifyFilling() throws IOException {
        for (SimulatedPod pod : kubernetes.kubelet().pods(statefulSet)) {
            try (Connection connection = pod.connect()) {
                filling.requireAt(pod.name(), connection, slotsOfShard(connection)::get);
            }
        }
    }

    private static BitSet slotsOfShard(Connection node) throws IOException {
        List<String[]> members = node.text("CLUSTER", "NODES").lines().map(line -> line.split(" ")).toList();
        String[] self = members.stream().filter(fields -> fields[2].contains("myself")).findFirst().orElseThrow();
        String[] primary = members.stream().filter(fields -> fields[0].equals(self[3])).findFirst().orElse(self);
        BitSet slots = new BitSet();
        Stream.of(primary).skip(8).map(range -> range.split("-"))
                .forEach(ends -> slots.set(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1));
        return slots;
    }

    /** Verifies the writes so far, and continues with another password. */
    void switchTo(String newPassword) throws IOException {
        password = newPassword;
        verify();
    }

    @Override
    public void close() {
        load.close();
    }
}
