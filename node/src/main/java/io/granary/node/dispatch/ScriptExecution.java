package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.metrics.LoopStatistics;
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
public final class ScriptExecution {

    private final DispatchServices services;
    private final Admission admission;
    private final Execution execution;
    private final LoopBuffers buffers;
    private final LoopStatistics statistics;

    ScriptExecution(DispatchServices services, Admission admission, Execution execution, LoopBuffers buffers, LoopStatistics statistics) {
        this.services = services;
        this.admission = admission;
        this.execution = execution;
        this.buffers = buffers;
        this.statistics = statistics;
    }

    /** What all dispatchers of the node share. */
    public DispatchServices services() {
        return services;
    }

    /** Begins a script of a client. The time by which keys expire does not advance while the script runs. */
    public void begin(Caller caller, long nowMs) {
        buffers.writer().resp3(false);
        execution.beginScript(caller, nowMs);
        execution.replicate(true);
    }

    /** Runs a command and passes on its encoded reply. Returns the length of the reply. */
    public long run(Caller caller, Command<NodeCall> command, Request request, Consumer<ByteBuf> reply) {
        execution.runInside(caller, command, request);
        long bytes = buffers.replies().size();
        buffers.replies().drain(reply);
        buffers.replies().reuse();
        return bytes;
    }

    /** Which node has the keys of a client's command. The lock of their slot is held. */
    public Route route(Caller client, Command<NodeCall> command, Request request, ClusterView view, int slot) {
        return admission.routeInScript((ClientSession) client, command, request, view, slot);
    }

    /** Counts a command that the script may not call. {@code command} is null if the name is unknown. */
    public void refused(@Nullable Command<NodeCall> command, CommandException reason) {
        execution.reports().refused(command, reason);
    }

    /** Notes that the reply of the script is an error that is already counted. */
    public void errorIsCounted() {
        statistics.skipNextError();
    }

    /** Serves the clients that are blocked on changed keys of a stripe, whose lock is held. */
    public void serveWaiting(StripeLock lock) {
        execution.waits().serve(lock);
    }

    /** Sets whether further changes of the script are replicated. */
    public void replicate(boolean on) {
        execution.replicate(on);
    }

    /** The protocol of the replies that the script gets. */
    public void resp3(boolean on) {
        buffers.writer().resp3(on);
    }

    /** When the latest command has ended, in monotonic nanoseconds. */
    public long lapNanos() {
        return execution.time().lapNanos();
    }

    /**
     * The error for commands that may add data if no memory was left when the script was admitted, else null. It is valid until the script
     * ends.
     */
    public @Nullable CommandException outOfMemory() {
        return admission.outOfMemory();
    }

    /** Counts a write of the script that gets this error. */
    public void countRefused(CommandException full) {
        services.memory().groups().countRefused(full);
    }

    /** The error for a command that the client's user may not run; null if it is allowed. */
    public @Nullable CommandException denial(Caller caller, Command<NodeCall> command, Request request) {
        return admission.permissions().refusalInScript(caller, command, request);
    }

    /** Whether the client's user may run a command. */
    public boolean permits(Caller caller, Command<NodeCall> command, Request request) {
        return !admission.permissions().deny(caller, command, request);
    }

    void close() {
        buffers.close();
    }
}
