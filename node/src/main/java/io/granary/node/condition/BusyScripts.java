package io.granary.node.condition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The scripts of a node that run longer than {@code busy-reply-threshold}. Without a cluster there is at most one, and other
 * clients can run almost no commands until it ends. In a cluster, only commands for the script's slots are refused.
 */
public final class BusyScripts {

    private static final CommandException NONE = new CommandException("NOTBUSY No scripts in execution right now.");
    private static final CommandException OF_PRIMARY = new CommandException(
            "UNKILLABLE The busy script was sent by a master instance in the context of replication and cannot be killed.");
    private static final CommandException HAS_WRITTEN = new CommandException(
            "UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script"
                    + " termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.");

    private final NodeCondition condition;
    private final Keyspace keyspace;
    @GuardedBy("this")
    private final List<Runnable> postponed = new ArrayList<>();
    private volatile List<BusyScript> scripts = List.of();
    /** Selects the scripts that must end because the node is shutting down. */
    private volatile Predicate<BusyScript> ending = _ -> false;

    public BusyScripts(NodeCondition condition, Keyspace keyspace) {
        this.condition = condition;
        this.keyspace = keyspace;
    }

    /**
     * Returns the error for a command on a slot if a busy script blocks it, else null. The slot is negative for a command
     * without keys.
     */
    public @Nullable CommandException refusal(int slot) {
        List<BusyScript> now = scripts;
        if (now.isEmpty() || (keyspace.clustered() && (slot < 0 || !keyspace.lock(slot).isHeldLong()))) {
            return null;
        }
        return now.getFirst().refusal();
    }

    /** The script that has run for the longest time, or null. */
    public @Nullable BusyScript first() {
        List<BusyScript> now = scripts;
        return now.isEmpty() ? null : now.getFirst();
    }

    public synchronized void add(BusyScript script) {
        List<BusyScript> more = new ArrayList<>(scripts);
        more.add(script);
        scripts = List.copyOf(more);
        condition.restrictions().set(Restriction.BUSY_SCRIPT, true);
    }

    /** The script has ended and released its locks. */
    public void remove(BusyScript script) {
        List<Runnable> due;
        synchronized (this) {
            scripts = scripts.stream().filter(each -> each != script).toList();
            condition.restrictions().set(Restriction.BUSY_SCRIPT, !scripts.isEmpty());
            due = List.copyOf(postponed);
            postponed.clear();
        }
        due.forEach(this::whenFree);
    }

    /** Runs a short task that takes locks. If a busy script holds one of the locks, the task runs when the script has ended. */
    public void whenFree(Runnable task) {
        boolean done = false;
        while (!done) {
            try {
                task.run();
                done = true;
            } catch (HeldLongException _) {
                done = postpone(task);
            }
        }
    }

    private synchronized boolean postpone(Runnable task) {
        return !scripts.isEmpty() && postponed.add(task);
    }

    // -- ending them

    /**
     * Stops the scripts that may be stopped: SCRIPT KILL and FUNCTION KILL.
     *
     * @param allowed selects the scripts that the user may stop
     * @param denied makes the error if there are only others
     * @throws CommandException with the reason if there is none
     */
    public void kill(boolean functions, Predicate<BusyScript> allowed, Supplier<CommandException> denied) {
        List<BusyScript> all = scripts;
        List<BusyScript> candidates = all.stream().filter(allowed).toList();
        if (candidates.isEmpty() && !all.isEmpty()) {
            throw denied.get();
        }
        CommandException reason = NONE;
        boolean any = false;
        for (BusyScript script : candidates) {
            CommandException against = script.isOfPrimary() ? OF_PRIMARY : script.hasWritten() ? HAS_WRITTEN
                    : script.isFunction() != functions ? script.refusal() : script.kill() ? null : HAS_WRITTEN;
            if (against == null) {
                any = true;
            } else {
                reason = against;
            }
        }
        if (!any) {
            throw reason;
        }
    }

    /**
     * Stops scripts because the node is shutting down, also those that become busy later.
     *
     * @param all whether scripts that have written are stopped, too, because the node does not save its data
     */
    public void end(boolean all) {
        ending = script -> all || !script.hasWritten();
    }

    /** Allows long scripts again, because the shutdown was cancelled or has failed. */
    public void endNoMore() {
        ending = _ -> false;
    }

    public boolean mustEnd(BusyScript script) {
        return script.isKilled() || ending.test(script);
    }
}
