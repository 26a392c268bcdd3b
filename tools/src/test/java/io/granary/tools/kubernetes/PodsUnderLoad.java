package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.tools.cluster.Deadline;
import io.granary.tools.trial.CheckedLoad;
import java.io.IOException;

/** The pods of the manifests, and clients that write to them. It prints for each step how long a client had to wait at most. */
final class PodsUnderLoad implements AutoCloseable {

    private static final int CLIENTS = 4;
    private static final int KEYS_EACH = 50;
    private static final long PACE_NS = 5_000_000;
    private static final int SECONDS_MAX = 60;

    private final Kubernetes kubernetes;
    private CheckedLoad load;

    /** Applies the manifests, and starts the clients when all pods are ready. */
    PodsUnderLoad(Kubernetes kubernetes) throws IOException {
        this.kubernetes = kubernetes;
        long began = System.nanoTime();
        kubernetes.apply();
        kubernetes.rollout();
        System.out.printf("the pods are ready after %.1f s%n", (System.nanoTime() - began) / 1e9);
        load = clients();
    }

    private CheckedLoad clients() {
        return CheckedLoad.start(kubernetes.addresses(), Kubernetes.PASSWORD, CLIENTS, KEYS_EACH, PACE_NS);
    }

    /** Takes a step while clients write. */
    void take(String name, Deadline.Step step) throws IOException {
        awaitMore();
        long began = System.nanoTime();
        load.watch(true);
        step.take();
        awaitMore();
        load.watch(false);
        System.out.printf("%s: %.1f s, longest wait %.0f ms%n", name, (System.nanoTime() - began) / 1e9, load.longestMs());
    }

    /** Waits until the clients write. */
    void awaitMore() throws IOException {
        long wanted = load.count() + CLIENTS * KEYS_EACH;
        assertThat(Deadline.inSeconds(SECONDS_MAX).await(() -> load.count() >= wanted)).as("clients can write").isTrue();
    }

    /** Checks that each acknowledged write was executed exactly once. Then new clients write to other keys. */
    void verify() throws IOException {
        load.stop();
        assertThat(load.faults()).isEmpty();
        load = clients();
    }

    @Override
    public void close() {
        load.close();
    }
}
