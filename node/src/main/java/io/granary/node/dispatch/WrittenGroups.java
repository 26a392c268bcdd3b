package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.MemoryGroups;
import io.granary.slots.keyspace.StripeLock;
import java.lang.foreign.MemorySegment;

/** Finds the memory groups of the keys that a unit may change. It creates no object for a single command. */
final class WrittenGroups implements KeyVisitor {

    private static final int NOT_WRITTEN = KeyFlag.bits(KeyFlag.RO, KeyFlag.RM, KeyFlag.NOT_KEY);

    /** Commands that may add data have one of these flags. */
    static final long MAY_ADD = CommandFlag.DENYOOM.bit() | CommandFlag.RUNS_SCRIPT.bit();

    private final Keyspace keyspace;
    private final MemoryGroups groups;
    private final DatabaseNumbers numbers;
    private final CommandTable<NodeCall> table;
    private Request request = new Request();
    private int database;
    private long found;

    WrittenGroups(Keyspace keyspace, CommandTable<NodeCall> table) {
        this.keyspace = keyspace;
        this.groups = keyspace.groups();
        this.numbers = keyspace.numbers();
        this.table = table;
    }

    /** The numbers of the groups as bits. */
    long of(Caller caller, Unit unit) {
        found = 0;
        database = unit.queue() == null ? QueuedSelect.next(caller) : caller.database();
        if (unit.queue() == null) {
            add(unit.command(), unit.request());
        } else {
            unit.queue().forEach(table, new Request(), this::add);
        }
        return found;
    }

    private void add(Command<NodeCall> command, Request of) {
        database = QueuedSelect.after(command, of, database, numbers);
        if ((command.flagBits() & MAY_ADD) == 0) {
            return;
        }
        request = of;
        if (command.hasOneKey()) {
            // The search for keys creates an object. A command that may add data to its only key always writes to it.
            visit(command.firstKey(), 0);
        } else {
            command.keys(of, this);
        }
        if (command.group() == Group.TIMESERIES) {
            command.keys(of, (argument, _) -> addLinked(argument));
        }
    }

    /** Admission must not wait for a lock. If it is busy, the next write finds the group above its limit. */
    private void addLinked(int argument) {
        int slot = numbers.slotOf(database, request.bytes(), request.offset(argument), request.length(argument));
        StripeLock lock = keyspace.lock(slot);
        boolean held = lock.heldByCurrentThread();
        if (held || lock.tryLockBriefly()) {
            try {
                for (byte[] key : LinkedKeys.of(keyspace.store(database, slot), request, argument)) {
                    found |= 1L << groups.of(database, MemorySegment.ofArray(key), 0, key.length);
                }
            } finally {
                if (!held) {
                    lock.unlock();
                }
            }
        }
    }

    @Override
    public void visit(int argument, int keyFlags) {
        if ((keyFlags & NOT_WRITTEN) == 0) {
            found |= 1L << groups.of(database, request.bytes(), request.offset(argument), request.length(argument));
        }
    }
}
