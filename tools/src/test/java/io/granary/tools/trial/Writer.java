package io.granary.tools.trial;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A client that writes one new key after the other into one slot, follows redirects, and remembers which writes were acknowledged
 * and when. A reply after the timeout is no acknowledgement. After every few writes, the client uses WAIT to ask whether a
 * replica has them. Such writes must survive every failure of the primary, while an acknowledgement alone only says that the
 * primary has the write.
 */
public final class Writer implements AutoCloseable {

    private static final int REPLY_TIMEOUT_MS = 500;
    private static final int PATIENT_TIMEOUT_MS = 60_000;
    /** The maximum number of acknowledged writes between two WAIT commands. */
    private static final int WRITES_PER_WAIT = 4;
    private static final int WAIT_MS = 20;
    private static final long PACE_NANOS = 500_000;
    private static final int JOIN_MS = 10_000;

    private final String tag;
    private final List<Address> nodes;
    private final int timeoutMs;
    private final Thread thread;
    private final Map<Integer, Acknowledgement> acknowledged = new TreeMap<>();
    private final Set<Integer> promised = new TreeSet<>();
    private final List<Integer> unconfirmed = new ArrayList<>();
    private final Multiset<String> errors = HashMultiset.create();
    private @Nullable Connection connection;
    private Address at;
    private int tried;
    private volatile boolean ended;

    /** The time since which the writer has tried to write without success; 0 if the last attempt was acknowledged. */
    private long tryingSinceNanos;

    /**
     * The times when a write was sent and acknowledged ({@link System#nanoTime}), its duration including refused attempts, and the
     * node that acknowledged it.
     */
    private record Acknowledgement(long sentNanos, long nanos, long tookNanos, Address by) {}

    private Writer(String tag, List<Address> nodes, Address first, int timeoutMs) {
        this.tag = tag;
        this.nodes = nodes;
        this.at = first;
        this.timeoutMs = timeoutMs;
        thread = Thread.ofPlatform().daemon().name("writer " + tag).unstarted(this::run);
    }

    /** Starts writing keys with this hash tag. If a node does not answer, the writer tries the next one. */
    public static Writer start(String tag, TrialCluster cluster, TrialNode first) {
        return start(new Writer(tag, cluster.nodes().stream().map(TrialNode::address).toList(), first.address(), REPLY_TIMEOUT_MS));
    }

    /** Starts writing keys with this hash tag. The writer stays with one node until this node redirects it. */
    public static Writer startFaithful(String tag, TrialNode node) {
        return start(new Writer(tag, List.of(node.address()), node.address(), PATIENT_TIMEOUT_MS));
    }

    private static Writer start(Writer writer) {
        writer.thread.start();
        return writer;
    }

    private void run() {
        for (int i = 0; !ended; i++) {
            write(i);
            LockSupport.parkNanos(PACE_NANOS);
        }
        disconnect();
    }

    private void write(int number) {
        tryingSinceNanos = tryingSinceNanos == 0 ? System.nanoTime() : tryingSinceNanos;
        try {
            if (connection == null) {
                unconfirmed.clear();
                connection = Connection.open(at, timeoutMs);
            }
            long sent = System.nanoTime();
            connection.call("SET", key(number), number);
            synchronized (this) {
                long now = System.nanoTime();
                acknowledged.put(number, new Acknowledgement(sent, now, now - tryingSinceNanos, at));
            }
            tryingSinceNanos = 0;
            confirm(connection, number);
        } catch (ErrorReply refusal) {
            refused(refusal.getMessage());
        } catch (IOException _) {
            disconnect();
            at = nodes.get(tried++ % nodes.size());
        }
    }

    private void confirm(Connection used, int number) throws IOException {
        unconfirmed.add(number);
        if (number % WRITES_PER_WAIT == 0 && used.call("WAIT", 1, WAIT_MS).text().equals("1")) {
            synchronized (this) {
                promised.addAll(unconfirmed);
            }
            unconfirmed.clear();
        }
    }

    private void refused(String error) {
        String[] words = error.split(" ");
        synchronized (this) {
            errors.add(words[0]);
        }
        if (words[0].equals("MOVED")) {
            disconnect();
            at = Address.parse(words[2]);
        }
    }

    private void disconnect() {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (IOException _) {
            // the connection is not used again, so an error does not matter
        }
        connection = null;
    }

    private String key(int number) {
        return tag + ":" + number;
    }

    /** The number of acknowledged writes so far. */
    public synchronized int count() {
        return acknowledged.size();
    }

    /** The number of writes so far that a replica has confirmed. */
    public synchronized int confirmed() {
        return promised.size();
    }

    /** The number of error replies that begin with this word. */
    public synchronized int errors(String word) {
        return errors.count(word);
    }

    /**
     * The longest time in ms that a write took to be acknowledged since a point of {@link System#nanoTime}. The wait for
     * replicas does not count.
     */
    public synchronized double longestStallMs(long sinceNanos) {
        return acknowledged.values().stream().filter(each -> each.nanos() - sinceNanos >= 0)
                .mapToLong(Acknowledgement::tookNanos).max().orElse(0) / 1e6;
    }

    @Override
    public void close() {
        stop();
    }

    /** Stops writing. Afterwards, the results can be evaluated. */
    public void stop() {
        ended = true;
        try {
            thread.join(JOIN_MS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * The times in order at which the writes were sent that a node acknowledged between two points of {@link System#nanoTime}. A write
     * counts only if it was also sent between them, so that a stall of this client cannot make an earlier write count.
     */
    public synchronized List<Long> acknowledgedBy(TrialNode node, long from, long to) {
        return acknowledged.values().stream()
                .filter(each -> each.by().equals(node.address()) && each.sentNanos() - from >= 0 && each.nanos() - to < 0)
                .map(Acknowledgement::sentNanos).toList();
    }

    /** The key of the last write that was acknowledged before a point of {@link System#nanoTime}. */
    public synchronized String lastKeyBefore(long nanos) {
        return key(acknowledged.entrySet().stream().filter(each -> each.getValue().nanos() - nanos < 0)
                .mapToInt(Map.Entry::getKey).max().orElseThrow());
    }

    /** As {@link #lost(TrialNode)}, but only for writes that were acknowledged before a point of {@link System#nanoTime}. */
    public int lostFromBefore(TrialNode owner, long nanos) throws IOException {
        int lost = 0;
        try (Connection reading = owner.connect()) {
            for (Map.Entry<Integer, Acknowledgement> each : acknowledged.entrySet()) {
                boolean counts = each.getValue().nanos() - nanos < 0;
                lost += counts && !reading.call("EXISTS", key(each.getKey())).text().equals("1") ? 1 : 0;
            }
        }
        return lost;
    }

    /** Finds the acknowledged writes that the present owner does not have. To be called after {@link #stop}. */
    public Loss lost(TrialNode owner) throws IOException {
        List<Integer> lost = new ArrayList<>();
        try (Connection reading = owner.connect()) {
            for (int number : acknowledged.keySet()) {
                if (!reading.call("EXISTS", key(number)).text().equals("1")) {
                    lost.add(number);
                }
            }
        }
        int broken = (int) lost.stream().filter(promised::contains).count();
        return new Loss(acknowledged.size(), promised.size(), lost.size(), broken);
    }

    /**
     * The result of a series of writes.
     *
     * @param acknowledged the number of acknowledged writes
     * @param promised how many of them a replica had confirmed
     * @param lost how many of the acknowledged writes are lost
     * @param broken how many of the confirmed writes are lost
     */
    public record Loss(int acknowledged, int promised, int lost, int broken) {}
}
