package io.granary.node.commands;

import io.granary.node.aof.AofReload;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.process.StartFailure;
import io.granary.node.snapshot.Persistence;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.io.IOException;
import java.util.Locale;
import java.util.function.ObjLongConsumer;

/** The subcommands of DEBUG that read all data, or save and reload it. They hold all locks meanwhile. */
record DebugData(Persistence persistence, AofReload aof, NodeCondition condition, NodeLog log) {

    void digest(NodeCall call) {
        Keyspace keyspace = call.keyspace();
        keyspace.lockAll();
        String digest;
        try {
            digest = new DatasetDigest().of(keyspace);
        } finally {
            keyspace.unlockAll();
        }
        call.reply().status(digest);
    }

    void digestValues(NodeCall call) {
        call.reply().array(call.argc() - 2);
        for (int i = 2; i < call.argc(); i++) {
            inspect(call, i, (store, record) -> call.reply().status(new DatasetDigest().ofValue(store, record)));
        }
    }

    /** Passes the record of a key, or {@link SlotStore#NONE}, to a reader under the lock of its slot. An expired key is found, too. */
    static void inspect(NodeCall call, int keyArg, ObjLongConsumer<SlotStore> reader) {
        Keyspace keyspace = call.keyspace();
        var request = call.request();
        int slot = keyspace.numbers().slotOf(call.database(), request.bytes(), request.offset(keyArg), request.length(keyArg));
        var lock = keyspace.lock(slot);
        lock.lock();
        try {
            SlotStore store = keyspace.store(call.database(), slot);
            reader.accept(store, store.find(request.bytes(), request.offset(keyArg), request.length(keyArg)));
        } finally {
            lock.unlock();
        }
    }

    /** {@code RELOAD [MERGE] [NOFLUSH] [NOSAVE]}: saves the data, and reads it back from the file. */
    void reload(NodeCall call) {
        boolean merge = false;
        boolean flush = true;
        boolean save = true;
        for (int i = 2; i < call.argc(); i++) {
            switch (call.request().toText(i).toUpperCase(Locale.ROOT)) {
                case "MERGE" -> merge = true;
                case "NOFLUSH" -> flush = false;
                case "NOSAVE" -> save = false;
                default -> throw Errors.err("DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.");
            }
        }
        Keyspace keyspace = call.keyspace();
        keyspace.lockAll();
        try {
            if (save && !persistence.saves().saveHere()) {
                throw new CommandException("ERR");
            }
            persistence.loading().reload(condition.replica(), flush, merge);
        } catch (IOException failure) {
            log.warning("DEBUG RELOAD failed: " + failure.getMessage());
            throw Errors.err("Error trying to load the RDB dump, check server logs.");
        } finally {
            keyspace.unlockAll();
        }
        log.notice("DB reloaded by DEBUG RELOAD");
        call.reply().ok();
    }

    void loadAof(NodeCall call) {
        call.keyspace().lockAll();
        try {
            aof.run();
        } catch (StartFailure failure) {
            failure.lines().forEach(log::warning);
            throw Errors.err("Error trying to load the AOF files, check server logs.");
        } finally {
            call.keyspace().unlockAll();
        }
        log.notice("Append Only File loaded by DEBUG LOADAOF");
        call.reply().ok();
    }
}
