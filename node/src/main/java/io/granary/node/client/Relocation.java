package io.granary.node.client;

import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The move of a client of a standalone server to another node. Requests that have run here are answered first, and the others run there.
 * Only the event loop of the connection uses this class, unless a method says otherwise.
 */
public final class Relocation {

    private static final byte[] NO_REQUEST = {};

    private final ClientSession session;
    private @Nullable Consumer<ClientSession> mover;
    private byte[] withdrawn = NO_REQUEST;
    private boolean replaying;

    Relocation(ClientSession session) {
        this.session = session;
    }

    /** Sets the task that takes the session over when all requests that have run are answered. Without one, the connection is closed. */
    public void mover(Consumer<ClientSession> task) {
        mover = task;
    }

    /** Moves the client to the node that owns its server now. From any thread. */
    public void begin() {
        if (session.channel().eventLoop().inEventLoop()) {
            session.suspension().relocate();
        }
        session.onLoop(this::advance);
    }

    /**
     * Closes the connection if the session meets a condition, which is checked on its event loop. Each request that has run is answered
     * first, and no other one runs. So the client may send its unanswered requests to another server. From any thread.
     */
    public void dismissIf(Predicate<ClientSession> condition) {
        session.onLoop(() -> {
            // a client that has closed its side ends by itself, after its last replies
            if (!session.closing() && !session.hasClosedInput() && condition.test(session)) {
                mover = _ -> {
                    sendMessages();
                    session.endWith("");
                };
                advance();
            }
        });
    }

    /** Ends the session if each request that has run is answered. Otherwise the session calls this method again when it resumes. */
    void advance() {
        if (session.closing()) {
            return;
        }
        session.suspension().relocate();
        if (session.lastRequests().disconnected() || session.follower() != null || (mover == null && !session.hasClosedInput())) {
            session.close();
        } else if (session.suspension().withdraw()) {
            if (mover == null || session.hasClosedInput()) {
                session.closeAfterReply();
                session.flush();
            } else {
                mover.accept(session);
            }
        }
    }

    /** Sends the messages that were published for this subscriber so far. */
    public void sendMessages() {
        Subscriptions subscribed = session.subscriptions();
        if (subscribed != null) {
            session.pushes().flush();
            subscribed.commandEnded(session.writer());
            session.flush();
        }
    }

    /** Takes back a request that has begun here without an effect, so that the next node runs it. */
    public void withdraw(byte[] request) {
        withdrawn = request;
    }

    /** The length of the withdrawn request; 0 if there is none. */
    public int withdrawnBytes() {
        return withdrawn.length;
    }

    /** Appends the withdrawn request and those that have not run to {@code out}. */
    public void copyRequests(ByteBuf out) {
        session.input().copyTo(out.writeBytes(withdrawn));
    }

    /** Whether requests run again that the previous node has answered. They get no reply. */
    public boolean replaying() {
        return replaying;
    }

    public void replaying(boolean on) {
        replaying = on;
    }
}
