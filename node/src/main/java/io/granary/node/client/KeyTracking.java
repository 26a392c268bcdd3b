package io.granary.node.client;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.SlotCall;
import org.jspecify.annotations.Nullable;

/** What a client has asked for with CLIENT TRACKING. Called on the client's event loop, except where a method says otherwise. */
public interface KeyTracking {

    /** The ID of the client that gets the invalidation messages (REDIRECT); 0 if this client gets them itself. From any thread. */
    long redirect();

    /** Whether the client of {@link #redirect} is gone. From any thread. */
    boolean isBroken();

    /** Whether the client uses BCAST: it hears of all keys with some prefix, not of the keys that it has read. From any thread. */
    boolean isBroadcast();

    /** Requests of the client are about to run. Invalidations by other clients from before are sent in front of the replies. */
    void requestsCame();

    /** A command of the client is about to run. Earlier changes are reported first, for example evictions that freed memory for it. */
    void commandBegins(ReplyWriter reply);

    /** Whether the client caches the keys that its current command reads. */
    boolean keepsKeysOf(Command<?> command);

    /**
     * A command whose keys the client caches has run. The locks of the keys are held. From any thread, because the client may
     * have been blocked.
     */
    void read(Command<?> command, SlotCall call);

    /**
     * A command of the client has been answered. The invalidations that the command itself has caused are sent next.
     *
     * @param command null if the client was blocked
     */
    void commandEnded(@Nullable Command<?> command, ReplyWriter reply);

    /** The client has turned tracking off, or is gone. */
    void end();
}
