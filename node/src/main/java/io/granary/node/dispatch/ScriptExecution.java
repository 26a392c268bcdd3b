package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.node.client.Caller;
import io.granary.node.routing.Route;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.StripeLock;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands that scripts call, on one event loop. The script decides which command may run, holds the locks of its keys,
 * and gets the reply. All changes belong to the unit that runs the script.
 */
public interface ScriptExecution {

    /** What all dispatchers of the node share. */
    DispatchServices services();

    /** Begins a script of a client. The time by which keys expire does not advance while the script runs. */
    void begin(Caller caller, long nowMs);

    /** Runs a command and passes on its encoded reply. Returns the length of the reply. */
    long run(Caller caller, Command<NodeCall> command, Request request, Consumer<ByteBuf> reply);

    /** Which node has the keys of a client's command. The lock of their slot is held. */
    Route route(Caller client, Command<NodeCall> command, Request request, ClusterView view, int slot);

    /** Counts a command that the script may not call. {@code command} is null if the name is unknown. */
    void refused(@Nullable Command<NodeCall> command, CommandException reason);

    /** Notes that the reply of the script is an error that is already counted. */
    void errorIsCounted();

    /** Serves the clients that are blocked on changed keys of a stripe, whose lock is held. */
    void serveWaiting(StripeLock lock);

    /** Sets whether further changes of the script are replicated. */
    void replicate(boolean on);

    /** The protocol of the replies that the script gets. */
    void resp3(boolean on);

    /** When the latest command has ended, in monotonic nanoseconds. */
    long lapNanos();

    /**
     * The error for commands that may add data if no memory was left when the script was admitted, else null. It is valid until the script
     * ends.
     */
    @Nullable CommandException outOfMemory();

    /** Counts a write of the script that gets this error. */
    void countRefused(CommandException full);

    /** The error for a command that the client's user may not run; null if it is allowed. */
    @Nullable CommandException denial(Caller caller, Command<NodeCall> command, Request request);

    /** Whether the client's user may run a command. */
    boolean permits(Caller caller, Command<NodeCall> command, Request request);
}
