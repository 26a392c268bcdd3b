package io.granary.node.client;

import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import java.util.concurrent.TimeUnit;

/**
 * The requests that a client has sent before it closed its side of the connection, or the whole connection. They still run, and the session
 * ends after them. Only the event loop of the connection uses this class.
 */
final class LastRequests {

    /** How long a client that has closed its side gets replies that were late. */
    private static final int LATE_REPLIES_MS = 5000;

    private final ClientSession session;
    private Stage stage = Stage.OPEN;
    /** Whether the client has closed its side while it was blocked. Other event loops read it. */
    private volatile boolean abandonedWait;

    private enum Stage {
        /** The client can send more. */
        OPEN,
        /**
         * The client has closed its side: {@code printf 'SET k v\r\n' | nc}. It still gets its replies, even if they wait for a disk, a
         * replica or the lease.
         */
        HALF_CLOSED,
        /** The connection is gone. The requests run without replies. */
        DISCONNECTED,
        /** All requests have run without the client, and the session has ended. */
        OVER
    }

    LastRequests(ClientSession session) {
        this.session = session;
    }

    /** Whether the client can send no more. */
    boolean begun() {
        return stage != Stage.OPEN || abandonedWait;
    }

    boolean abandonedWait() {
        return abandonedWait;
    }

    /** See {@link ClientSession#hungUp}. */
    boolean hungUp() {
        Suspension suspension = session.suspension();
        if (!session.input().isEmpty() || session.follower() != null || session.ofPrimary()) {
            return false;
        }
        if (suspension.isOnlyBlocked() && suspension.endsWithInput()) {
            abandonedWait = true;
            return true;
        }
        return suspension.isIdle();
    }

    /** Whether requests run although the connection is gone. */
    boolean disconnected() {
        return stage == Stage.DISCONNECTED;
    }

    /** Whether requests would run even without the client: they wait only for other clients, or for the replies to earlier ones. */
    boolean needNoClient() {
        Suspension suspension = session.suspension();
        return suspension.isYielding() || (suspension.withholds() && suspension.blocked() == null && !session.input().isEmpty());
    }

    /** Whether the client has sent no request that waits, and has taken all replies. */
    boolean none() {
        return !session.closing() && session.plain() && !session.profile().secured() && session.input().isEmpty()
                && session.suspension().isIdle() && session.outputBytes() == 0;
    }

    /** The client has closed its side of the connection. */
    void inputEnded() {
        Command<?> last = session.profile().lastCommand();
        boolean blocked = session.suspension().endsWithInput();
        // another event loop may just have served a blocked write
        boolean owesReply = session.suspension().withholds()
                || (last != null && last.is(CommandFlag.BLOCKING) && last.is(CommandFlag.WRITE));
        if (session.follower() != null || session.monitor() || (blocked && !owesReply)) {
            session.close();
            return;
        }
        stage = Stage.HALF_CLOSED;
        if (blocked) {
            session.relocation().advance();
        } else {
            session.resume();
        }
        if (session.channel().isOpen()) {
            closeLater();
        }
    }

    /** A client that is gone looks like one that only reads replies. So it does not keep its connection for long. */
    private void closeLater() {
        session.channel().eventLoop().schedule(() -> {
            // a forwarding node also closes its side for a client that still waits
            boolean owesReply = session.standalone() && session.suspension().withholds();
            if (owesReply || (needNoClient() && !session.closing())) {
                closeLater();
            } else {
                session.close();
            }
        }, LATE_REPLIES_MS, TimeUnit.MILLISECONDS);
    }

    /** The connection is gone. Returns false if no request runs without it, so that the session ends now. */
    boolean drainAfterClose() {
        if (!needNoClient() || session.closing() || session.channel().eventLoop().isShuttingDown()) {
            return false;
        }
        stage = Stage.DISCONNECTED;
        session.suspension().gone();
        session.suspension().letOthersRun();
        return true;
    }

    /** Closes the connection of a client that has closed its side, if all its requests have run. */
    void closeIfDrained() {
        if (stage == Stage.HALF_CLOSED && !session.closing() && session.suspension().isIdle()
                && (session.input().isEmpty() || session.replies().takesReplies())) {
            session.closeAfterReply();
            session.flush();
        }
    }

    /** Ends the session of a client that is gone, if all its requests have run. */
    void endIfDrained() {
        if (stage == Stage.DISCONNECTED && !session.suspension().isYielding()) {
            stage = Stage.OVER;
            session.end();
        }
    }
}
