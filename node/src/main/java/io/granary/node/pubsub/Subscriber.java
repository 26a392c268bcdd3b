package io.granary.node.pubsub;

import io.granary.node.acl.AllowedChannels;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyMode;
import io.granary.node.client.Subscriptions;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A client with subscriptions, and the pushes that wait for the end of its current command. If a client's own command causes a
 * message for the client, Redis sends the message after the reply, and in a transaction after the reply of EXEC.
 */
final class Subscriber implements Subscriptions {

    private final ClientSession session;
    private final PubSub pubsub;
    private final DeliveryQueue queue;
    private final Map<ChannelName, Subscription> channels = new HashMap<>(2);
    private final Map<ChannelName, Subscription> patterns = new HashMap<>(2);
    private final Map<ChannelName, Subscription> shardChannels = new HashMap<>(2);
    private final List<ByteBuf> kept = new ArrayList<>(0);

    private Subscriber(ClientSession session, PubSub pubsub) {
        this.session = session;
        this.pubsub = pubsub;
        queue = pubsub.queue(session.channel().eventLoop());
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

    Map<ChannelName, Subscription> of(TopicKind kind) {
        return switch (kind) {
            case CHANNEL -> channels;
            case PATTERN -> patterns;
            case SHARD_CHANNEL -> shardChannels;
        };
    }

    @Override
    public int channels() {
        return channels.size();
    }

    @Override
    public int patterns() {
        return patterns.size();
    }

    @Override
    public int shardChannels() {
        return shardChannels.size();
    }

    @Override
    public boolean allowedBy(AllowedChannels allowed) {
        return patterns.keySet().stream().allMatch(pattern -> allowed.hasPattern(pattern.bytes()))
                && Stream.concat(channels.keySet().stream(), shardChannels.keySet().stream())
                        .allMatch(channel -> allowed.hasChannel(channel.bytes()));
    }

    /** The number in replies to subscription commands. Channels and patterns are counted together, shard channels separately. */
    int count(TopicKind kind) {
        return kind == TopicKind.SHARD_CHANNEL ? shardChannels() : channels() + patterns();
    }

    /** Returns false if the client already has this subscription. */
    boolean subscribe(TopicKind kind, ChannelName name) {
        if (of(kind).containsKey(name)) {
            return false;
        }
        of(kind).put(name, pubsub.subscribe(kind, name, this));
        return true;
    }

    void unsubscribe(TopicKind kind, ChannelName name) {
        Subscription subscription = of(kind).get(name);
        if (subscription != null) {
            pubsub.unsubscribe(subscription, this);
            of(kind).remove(name);
        }
    }

    /** Ends a subscription to a shard channel that this node no longer serves, and notifies the client. */
    void lose(Subscription subscription) {
        ChannelName name = subscription.group().topic().name();
        pubsub.unsubscribe(subscription, null);
        shardChannels.remove(name);
        ByteBuf push = PushText.answer(
                TopicKind.SHARD_CHANNEL.unsubscribeWord(), name, shardChannels(), session.resp3());
        queue.write(session, push);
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
    void answer(ReplyWriter reply, ByteBuf push) {
        if (session.repeats()) {
            push.release();
        } else if (session.replyMode() == ReplyMode.ON) {
            if (!session.transaction().running()) {
                writeKept(reply);
            }
            reply.raw(push);
            push.release();
        } else {
            keep(push);
        }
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
            if (!of(kind).isEmpty()) {
                byte[] command = kind.subscribeWord().getBytes(StandardCharsets.US_ASCII);
                requests.add(RequestEncoder.encode(
                        Stream.concat(Stream.of(command), of(kind).keySet().stream().map(ChannelName::bytes)).toArray(byte[][]::new)));
            }
        }
        return requests;
    }

    @Override
    public void end(ReplyWriter reply) {
        for (TopicKind kind : TopicKind.values()) {
            for (Subscription subscription : of(kind).values()) {
                pubsub.unsubscribe(subscription, this);
            }
            of(kind).clear();
        }
        writeKept(reply);
        forgetIfEmpty();
    }

    @Override
    public void gone() {
        for (TopicKind kind : TopicKind.values()) {
            of(kind).values().forEach(pubsub::leave);
            of(kind).clear();
        }
        kept.forEach(ByteBuf::release);
        kept.clear();
    }
}
