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

/** Runs the commands of scripts with an execution of their own. */
final class CommandsOfScripts implements ScriptExecution {

    private final DispatchServices services;
    private final Admission admission;
    private final Execution execution;
    private final LoopBuffers buffers;
    private final LoopStatistics statistics;

    CommandsOfScripts(
            DispatchServices services, Admission admission, Execution execution, LoopBuffers buffers, LoopStatistics statistics) {
        this.services = services;
        this.admission = admission;
        this.execution = execution;
        this.buffers = buffers;
        this.statistics = statistics;
    }

    @Override
    public DispatchServices services() {
        return services;
    }

    @Override
    public void begin(Caller caller, long nowMs) {
        buffers.writer().resp3(false);
        execution.beginScript(caller, nowMs);
        execution.replicate(true);
    }

    @Override
    public long run(Caller caller, Command<NodeCall> command, Request request, Consumer<ByteBuf> reply) {
        execution.runInside(caller, command, request);
        long bytes = buffers.replies().size();
        buffers.replies().drain(reply);
        buffers.replies().reuse();
        return bytes;
    }

    @Override
    public Route route(Caller client, Command<NodeCall> command, Request request, ClusterView view, int slot) {
        return admission.routeInScript((ClientSession) client, command, request, view, slot);
    }

    @Override
    public void refused(@Nullable Command<NodeCall> command, CommandException reason) {
        execution.reports().refused(command, reason);
    }

    @Override
    public void errorIsCounted() {
        statistics.skipNextError();
    }

    @Override
    public void serveWaiting(StripeLock lock) {
        execution.waits().serve(lock);
    }

    @Override
    public void replicate(boolean on) {
        execution.replicate(on);
    }

    @Override
    public void resp3(boolean on) {
        buffers.writer().resp3(on);
    }

    @Override
    public long lapNanos() {
        return execution.time().lapNanos();
    }

    @Override
    public @Nullable CommandException outOfMemory() {
        return admission.outOfMemory();
    }

    @Override
    public void countRefused(CommandException full) {
        services.memory().groups().countRefused(full);
    }

    @Override
    public @Nullable CommandException denial(Caller caller, Command<NodeCall> command, Request request) {
        return admission.permissions().refusalInScript(caller, command, request);
    }

    @Override
    public boolean permits(Caller caller, Command<NodeCall> command, Request request) {
        return !admission.permissions().deny(caller, command, request);
    }

    void close() {
        buffers.close();
    }
}
