package io.granary.node.pubsub;

import io.granary.node.acl.PushedKeys;
import io.granary.node.client.ClientSession;
import io.granary.slots.memory.SpinLock;
import io.granary.slots.roster.TableMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The messages that one event loop has to deliver. One task delivers all of them. Consecutive messages for the same subscribers
 * are encoded as one buffer, which all these subscribers share. Each socket is flushed once.
 */
final class DeliveryQueue implements Runnable {

    /** The approximate highest size of a buffer with several messages. */
    private static final int PIECE_BYTES = 64 * 1024;

    private final EventLoop loop;
    private final int number;
    private final SpinLock lock;
    private final DeliveryBacklog backlog;

    /** Guarded by the lock, like the next three fields. */
    private MessageBatch filling = new MessageBatch();
    /** The topics whose subscribers must be disconnected because they have missed a message. */
    private final Set<Topic> missed = new HashSet<>();
    private boolean awake;
    private @Nullable DeliveryQueue nextAsleep;

    /** Used by the event loop only, like the next fields. */
    private MessageBatch delivering = new MessageBatch();
    private final List<ClientSession> unflushed = new ArrayList<>();
    private final LoopSubscribers subscribers;
    private final Departures departures;

    /** @param number the position among the queues of a {@link PubSub} */
    DeliveryQueue(EventLoop loop, int number, SpinLock lock, DeliveryBacklog backlog, TableMemory memory) {
        this.loop = loop;
        this.number = number;
        this.lock = lock;
        this.backlog = backlog;
        subscribers = new LoopSubscribers(memory);
        departures = new Departures(loop);
    }

    int number() {
        return number;
    }

    LoopSubscribers subscribers() {
        return subscribers;
    }

    Departures departures() {
        return departures;
    }

    // ---- under the lock ----

    void add(Topic to, Message message) {
        if (!backlog.isFull()) {
            message.retain();
            backlog.add(message.cost());
            filling.add(to, message);
        } else if (missed.add(to)) {
            filling.add(to, null);
        }
        if (!awake) {
            awake = true;
            backlog.wakeLater(this);
        }
    }

    void nextAsleep(@Nullable DeliveryQueue next) {
        nextAsleep = next;
    }

    /** Takes all messages that were published so far. The event loop has to {@link #deliver} them at once. */
    void take() {
        MessageBatch taken = filling;
        filling = delivering;
        delivering = taken;
    }

    // ---- from any thread ----

    /** Schedules the delivery on the event loops of this queue and of all queues that it links to. */
    void wake() {
        for (DeliveryQueue queue = this; queue != null;) {
            DeliveryQueue next = queue.nextAsleep;
            queue.nextAsleep = null;
            queue.loop.execute(queue);
            queue = next;
        }
    }

    // ---- on the event loop ----

    @Override
    public void run() {
        lock.lock();
        awake = false;
        take();
        lock.unlock();
        deliver(null, true);
        flush();
    }

    /** Whether this thread is the event loop. */
    boolean isMine() {
        return loop.inEventLoop();
    }

    /** Writes a push to a client, which {@link #flush} sends. */
    void write(ClientSession session, ByteBuf push, boolean last) {
        if (session.pushes().write(push, last)) {
            unflushed.add(session);
        }
    }

    /** Sends what was written. */
    void flush() {
        for (ClientSession session : unflushed) {
            session.pushes().flush();
        }
        unflushed.clear();
    }

    /** Delivers all messages that were published so far, in the middle of the caller's request. */
    void runFor(Subscriber caller) {
        if (filling.size() > 0) {
            lock.lock();
            take();
            lock.unlock();
            deliver(caller);
        }
    }

    /** Writes the taken messages to their receivers. The task that is scheduled for the delivery flushes them. */
    void deliver(@Nullable Subscriber caller) {
        deliver(caller, false);
    }

    private void deliver(@Nullable Subscriber caller, boolean flushFollows) {
        MessageBatch batch = delivering;
        if (batch.size() == 0) {
            return;
        }
        long bytes = 0;
        for (int from = 0, to; from < batch.size(); from = to) {
            List<Subscriber> receivers = subscribers.of(batch.topic(from));
            to = endOfPiece(batch, from, receivers);
            if (batch.message(from) == null) {
                disconnect(batch.topic(from), receivers);
            } else {
                send(batch, from, to, receivers, caller, flushFollows && to == batch.size());
            }
            for (int i = from; i < to; i++) {
                if (batch.message(i) != null) {
                    bytes += batch.message(i).cost();
                    batch.message(i).release();
                }
            }
        }
        batch.clear();
        settle(bytes);
    }

    private void settle(long bytes) {
        lock.lock();
        List<ClientSession> over = backlog.remove(bytes);
        lock.unlock();
        over.forEach(publisher -> publisher.suspension().wake());
    }

    /** Returns the end of the messages that can share a buffer with the one at {@code from}. */
    private int endOfPiece(MessageBatch batch, int from, List<Subscriber> receivers) {
        Message first = batch.message(from);
        int to = from + 1;
        if (first == null || first.isShared()) {
            return to;
        }
        int bytes = PushText.bytesMax(batch.topic(from), first);
        while (to < batch.size() && bytes < PIECE_BYTES && batch.message(to) != null && !batch.message(to).isShared()
                && (batch.topic(to).equals(batch.topic(to - 1)) || subscribers.are(receivers, batch.topic(to)))) {
            bytes += PushText.bytesMax(batch.topic(to), batch.message(to));
            to++;
        }
        return to;
    }

    private void send(MessageBatch batch, int from, int to, List<Subscriber> receivers, @Nullable Subscriber caller, boolean last) {
        ByteBuf resp2 = null;
        ByteBuf resp3 = null;
        boolean mayNameKeys = mayNameKeys(batch, from, to);
        for (Subscriber subscriber : receivers) {
            if (mayNameKeys && !subscriber.session().pushedKeys().isAll()) {
                sendReadable(batch, from, to, subscriber, caller);
                continue;
            }
            ByteBuf text;
            if (subscriber.session().resp3()) {
                resp3 = resp3 == null ? encode(subscriber, batch, from, to) : resp3;
                text = resp3;
            } else {
                resp2 = resp2 == null ? encode(subscriber, batch, from, to) : resp2;
                text = resp2;
            }
            push(text, subscriber, caller, last);
        }
        if (resp2 != null) {
            resp2.release();
        }
        if (resp3 != null) {
            resp3.release();
        }
    }

    private static boolean mayNameKeys(MessageBatch batch, int from, int to) {
        for (int i = from; i < to; i++) {
            if (NotifiedKey.isPossibleOn(batch.message(i).channel().bytes())) {
                return true;
            }
        }
        return false;
    }

    /** Sends the messages one by one, without the keyspace notifications about keys that the subscriber's user may not read. */
    private void sendReadable(MessageBatch batch, int from, int to, Subscriber subscriber, @Nullable Subscriber caller) {
        PushedKeys readable = subscriber.session().pushedKeys();
        for (int i = from; i < to; i++) {
            if (!NotifiedKey.isHidden(batch.message(i), readable)) {
                ByteBuf text = encode(subscriber, batch, i, i + 1);
                push(text, subscriber, caller, false);
                text.release();
            }
        }
    }

    private void push(ByteBuf text, Subscriber subscriber, @Nullable Subscriber caller, boolean last) {
        if (subscriber == caller) {
            subscriber.keep(text.retainedDuplicate());
        } else {
            write(subscriber.session(), text, last);
            if (caller == null && subscriber.session().pushes().isLong()) {
                subscriber.session().pushes().flush();
            }
        }
    }

    private static ByteBuf encode(Subscriber subscriber, MessageBatch batch, int from, int to) {
        ByteBufAllocator allocator = subscriber.session().channel().alloc();
        boolean resp3 = subscriber.session().resp3();
        return batch.message(from).isShared()
                ? PushText.message(allocator, batch.topic(from), batch.message(from), resp3)
                : PushText.messages(allocator, batch, from, to, resp3);
    }

    /** Disconnects subscribers that have missed a message. They would not notice the loss otherwise. */
    private void disconnect(Topic topic, List<Subscriber> receivers) {
        lock.lock();
        missed.remove(topic);
        lock.unlock();
        for (Subscriber subscriber : receivers) {
            subscriber.session().pushes().tooSlow();
        }
    }
}
