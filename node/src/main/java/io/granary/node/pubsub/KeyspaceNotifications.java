package io.granary.node.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.granary.node.config.Configuration;
import io.granary.node.config.EventClasses;
import io.granary.node.config.TextSetting;
import io.granary.resp.Request;
import io.granary.slots.keyspace.KeyEventListener;
import io.granary.slots.keyspace.KeyEvents;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.netty.buffer.Unpooled;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Publishes keyspace events as {@code notify-keyspace-events} says. They reach only the clients of this node, as in Redis, or
 * those of the whole cluster ({@link EventForwarding}).
 */
public final class KeyspaceNotifications implements KeyEventListener {

    private static final int KEYSPACE = EventClasses.bit('K');
    private static final int KEYEVENT = EventClasses.bit('E');

    /** An event holds up to three copies of its key on the heap. */
    private static final long KEY_BYTES_MAX = Math.min(Request.COPY_BYTES_MAX, Runtime.getRuntime().maxMemory() / 16);

    private final TextSetting setting;
    private final KeyEvents events;
    private final ServedChannels channels;
    private final Keyspace keyspace;
    private final EventForwarding forwarding;
    private final BooleanSupplier replica;
    private boolean listening;
    private volatile int classes;

    /** @param replica whether this node is one */
    public KeyspaceNotifications(
            Configuration configuration, Keyspace keyspace, ServedChannels channels, EventForwarding forwarding,
            BooleanSupplier replica) {
        setting = configuration.text("notify-keyspace-events");
        this.keyspace = keyspace;
        this.events = keyspace.events();
        this.channels = channels;
        this.forwarding = forwarding;
        this.replica = replica;
    }

    /** Starts to publish the events of the directive, and applies its changes. */
    public void start() {
        setting.onChange(this::configure);
        configure();
    }

    private synchronized void configure() {
        int wanted = EventClasses.of(setting.value());
        boolean fields = FieldNotifications.wanted(wanted);
        boolean listens = (wanted & (KEYSPACE | KEYEVENT)) != 0 || fields;
        events.wantFields(fields);
        classes = wanted;
        if (listens && !listening) {
            events.add(this);
        } else if (!listens && listening) {
            events.remove(this);
        }
        listening = listens;
    }

    @Override
    public void happened(SlotStore store, MemorySegment key, long offset, int length, @Nullable String event) {
        int wanted = classes;
        if (event == null || !publishes(wanted, store, event, length)) {
            return;
        }
        byte[] name = new byte[length];
        MemorySegment.copy(key, ValueLayout.JAVA_BYTE, offset, name, 0, length);
        int server = keyspace.numbers().standaloneServer(store.database());
        int database = keyspace.numbers().forClients(store.database());
        if ((wanted & KEYSPACE) != 0) {
            publish(server, channel("__keyspace@", database, name), event.getBytes(ISO_8859_1));
        }
        if ((wanted & KEYEVENT) != 0) {
            publish(server, channel("__keyevent@", database, event.getBytes(ISO_8859_1)), name);
        }
    }

    @Override
    public void replaced(SlotStore store, MemorySegment key, long offset, int length, boolean typeChanged) {
        happened(store, key, offset, length, "overwritten");
        if (typeChanged) {
            happened(store, key, offset, length, "type_changed");
        }
    }

    private boolean publishes(int wanted, SlotStore store, String event, int keyBytes) {
        return keyBytes <= KEY_BYTES_MAX && (wanted & EventClass.bit(event)) != 0 && !comesFromPrimary(store);
    }

    /** Whether the bus brings the events of these keys to this node. It carries none of a standalone server. */
    private boolean comesFromPrimary(SlotStore store) {
        return forwarding.isOn() && replica.getAsBoolean() && keyspace.numbers().standaloneServer(store.database()) < 0;
    }

    @Override
    public void fieldsChanged(SlotStore store, MemorySegment key, long offset, int length, String event, List<byte[]> fields) {
        int wanted = classes;
        if (!FieldNotifications.wanted(wanted) || !publishes(wanted, store, event, length)) {
            return;
        }
        byte[] name = new byte[length];
        MemorySegment.copy(key, ValueLayout.JAVA_BYTE, offset, name, 0, length);
        int server = keyspace.numbers().standaloneServer(store.database());
        int database = keyspace.numbers().forClients(store.database());
        new FieldNotifications(wanted, name, event, fields).publish(
                (kind, channel, text) -> publish(server, channel(kind, database, channel), text));
    }

    private void publish(int server, ChannelName channel, byte[] text) {
        channels.of(server).deliver(TopicKind.CHANNEL, channel, Unpooled.wrappedBuffer(text), 0);
        if (server < 0) {
            forwarding.forward(channel, text);
        }
    }

    private static ChannelName channel(String kind, int database, byte[] name) {
        byte[] start = (kind + database + "__:").getBytes(ISO_8859_1);
        byte[] channel = new byte[start.length + name.length];
        System.arraycopy(start, 0, channel, 0, start.length);
        System.arraycopy(name, 0, channel, start.length, name.length);
        return new ChannelName(channel);
    }
}
