package io.granary.node.client;

import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The clients of one event loop whose replies wait until the replication log is safe. They are released in the order in which
 * their commands ran, so no client waits for a later change than the last one before its command. Replies that need only the file have a
 * queue of their own, because the others may also need replicas. So do replies that outlast timeouts, which would delay the errors
 * of the others.
 */
public final class ReplyQueue {

    private final ReplyGate gate;
    /** Only the event loop uses the queues. */
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private final ArrayDeque<Waiting> readers = new ArrayDeque<>();
    private final ArrayDeque<Waiting> outlasting = new ArrayDeque<>();
    private final Runnable release = this::release;
    private final Runnable ask = this::ask;
    private volatile @Nullable EventLoop loop;
    private volatile boolean any;
    /** Only the event loop writes it. */
    private volatile long waits;
    private final AtomicBoolean woken = new AtomicBoolean();
    /**
     * Whether a task is scheduled that tells the gate of waiting replies. It runs after the event loop has served all clients
     * that have sent something.
     */
    private boolean asks;

    private record Waiting(ClientSession session, int term, long offset) {}

    ReplyQueue(ReplyGate gate) {
        this.gate = gate;
    }

    /** Adds a client whose replies wait until the log is safe. On the client's event loop. */
    void add(ClientSession session, WithheldReplies replies) {
        int term = replies.term();
        long offset = replies.offset();
        boolean confirms = replies.needConfirmation();
        EventLoop own = session.channel().eventLoop();
        loop = own;
        (!confirms ? readers : replies.outlastTimeouts() ? outlasting : waiting).add(new Waiting(session, term, offset));
        any = true;
        waits = waits + (confirms ? 1 : 0);
        if (!asks) {
            asks = true;
            own.execute(ask);
        }
        if (confirms ? gate.isSettled(term, offset) : gate.isSettledForReads(term, offset)) {
            // The log became safe just now, before the gate could see this client in the queue.
            wake();
        }
    }

    /** How often a client has begun to wait here for a confirmed reply. From any thread. */
    long waits() {
        return waits;
    }

    /** From any thread. */
    boolean isEmpty() {
        return !any;
    }

    private void ask() {
        asks = false;
        gate.waiting();
    }

    /** The log is safe up to a higher offset, or cannot become safe at present. From any thread. */
    void wake() {
        EventLoop waking = loop;
        if (any && waking != null && woken.compareAndSet(false, true) && !waking.isShuttingDown()) {
            waking.execute(release);
        }
    }

    private void release() {
        woken.set(false);
        release(readers);
        release(waiting);
        release(outlasting);
        any = !waiting.isEmpty() || !readers.isEmpty() || !outlasting.isEmpty();
    }

    private void release(ArrayDeque<Waiting> queue) {
        for (Waiting first = queue.peek(); first != null; first = queue.peek()) {
            boolean released = first.session().releaseReplies();
            if (!released && awaitsLog(queue, first)) {
                break;
            }
            queue.remove();
            if (!released) {
                // The lease has expired meanwhile, or a further reply needs more.
                first.session().suspension().await();
            }
        }
    }

    private boolean awaitsLog(ArrayDeque<Waiting> queue, Waiting client) {
        return !(queue == readers ? gate.isSettledForReads(client.term(), client.offset())
                : queue == outlasting ? gate.isSafe(client.offset()) : gate.isSettled(client.term(), client.offset()));
    }
}
