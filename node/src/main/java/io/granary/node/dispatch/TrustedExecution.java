package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.node.client.LoopBuffers;
import io.granary.node.routing.Router;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import org.jspecify.annotations.Nullable;

/**
 * Runs units for a {@linkplain Caller#trusted trusted} caller, such as a primary or a file, on the thread of one dispatcher. Nothing
 * admits, delays or redirects these units. The caller decodes them, and decides which locks it holds meanwhile.
 */
public final class TrustedExecution {

    private final DispatchServices services;
    private final Execution execution;
    private final Admission admission;
    private final Router router;
    private final LoopBuffers buffers;
    private final UnitCleanup cleanup;
    /** Set while {@link #runTransaction} runs. */
    private CommandQueue.@Nullable Visitor<NodeCall> queuedRunner;

    TrustedExecution(DispatchServices services, Execution execution, Admission admission, Router router, LoopBuffers buffers) {
        this.services = services;
        this.execution = execution;
        this.admission = admission;
        this.router = router;
        this.buffers = buffers;
        cleanup = new UnitCleanup(services.keyspace(), services.condition().budget(), services.defrag(), services.clock());
    }

    /** The buffers to which the units write their replies. */
    public LoopBuffers buffers() {
        return buffers;
    }

    /** The time that the commands see. */
    public BatchTime time() {
        return execution.time();
    }

    /** Creates a batch for the requests of one caller. */
    public RequestBatch newBatch() {
        return new RequestBatch(services.keyspace(), services.table(), services.condition(), router);
    }

    /** Begins the requests of one read. */
    public void begin(Caller caller) {
        execution.begin(caller);
    }

    /** Queues the command of a unit for EXEC. Returns false if the transaction would become too long. */
    public boolean queue(Caller caller, Unit unit) {
        return admission.queue(caller, unit, buffers.writer());
    }

    /** Runs any unit, with all stages of a client's call. */
    public void run(Caller caller, Unit unit) {
        freeGarbage(caller, unit.command(), unit.request());
        execution.run(caller, unit);
    }

    private void freeGarbage(Caller caller, Command<NodeCall> command, Request request) {
        Demands.Demand demand = services.demands().of(command);
        Keyspace keyspace = services.keyspace();
        boolean stores = demand != null && demand.kind() == Demands.Kind.STORE && keyspace.hasRemovedTrees();
        cleanup.beforeReplayed(stores
                ? Forecast.EXPANSION_MAX * new UnitKeys(keyspace, caller.database(), command, request).bytes() : 0);
    }

    /** As {@link #run}, for EXEC. {@code runner} gets each queued command, and passes it to {@link #runQueued}. */
    public void runTransaction(Caller caller, Unit unit, CommandQueue.Visitor<NodeCall> runner) {
        queuedRunner = runner;
        try {
            execution.run(caller, unit);
        } finally {
            queuedRunner = null;
        }
    }

    /** Null unless the running transaction is that of a trusted caller. */
    CommandQueue.@Nullable Visitor<NodeCall> queuedRunner() {
        return queuedRunner;
    }

    /** Runs a command of the running transaction. Returns its unit, which is valid until the next call. */
    public Unit runQueued(Caller caller, Command<NodeCall> command, Request request) {
        freeGarbage(caller, command, request);
        return execution.runNext(caller, command, request);
    }

    /** Runs a write to one slot, whose lock is held, while the log is not active. The caller then calls {@link #serveWaiting}. */
    public void runLocked(Caller caller, Unit unit) {
        freeGarbage(caller, unit.command(), unit.request());
        execution.runBody(caller, unit);
    }

    /** Serves the clients that are blocked on changed keys of a stripe, whose lock is held. */
    public void serveWaiting(StripeLock lock) {
        execution.waits().serve(lock);
    }

    /** Whether the latest call has changed data, even if it has failed. */
    public boolean hasChanged() {
        return execution.hasChanged();
    }

    /** Reports a command to the statistics and monitors, although the caller has carried it out itself. */
    public void reportCall(Caller caller, Unit unit) {
        execution.reports().ended(caller, unit.command(), unit.request(), true, 0, 0, execution.time().nowMs());
    }

    /** Reports changes of the data that no command has made. */
    public void reportChanges(long count) {
        execution.reports().changed(count);
    }
}
