package io.granary.node.client;

import io.netty.channel.EventLoop;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The clients of one event loop whose next replies wait until the replication log is safe. They are released in the order of their
 * offsets, so no reply waits for a later change than the last one that it shows. Replies that need only the file have a queue of their own,
 * because the others may also need replicas. So do replies that outlast timeouts, which would delay the errors of the others.
 */
public final class ReplyQueue {

    /** While the clients of an event loop have more withheld batches, each of them waits for its replies. A batch is on the heap. */
    private static final int BATCHES_MAX = 4096;

    private final ReplyGate gate;
    /** Only the event loop uses the queues. */
    private final Queue<WithheldReplies> waiting = new PriorityQueue<>(ReplyQueue::compare);
    private final Queue<WithheldReplies> readers = new PriorityQueue<>(ReplyQueue::compare);
    private final Queue<WithheldReplies> outlasting = new PriorityQueue<>(ReplyQueue::compare);
    private final Runnable release = this::release;
    private final Runnable ask = this::ask;
    private volatile @Nullable EventLoop loop;
    /** Nothing can be sent before the log is safe up to here; the largest number if no reply waits. Only the event loop writes it. */
    private volatile long lowestOffset = Long.MAX_VALUE;
    /** Only the event loop writes it. */
    private volatile long waits;
    private int batches;
    private final AtomicBoolean woken = new AtomicBoolean();
    /**
     * Whether a task is scheduled that tells the gate of waiting replies. It runs after the event loop has served all clients
     * that have sent something.
     */
    private boolean asks;

    ReplyQueue(ReplyGate gate) {
        this.gate = gate;
    }

    private static int compare(WithheldReplies one, WithheldReplies other) {
        return one.term() != other.term() ? Integer.compare(one.term(), other.term()) : Long.compare(one.offset(), other.offset());
    }

    /** Adds the first withheld replies of a client, unless they are here already. On the client's event loop. */
    void add(WithheldReplies replies) {
        if (!replies.queued) {
            replies.queued = true;
            queueOf(replies).add(replies);
            waits = waits + (replies.needConfirmation() ? 1 : 0);
        }
        EventLoop own = replies.session().channel().eventLoop();
        if (loop != own) {
            loop = own;
        }
        lowestOffset = Math.min(lowestOffset, gate.neededOffset(replies));
        hurry(own);
        if (isSettled(replies)) {
            // The log became safe just now, before the gate could see this client in the queue.
            wake();
        }
    }

    private Queue<WithheldReplies> queueOf(WithheldReplies replies) {
        return !replies.needConfirmation() ? readers : replies.outlastTimeouts() ? outlasting : waiting;
    }

    /** Makes the log safe up to its end soon, because replies wait for that. On the event loop. */
    void hurry(EventLoop own) {
        if (!asks) {
            asks = true;
            own.execute(ask);
        }
    }

    private void ask() {
        asks = false;
        gate.waiting();
    }

    /** Counts the withheld batches of all clients of the event loop, including those that are not first. */
    void countBatches(int change) {
        batches += change;
    }

    boolean isCrowded() {
        return batches > BATCHES_MAX;
    }

    /** How often a client has begun to wait here for a confirmed reply. From any thread. */
    long waits() {
        return waits;
    }

    /** From any thread. */
    boolean isEmpty() {
        return lowestOffset == Long.MAX_VALUE;
    }

    /** As {@link #wake}, unless all replies still wait for the other one of file and replicas. From any thread. */
    void wakeIfDue() {
        if (gate.mayDecide(lowestOffset)) {
            wake();
        }
    }

    /** Lets the event loop check the first replies of each queue. From any thread. */
    void wake() {
        EventLoop waking = loop;
        if (!isEmpty() && waking != null && woken.compareAndSet(false, true) && !waking.isShuttingDown()) {
            waking.execute(release);
        }
    }

    private void release() {
        woken.set(false);
        release(readers);
        release(waiting);
        release(outlasting);
        lowestOffset = Math.min(firstOffset(readers), Math.min(firstOffset(waiting), firstOffset(outlasting)));
    }

    private long firstOffset(Queue<WithheldReplies> queue) {
        return queue.isEmpty() ? Long.MAX_VALUE : gate.neededOffset(queue.element());
    }

    private void release(Queue<WithheldReplies> queue) {
        for (WithheldReplies first = queue.peek(); first != null; first = queue.peek()) {
            // otherwise the client is gone, or the end of a wait for the lease has released them
            boolean withheld = first.session().withheld().beginsWith(first);
            // a later write of the client may have made them outlast timeouts
            if (withheld && queueOf(first) == queue && !isSettled(first)) {
                return;
            }
            queue.remove();
            first.queued = false;
            if (withheld) {
                first.session().releaseReplies();
            }
        }
    }

    /** Whether the replies no longer wait for the log. They may still wait for the lease. */
    private boolean isSettled(WithheldReplies replies) {
        if (!replies.needConfirmation()) {
            return gate.isSettledForReads(replies.term(), replies.offset());
        }
        return replies.outlastTimeouts() ? gate.isSafe(replies.offset()) || !(gate.verdict(replies) instanceof ReplyGate.Verdict.Wait)
                : gate.isSettled(replies.term(), replies.offset());
    }
}
