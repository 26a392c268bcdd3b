package io.granary.node.fault;

import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.system.Clock;
import io.granary.node.system.Version;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.ValueCheck;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;

/**
 * Handles the faults of one node: exceptions that no input should cause.
 *
 * <p>A fault is fatal if the data in memory may be wrong after it. There are three such cases. A fault in a command that
 * writes, or in the middle of a transaction, may leave a change half made. A broken invariant that a read has found means that
 * the data is already wrong, unless it is that of a single value ({@link ValueCheck}). After an {@link Error}, such as a full
 * heap, it is unknown which steps are missing. After a fatal fault the node runs no further command, logs the fault, and exits
 * with a failure and without saving.
 *
 * <p>After any other fault, only the client whose request has caused it is disconnected. Such a fault could repeat many times,
 * so the log shows a limited number. All of them are counted.
 */
public final class Faults {

    private static final long REPORT_EVERY_NANOS = 1_000_000_000;
    private static final long FOR_DATA = CommandFlag.READONLY.bit() | CommandFlag.WRITE.bit();

    private final NodeLog log;
    private final Clock clock;
    private final Shutdown shutdown;
    private final Runnable halt;
    private final UnaryOperator<Runnable> scope;
    private final LongAdder count = new LongAdder();
    private final AtomicLong quietUntilNanos;
    private volatile long lastMs;
    private volatile boolean closing;
    private final AtomicBoolean ended = new AtomicBoolean();

    /**
     * Creates the handler.
     *
     * @param halt stops all further commands; called repeatedly, and while locks are held
     */
    public Faults(NodeLog log, Clock clock, Shutdown shutdown, Runnable halt) {
        this(log, clock, shutdown, halt, UnaryOperator.identity());
    }

    /** @param scope wraps the whole work of each of the {@link #threads} */
    public Faults(NodeLog log, Clock clock, Shutdown shutdown, Runnable halt, UnaryOperator<Runnable> scope) {
        this.scope = scope;
        this.log = log;
        this.clock = clock;
        this.shutdown = shutdown;
        this.halt = halt;
        quietUntilNanos = new AtomicLong(clock.nanos());
    }

    /** Makes threads that report here. */
    public NodeThreads threads() {
        return new NodeThreads(this, scope, false, null);
    }

    /** Notes that the node closes its parts. From now on it is no fault if an executor refuses a task. */
    public void closing() {
        closing = true;
    }

    /** How many there were. */
    public long count() {
        return count.sum();
    }

    /** The Unix time of the last one; 0 if there was none. */
    public long lastMs() {
        return lastMs;
    }

    /**
     * Returns the exception to throw after a fault in the body of a command. The caller must {@linkplain #report report} it
     * when it holds no lock any more. Until then no other command can use data that may be wrong.
     *
     * @param changing whether changes may be half made, even if the command itself does not write
     */
    public CommandFault inBody(Command<?> command, Request request, boolean changing, Throwable fault) {
        if (fault instanceof CommandFault inside) {
            return inside;
        }
        boolean fatal = changing || command.is(CommandFlag.WRITE) || fault instanceof Error
                || fault instanceof RuntimeException thrown && ValueCheck.isOfAllocator(thrown)
                || fault instanceof IllegalStateException && (command.flagBits() & FOR_DATA) != 0;
        if (fatal) {
            halt.run();
        }
        return new CommandFault(command, request, fatal, fault);
    }

    /** Reports a fault that affects only one client. An {@link Error} is always fatal. */
    public void report(String where, Throwable fault) {
        if (fault instanceof CommandFault inBody) {
            report(inBody.getMessage() + " of " + where, inBody.getCause(), inBody.fatal());
        } else {
            report(where, fault, fault instanceof Error);
        }
    }

    /** Reports a fault after which data in memory may be wrong, and ends the node. */
    public void fatal(String where, Throwable fault) {
        report(where, fault, true);
    }

    /** Logs that some work goes on without a key, because its value is damaged. */
    public void leftOut(String work, String key) {
        log.warning(work + " leaves out the key " + key + ", because its value is damaged");
    }

    /** Reports an exception that has ended a thread or one of its tasks. */
    void inThread(String name, Throwable fault, boolean fatal) {
        if (fatal && !isDueToClosing(fault)) {
            fatal("the thread " + name, fault);
        } else {
            report("the thread " + name, fault);
        }
    }

    private boolean isDueToClosing(Throwable fault) {
        return closing && fault instanceof RejectedExecutionException;
    }

    private void report(String where, Throwable fault, boolean fatal) {
        if (!fatal && isDueToClosing(fault)) {
            return;
        }
        count.increment();
        lastMs = clock.unixMs();
        if (fatal) {
            halt.run();
            try {
                if (ended.compareAndSet(false, true)) {
                    write(where, "what is in memory may be wrong now, so this node ends", fault);
                }
            } finally {
                // Without free memory, even the report may fail.
                shutdown.fail();
            }
        } else if (mayReport()) {
            write(where, "this node goes on", fault);
        }
    }

    private boolean mayReport() {
        long now = clock.nanos();
        long until = quietUntilNanos.get();
        return now - until >= 0 && quietUntilNanos.compareAndSet(until, now + REPORT_EVERY_NANOS);
    }

    private void write(String where, String consequence, Throwable fault) {
        log.warning("=== GRANARY BUG REPORT START: Cut & paste starting from here ===\n"
                + "Granary " + Version.GRANARY + " on Java " + Runtime.version() + ", internal fault in " + where + "; "
                + consequence, fault);
        log.warning("=== GRANARY BUG REPORT END ===");
    }
}
