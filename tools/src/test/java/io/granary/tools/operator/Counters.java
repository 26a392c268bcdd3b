package io.granary.tools.operator;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.ClientThreads;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;

/**
 * Cluster clients that increment and read counters, and check each reply. Each counter has one client, which therefore knows its value.
 * A client keeps its slot table until a node redirects it or fails.
 */
final class Counters extends ClientThreads {

    private static final int KEYS_PER_SLOT = 5;
    private static final int PACE_MS = 1000;
    private static final int RETRY_MS = 400;
    private static final int CONNECT_MS = 300;
    private static final int REPLY_MS = 3000;
    private static final int POLL_MS = 50;
    private static final String NO_REPLY = "no reply yet";

    private final List<Counter> counters = new ArrayList<>();
    private final List<String> wrongReplies = new ArrayList<>();
    private final ObjIntConsumer<String> acknowledgements;
    private int hurriedSlot = -1;

    /**
     * @param ports may change
     * @param acknowledgements gets each acknowledged write, and the port of its node
     */
    Counters(Collection<Integer> slots, List<Integer> ports, ObjIntConsumer<String> acknowledgements) {
        this.acknowledgements = acknowledgements;
        for (int slot : slots) {
            for (int i = 0; i < KEYS_PER_SLOT; i++) {
                ClusterConnection<Integer> client = ClusterConnection.to(ports, Counters::connect, "AUTH", Site.OLD_PASSWORD);
                Counter counter = new Counter(slot, Clients.tag(slot) + i, client);
                counter.thread = startThread(counter.key, counter::run);
                counters.add(counter);
            }
        }
    }

    /** As drivers do, a client soon gives up on a machine without power. */
    private static Connection connect(int port) throws IOException {
        Socket socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), CONNECT_MS);
        } catch (IOException failure) {
            socket.close();
            throw failure;
        }
        return Connection.over(socket).timeoutMs(REPLY_MS);
    }

    private final class Counter {
        final int slot;
        final String key;
        final ClusterConnection<Integer> client;
        /** The values that replies have shown, by their time, since the key has been in its shard. */
        final NavigableMap<Long, Long> values = new TreeMap<>();
        Thread thread;
        long value;
        /** Less than the value while the shard may have lost writes. */
        long least;
        long forgivenNanos;
        /** The increments without a reply that may still take effect. */
        long uncertain;
        /** When the last acknowledged increment was sent. */
        long servedNanos;
        /** The test waits for an increment that is sent after this time. */
        long wantedNanos;
        long refusedNanos;
        String refusal = "";
        /** Why the last request has failed. */
        String failure = NO_REPLY;

        Counter(int slot, String key, ClusterConnection<Integer> client) {
            this.slot = slot;
            this.key = key;
            this.client = client;
        }

        void run() {
            try (client) {
                while (!isStopped()) {
                    boolean served = send("INCR") && (ThreadLocalRandom.current().nextInt(4) > 0 || send("GET"));
                    int pauseMs = !served ? RETRY_MS : slot == hurriedSlot || servedNanos < wantedNanos ? 1 : PACE_MS;
                    LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(2 * MILLISECONDS.toNanos(pauseMs)));
                }
            }
        }

        void wake() {
            wantedNanos = Simulation.nowNanos();
            LockSupport.unpark(thread);
        }

        private boolean send(String command) {
            int step = command.equals("INCR") ? 1 : 0;
            long sentNanos = Simulation.nowNanos();
            try {
                Frame reply = client.call(key, command, key);
                if (!reply.isError()) {
                    check(command, reply instanceof Frame.Null ? 0 : Long.parseLong(reply.text()), step, sentNanos);
                    return true;
                }
                failure = client.lastNode() + " answers " + reply.text();
                refusal = failure;
                refusedNanos = Simulation.nowNanos();
                client.leaveLast();
            } catch (IOException lost) {
                // the refusal of a running node says more
                failure = failure.contains(" answers ") ? failure : lost.getMessage();
            }
            uncertain += client.mayHaveRun() ? step : 0;
            return false;
        }

        private void check(String command, long reply, int step, long sentNanos) {
            long before = reply - step;
            if (before < least || before > value + uncertain) {
                wrongReplies.add("%s %s in slot %d gets %d from %d at %.3f s, but the value was between %d and %d".formatted(
                        command, key, slot, reply, client.lastNode(), Simulation.nowNanos() / 1e9, least, value + uncertain));
                Simulation.note("wrong reply: " + wrongReplies.getLast());
            }
            uncertain -= Math.clamp(before - value, 0, uncertain);
            value = reply;
            least = sentNanos > forgivenNanos ? reply : Math.min(least, reply);
            values.put(Simulation.nowNanos(), reply);
            if (step > 0) {
                servedNanos = sentNanos;
                failure = NO_REPLY;
                acknowledgements.accept("INCR " + key + " to " + reply, client.lastNode());
            }
        }
    }

    private List<Counter> in(Collection<Integer> slots) {
        return counters.stream().filter(counter -> slots.contains(counter.slot)).toList();
    }

    /** The clients of this slot no longer pause, until {@link #relax}. */
    void hurry(int slot) {
        hurriedSlot = slot;
        in(List.of(slot)).forEach(Counter::wake);
    }

    void relax() {
        hurriedSlot = -1;
    }

    /** Waits until each counter in these slots has taken a new increment. Returns the last failure in each slot that has not. */
    Map<Integer, String> unserved(Collection<Integer> slots, long timeoutMs) {
        List<Counter> waiting = new ArrayList<>(in(slots));
        waiting.forEach(Counter::wake);
        Pause.until(() -> {
            waiting.removeIf(counter -> counter.servedNanos >= counter.wantedNanos);
            return waiting.isEmpty();
        }, timeoutMs, _ -> Pause.ms(POLL_MS));
        return bySlot(waiting, counter -> counter.failure);
    }

    /** An error reply of each slot that has got one since that time. */
    Map<Integer, String> refusalsSince(long nanos) {
        return bySlot(counters.stream().filter(counter -> counter.refusedNanos > nanos).toList(), counter -> counter.refusal);
    }

    private static Map<Integer, String> bySlot(List<Counter> some, Function<Counter, String> text) {
        Map<Integer, String> texts = new TreeMap<>();
        some.forEach(counter -> texts.put(counter.slot, text.apply(counter)));
        return texts;
    }

    /** The counters in these slots may fall back to their values at that time. */
    void forgiveSince(long nanos, Collection<Integer> slots) {
        for (Counter counter : in(slots)) {
            Long kept = counter.values.floorKey(nanos);
            counter.least = Math.min(counter.least, kept == null ? 0 : Collections.min(counter.values.tailMap(kept).values()));
            counter.forgivenNanos = Simulation.nowNanos();
        }
    }

    /** The slot has moved, so older files of its new shard lack the keys. */
    void moved(int slot) {
        in(List.of(slot)).forEach(counter -> counter.values.clear());
    }

    List<String> wrongReplies() {
        return wrongReplies;
    }
}
