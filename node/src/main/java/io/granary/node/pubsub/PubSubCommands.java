package io.granary.node.pubsub;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.MAY_REPLICATE;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.PUBSUB;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.changes.Propagation;
import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.ChannelUse;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeySpec;
import io.granary.slots.command.Reach;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;

/** SUBSCRIBE, UNSUBSCRIBE and PUBLISH in all their forms. */
public final class PubSubCommands {

    private final ServedChannels channels;
    private final Propagation propagation;
    private final BooleanSupplier replicasServeClients;

    /** @param replicasServeClients whether the replicas of a standalone server may have subscribers */
    public PubSubCommands(ServedChannels channels, Propagation propagation, BooleanSupplier replicasServeClients) {
        this.channels = channels;
        this.propagation = propagation;
        this.replicasServeClients = replicasServeClients;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.PUBSUB,
                Command.of("SUBSCRIBE", "channel [channel ...]", (NodeCall call) -> subscribe(call, TopicKind.CHANNEL))
                        .doc("2.0.0", "O(N) where N is the number of channels to subscribe to.",
                                "Subscribes to channels.")
                        .channels(ChannelUse.ALL)
                        .flags(PUBSUB, NOSCRIPT, LOADING, STALE),
                Command.of("PSUBSCRIBE", "pattern [pattern ...]", (NodeCall call) -> subscribe(call, TopicKind.PATTERN))
                        .doc("2.0.0", "O(N) where N is the number of patterns to subscribe to.",
                                "Subscribes to all channels that match one of the patterns.")
                        .channels(ChannelUse.ALL_PATTERNS)
                        .flags(PUBSUB, NOSCRIPT, LOADING, STALE),
                Command.of("SSUBSCRIBE", "shardchannel [shardchannel ...]", this::subscribeInShard)
                        .doc("7.0.0", "O(N) where N is the number of shard channels to subscribe to.",
                                "Subscribes to shard channels, which are all in one slot.")
                        .channels(ChannelUse.ALL)
                        .flags(PUBSUB, NOSCRIPT, LOADING, STALE)
                        .keySpec(KeySpec.range(1, -1, 1, KeyFlag.NOT_KEY)),
                Command.of("UNSUBSCRIBE", "[channel [channel ...]]", (NodeCall call) -> unsubscribe(call, TopicKind.CHANNEL))
                        .reach(Reach.REQUEST)
                        .doc("2.0.0", "O(N) where N is the number of channels to unsubscribe.",
                                "Ends the subscriptions to some or all channels.")
                        .flags(PUBSUB, NOSCRIPT, LOADING, STALE),
                Command.of("PUNSUBSCRIBE", "[pattern [pattern ...]]", (NodeCall call) -> unsubscribe(call, TopicKind.PATTERN))
                        .reach(Reach.REQUEST)
                        .doc("2.0.0", "O(N) where N is the number of patterns to unsubscribe.",
                                "Ends the subscriptions to some or all patterns.")
                        .flags(PUBSUB, NOSCRIPT, LOADING, STALE),
                Command.of("SUNSUBSCRIBE", "[shardchannel [shardchannel ...]]",
                                (NodeCall call) -> unsubscribe(call, TopicKind.SHARD_CHANNEL))
                        .reach(Reach.REQUEST)
                        .doc("7.0.0", "O(N) where N is the number of shard channels to unsubscribe.",
                                "Ends the subscriptions to some or all shard channels.")
                        .flags(PUBSUB, NOSCRIPT, LOADING, STALE)
                        .keySpec(KeySpec.range(1, -1, 1, KeyFlag.NOT_KEY)),
                Command.of("PUBLISH", "channel message", (NodeCall call) -> publish(call, TopicKind.CHANNEL))
                        .doc("2.0.0", "O(N+M) where N is the number of clients subscribed to the channel and M is the number of"
                                        + " subscribed patterns (by any client).",
                                "Sends a message to the subscribers of a channel.")
                        .channels(ChannelUse.FIRST)
                        .flags(PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE),
                Command.of("SPUBLISH", "shardchannel message", (NodeCall call) -> publish(call, TopicKind.SHARD_CHANNEL))
                        .doc("7.0.0", "O(N) where N is the number of clients subscribed to the shard channel.",
                                "Sends a message to the subscribers of a shard channel.")
                        .channels(ChannelUse.FIRST)
                        .flags(PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE)
                        .keySpec(KeySpec.range(1, 0, 1, KeyFlag.NOT_KEY)));
    }

    private void subscribe(NodeCall call, TopicKind kind) {
        PubSub pubsub = channels.of(call.session());
        // A client that reconnects must not fill the limit faster than its old subscriptions end.
        pubsub.queue(call.session().channel().eventLoop()).departures().end(call.argc());
        long unused = 0;
        for (int i = 1; i < call.argc(); i++) {
            unused += PubSub.cost(call.request().length(i));
        }
        requireRoomForNames(call);
        HeapRoom.take(pubsub.share(), unused);
        Subscriber subscriber = Subscriber.of(call.session(), pubsub);
        BitSet added = new BitSet();
        try {
            for (int i = 1; i < call.argc(); i++) {
                Topic topic = topic(call, pubsub, kind, i);
                if (subscriber.subscribe(topic)) {
                    added.set(i);
                    unused -= PubSub.cost(call.request().length(i));
                }
                subscriber.answer(call.reply(), kind, kind.subscribeWord(), topic.name());
            }
        } catch (MemoryExhaustedException | CommandException full) {
            // The tables or the reply have no room. The error replaces all answers.
            added.stream().forEach(i -> subscriber.unsubscribe(topic(call, pubsub, kind, i)));
            subscriber.forgetIfEmpty();
            throw full;
        } finally {
            pubsub.share().give(unused);
        }
    }

    private void subscribeInShard(NodeCall call) {
        if (call.inTransaction()) {
            throw Errors.err("SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
        }
        subscribe(call, TopicKind.SHARD_CHANNEL);
    }

    private void unsubscribe(NodeCall call, TopicKind kind) {
        requireRoomForNames(call);
        PubSub pubsub = channels.of(call.session());
        Subscriber subscriber = Subscriber.of(call.session(), pubsub);
        if (call.argc() > 1) {
            for (int i = 1; i < call.argc(); i++) {
                unsubscribe(call, subscriber, topic(call, pubsub, kind, i));
            }
        } else if (subscriber.oldest(kind) == null) {
            subscriber.answer(call.reply(), kind, kind.unsubscribeWord(), null);
        } else {
            for (Topic topic = subscriber.oldest(kind); topic != null; topic = subscriber.oldest(kind)) {
                unsubscribe(call, subscriber, topic);
            }
        }
        subscriber.forgetIfEmpty();
    }

    private static void unsubscribe(NodeCall call, Subscriber subscriber, Topic topic) {
        subscriber.unsubscribe(topic);
        subscriber.answer(call.reply(), topic.kind(), topic.kind().unsubscribeWord(), topic.name());
    }

    /** The names are copied one at a time. If the longest one cannot be, the command is refused before its first change. */
    private static void requireRoomForNames(NodeCall call) {
        if (call.request().extent() <= HeapRoom.SHORT_REQUEST_BYTES) {
            return;
        }
        int longest = 0;
        for (int i = 1; i < call.argc(); i++) {
            if (call.request().length(i) > call.request().length(longest)) {
                longest = i;
            }
        }
        HeapRoom.copy(call.request(), longest);
    }

    private static Topic topic(NodeCall call, PubSub pubsub, TopicKind kind, int argument) {
        return pubsub.topic(kind, call.request().toBytes(argument));
    }

    /** Whether a message goes into the replication log. Messages of the cluster use the bus instead. */
    private boolean isReplicated(NodeCall call, int server) {
        if (server < 0) {
            return !call.keyspace().clustered();
        }
        // An older target of a slot migration would reject the message. An older replica would deliver it to the cluster's subscribers.
        return replicasServeClients.getAsBoolean()
                && propagation.followersHave(FeatureLevel.V0_7_0, StandaloneDatabases.slotOfServer(server))
                && call.allows(FeatureLevel.V0_7_0);
    }

    private void publish(NodeCall call, TopicKind kind) {
        // in the replication log, only the selected database names the server
        int server = call.keyspace().numbers().standaloneServer(call.database());
        boolean replicated = isReplicated(call, server);
        if (replicated) {
            call.repeat();
        }
        PubSub pubsub = channels.of(server);
        int receivers = pubsub.publish(kind, call.request(), 1, 2, call.caller());
        if (receivers == 0 && call.caller().standalone() && !call.inTransaction() && !call.session().atStandaloneReplica()
                && pubsub.barrier().appliesTo(call.session(), call.nowMs())) {
            Message message = Message.of(kind, new ChannelName(call.request().toBytes(1)), call.request(), 2, call.caller().allocator());
            boolean waits = pubsub.barrier().await(call.session(), message, replicated, call.nowMs());
            message.release();
            if (waits) {
                return;
            }
        }
        call.reply().integer(receivers);
        if (!call.caller().trusted()) {
            pubsub.slowDown(call.session());
        }
    }
}
