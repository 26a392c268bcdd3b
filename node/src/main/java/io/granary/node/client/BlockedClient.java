package io.granary.node.client;

import io.granary.resp.ReplyWriter;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A blocked client: its command is answered later, and its further requests wait. The wait ends with an answer, the client's
 * timeout, CLIENT UNBLOCK or the end of the connection, whichever comes first.
 */
public final class BlockedClient {

    private final Suspension suspension;
    private final BlockedCommand command;
    private final AtomicBoolean over = new AtomicBoolean();
    private final boolean silent;
    private final long begunNanos;
    private @Nullable Future<?> timer;
    /** Whether the timeout has passed while the client was claimed. */
    private volatile boolean late;

    /**
     * @param silent whether the client wants no answer: CLIENT REPLY
     * @param begunNanos when the wait has begun, perhaps at another node
     */
    BlockedClient(Suspension suspension, BlockedCommand command, boolean silent, long begunNanos) {
        this.suspension = suspension;
        this.command = command;
        this.silent = silent;
        this.begunNanos = begunNanos;
    }

    BlockedCommand command() {
        return command;
    }

    long begunNanos() {
        return begunNanos;
    }

    public boolean silent() {
        return silent;
    }

    void timer(Future<?> running) {
        timer = running;
    }

    /** Whether the client has a timeout. */
    boolean isTimed() {
        return timer != null;
    }

    /**
     * Claims the client: its timeout or CLIENT UNBLOCK can no longer end the wait, so the caller can take data for it. Returns
     * false if the client is no longer blocked. After a claim the caller must call {@link #reply} or {@link #waitOn}. From any
     * thread.
     */
    public boolean claim() {
        return end();
    }

    /**
     * Sends the reply to a claimed client whose command has run.
     *
     * @param term the term of the write lease in which the command ran; {@link Suspension#NO_WRITE} if the reply needs no lease
     * @param ended runs afterwards in any case, also if the connection is already closed
     */
    public void reply(int term, Consumer<ReplyWriter> reply, Runnable ended) {
        suspension.unblock(this, term, reply, ended);
    }

    /** Releases the claim because there was no data for the client after all. The client stays blocked. */
    public void waitOn() {
        over.set(false);
        if (late) {
            timeOut();
        }
    }

    /** Sends the reply and unblocks the client. Returns false if the client is no longer blocked. From any thread. */
    public boolean answer(Consumer<ReplyWriter> reply) {
        if (!end()) {
            return false;
        }
        suspension.unblock(this, reply);
        return true;
    }

    /** Answers as after a timeout. Returns false if the client is no longer blocked. From any thread. */
    public boolean timeOut() {
        if (answer(command::timedOut)) {
            return true;
        }
        late = true;
        // Another thread may have released its claim just now.
        return !over.get() && answer(command::timedOut);
    }

    /** The connection is closed: there is no client to answer. */
    void gone() {
        end();
        stopTimer();
        command.abandoned();
    }

    private boolean end() {
        if (!over.compareAndSet(false, true)) {
            return false;
        }
        command.ended();
        return true;
    }

    void stopTimer() {
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
