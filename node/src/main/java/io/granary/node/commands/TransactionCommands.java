package io.granary.node.commands;

import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MANDATORY_KEYS;
import static io.granary.slots.command.CommandFlag.SKIP_SLOWLOG;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.client.Caller;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.transaction.Transaction;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeySpec;
import io.granary.slots.command.Reach;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.Watcher;
import java.util.BitSet;
import java.util.List;

/**
 * MULTI, EXEC, DISCARD, WATCH, UNWATCH.
 *
 * <p>EXEC takes the locks of all keys in its commands and {@link ExecConditions}, and of all watched keys. It takes them in ascending
 * order of the stripes, so that two transactions cannot deadlock. Then it checks whether a watched key has changed. After that check no
 * other client can change a watched key until the last queued command has run.
 */
public final class TransactionCommands {

    public static final List<Command<NodeCall>> TABLE = List.of(
            Command.of("MULTI", "", TransactionCommands::multi)
                    .reach(Reach.REQUEST)
                    .doc("1.2.0", "O(1)", "Starts a transaction.")
                    .group(Group.TRANSACTIONS).flags(NOSCRIPT, LOADING, STALE, FAST, ALLOW_BUSY),
            Command.of("EXEC", "[IFEQ key value | IFNE key value | NX key | XX key] ...", TransactionCommands::exec)
                    .reach(Reach.REQUEST)
                    .doc("1.2.0", "O(N) for N conditions, plus the complexity of commands in the transaction",
                            "Executes all commands in a transaction if all conditions hold.")
                    .history("9.2.0", "Added the `IFEQ`, `IFNE`, `NX` and `XX` options.")
                    .group(Group.TRANSACTIONS).flags(NOSCRIPT, LOADING, STALE, SKIP_SLOWLOG, NO_MANDATORY_KEYS)
                    .keySpec(KeySpec.unknown("The keys of the conditions", KeyFlag.RO, KeyFlag.ACCESS))
                    .keyFinder(ExecConditions::keys),
            Command.of("DISCARD", "", TransactionCommands::discard)
                    .reach(Reach.REQUEST)
                    .doc("2.0.0", "O(N), when N is the number of queued commands", "Discards a transaction.")
                    .group(Group.TRANSACTIONS).flags(NOSCRIPT, LOADING, STALE, FAST, ALLOW_BUSY),
            Command.of("WATCH", "key [key ...]", TransactionCommands::watch)
                    .doc("2.2.0", "O(1) for every key.", "Monitors changes to keys to determine the execution of a transaction.")
                    .group(Group.TRANSACTIONS).flags(NOSCRIPT, LOADING, STALE, FAST, ALLOW_BUSY).keys(KeyFlag.RO),
            Command.of("UNWATCH", "", TransactionCommands::unwatch)
                    .reach(Reach.REQUEST)
                    .doc("2.2.0", "O(1)", "Forgets about watched keys of a transaction.")
                    .group(Group.TRANSACTIONS).flags(NOSCRIPT, LOADING, STALE, FAST, ALLOW_BUSY));

    /** Commands that change the whole node, such as FUNCTION, have both flags. */
    private static final long FOR_WHOLE_NODE = CommandFlag.WHOLE_KEYSPACE.bit() | NOSCRIPT.bit();

    private TransactionCommands() {}

    private static void multi(NodeCall call) {
        Transaction transaction = call.caller().transaction();
        if (transaction.open()) {
            throw Errors.err("MULTI calls can not be nested");
        }
        transaction.begin();
        call.caller().profile().queued(0);
        call.caller().refresh();
        call.reply().ok();
    }

    private static void discard(NodeCall call) {
        if (!call.caller().transaction().open()) {
            throw Errors.err("DISCARD without MULTI");
        }
        call.watches().endTransaction(call.caller());
        call.reply().ok();
    }

    // ---- WATCH ----

    private static void watch(NodeCall call) {
        Caller caller = call.caller();
        Transaction transaction = caller.transaction();
        if (transaction.open()) {
            throw Errors.err("WATCH inside MULTI is not allowed");
        }
        if (!transaction.spoiled()) {
            try {
                for (int i = 1; i < call.argc(); i++) {
                    call.watches().watch(caller, call.store(), HeapRoom.copy(call.request(), i), call.nowMs());
                }
            } finally {
                caller.profile().watched(transaction.watchedCount());
            }
        }
        call.reply().ok();
    }

    private static void unwatch(NodeCall call) {
        call.watches().unwatch(call.caller());
        call.reply().ok();
    }

    // ---- EXEC ----

    private static void exec(NodeCall call) {
        Caller caller = call.caller();
        Transaction transaction = caller.transaction();
        if (!transaction.open()) {
            throw Errors.err("EXEC without MULTI");
        }
        if (transaction.broken()) {
            call.watches().endTransaction(caller);
            throw Errors.EXEC_ABORT;
        }
        BitSet stripes = stripes(call, transaction);
        Keyspace keyspace = call.keyspace();
        try {
            keyspace.lock(stripes);
        } catch (HeldLongException busy) {
            call.watches().endTransaction(caller);
            throw Errors.discarded(new CommandException(String.valueOf(busy.getMessage())));
        }
        boolean runsLater = false;
        try {
            if (transaction.spoiled() || transaction.watchedKeyExpired(call.nowMs())) {
                call.reply().nullArray();
            } else if (call.nested().redirectIfMoved()) {
                // a client of the standalone server takes its transaction to another node
                runsLater = caller.standalone();
            } else if (ExecConditions.hold(call)) {
                if (transaction.watcher() != null && !call.memory().keepsWatches()) {
                    call.watches().unwatch(caller);
                }
                runQueue(call, transaction);
                call.nested().serveWaiting(stripes);
            } else {
                call.reply().nullArray();
            }
        } finally {
            try {
                // this reads the sizes of the keys
                runsLater = runsLater || call.memory().startsOver();
            } finally {
                transaction.unlockKept();
                keyspace.unlock(stripes);
            }
            if (!runsLater) {
                call.watches().endTransaction(caller);
            }
        }
    }

    private static void runQueue(NodeCall call, Transaction transaction) {
        call.reply().array(transaction.queue().size());
        transaction.running(true);
        try {
            call.nested().run(transaction.queue());
        } catch (CommandException refusal) {
            // The reads before the refusal may have removed expired keys, which must reach the log under their locks.
            call.endUnitNow();
            throw refusal;
        } finally {
            transaction.running(false);
        }
        // This is skipped after a fault: half a transaction must not reach the log.
        call.endUnit();
    }

    /**
     * The stripes to lock: those of all keys that are watched or named. It is all stripes if a queued command takes locks
     * itself.
     */
    private static BitSet stripes(NodeCall call, Transaction transaction) {
        Keyspace keyspace = call.keyspace();
        BitSet stripes = new BitSet(keyspace.stripes());
        if (call.caller().standalone() && (transaction.queue().flags() & FOR_WHOLE_NODE) != FOR_WHOLE_NODE) {
            stripes.set(keyspace.numbers().homeSlot(call.database()) & (keyspace.stripes() - 1));
            return stripes;
        }
        if ((transaction.queue().flags() & CommandFlag.WHOLE_KEYSPACE.bit()) != 0 || !keyspace.clustered()) {
            stripes.set(0, keyspace.stripes());
            return stripes;
        }
        Watcher watcher = transaction.watcher();
        if (watcher != null) {
            watcher.addStripes(stripes);
        }
        if (call.argc() > 1) {
            ExecConditions.keys(call.request(), (key, _) -> stripes.set(ExecConditions.slot(call, key) & (keyspace.stripes() - 1)));
        }
        // All keys that are named lie in one slot: EXEC is refused otherwise.
        if (transaction.queue().slot() >= 0) {
            stripes.set(transaction.queue().slot() & (keyspace.stripes() - 1));
        }
        return stripes;
    }
}
