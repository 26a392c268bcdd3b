package io.granary.node.dispatch;

import io.granary.node.changes.UnitBatch;
import io.granary.node.changes.UnitLog;
import io.granary.node.client.Caller;
import io.granary.node.client.ReplyBatch;
import io.granary.node.fault.Faults;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.StripeLock;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The locks that an event loop keeps between the short commands of one pipeline. The changes of these commands go to the log together,
 * just before the locks are released. So event loops meet at the lock of the log once for many commands.
 *
 * <p>A thread that keeps locks never waits for a lock: it releases all of them first. So no two threads wait for each other, although
 * a pipeline takes its locks in any order.
 */
final class KeptLocks implements ChangeGatherer, AutoCloseable {

    /** The most commands for which other event loops may have to wait. */
    private static final int COMMANDS_MAX = 32;

    private final UnitLog log;
    private final Faults faults;
    private final ReplyBatch answers;
    private final boolean onlyOne;
    private final StripeLock[] locks = new StripeLock[COMMANDS_MAX];
    private final UnitBatch changes = new UnitBatch(COMMANDS_MAX);
    /** The client whose commands keep their locks, or null. */
    private @Nullable Caller caller;
    private @Nullable Unit latest;
    private int count;
    private int commands;
    /** Whether a unit runs whose lock this class releases. Other units release their locks in their bodies, as EXEC does. */
    private boolean running;
    /** Whether changes of the running unit wait for the log. */
    private boolean gathered;

    /** @param onlyOne whether one lock guards all slots */
    KeptLocks(UnitLog log, Faults faults, ReplyBatch answers, boolean onlyOne) {
        this.onlyOne = onlyOne;
        this.log = log;
        this.faults = faults;
        this.answers = answers;
    }

    /** From now on, short commands of this client keep their locks. */
    void begin(Caller client) {
        caller = client;
    }

    /** Releases all locks. Further commands keep none. */
    void end() {
        release();
        caller = null;
    }

    /** Takes the lock for a unit. Returns false if another thread holds it for long. */
    boolean take(StripeLock lock, Unit unit) {
        if (!takeFurther(lock, unit)) {
            if (count > 0) {
                release();
            }
            if (!lock.lockUnlessBusy()) {
                return false;
            }
        }
        running = true;
        latest = unit;
        return true;
    }

    private boolean takeFurther(StripeLock lock, Unit unit) {
        return count > 0 && commands < COMMANDS_MAX && isShort(unit.command()) && (lock == locks[count - 1] || lock.tryLock());
    }

    /** Keeps the lock of a unit that has run, if that has a use, or releases it. */
    void leave(StripeLock lock, Unit unit) {
        boolean again = count > 0 && lock == locks[count - 1];
        running = false;
        if (caller == null || (!gathered && !onlyOne)) {
            if (!again) {
                lock.unlock();
            }
            return;
        }
        if (!again) {
            locks[count++] = lock;
        }
        gathered = false;
        commands++;
        if (!isShort(unit.command())) {
            release();
        }
    }

    /** Releases all locks except this one, which the running unit needs. */
    void releaseOthers(StripeLock lock) {
        boolean kept = count > 0 && lock == locks[count - 1];
        if (kept) {
            count--;
        }
        release();
        if (kept) {
            locks[count++] = lock;
        }
    }

    /** Whether the time of a command hardly depends on the data. */
    private static boolean isShort(Command<?> command) {
        return (command.flagBits() & CommandTraits.FOR_DATA) != 0 && !command.is(CommandFlag.BLOCKING)
                && (command.is(CommandFlag.FAST) || (command.group() == Group.STRING && command.firstKey() == command.lastKey()));
    }

    @Override
    public boolean gather(Effects unit) {
        if (running && caller != null && log.gather(unit, changes)) {
            gathered = true;
            return true;
        }
        appendChanges();
        return false;
    }

    private void appendChanges() {
        Caller writer = caller;
        if (writer != null && changes.count() > 0) {
            try {
                long offset = log.append(changes);
                writer.profile().lastWriteOffset(offset);
                answers.logged(offset);
            } finally {
                changes.clear();
            }
        }
    }

    /** Appends the changes to the log, and releases all locks. */
    void release() {
        try {
            appendChanges();
        } catch (RuntimeException | Error fault) {
            // The data have changed, but the log does not contain the changes.
            Unit last = Objects.requireNonNull(latest);
            throw faults.inBody(last.command(), last.request(), true, fault);
        } finally {
            while (count > 0) {
                locks[--count].unlock();
            }
            commands = 0;
        }
    }

    @Override
    public void close() {
        changes.close();
    }
}
