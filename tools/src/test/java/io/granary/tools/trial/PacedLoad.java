package io.granary.tools.trial;

import io.granary.resp.RequestEncoder;
import io.granary.tools.client.Connection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/** Clients that read and overwrite keys at an even pace. */
final class PacedLoad implements AutoCloseable {

    private static final int CLIENTS = 4;
    private static final long PACE_NANOS = 1_000_000;
    private static final int BATCH = 500;
    private static final String OK = "+OK\r\n";
    private static final int FILL_TIMEOUT_MS = 30_000;
    private static final int JOIN_MS = 10_000;

    private final TrialNode node;
    private final int keys;
    private final String value;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean ended;
    private volatile IOException failure;

    /** Starts the clients, which use the keys of {@link #key}. */
    PacedLoad(TrialNode node, int keys, int valueBytes) {
        this.node = node;
        this.keys = keys;
        this.value = "y".repeat(valueBytes);
        for (int i = 0; i < CLIENTS; i++) {
            int seed = i;
            threads.add(Thread.ofPlatform().daemon().start(() -> run(seed)));
        }
    }

    /** Writes all keys. */
    static void fill(TrialNode node, int keys, int valueBytes) throws IOException {
        String value = "x".repeat(valueBytes);
        try (Socket socket = new Socket(node.address().host(), node.address().port())) {
            socket.setSoTimeout(FILL_TIMEOUT_MS);
            for (int i = 0; i < keys; i += BATCH) {
                ByteArrayOutputStream batch = new ByteArrayOutputStream();
                int end = Math.min(keys, i + BATCH);
                for (int j = i; j < end; j++) {
                    batch.writeBytes(RequestEncoder.encode("SET", key(j), value));
                }
                batch.writeTo(socket.getOutputStream());
                socket.getInputStream().skipNBytes((end - i) * OK.length());
            }
        }
    }

    static String key(int number) {
        String digits = Integer.toString(number);
        return "key:" + "0".repeat(12 - digits.length()) + digits;
    }

    private void run(int seed) {
        SplittableRandom random = new SplittableRandom(seed);
        try (Connection connection = node.connect()) {
            long due = System.nanoTime();
            while (!ended) {
                due += PACE_NANOS;
                LockSupport.parkNanos(due - System.nanoTime());
                if (random.nextBoolean()) {
                    connection.call("SET", key(random.nextInt(keys)), value);
                } else {
                    connection.call("GET", key(random.nextInt(keys)));
                }
            }
        } catch (IOException broken) {
            failure = broken;
        }
    }

    /** Stops the clients, and throws the failure of one of them. */
    void end() throws IOException {
        close();
        if (failure != null) {
            throw failure;
        }
    }

    @Override
    public void close() {
        ended = true;
        try {
            for (Thread thread : threads) {
                thread.join(JOIN_MS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
