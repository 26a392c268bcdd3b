package io.granary.node.pubsub;

import io.granary.node.client.ClientSession;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The messages that all event loops together still have to deliver. If clients publish faster than the event loops deliver,
 * they wait until the backlog has shrunk. In Redis they would wait as well, because Redis delivers a message before it answers
 * PUBLISH. Messages of other nodes cannot wait. When the backlog is twice as long as allowed, their subscribers are
 * disconnected. The lock of {@link PubSub} guards this class.
 */
final class DeliveryBacklog {

    private final long bytesMax;
    private long bytes;
    private @Nullable DeliveryQueue asleep;
    private List<ClientSession> waiting = new ArrayList<>();

    /** @param bytesMax the size above which publishing clients wait */
    DeliveryBacklog(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Whether publishing clients have to wait. */
    boolean isLong() {
        return bytes > bytesMax;
    }

    /** Whether the backlog accepts no further messages. */
    boolean isFull() {
        return bytes > 2 * bytesMax;
    }

    void add(int more) {
        bytes += more;
    }

    /** Subtracts delivered bytes. Returns the publishing clients that can continue. */
    List<ClientSession> remove(long delivered) {
        bytes -= delivered;
        if (waiting.isEmpty() || bytes > bytesMax / 2) {
            return List.of();
        }
        List<ClientSession> over = waiting;
        waiting = new ArrayList<>();
        return over;
    }

    void await(ClientSession publisher) {
        waiting.add(publisher);
    }

    /** Adds a queue whose event loop must be woken. */
    void wakeLater(DeliveryQueue queue) {
        queue.nextAsleep(asleep);
        asleep = queue;
    }

    /** Returns the first queue whose event loop must be woken, or null. Each queue links to the next one. */
    @Nullable DeliveryQueue takeAsleep() {
        DeliveryQueue all = asleep;
        asleep = null;
        return all;
    }
}
