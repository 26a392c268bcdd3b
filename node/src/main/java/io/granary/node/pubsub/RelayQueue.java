package io.granary.node.pubsub;

import io.granary.node.client.ClientSession;
import io.granary.slots.memory.SpinLock;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages that wait to be sent to the other nodes of a cluster. Only a few are sent at a time, so that heartbeats can be
 * sent between them.
 *
 * <p>A round of sending wakes a thread here and on each other node, which costs far more than a message. So while messages are
 * frequent, publishers wake no thread: the sending thread fetches them once in each period. It stops when a period has brought few
 * messages. So a rare message leaves at once, and so do those of a client that waits for an answer to each.
 */
final class RelayQueue implements Runnable {

    static final long PERIOD_MICROS = 2000;
    /** After a round or a period with so many messages, a period begins. */
    static final int FREQUENT_MESSAGES = 8;
    /** Frequent messages may also come one by one. So a period begins as a trial after at most so many rounds. */
    static final int ROUNDS_BEFORE_TRIAL = 128;

    private static final int SENT_AT_ONCE = 256;
    /** Up to so many bytes of messages wait for the end of the period, or of the turn of their publisher's event loop. */
    private static final long GATHERED_BYTES = 64 * 1024;

    private final Relay relay;
    private final SpinLock lock;
    private final DeliveryBacklog backlog;

    /** Guarded by the lock, like the next four fields. */
    private List<Message> filling = new ArrayList<>();
    private long fillingBytes;
    private boolean awake;
    /** Whether the sending thread will take the messages without being woken. */
    private boolean fetched;
    private boolean dropped;

    /** The messages that are being sent; the next field says how many of them were sent. Used by the sending thread only. */
    private List<Message> sending = List.of();
    private int sent;

    /** Used by the sending thread only, like the next three fields. */
    private boolean inPeriod;
    private int recentMessages;
    private int roundsWithoutPeriod;
    /** Small after frequent messages, because their publishers may only have paused. Doubles with each trial. */
    private int roundsBeforeTrial = ROUNDS_BEFORE_TRIAL;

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
        if (awake) {
            return Wake.NOT;
        }
        return fillingBytes > GATHERED_BYTES ? Wake.NOW : fetched ? Wake.NOT : Wake.LATER;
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
            relay.executeLater(this, 0);
        } else {
            sending = List.of();
            sent = 0;
        }
    }

    /** Sends all waiting messages without a break. On the sending thread. */
    void flush() {
        finishRound();
        take();
        finishRound();
    }

    private void finishRound() {
        while (sent < sending.size()) {
            run();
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
        recentMessages += sending.size();
        boolean begins = !inPeriod && decidePeriod();
        inPeriod |= begins;
        fetched = inPeriod;
        lock.unlock();
        if (begins) {
            relay.executeLater(this::endPeriod, PERIOD_MICROS);
        }
        sent = 0;
        if (some) {
            relay.dropped();
        }
    }

    /** Returns whether a period begins after this round, and counts anew. */
    private boolean decidePeriod() {
        boolean frequent = recentMessages >= FREQUENT_MESSAGES;
        boolean due = frequent || ++roundsWithoutPeriod > roundsBeforeTrial;
        if (due) {
            roundsBeforeTrial = frequent ? FREQUENT_MESSAGES : Math.min(2 * roundsBeforeTrial, ROUNDS_BEFORE_TRIAL);
            roundsWithoutPeriod = 0;
        }
        recentMessages = 0;
        return due;
    }

    private void endPeriod() {
        inPeriod = false;
        run();
    }
}
