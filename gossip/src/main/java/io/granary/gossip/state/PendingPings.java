package io.granary.gossip.state;

import java.util.ArrayDeque;
import java.util.Deque;

/** The pings to one node that have no reply yet. Several are in flight if the round trip is longer than the interval between them. */
public final class PendingPings {

    /** Replaces the send time of a ping that is not pending. */
    public static final long UNKNOWN_MS = -1;

    private record Ping(long sequence, long sentMs) {}

    private final Deque<Ping> pings = new ArrayDeque<>(1);

    /** Records a ping, and gives up on those that are older than the timeout. */
    void add(long sequence, long nowMs, long timeoutMs) {
        while (!pings.isEmpty() && nowMs - pings.getFirst().sentMs > timeoutMs) {
            pings.removeFirst();
        }
        pings.addLast(new Ping(sequence, nowMs));
    }

    /**
     * Handles the reply to a ping. Returns when that ping was sent, or {@link #UNKNOWN_MS}. Earlier pings are dropped, so that no reply
     * counts after a later one.
     */
    public long onReply(long sequence) {
        while (!pings.isEmpty() && pings.getFirst().sequence <= sequence) {
            Ping ping = pings.removeFirst();
            if (ping.sequence == sequence) {
                return ping.sentMs;
            }
        }
        return UNKNOWN_MS;
    }

    public boolean isEmpty() {
        return pings.isEmpty();
    }

    public void clear() {
        pings.clear();
    }
}
