package io.granary.node.cluster;

import io.granary.gossip.BusHeader;
import io.granary.gossip.ClusterView;
import io.granary.gossip.MessageRoute;
import io.granary.gossip.MessageType;
import io.granary.gossip.machine.Gossip;
import io.granary.gossip.wire.MessageFrame;
import io.granary.node.log.Complaints;
import io.granary.node.pubsub.Message;
import io.granary.node.pubsub.Relay;
import io.granary.node.pubsub.TopicKind;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends the messages that this node's clients publish to the other nodes. {@link LinkEvents} receives those of other nodes, which are not
 * forwarded again. Used only on the bus thread.
 */
final class BusMessages implements Relay {

    private final ClusterBus bus;
    private final Complaints complaints;
    private final Supplier<Gossip> machine;
    private final Supplier<ClusterView> view;

    /** @param machine supplies null when the node stops */
    BusMessages(ClusterBus bus, Complaints complaints, Supplier<Gossip> machine, Supplier<ClusterView> view) {
        this.bus = bus;
        this.complaints = complaints;
        this.machine = machine;
        this.view = view;
    }

    @Override
    public boolean hasReceivers() {
        ClusterView now = view.get();
        return now != null && now.nodes().size() > 1 && !bus.isStopped();
    }

    @Override
    public void execute(Runnable task) {
        bus.execute(task);
    }

    @Override
    public void executeLater(Runnable task, long delayMicros) {
        bus.thread().schedule(task, delayMicros, TimeUnit.MICROSECONDS);
    }

    @Override
    public void send(List<Message> messages) {
        for (int from = 0, to; from < messages.size(); from = to) {
            TopicKind kind = messages.get(from).kind();
            to = from + 1;
            while (to < messages.size() && messages.get(to).kind() == kind) {
                to++;
            }
            MessageType type = kind == TopicKind.SHARD_CHANNEL ? MessageType.PUBLISHSHARD : MessageType.PUBLISH;
            if (machine.get() != null) {
                send(machine.get(), type, messages.subList(from, to));
            }
        }
    }

    private void send(Gossip sender, MessageType type, List<Message> messages) {
        MessageRoute route = sender.route(type);
        if (!route.shortLinks().isEmpty()) {
            send(route.shortLinks(), messages, each -> MessageFrame.shortHead(type, each.channel().bytes().length, each.length()));
        }
        BusHeader header = route.header();
        if (header != null) {
            send(route.links(), messages, each -> MessageFrame.head(type, header, each.channel().bytes().length, each.length()));
        }
        sender.countSent(type, messages.size() * (route.links().size() + route.shortLinks().size()));
    }

    private void send(List<Long> links, List<Message> messages, Function<Message, byte[]> heads) {
        for (ByteBuf frames : Message.frames(messages, heads, ByteBufAllocator.DEFAULT)) {
            for (long link : links) {
                if (!bus.addMessage(link, frames)) {
                    dropped();
                }
            }
            frames.release();
        }
        links.forEach(bus::sendMessages);
    }

    @Override
    public void dropped() {
        complaints.add("Dropped published messages for other nodes of the cluster, which read them too slowly");
    }
}
