package io.granary.node.pubsub;

import io.granary.node.client.ClientSession;
import io.granary.slots.memory.SpinLock;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages that wait to be sent to the other nodes of a cluster. Only a few are sent at a time, so that heartbeats can be
 * sent between them.
 */
final class RelayQueue implements Runnable {

    private static final int SENT_AT_ONCE = 256;
    /** Up to so many bytes of messages wait until the event loop of their publisher has served its other clients. */
    private static final long GATHERED_BYTES = 64 * 1024;

    private final Relay relay;
    private final SpinLock lock;
    private final DeliveryBacklog backlog;

    /** Guarded by the lock, like the next three fields. */
    private List<Message> filling = new ArrayList<>();
    private long fillingBytes;
    private boolean awake;
    private boolean dropped;

    /** The messages that are being sent; the next field says how many of them were sent. Used by the sending thread only. */
    private List<Message> sending = List.of();
    private int sent;

    RelayQueue(Relay relay, SpinLock lock, DeliveryBacklog backlog) {
        this.relay = relay;
        this.lock = lock;
        this.backlog = backlog;
    }

    boolean hasReceivers() {
        return relay.hasReceivers();
    }

    /** What the caller of {@link #add} has to do. */
    enum Wake { NOT, LATER, NOW }

    /** Adds a message. Returns when the caller has to call {@link #wake}. The lock is held. */
    Wake add(Message message) {
        if (backlog.isFull()) {
            dropped = true;
        } else {
            message.retain();
            backlog.add(message.cost());
            filling.add(message);
        }
        fillingBytes += message.cost();
        return awake ? Wake.NOT : fillingBytes <= GATHERED_BYTES ? Wake.LATER : Wake.NOW;
    }

    /** Has what was added sent soon. */
    void wake() {
        lock.lock();
        boolean needed = !awake && fillingBytes > 0;
        awake |= needed;
        lock.unlock();
        if (needed) {
            relay.execute(this);
        }
    }

    @Override
    public void run() {
        if (sent == sending.size()) {
            take();
        }
        List<Message> messages = sending.subList(sent, Math.min(sending.size(), sent + SENT_AT_ONCE));
        sent += messages.size();
        relay.send(messages);
        long bytes = 0;
        for (Message message : messages) {
            bytes += message.cost();
            message.release();
        }
        lock.lock();
        List<ClientSession> over = backlog.remove(bytes);
        lock.unlock();
        over.forEach(publisher -> publisher.suspension().wake());
        if (sent < sending.size()) {
            relay.executeLater(this);
        } else {
            sending = List.of();
            sent = 0;
        }
    }

    private void take() {
        lock.lock();
        sending = filling;
        boolean some = dropped;
        filling = new ArrayList<>();
        fillingBytes = 0;
        dropped = false;
        awake = false;
        lock.unlock();
        sent = 0;
        if (some) {
            relay.dropped();
        }
    }
}
