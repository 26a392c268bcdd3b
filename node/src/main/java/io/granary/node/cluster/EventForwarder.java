package io.granary.node.cluster;

import io.granary.gossip.EventReceiver;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.machine.Gossip;
import io.granary.gossip.wire.MessageFrame;
import io.granary.node.config.BooleanSetting;
import io.granary.node.log.Complaints;
import io.granary.node.pubsub.ChannelName;
import io.granary.node.pubsub.EventForwarding;
import io.granary.node.pubsub.EventInterest;
import io.granary.node.pubsub.PubSub;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards keyspace events, as published messages, to the nodes whose clients are subscribed to them.
 *
 * <p>Each node advertises in its heartbeats which events its clients are subscribed to ({@link EventInterest}). Redis and Valkey nodes do
 * not, and get no events. The thread that has changed a key only adds the event to a queue. The bus thread sends the events in small
 * batches, so that heartbeats continue in between. If the queue is full, events are dropped, as they are for a disconnected client.
 */
final class EventForwarder implements EventForwarding, Runnable {

    private static final int BATCH_SIZE = 256;

    /** The waiting events may take this fraction of the heap: 1 / {@value}. */
    private static final int SHARE_OF_HEAP = 32;

    /** The approximate heap size of a waiting event without its frame, in bytes. */
    private static final int OVERHEAD_BYTES = 96;

    private final BooleanSetting enabled;
    private final ClusterBus bus;
    private final PubSub pubsub;
    private final Complaints complaints;
    private final Supplier<@Nullable Gossip> machine;
    private final long bytesMax = Runtime.getRuntime().maxMemory() / SHARE_OF_HEAP;

    /** Replaced as a whole by the bus thread. */
    private volatile List<Receiver> receivers = List.of();
    /** The source of {@link #receivers}, and the subscriptions that this node last advertised. Only for the bus thread. */
    private List<EventReceiver> known = List.of();
    private String advertised = "";

    /** Guarded by this object, like the next three. */
    private final Queue<Event> waiting = new ArrayDeque<>();
    private long bytes;
    private boolean awake;
    private boolean dropped;

    private record Receiver(long link, EventInterest interest) {}

    private record Event(byte[] frame, List<Long> links) {}

    /** @param machine null when the node stops */
    EventForwarder(
            BooleanSetting enabled, ClusterBus bus, PubSub pubsub, Complaints complaints, Supplier<@Nullable Gossip> machine) {
        this.enabled = enabled;
        this.bus = bus;
        this.pubsub = pubsub;
        this.complaints = complaints;
        this.machine = machine;
    }

    @Override
    public boolean isOn() {
        return enabled.value();
    }

    /** Updates the receivers, and advertises this node's subscriptions if they have changed. Called periodically on the bus thread. */
    void update(Gossip now, Consumer<Input> inputs) {
        String wanted = isOn() ? pubsub.eventInterest() : "";
        if (!wanted.equals(advertised)) {
            advertised = wanted;
            inputs.accept(new Input.EventInterest(wanted));
        }
        List<EventReceiver> latest = isOn() ? now.eventReceivers() : List.of();
        if (!latest.equals(known)) {
            known = latest;
            receivers = latest.stream().map(each -> new Receiver(each.link(), EventInterest.of(each.interest()))).toList();
        }
    }

    @Override
    public void forward(ChannelName channel, byte[] text) {
        List<Long> links = List.of();
        for (Receiver receiver : receivers) {
            if (receiver.interest().matches(channel)) {
                links = links.isEmpty() ? new ArrayList<>(1) : links;
                links.add(receiver.link());
            }
        }
        if (!links.isEmpty() && add(new Event(frame(channel.bytes(), text), links))) {
            bus.execute(this);
        }
    }

    private static byte[] frame(byte[] channel, byte[] text) {
        byte[] head = MessageFrame.shortHead(MessageType.PUBLISH, channel.length, text.length);
        byte[] frame = new byte[head.length + channel.length + text.length];
        System.arraycopy(head, 0, frame, 0, head.length);
        System.arraycopy(channel, 0, frame, head.length, channel.length);
        System.arraycopy(text, 0, frame, head.length + channel.length, text.length);
        return frame;
    }

    /** Queues an event. Returns whether the bus thread has to be woken. */
    private synchronized boolean add(Event event) {
        if (bytes > bytesMax) {
            dropped = true;
            return false;
        }
        bytes += cost(event);
        waiting.add(event);
        boolean wakes = !awake;
        awake = true;
        return wakes;
    }

    private static long cost(Event event) {
        return event.frame().length + (long) OVERHEAD_BYTES;
    }

    /** Sends the first events of the queue. Runs on the bus thread. */
    @Override
    public void run() {
        List<Event> events = take();
        Gossip sender = machine.get();
        if (events.isEmpty() || sender == null) {
            return;
        }
        Set<Long> used = new LinkedHashSet<>();
        for (Event event : events) {
            ByteBuf frame = Unpooled.wrappedBuffer(event.frame());
            for (long link : event.links()) {
                used.add(link);
                if (!bus.addMessage(link, frame)) {
                    logDropped();
                }
            }
            frame.release();
            sender.countSent(MessageType.PUBLISH, event.links().size());
        }
        used.forEach(bus::sendMessages);
        // runs after the socket reads that are pending
        bus.thread().schedule(this, 0, TimeUnit.NANOSECONDS);
    }

    private synchronized List<Event> take() {
        List<Event> taken = new ArrayList<>(Math.min(waiting.size(), BATCH_SIZE));
        while (!waiting.isEmpty() && taken.size() < BATCH_SIZE) {
            Event event = waiting.remove();
            bytes -= cost(event);
            taken.add(event);
        }
        awake = !taken.isEmpty();
        if (dropped) {
            dropped = false;
            logDropped();
        }
        return taken;
    }

    private void logDropped() {
        complaints.add("Dropped keyspace events for other nodes of the cluster, which read them too slowly");
    }
}
