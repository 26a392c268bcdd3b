package io.granary.tools.trial;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.granary.node.kit.ClientThreads;
import io.granary.node.kit.WriteHistory;
import io.granary.node.kit.WriteHistory.Ack;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A client that writes one new key after the other into one slot, follows redirects, and remembers which writes were acknowledged
 * and when. A reply after the timeout is no acknowledgement. After every few writes, the client uses WAIT to ask whether a
 * replica has them. Such writes must survive every failure of the primary, while an acknowledgement alone only says that the
 * primary has the write.
 */
public final class Writer extends ClientThreads {

    private static final int REPLY_TIMEOUT_MS = 500;
    private static final int PATIENT_TIMEOUT_MS = 60_000;
    /** The maximum number of acknowledged writes between two WAIT commands. */
    private static final int WRITES_PER_WAIT = 4;
    private static final int WAIT_MS = 20;
    private static final long PACE_NANOS = 500_000;

    private final String tag;
    private final List<Address> nodes;
    private final int timeoutMs;
    private final WriteHistory<Write> history = new WriteHistory<>();
    private final Set<Integer> promised = ConcurrentHashMap.newKeySet();
    private final List<Integer> unconfirmed = new ArrayList<>();
    private final Multiset<String> errors = ConcurrentHashMultiset.create();
    private @Nullable Connection connection;
    private Address at;
    private int tried;

    /** The time since which the writer has tried to write without success; 0 if the last attempt was acknowledged. */
    private long tryingSinceNanos;

    private record Write(int number, long tryingSinceNanos) {}

    private Writer(String tag, List<Address> nodes, Address first, int timeoutMs) {
        this.tag = tag;
        this.nodes = nodes;
        this.at = first;
        this.timeoutMs = timeoutMs;
        startThread("writer " + tag, this::run);
    }

    /** Starts writing keys with this hash tag. If a node does not answer, the writer tries the next one. */
    public static Writer start(String tag, TrialCluster cluster, TrialNode first) {
        return new Writer(tag, cluster.addresses(), first.address(), REPLY_TIMEOUT_MS);
    }

    /** Starts writing keys with this hash tag. The writer stays with one node until this node redirects it. */
    public static Writer startFaithful(String tag, TrialNode node) {
        return new Writer(tag, List.of(node.address()), node.address(), PATIENT_TIMEOUT_MS);
    }

    private void run() {
        for (int i = 0; !isStopped(); i++) {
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
            history.acknowledge(new Write(number, tryingSinceNanos), at, sent, System.nanoTime());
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
            promised.addAll(unconfirmed);
            unconfirmed.clear();
        }
    }

    private void refused(String error) {
        String[] words = error.split(" ");
        errors.add(words[0]);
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
    public int count() {
        return history.count();
    }

    /** The number of writes so far that a replica has confirmed. */
    public int confirmed() {
        return promised.size();
    }

    /** The number of error replies that begin with this word. */
    public int errors(String word) {
        return errors.count(word);
    }

    /**
     * The longest time in ms that a write took to be acknowledged since a point of {@link System#nanoTime}. The wait for
     * replicas does not count.
     */
    public double longestStallMs(long sinceNanos) {
        return history.acks().stream().filter(each -> each.nanos() - sinceNanos >= 0)
                .mapToLong(each -> each.nanos() - each.write().tryingSinceNanos()).max().orElse(0) / 1e6;
    }

    /**
     * The times in order at which the writes were sent that a node acknowledged between two points of {@link System#nanoTime}. A write
     * counts only if it was also sent between them, so that a stall of this client cannot make an earlier write count.
     */
    public List<Long> acknowledgedBy(TrialNode node, long from, long to) {
        return history.acks().stream()
                .filter(each -> node.address().equals(each.server()) && each.sentNanos() - from >= 0 && each.nanos() - to < 0)
                .map(Ack::sentNanos).toList();
    }

    /** The key of the last write that was acknowledged before a point of {@link System#nanoTime}. */
    public String lastKeyBefore(long nanos) {
        return key(before(nanos).acknowledged().getLast().number());
    }

    /** As {@link #lost(TrialNode)}, but only for writes that were acknowledged before a point of {@link System#nanoTime}. */
    public int lostFromBefore(TrialNode owner, long nanos) throws IOException {
        return lost(owner, before(nanos)).lost();
    }

    private WriteHistory<Write> before(long nanos) {
        return history.requiring(ack -> ack.nanos() - nanos < 0);
    }

    /** Finds the acknowledged writes that the present owner does not have. To be called after {@link #stop}. */
    public Loss lost(TrialNode owner) throws IOException {
        return lost(owner, history);
    }

    private Loss lost(TrialNode owner, WriteHistory<Write> writes) throws IOException {
        try (Connection reading = owner.connect()) {
            List<Write> lost = writes.lost(write -> reading.text("EXISTS", key(write.number())).equals("1"));
            int broken = (int) lost.stream().map(Write::number).filter(promised::contains).count();
            return new Loss(writes.count(), promised.size(), lost.size(), broken);
        }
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
