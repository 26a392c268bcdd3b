package io.granary.node.pubsub;

import io.granary.slots.Slot;
import io.granary.slots.command.Glob;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A channel, shard channel or pattern with its subscribers on each event loop. It exists as long as it has subscribers. The
 * lock of {@link PubSub} guards it.
 */
final class Topic {

    private final TopicKind kind;
    private final ChannelName name;
    /** Null unless this is a pattern. */
    private final @Nullable Glob glob;
    /** Of a shard channel. */
    private final int slot;
    private @Nullable LoopSubscribers first;
    private volatile int subscribers;
    private boolean ended;

    Topic(TopicKind kind, ChannelName name) {
        this.kind = kind;
        this.name = name;
        glob = kind == TopicKind.PATTERN ? new Glob(name.bytes(), false) : null;
        slot = kind == TopicKind.SHARD_CHANNEL ? Slot.of(MemorySegment.ofArray(name.bytes()), 0, name.bytes().length) : 0;
    }

    int slot() {
        return slot;
    }

    TopicKind kind() {
        return kind;
    }

    ChannelName name() {
        return name;
    }

    /** Whether this pattern matches a channel. */
    boolean matches(ChannelName channel) {
        return glob != null && glob.matches(channel.bytes(), channel.bytes().length);
    }

    /** Bytes that each channel contains which this pattern matches. */
    List<byte[]> literals() {
        return glob == null ? List.of() : glob.literals();
    }

    /** How many clients are subscribed. From any thread. */
    int subscribers() {
        return subscribers;
    }

    /** Whether the last subscriber has left. Such a topic is not used again. */
    boolean ended() {
        return ended;
    }

    /** The subscribers on an event loop; null if there were never any. */
    @Nullable LoopSubscribers on(DeliveryQueue queue) {
        LoopSubscribers here = first;
        while (here != null && here.queue() != queue) {
            here = here.next();
        }
        return here;
    }

    /** Counts one more subscriber on an event loop. */
    LoopSubscribers join(DeliveryQueue queue) {
        LoopSubscribers here = on(queue);
        if (here == null) {
            here = new LoopSubscribers(this, queue, first);
            first = here;
        }
        here.expect(1);
        subscribers++;
        return here;
    }

    /** Counts one subscriber less. */
    void leave(LoopSubscribers here) {
        here.expect(-1);
        subscribers--;
        ended = subscribers == 0;
    }

    /** Adds a message to the queue of each event loop that has subscribers; returns how many they are. */
    int post(Message message) {
        for (LoopSubscribers each = first; each != null; each = each.next()) {
            if (each.expected() > 0) {
                each.queue().add(each, message);
            }
        }
        return subscribers;
    }
}
