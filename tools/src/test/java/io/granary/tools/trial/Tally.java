package io.granary.tools.trial;

import io.granary.node.kit.ClusterConnection;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * A client that counts up keys of slots that move, follows every redirection, MOVED and ASK, and remembers what each key
 * must hold at least and may hold at most: no acknowledged increment may be lost, and none may count twice.
 */
final class Tally implements AutoCloseable {

    private static final int REPLY_TIMEOUT_MS = 2000;
    private static final int WAIT_MS = 30;
    private static final long PACE_NANOS = 200_000;
    private static final int JOIN_MS = 20_000;

    private final ClusterConnection<Address> client;
    private final List<String> keys = new ArrayList<>();
    private final Map<String, Count> counts = new HashMap<>();
    private final Thread thread = Thread.ofPlatform().daemon().name("tally").unstarted(this::run);
    private volatile int acknowledged;
    private volatile boolean ended;
    /** Held while a key is counted up. */
    private final Object turn = new Object();

    /** What is known of a key: increments that may have run, that were acknowledged, and the value that a replica had. */
    private static final class Count {
        private int tried;
        private int acknowledged;
        private int promised;
    }

    private Tally(TrialCluster cluster) {
        client = TrialCluster.client(cluster.nodes().stream().map(TrialNode::address).toList(), Access.within(REPLY_TIMEOUT_MS));
    }

    /** Begins to count up a few new keys of each slot. */
    static Tally start(TrialCluster cluster, List<Integer> slots, int keysEach) {
        Tally tally = new Tally(cluster);
        // keys of a tally before must not be taken for its own
        String name = "count" + Long.toString(System.nanoTime(), Character.MAX_RADIX) + "-";
        for (int slot : slots) {
            String tag = tagOf(slot);
            for (int i = 0; i < keysEach; i++) {
                tally.keys.add(tag + name + i);
                tally.counts.put(tag + name + i, new Count());
            }
        }
        tally.thread.start();
        return tally;
    }

    /** A hash tag, braces included, of a slot. */
    static String tagOf(int slot) {
        for (int i = 0; ; i++) {
            if (Slot.of(Integer.toString(i).getBytes(StandardCharsets.US_ASCII)) == slot) {
                return "{" + i + "}";
            }
        }
    }

    private void run() {
        for (int i = 0; !ended; i++) {
            synchronized (turn) {
                increment(keys.get(i % keys.size()));
            }
            LockSupport.parkNanos(PACE_NANOS);
        }
    }

    private void increment(String key) {
        Count count = counts.get(key);
        try {
            if (client.call(key, "INCR", key) instanceof Frame.IntegerFrame(long value)) {
                count.acknowledged++;
                acknowledged++;
                if (client.isReplicated(WAIT_MS)) {
                    count.promised = Math.max(count.promised, Math.toIntExact(value));
                }
            }
        } catch (IOException _) {
            // the next round tries this key again
        }
        count.tried += client.mayHaveRun() ? 1 : 0;
    }

    /** How many increments were acknowledged so far. */
    int acknowledged() {
        return acknowledged;
    }

    /** How often a key was asked for elsewhere. To be asked after {@link #stop}. */
    int asked() {
        return client.asked();
    }

    /** Does something while nothing is counted. */
    void pauseFor(Pause pause) throws IOException {
        synchronized (turn) {
            pause.run();
        }
    }

    /** What is done meanwhile. */
    interface Pause {
        void run() throws IOException;
    }

    /** Stops counting. */
    void stop() {
        ended = true;
        try {
            thread.join(JOIN_MS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        client.close();
    }

    /**
     * What is wrong with the keys, each as its owner has it now; empty if all is well. To be asked after {@link #stop}.
     *
     * @param allKept whether every acknowledged increment must be there, not only those that a replica had
     */
    List<String> faults(TrialCluster cluster, boolean allKept) throws IOException {
        List<String> faults = new ArrayList<>();
        for (String key : keys) {
            Count count = counts.get(key);
            String found = RedisTools.get(cluster, key);
            int value = found == null ? 0 : Integer.parseInt(found);
            int least = allKept ? count.acknowledged : count.promised;
            if (value < least || value > count.tried) {
                faults.add(key + " is " + value + ", not " + least + " to " + count.tried);
            }
        }
        return faults;
    }

    @Override
    public void close() {
        stop();
    }
}
