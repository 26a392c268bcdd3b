package io.granary.node.client;

import io.granary.resp.ReplyWriter;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A command that continues on another thread or at other nodes while its client is blocked. Unlike the wait of BLPOP or WAIT, that time is
 * part of the command's duration. Only the client's event loop uses this class.
 */
public final class DeferredCommand implements BlockedCommand {

    /** Learns once that the command has ended for its client, with a reply or because the connection is closed. */
    @FunctionalInterface
    public interface Observer {

        /** @param error the text of the error, if the client got one */
        void ended(@Nullable String error);
    }

    private final Consumer<ReplyWriter> timedOut;
    private @Nullable Observer observer;

    /** @param timedOut see {@link BlockedCommand#timedOut} */
    public DeferredCommand(Consumer<ReplyWriter> timedOut) {
        this.timedOut = timedOut;
    }

    /** A command without a timeout. Its work continues if CLIENT UNBLOCK releases the client. */
    public static DeferredCommand withoutTimeout() {
        return new DeferredCommand(reply -> reply.error(UNBLOCKED));
    }

    /** The command that the caller waits for, or null. */
    public static @Nullable DeferredCommand of(Caller caller) {
        BlockedClient client = caller instanceof ClientSession session ? session.suspension().blocked() : null;
        return client != null && client.command() instanceof DeferredCommand deferred ? deferred : null;
    }

    public void observe(Observer ofEnd) {
        observer = ofEnd;
    }

    @Override
    public void timedOut(ReplyWriter reply) {
        timedOut.accept(reply);
    }

    @Override
    public void answered(@Nullable String error) {
        Observer told = observer;
        observer = null;
        if (told != null) {
            told.ended(error);
        }
    }

    /** A client that gives up on a slow query must not hide it from the slow log. */
    @Override
    public void abandoned() {
        answered(null);
    }
}
