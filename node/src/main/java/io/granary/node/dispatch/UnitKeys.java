package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/** The keys of a unit that is about to wait for memory. The eviction spares them, and their size bounds what it frees for the unit. */
final class UnitKeys {

    private static final int COUNT_MAX = 1024;

    private final Keyspace keyspace;
    private final int database;
    private final Set<Long> hashes = new HashSet<>();
    private long bytes;

    /** The keys of one command. */
    UnitKeys(Keyspace keyspace, int database, Command<?> command, Request request) {
        this.keyspace = keyspace;
        this.database = database;
        command.keys(request, (key, _) -> add(request, key));
    }

    /** @param running the request that runs, which stands for the queued ones if the caller has a transaction */
    <C> UnitKeys(Keyspace keyspace, CommandTable<C> table, Caller caller, Request running) {
        this.keyspace = keyspace;
        database = caller.database();
        CommandQueue.Visitor<C> collector = (command, request) -> command.keys(request, (key, _) -> add(request, key));
        if (caller.transaction().open()) {
            caller.transaction().queue().forEach(table, new Request(), collector);
        } else {
            collector.visit(Objects.requireNonNull(table.find(running)), running);
        }
    }

    private void add(Request request, int key) {
        if (hashes.size() >= COUNT_MAX || !hashes.add(keyspace.hash(request.bytes(), request.offset(key), request.length(key)))) {
            return;
        }
        int slot = keyspace.numbers().slotOf(database, request.bytes(), request.offset(key), request.length(key));
        SlotStore store = keyspace.lock(slot).heldByCurrentThread() ? keyspace.storeIfPresent(database, slot) : null;
        if (store != null) {
            long record = store.find(request.bytes(), request.offset(key), request.length(key));
            bytes += record == SlotStore.NONE ? 0 : store.plainMemoryUsage(record);
        }
    }

    Set<Long> hashes() {
        return hashes;
    }

    /** The memory usage of these keys. */
    long bytes() {
        return bytes;
    }
}
