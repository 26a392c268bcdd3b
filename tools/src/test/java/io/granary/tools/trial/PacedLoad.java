package io.granary.tools.trial;

import io.granary.resp.RequestEncoder;
import io.granary.tools.client.Connection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Clients that read and overwrite keys at an even pace, and record the duration of each call. If a call starts late because the
 * previous one took too long, its duration counts from the time when it was due. So a stall affects every call that it has
 * delayed.
 */
final class PacedLoad implements AutoCloseable {

    private static final int CLIENTS = 4;
    private static final long PACE_NANOS = 1_000_000;
    private static final long WINDOW_NANOS = 100_000_000;
    private static final int BATCH = 500;
    private static final String OK = "+OK\r\n";
    private static final int FILL_TIMEOUT_MS = 30_000;
    private static final int JOIN_MS = 10_000;

    private final TrialNode node;
    private final int keys;
    private final String value;
    private final List<Thread> threads = new ArrayList<>();
    private final List<Calls> calls = new ArrayList<>();
    private volatile boolean ended;
    private volatile IOException failure;

    /** The measurements of one client. It creates no object for each call, because garbage collections would pause this process. */
    private static final class Calls {

        private static final int COUNT_AT_FIRST = 1 << 17;

        private long[] begun = new long[COUNT_AT_FIRST];
        private long[] nanos = new long[COUNT_AT_FIRST];
        private int count;

        void add(long when, long took) {
            if (count == begun.length) {
                begun = Arrays.copyOf(begun, 2 * count);
                nanos = Arrays.copyOf(nanos, 2 * count);
            }
            begun[count] = when;
            nanos[count++] = took;
        }

        /** The durations of the calls that began between two points in time. */
        LongStream between(long from, long to) {
            return IntStream.range(0, count).filter(i -> begun[i] - from >= 0 && begun[i] - to < 0).mapToLong(i -> nanos[i]);
        }
    }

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

    /** The node that receives the load. */
    TrialNode node() {
        return node;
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
        Calls own = new Calls();
        synchronized (calls) {
            calls.add(own);
        }
        try (Connection connection = node.connect()) {
            long due = System.nanoTime();
            while (!ended) {
                due += PACE_NANOS;
                long early = due - System.nanoTime();
                if (early > 0) {
                    LockSupport.parkNanos(early);
                }
                long begun = early > 0 ? System.nanoTime() : due;
                if (random.nextBoolean()) {
                    connection.call("SET", key(random.nextInt(keys)), value);
                } else {
                    connection.call("GET", key(random.nextInt(keys)));
                }
                own.add(begun, System.nanoTime() - begun);
            }
        } catch (IOException broken) {
            failure = broken;
        }
    }

    /** Stops the clients. Afterwards, the recorded calls can be evaluated. */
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

    /**
     * The 99th percentile in ms of the calls that began between two points of {@link System#nanoTime}. To be called after
     * {@link #end}.
     *
     * @param usual whether to return the value of a typical tenth of a second, without occasional pauses of the whole machine
     */
    double p99Ms(long from, long to, boolean usual) {
        return usual
                ? median(LongStream.iterate(from, at -> at + WINDOW_NANOS <= to, at -> at + WINDOW_NANOS)
                        .mapToDouble(at -> p99Ms(at, at + WINDOW_NANOS)).toArray())
                : p99Ms(from, to);
    }

    private static double median(double[] all) {
        Arrays.sort(all);
        return all.length == 0 ? 0 : all[all.length / 2];
    }

    private double p99Ms(long from, long to) {
        synchronized (calls) {
            long[] nanos = calls.stream().flatMapToLong(own -> own.between(from, to)).sorted().toArray();
            return nanos.length == 0 ? 0 : nanos[(int) (nanos.length * 0.99)] / 1e6;
        }
    }
}
