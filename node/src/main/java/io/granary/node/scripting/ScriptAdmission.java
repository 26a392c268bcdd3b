package io.granary.node.scripting;

import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.ScriptExecution;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a script may run, and whether a command may run in it. A script that declares its flags is refused before it
 * starts. Any other script is refused at the first command that may not run. After a script has written, the state of the node
 * must not make it fail, because its changes would be half done.
 */
final class ScriptAdmission {

    private static final CommandException NO_CLUSTER = Errors.err("Can not run script on cluster, 'no-cluster' flag is set.");
    private static final CommandException READ_ONLY_COMMAND =
            Errors.err("Can not execute a script with write flag using *_ro command.");

    private static final CommandException STALE_COMMAND = Errors.err("Can not execute the command on a stale replica");
    private static final CommandException READ_ONLY_SCRIPT =
            Errors.err("Write commands are not allowed from read-only scripts.");

    private static final long WRITES = CommandFlag.WRITE.bit() | CommandFlag.MAY_REPLICATE.bit();

    private final NodeCondition condition;
    private final ScriptExecution execution;

    ScriptAdmission(ScriptExecution execution) {
        this.condition = execution.services().condition();
        this.execution = execution;
    }

    /**
     * Decides on a script of a client.
     *
     * @param readOnly whether the command that runs the script allows no writes
     * @param clustered whether the client uses a cluster
     * @param server the standalone server that the client uses; -1 for the node or its cluster
     * @throws CommandException if it may not run now
     */
    void requireScript(ScriptFlags flags, boolean readOnly, boolean clustered, int server) {
        CommandException reason = flags.compatible() ? condition.stale() ? Errors.MASTER_DOWN : null
                : reasonAgainst(flags, readOnly, clustered, server);
        if (reason != null) {
            throw reason;
        }
    }

    /** Checks the node as Redis does for a command with the flags of the script, in the same order and with the same errors. */
    private @Nullable CommandException reasonAgainst(ScriptFlags flags, boolean readOnly, boolean clustered, int server) {
        CommandException reason = flags.noWrites() ? null : reasonAgainstWrites(flags, server);
        if (reason != null) {
            return reason;
        }
        if (condition.stale() && !flags.allowStale()) {
            return Errors.MASTER_DOWN;
        }
        if (flags.noCluster() && clustered) {
            return NO_CLUSTER;
        }
        return readOnly && !flags.noWrites() ? READ_ONLY_COMMAND : null;
    }

    private @Nullable CommandException reasonAgainstWrites(ScriptFlags flags, int server) {
        CommandException full = flags.allowOom() ? null : execution.outOfMemory();
        return full != null ? full : condition.refusalOfWrites(server);
    }

    /**
     * Decides on a command that a script of a client calls.
     *
     * @param readOnly whether the script may not write
     * @param wrote whether it has written
     * @param server the standalone server that the client uses; -1 for the node or its cluster
     * @throws CommandException if the command may not run
     */
    void requireCommand(Command<NodeCall> command, Request request, ScriptFlags flags, boolean readOnly, boolean wrote, int server) {
        if (condition.stale() && !command.is(CommandFlag.STALE)) {
            throw STALE_COMMAND;
        }
        if (condition.restrictions().state().isActive(Restriction.UNSYNCED) && command.is(CommandFlag.READONLY)) {
            throw Errors.UNSYNCED;
        }
        if (readOnly && (command.flagBits() & WRITES) != 0) {
            throw READ_ONLY_SCRIPT;
        }
        if (!command.is(CommandFlag.WRITE) || wrote) {
            return;
        }
        // In a script, Redis checks the role first.
        CommandException reason = condition.readOnly() ? Errors.READ_ONLY : condition.refusalOfWrites(server);
        if (reason != null) {
            throw reason;
        }
        boolean addsData = (command.flagBits(request) & CommandFlag.DENYOOM.bit()) != 0;
        CommandException full = addsData && !flags.allowOom() ? execution.outOfMemory() : null;
        if (full != null) {
            execution.countRefused(full);
            throw full;
        }
    }
}
