package io.granary.node.dispatch;

import io.granary.node.transaction.CommandQueue;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.memory.AllocationGate;

/**
 * One run through the commands of a transaction. If the transaction writes, no command follows one that has failed for lack of memory: it
 * might delete what the failed one should have returned. Before the first effect, the transaction is refused as a whole.
 */
final class QueuedCommands implements CommandQueue.Visitor<NodeCall> {

    private static final String SKIPPED = "OOM command not executed, because an earlier one of the transaction ran out of memory";

    private final CommandQueue queue;
    private final NodeCall exec;
    private final UnitMemory memory;
    private final ReplyWriter reply;
    private final CommandQueue.Visitor<NodeCall> runner;
    private int index;
    private boolean admitted;
    private boolean aborted;

    private QueuedCommands(CommandQueue queue, NodeCall exec, CommandQueue.Visitor<NodeCall> runner) {
        this.queue = queue;
        this.exec = exec;
        this.runner = runner;
        memory = exec.memory();
        reply = exec.reply();
    }

    /** Returns a visitor that passes on the commands which may run. It throws the error for EXEC. */
    static CommandQueue.Visitor<NodeCall> withinMemory(CommandQueue queue, NodeCall exec, CommandQueue.Visitor<NodeCall> runner) {
        return exec.caller().trusted() || (queue.flags() & CommandTraits.WRITES) == 0 ? runner : new QueuedCommands(queue, exec, runner);
    }

    @Override
    public void visit(Command<NodeCall> command, Request request) {
        if (aborted) {
            reply.error(SKIPPED);
            return;
        }
        if (!admitted && !command.is(CommandFlag.READONLY)) {
            admitted = true;
            try {
                memory.admitTransaction(queue, index);
            } catch (CommandException refusal) {
                throw Errors.discarded(refusal);
            }
        }
        index++;
        if (queue.isSpilled() && exec.effects().bytes() > AllocationGate.LARGE_BYTES) {
            memory.spillEffects();
        }
        long errors = reply.errors();
        runner.visit(command, request);
        aborted = reply.errors() > errors && memory.failedForMemory(reply.lastError());
        if (aborted && !memory.wrote()) {
            throw Errors.discarded(new CommandException(reply.lastError()));
        }
    }
}
