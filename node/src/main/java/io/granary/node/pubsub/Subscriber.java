package io.granary.node.pubsub;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.node.acl.AllowedChannels;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyMode;
import io.granary.node.client.Subscriptions;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.roster.Name;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client with subscriptions, and the pushes that wait for the end of its current command. If a client's own command causes a
 * message for the client, Redis sends the message after the reply, and in a transaction after the reply of EXEC.
 */
final class Subscriber implements Subscriptions {

    /** A command without keys has a limited number of arguments. */
    private static final int NAMES_PER_REQUEST = 1000;

    private final ClientSession session;
    private final PubSub pubsub;
    private final DeliveryQueue queue;
    private final LoopSubscribers.OfClient subscriptions;
    private final List<ByteBuf> kept = new ArrayList<>(0);
    /** Whether the connection is closed. See {@link Departures}. */
    private boolean gone;

    private Subscriber(ClientSession session, PubSub pubsub) {
        this.session = session;
        this.pubsub = pubsub;
        queue = pubsub.queue(session.channel().eventLoop());
        subscriptions = queue.subscribers().new OfClient();
    }

    /** Returns the subscriptions of a client, which may be empty so far. On the client's event loop. */
    static Subscriber of(ClientSession session, PubSub pubsub) {
        if (session.subscriptions() instanceof Subscriber known) {
            return known;
        }
        Subscriber subscriber = new Subscriber(session, pubsub);
        session.subscriptions(subscriber);
        return subscriber;
    }

    ClientSession session() {
        return session;
    }

    DeliveryQueue queue() {
        return queue;
    }

    @Override
    public int channels() {
        return subscriptions.count(TopicKind.CHANNEL);
    }

    @Override
    public int patterns() {
        return subscriptions.count(TopicKind.PATTERN);
    }

    @Override
    public int shardChannels() {
        return subscriptions.count(TopicKind.SHARD_CHANNEL);
    }

    @Override
    public boolean allowedBy(AllowedChannels allowed) {
        return subscriptions.names(TopicKind.PATTERN).allMatch(allowed::hasPattern)
                && subscriptions.names(TopicKind.CHANNEL).allMatch(allowed::hasChannel)
                && subscriptions.names(TopicKind.SHARD_CHANNEL).allMatch(allowed::hasChannel);
    }

    /** The number in replies to subscription commands. Channels and patterns are counted together, shard channels separately. */
    int count(TopicKind kind) {
        return kind == TopicKind.SHARD_CHANNEL ? shardChannels() : channels() + patterns();
    }

    /** The topic of the oldest subscription of a kind, or null. */
    @Nullable Topic oldest(TopicKind kind) {
        long first = subscriptions.first(kind);
        return first == NONE ? null : queue.subscribers().topic(kind, first);
    }

    /**
     * Begins a subscription whose {@link PubSub#cost} the caller has taken. Returns false if the client already has it. If
     * there is no memory, it throws and changes nothing.
     */
    boolean subscribe(Topic topic) {
        if (subscriptions.find(topic) != NONE) {
            return false;
        }
        pubsub.join(topic, this);
        try {
            subscriptions.add(topic, this);
        } catch (MemoryExhaustedException full) {
            pubsub.leave(topic, queue, queue.subscribers().of(topic).isEmpty(), false);
            throw full;
        }
        return true;
    }

    void unsubscribe(Topic topic) {
        long subscription = subscriptions.find(topic);
        if (subscription != NONE) {
            unsubscribe(topic, subscription, this);
        }
    }

    /**
     * Ends a subscription. The client still gets all earlier messages.
     *
     * @param caller the client whose command does this, or null
     */
    private void unsubscribe(Topic topic, long subscription, @Nullable Subscriber caller) {
        pubsub.leave(topic, queue, queue.subscribers().isAlone(topic.kind(), subscription), !gone);
        if (!gone) {
            queue.deliver(caller);
        }
        subscriptions.remove(topic, subscription);
        pubsub.share().give(PubSub.cost(topic.name().bytes().length));
    }

    /** Ends any one subscription without an answer. Returns false if there was none. */
    boolean dropOne() {
        for (TopicKind kind : TopicKind.values()) {
            Topic topic = oldest(kind);
            if (topic != null) {
                unsubscribe(topic, subscriptions.first(kind), this);
                return true;
            }
        }
        return false;
    }

    /** Ends a subscription to a shard channel that this node no longer serves, and notifies the client. */
    void lose(long subscription) {
        Topic topic = queue.subscribers().topic(TopicKind.SHARD_CHANNEL, subscription);
        unsubscribe(topic, subscription, null);
        if (gone) {
            return;
        }
        ByteBuf push = PushText.answer(topic.kind().unsubscribeWord(), topic.name(), shardChannels(), session.resp3());
        queue.write(session, push, false);
        push.release();
        forgetIfEmpty();
    }

    // ---- pushes round the client's own commands ----

    /** Keeps a push until the client's current command has ended. */
    void keep(ByteBuf push) {
        kept.add(push);
    }

    /**
     * Answers the client's subscription command with a push. The push is a part of the reply and comes after all earlier
     * messages. A client that wants no replies also gets it, but after the command. A client that has subscribed at another node has its
     * answer.
     */
    void answer(ReplyWriter reply, TopicKind kind, String word, @Nullable Name name) {
        if (session.relocation().replaying()) {
            return;
        }
        if (session.replyMode() != ReplyMode.ON) {
            keep(PushText.answer(word, name, count(kind), session.resp3()));
            return;
        }
        if (!kept.isEmpty() && !session.transaction().running()) {
            writeKept(reply);
        }
        reply.push(3);
        reply.bulk(word);
        if (name == null) {
            reply.nullBulk();
        } else {
            reply.bulk(name.bytes());
        }
        reply.integer(count(kind));
    }

    private void writeKept(ReplyWriter reply) {
        for (ByteBuf push : kept) {
            reply.raw(push);
            push.release();
        }
        kept.clear();
    }

    @Override
    public void commandEnded(ReplyWriter reply) {
        queue.runFor(this);
        writeKept(reply);
        forgetIfEmpty();
    }

    /** Removes the subscriber state of a client without subscriptions. */
    void forgetIfEmpty() {
        if (count() == 0 && kept.isEmpty()) {
            session.subscriptions(null);
        }
    }

    @Override
    public List<byte[]> requests() {
        List<byte[]> requests = new ArrayList<>();
        for (TopicKind kind : TopicKind.values()) {
            byte[] command = kind.subscribeWord().getBytes(StandardCharsets.US_ASCII);
            subscriptions.names(kind).gather(Gatherers.windowFixed(NAMES_PER_REQUEST)).forEach(names ->
                    requests.add(RequestEncoder.encode(Stream.concat(Stream.of(command), names.stream()).toArray(byte[][]::new))));
        }
        return requests;
    }

    @Override
    public void end(ReplyWriter reply) {
        while (count() > 0) {
            dropOne();
        }
        writeKept(reply);
        forgetIfEmpty();
    }

    @Override
    public void gone() {
        gone = true;
        queue.departures().add(this);
        kept.forEach(ByteBuf::release);
        kept.clear();
    }
}
