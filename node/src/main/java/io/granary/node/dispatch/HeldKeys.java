package io.granary.node.dispatch;

import io.granary.node.client.ClientSession;
import io.granary.node.routing.KeyCensus;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.KeyState;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;

/** Counts the keys of one unit that this node holds. Used only while a slot migrates. */
final class HeldKeys {

    private final DispatchServices services;
    private final Keyspace keyspace;
    private final KeyCensus census;
    private final int slot;
    /** The database of the next command. SELECT may be one of the commands of a transaction. */
    private int database;
    private final boolean queues;

    HeldKeys(DispatchServices services, ClientSession session, int slot, KeyCensus census) {
        this.services = services;
        this.keyspace = services.keyspace();
        this.census = census;
        this.slot = slot;
        this.database = session.database();
        this.queues = session.transaction().open();
    }

    /** A command that is only queued counts nothing if SELECT may come before it. EXEC then counts the keys of all commands. */
    void count(Unit unit) {
        CommandQueue queue = unit.queue();
        if (queue == null && queues && keyspace.numbers().countAtServer(database) > 1) {
            return;
        }
        count(unit.command(), unit.request());
        if (queue != null) {
            queue.forEach(services.table(), new Request(), this::count);
        }
    }

    void count(Command<NodeCall> command, Request request) {
        database = QueuedSelect.after(command, request, database, keyspace.numbers());
        if (reachesOtherDatabase(command, request)) {
            census.reachesOtherDatabase();
        } else {
            countKeys(command, request);
        }
    }

    /** Whether the command uses the key with the same name in another database. It may have moved, although the first one has not. */
    private boolean reachesOtherDatabase(Command<NodeCall> command, Request request) {
        DatabaseNumbers numbers = keyspace.numbers();
        if (numbers.countAtServer(database) == 1) {
            return false;
        }
        if (command.name().equals("COPY")) {
            for (int i = 3; i + 1 < request.count(); i++) {
                if (request.is(i, "DB") && Arguments.integerOr(request, ++i, -1) != numbers.forClients(database)) {
                    return true;
                }
            }
        }
        return command.name().equals("MOVE");
    }

    private void countKeys(Command<NodeCall> command, Request request) {
        long nowMs = services.clock().unixMs();
        var lock = keyspace.lock(slot);
        lock.lock();
        try {
            SlotStore store = keyspace.store(database, slot);
            command.keys(request, (argument, _) -> {
                int offset = request.offset(argument);
                int length = request.length(argument);
                KeyState state = KeyState.of(store, request.bytes(), offset, length, nowMs);
                MemorySegment name = request.bytes().asSlice(offset, length);
                census.count(name, state == KeyState.LIVE || keyspace.deliveries().isOpen(store, name));
                if (state == KeyState.LIVE && LinkedKeys.concern(command)) {
                    // a compaction must not run while only one of its keys has moved
                    LinkedKeys.of(store, request, argument).forEach(
                            key -> census.count(MemorySegment.ofArray(key), KeyState.of(store, key, nowMs) != KeyState.ABSENT));
                }
            });
        } finally {
            lock.unlock();
        }
    }
}
