package io.granary.node.pubsub;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.memory.SpinLock;
import io.granary.slots.roster.Name;
import io.granary.slots.roster.TableMemory;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * All subscriptions of a node. Brings each message to its subscribers.
 *
 * <p>One lock, held for a few stores only, gives all operations one order. A message is added to the queues of all event loops
 * with subscribers at once, and a client subscribes or unsubscribes between two messages. So all clients see the messages in
 * the same order. PUBLISH returns exactly the number of clients that get the message, as in Redis, where a single thread does
 * everything.
 *
 * <p>Publishers see the {@link Topics}, and each event loop has its {@link LoopSubscribers}. The two differ while a client
 * subscribes or unsubscribes. First the topic changes, then the event loop delivers all earlier messages, then its
 * subscribers change. So each message reaches exactly the clients that its publisher has counted.
 */
public final class PubSub {

    /** Undelivered messages may take this fraction of the heap. */
    private static final int HEAP_PARTS_OF_BACKLOG = 16;

    /** What one subscription counts towards the limit beside its name, in bytes. */
    private static final int SUBSCRIPTION_BYTES = 256;

    /** A text up to this length is copied without checking for subscribers first, because the check needs the lock. */
    private static final int SHORT_TEXT_BYTES = 256;

    private final SpinLock lock = new SpinLock();
    private final TableMemory memory;
    private final Topics channels;
    private final Topics patterns;
    private final Topics shardChannels;
    private final PatternIndex patternIndex;
    private final Map<EventLoop, DeliveryQueue> queues = new ConcurrentHashMap<>();
    /** Guarded by the lock. */
    private final List<DeliveryQueue> queuesByNumber = new ArrayList<>();
    private final ForwardingBarrier barrier = new ForwardingBarrier(this);
    private final DeliveryBacklog backlog = new DeliveryBacklog(Runtime.getRuntime().maxMemory() / HEAP_PARTS_OF_BACKLOG);
    private final HeapShare share = new HeapShare(HeapLimit.SUBSCRIPTIONS);
    /** Null outside of a cluster. */
    private volatile @Nullable RelayQueue relay;

    private final AtomicBoolean eventInterestChanged = new AtomicBoolean();
    private volatile Runnable onEventInterest = () -> { };
    private String eventInterest = "";

    public PubSub(TableMemory memory) {
        this.memory = memory;
        channels = new Topics(TopicKind.CHANNEL, memory);
        patterns = new Topics(TopicKind.PATTERN, memory);
        shardChannels = new Topics(TopicKind.SHARD_CHANNEL, memory);
        patternIndex = new PatternIndex(memory);
    }

    /** Starts to send the messages of clients to the other nodes of a cluster. */
    public void relay(Relay ofCluster) {
        relay = new RelayQueue(ofCluster, lock, backlog);
    }

    /** Sends all messages that wait for other nodes. On the sending thread. */
    public void flushRelay() {
        RelayQueue others = relay;
        if (others != null) {
            others.flush();
        }
    }

    private Topics topics(TopicKind kind) {
        return switch (kind) {
            case CHANNEL -> channels;
            case PATTERN -> patterns;
            case SHARD_CHANNEL -> shardChannels;
        };
    }

    DeliveryQueue queue(EventLoop loop) {
        DeliveryQueue known = queues.get(loop);
        return known != null ? known : queues.computeIfAbsent(loop, _ -> {
            lock.lock();
            DeliveryQueue queue = new DeliveryQueue(loop, queuesByNumber.size(), lock, backlog, memory);
            queuesByNumber.add(queue);
            lock.unlock();
            return queue;
        });
    }

    Topic topic(TopicKind kind, byte[] name) {
        return new Topic(kind, memory.name(name));
    }

    // ---- subscribing, on the client's event loop ----

    /** The limit of all subscriptions. */
    HeapShare share() {
        return share;
    }

    /** What a subscription takes of the {@link #share}. */
    static long cost(int nameBytes) {
        return (long) SUBSCRIPTION_BYTES + nameBytes;
    }

    /** Counts a new subscriber, and delivers the earlier messages. If there is no memory, it throws and changes nothing. */
    void join(Topic topic, Subscriber subscriber) {
        DeliveryQueue queue = subscriber.queue();
        if (topic.kind() == TopicKind.PATTERN) {
            patternIndex.add(topic.name());
        }
        boolean joined = false;
        boolean ofEvents;
        lock.lock();
        try {
            ofEvents = topics(topic.kind()).join(topic.name(), queue.number());
            joined = true;
            queue.take();
        } finally {
            lock.unlock();
            if (!joined) {
                removeFromIndex(topic);
            }
        }
        announceEventInterest(ofEvents);
        queue.deliver(subscriber);
    }

    /**
     * The opposite of {@link #join}.
     *
     * @param lastOfLoop whether the topic has no other subscriber on this event loop
     * @param connected whether the client still gets the earlier messages. The caller then {@linkplain DeliveryQueue#deliver delivers} them
     */
    void leave(Topic topic, DeliveryQueue queue, boolean lastOfLoop, boolean connected) {
        boolean ofEvents;
        lock.lock();
        try {
            ofEvents = topics(topic.kind()).leave(topic.name(), queue.number(), lastOfLoop);
            if (connected) {
                queue.take();
            }
        } finally {
            lock.unlock();
        }
        removeFromIndex(topic);
        announceEventInterest(ofEvents);
    }

    private void removeFromIndex(Topic topic) {
        if (topic.kind() == TopicKind.PATTERN) {
            patternIndex.remove(topic.name());
        }
    }

    private void announceEventInterest(boolean changed) {
        if (changed && !eventInterestChanged.getAndSet(true)) {
            onEventInterest.run();
        }
    }

    /**
     * Ends all subscriptions on this event loop to shard channels whose slot has moved to another owner, and notifies the
     * clients. A client of this event loop that subscribes later already sees the new owner, so no subscription is missed.
     */
    public void endShardChannels(SlotSet slots) {
        for (DeliveryQueue queue : queues.values()) {
            if (queue.isMine()) {
                slots.forEach(slot -> endShardChannels(slot, queue.subscribers()));
                queue.flush();
            }
        }
    }

    private static void endShardChannels(int slot, LoopSubscribers subscribers) {
        for (long each = subscribers.firstOfSlot(slot); each != NONE; each = subscribers.firstOfSlot(slot)) {
            subscribers.subscriber(TopicKind.SHARD_CHANNEL, each).lose(each);
        }
    }

    // ---- publishing, from any thread ----

    /** Publishes a message in the whole cluster. Returns the number of deliveries on this node. */
    int publish(TopicKind kind, Request request, int channel, int text, Caller publisher) {
        ChannelName name = new ChannelName(request.toBytes(channel));
        List<Topic> matching = matching(kind, name);
        ClientSession relayed = relay != null && relay.hasReceivers() && !publisher.trusted() ? (ClientSession) publisher : null;
        boolean needed = relayed != null || !matching.isEmpty();
        Topic exact = needed || request.length(text) <= SHORT_TEXT_BYTES ? candidate(kind, name) : subscribed(kind, name);
        if (exact == null && !needed) {
            return 0;
        }
        return post(exact, matching, relayed, Message.of(kind, name, request, text, publisher.allocator()));
    }

    /** Publishes a message on this node. Returns the number of deliveries. */
    int publish(Message message) {
        Topic exact = candidate(message.kind(), message.channel());
        return post(exact, matching(message.kind(), message.channel()), null, message);
    }

    /** Only for the channels of a standalone server. */
    public ForwardingBarrier barrier() {
        return barrier;
    }

    /** Whether a message would be delivered on this node. */
    public boolean isWanted(TopicKind kind, ChannelName channel) {
        return subscribed(kind, channel) != null || !matching(kind, channel).isEmpty();
    }

    /** Delivers a message of another node on this node. The text is at the end of a frame. */
    public void deliver(TopicKind kind, ChannelName channel, ByteBuf frame, int textAt) {
        Topic exact = subscribed(kind, channel);
        List<Topic> matching = matching(kind, channel);
        if (exact != null || !matching.isEmpty()) {
            post(exact, matching, null, Message.of(kind, channel, frame, textAt));
        }
    }

    /** The topic of a channel, or null if it has no subscribers. */
    private @Nullable Topic subscribed(TopicKind kind, ChannelName channel) {
        Topic topic = candidate(kind, channel);
        return topic == null || subscribers(topic) == 0 ? null : topic;
    }

    /** As {@link #subscribed}, but without the lock, so the topic may have no subscribers. {@link #post} looks it up anyway. */
    private @Nullable Topic candidate(TopicKind kind, ChannelName channel) {
        if (count(kind) == 0) {
            return null;
        }
        Name name = memory.name(channel.bytes());
        return topics(kind).mayHave(name) ? new Topic(kind, name) : null;
    }

    /** The patterns that match a channel; none match a shard channel. */
    private List<Topic> matching(TopicKind kind, ChannelName channel) {
        return kind != TopicKind.CHANNEL || patterns.size() == 0 ? List.of() : patternIndex.matching(channel.bytes());
    }

    /** @param relayed the publisher, if the other nodes get the message, too */
    private int post(@Nullable Topic exact, List<Topic> matching, @Nullable ClientSession relayed, Message message) {
        RelayQueue others = relayed == null ? null : relay;
        lock.lock();
        int receivers = exact == null ? 0 : topics(exact.kind()).post(exact, message, queuesByNumber);
        for (Topic pattern : matching) {
            receivers += patterns.post(pattern, message, queuesByNumber);
        }
        RelayQueue.Wake wake = others == null ? RelayQueue.Wake.NOT : others.add(message);
        DeliveryQueue asleep = backlog.takeAsleep();
        lock.unlock();
        message.release();
        if (others != null && wake == RelayQueue.Wake.NOW) {
            others.wake();
        } else if (others != null && relayed != null && wake == RelayQueue.Wake.LATER) {
            // The bus is woken once for all clients that this event loop serves in its turn.
            relayed.channel().eventLoop().execute(others::wake);
        }
        if (asleep != null) {
            asleep.wake();
        }
        return receivers;
    }

    /** Suspends a client that has published a message while the backlog of undelivered messages is too long. */
    void slowDown(ClientSession publisher) {
        // Without the lock, the result is at least as recent as the publisher's own message.
        if (!backlog.isLong()) {
            return;
        }
        lock.lock();
        boolean waits = backlog.isLong();
        if (waits) {
            publisher.suspension().suspend();
            backlog.await(publisher);
        }
        lock.unlock();
    }

    /**
     * The keyspace events to which clients of this node have subscribed, in the form of {@link EventInterest}; empty for none.
     * Only one thread may call this.
     */
    public String eventInterest() {
        if (eventInterestChanged.getAndSet(false)) {
            StringBuilder text = new StringBuilder();
            lock.lock();
            boolean fits = channels.appendEventInterest(text) && patterns.appendEventInterest(text);
            lock.unlock();
            eventInterest = fits ? text.toString() : EventInterest.ALL;
        }
        return eventInterest;
    }

    /** Sets the listener for the first change after each call of {@link #eventInterest}. Any thread calls it. */
    public void onEventInterest(Runnable told) {
        onEventInterest = told;
    }

    // ---- reports, from any thread ----

    /** How many channels, shard channels or patterns have subscribers. */
    public int count(TopicKind kind) {
        return topics(kind).size();
    }

    /** How many clients are subscribed to a topic. */
    int subscribers(Topic topic) {
        lock.lock();
        int subscribers = topics(topic.kind()).subscribers(topic.name());
        lock.unlock();
        return subscribers;
    }

    /** Visits the names that pass a test and have subscribers, and returns their number. */
    int forEachName(TopicKind kind, Predicate<byte[]> wanted, Consumer<byte[]> visitor) {
        List<Name> names = new ArrayList<>();
        int visited = 0;
        int cursor = 0;
        do {
            lock.lock();
            cursor = topics(kind).scan(cursor, names);
            lock.unlock();
            for (Name name : names) {
                if (wanted.test(name.bytes())) {
                    visitor.accept(name.bytes());
                    visited++;
                }
            }
            names.clear();
        } while (cursor != 0);
        return visited;
    }
}
