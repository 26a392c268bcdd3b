package io.granary.node.pubsub;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Glob;
import io.granary.slots.command.LiteralIndex;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.memory.SpinLock;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * All subscriptions of a node. Brings each message to its subscribers.
 *
 * <p>One lock, held for a few stores only, gives all operations one order. A message is added to the queues of all event loops
 * with subscribers at once, and a client subscribes or unsubscribes between two messages. So all clients see the messages in
 * the same order. PUBLISH returns exactly the number of clients that get the message, as in Redis, where a single thread does
 * everything.
 */
public final class PubSub {

    /** Undelivered messages may take this fraction of the heap. */
    private static final int HEAP_PARTS_OF_BACKLOG = 16;

    /** What one subscription takes on the heap beside the name, about, in bytes. */
    private static final int SUBSCRIPTION_BYTES = 256;

    private final SpinLock lock = new SpinLock();
    private final Map<ChannelName, Topic> channels = new ConcurrentHashMap<>();
    private final Map<ChannelName, Topic> patterns = new ConcurrentHashMap<>();
    private final LiteralIndex<Topic> patternIndex = new LiteralIndex<>();
    private final Map<ChannelName, Topic> shardChannels = new ConcurrentHashMap<>();
    private final Map<EventLoop, DeliveryQueue> queues = new ConcurrentHashMap<>();
    private final EventSubscriptions events = new EventSubscriptions();
    private final ArrivingSubscribers arriving = new ArrivingSubscribers(this);
    private final DeliveryBacklog backlog = new DeliveryBacklog(Runtime.getRuntime().maxMemory() / HEAP_PARTS_OF_BACKLOG);
    private final HeapShare share = new HeapShare(HeapLimit.SUBSCRIPTIONS);
    /** Null outside of a cluster. */
    private volatile @Nullable RelayQueue relay;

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

    private Map<ChannelName, Topic> topics(TopicKind kind) {
        return switch (kind) {
            case CHANNEL -> channels;
            case PATTERN -> patterns;
            case SHARD_CHANNEL -> shardChannels;
        };
    }

    DeliveryQueue queue(EventLoop loop) {
        return queues.computeIfAbsent(loop, each -> new DeliveryQueue(each, lock, backlog));
    }

    // ---- subscribing, on the client's event loop ----

    /** The heap of all subscriptions. */
    HeapShare share() {
        return share;
    }

    /** What a subscription takes of the {@link #share}. */
    static long cost(int nameBytes) {
        return (long) SUBSCRIPTION_BYTES + nameBytes;
    }

    /** Begins a subscription whose {@link #cost} the caller has taken. */
    Subscription subscribe(TopicKind kind, ChannelName name, Subscriber subscriber) {
        LoopSubscribers group = null;
        boolean first = false;
        while (group == null) {
            Topic topic = topics(kind).computeIfAbsent(name, missing -> begin(kind, missing));
            lock.lock();
            if (!topic.ended()) {
                group = topic.join(subscriber.queue());
                first = topic.subscribers() == 1;
                subscriber.queue().take();
            }
            lock.unlock();
            if (group == null) {
                forget(topic);
            }
        }
        if (first) {
            events.begin(group.topic());
        }
        subscriber.queue().deliver(subscriber);
        Subscription added = group.add(subscriber);
        arriving.subscribed();
        return added;
    }

    /**
     * Ends a subscription. The client still gets all earlier messages.
     *
     * @param caller the client whose command does this, or null
     */
    void unsubscribe(Subscription subscription, @Nullable Subscriber caller) {
        LoopSubscribers group = subscription.group();
        Topic topic = group.topic();
        lock.lock();
        topic.leave(group);
        group.queue().take();
        lock.unlock();
        group.queue().deliver(caller);
        remove(subscription);
    }

    /** Ends a subscription of a client whose connection is closed. */
    void leave(Subscription subscription) {
        Topic topic = subscription.group().topic();
        lock.lock();
        topic.leave(subscription.group());
        lock.unlock();
        remove(subscription);
    }

    private void remove(Subscription subscription) {
        Topic topic = subscription.group().topic();
        subscription.group().remove(subscription);
        share.give(cost(topic.name().bytes().length));
        if (topic.ended()) {
            events.end(topic);
            forget(topic);
        }
    }

    private Topic begin(TopicKind kind, ChannelName name) {
        Topic topic = new Topic(kind, name);
        if (kind == TopicKind.PATTERN) {
            patternIndex.add(topic, topic.literals());
        }
        return topic;
    }

    private void forget(Topic ended) {
        if (topics(ended.kind()).remove(ended.name(), ended) && ended.kind() == TopicKind.PATTERN) {
            patternIndex.remove(ended);
        }
    }

    /**
     * Ends all subscriptions on this event loop to shard channels whose slot has moved to another owner, and notifies the
     * clients. A client of this event loop that subscribes later already sees the new owner, so no subscription is missed.
     */
    public void endShardChannels(SlotSet slots) {
        for (DeliveryQueue queue : queues.values()) {
            if (queue.isMine()) {
                for (Topic topic : shardChannels.values()) {
                    if (slots.contains(topic.slot())) {
                        end(topic, queue);
                    }
                }
                queue.flush();
            }
        }
    }

    private void end(Topic topic, DeliveryQueue queue) {
        lock.lock();
        LoopSubscribers group = topic.on(queue);
        lock.unlock();
        while (group != null && group.size() > 0) {
            group.last().subscriber().lose(group.last());
        }
    }

    // ---- publishing, from any thread ----

    /** Publishes a message in the whole cluster. Returns the number of deliveries on this node. */
    int publish(TopicKind kind, Request request, int channel, int text, Caller publisher) {
        ChannelName name = new ChannelName(request.toBytes(channel));
        Topic exact = topics(kind).get(name);
        List<Topic> matching = matching(kind, name);
        ClientSession relayed = relay != null && relay.hasReceivers() && !publisher.trusted() ? (ClientSession) publisher : null;
        if (exact == null && matching.isEmpty() && relayed == null) {
            return 0;
        }
        return post(exact, matching, relayed, Message.of(kind, name, request, text, publisher.allocator()));
    }

    /** Publishes a message on this node. Returns the number of deliveries. */
    int publish(Message message) {
        Topic exact = topics(message.kind()).get(message.channel());
        return post(exact, matching(message.kind(), message.channel()), null, message);
    }

    /** A new client of a standalone server has come through another node. On the event loop of the server. */
    public void clientCame(long nowMs) {
        arriving.clientCame(nowMs);
    }

    /** Messages without a receiver that wait for one. */
    ArrivingSubscribers arriving() {
        return arriving;
    }

    /** Whether a message would be delivered on this node. */
    public boolean isWanted(TopicKind kind, ChannelName channel) {
        return topics(kind).containsKey(channel) || !matching(kind, channel).isEmpty();
    }

    /** Delivers a message of another node on this node. The text is at the end of a frame. */
    public void deliver(TopicKind kind, ChannelName channel, ByteBuf frame, int textAt) {
        Topic exact = topics(kind).get(channel);
        List<Topic> matching = matching(kind, channel);
        if (exact != null || !matching.isEmpty()) {
            post(exact, matching, null, Message.of(kind, channel, frame, textAt));
        }
    }

    /** The patterns that match a channel; none match a shard channel. */
    private List<Topic> matching(TopicKind kind, ChannelName channel) {
        if (kind != TopicKind.CHANNEL || patterns.isEmpty()) {
            return List.of();
        }
        List<Topic> matching = new ArrayList<>();
        for (Topic pattern : patternIndex.candidates(channel.bytes())) {
            if (pattern.matches(channel)) {
                matching.add(pattern);
            }
        }
        return matching;
    }

    /** @param relayed the publisher, if the other nodes get the message, too */
    private int post(@Nullable Topic exact, List<Topic> matching, @Nullable ClientSession relayed, Message message) {
        RelayQueue others = relayed == null ? null : relay;
        lock.lock();
        int receivers = exact == null ? 0 : exact.post(message);
        for (Topic pattern : matching) {
            receivers += pattern.post(message);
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
        return events.text();
    }

    /** Sets the listener for changes of {@link #eventInterest}. Any thread calls it. */
    public void onEventInterest(Runnable told) {
        events.onChange(told);
    }

    // ---- reports, from any thread ----

    /** How many channels, shard channels or patterns have subscribers. */
    public int count(TopicKind kind) {
        return topics(kind).size();
    }

    /** How many clients are subscribed to a name. */
    int subscribers(TopicKind kind, ChannelName name) {
        Topic topic = topics(kind).get(name);
        return topic == null ? 0 : topic.subscribers();
    }

    /** The names that match a pattern and have subscribers. Null stands for all names. */
    List<ChannelName> names(TopicKind kind, @Nullable Glob pattern) {
        List<ChannelName> names = new ArrayList<>();
        for (ChannelName name : topics(kind).keySet()) {
            if (pattern == null || pattern.matches(name.bytes(), name.bytes().length)) {
                names.add(name);
            }
        }
        return names;
    }
}
