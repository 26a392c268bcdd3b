package io.granary.slots.keys;

import static io.granary.slots.command.AclCategory.DANGEROUS;
import static io.granary.slots.command.AclCategory.KEYSPACE;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.TOUCHES_ARBITRARY_KEYS;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Progress;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.CursorMark;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import java.util.List;

/**
 * The commands on all keys of a database at once. These commands name no keys, so they lock the slots themselves, one after the
 * other. In cluster mode they therefore see each slot at a different moment.
 */
public final class KeyspaceCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.GENERIC,
        Command.of("DBSIZE", "", KeyspaceCommands::dbsize)
                .reach(Reach.FILTERED)
                .doc("1.0.0", "O(1)", "Returns the number of keys in the database.")
                .group(Group.SERVER)
                .flags(READONLY, FAST, WHOLE_KEYSPACE)
                .categories(KEYSPACE)
                .tips("request_policy:all_shards", "response_policy:agg_sum"),
        Command.of("FLUSHALL", "[ASYNC | SYNC]", (SlotCall call) -> flush(call, true))
                .reach(Reach.ALL_KEYS)
                .doc("1.0.0", "O(N) where N is the total number of keys in all databases",
                        "Removes all keys from all databases.")
                .group(Group.SERVER)
                .flags(WRITE, WHOLE_KEYSPACE)
                .categories(KEYSPACE, DANGEROUS)
                .tips("request_policy:all_shards", "response_policy:all_succeeded")
                .history("4.0.0", "Added the `ASYNC` flushing mode modifier.")
                .history("6.2.0", "Added the `SYNC` flushing mode modifier."),
        Command.of("FLUSHDB", "[ASYNC | SYNC]", (SlotCall call) -> flush(call, false))
                .reach(Reach.ALL_KEYS)
                .doc("1.0.0", "O(N) where N is the number of keys in the selected database",
                        "Remove all keys from the current database.")
                .group(Group.SERVER)
                .flags(WRITE, WHOLE_KEYSPACE)
                .categories(KEYSPACE, DANGEROUS)
                .tips("request_policy:all_shards", "response_policy:all_succeeded")
                .history("4.0.0", "Added the `ASYNC` flushing mode modifier.")
                .history("6.2.0", "Added the `SYNC` flushing mode modifier."),
        Command.of("KEYS", "pattern", KeyspaceCommands::keys).alsoWith(1)
                .reach(Reach.FILTERED)
                .doc("1.0.0", "O(N), N keys in the database, for short names and patterns.",
                        "Returns all key names that match a pattern.")
                .flags(READONLY, WHOLE_KEYSPACE)
                .categories(KEYSPACE, DANGEROUS)
                .tips("request_policy:all_shards", "nondeterministic_output_order"),
        Command.of("RANDOMKEY", "", KeyspaceCommands::randomkey)
                .reach(Reach.FILTERED)
                .doc("1.0.0", "O(1)", "Returns a random key name from the database.")
                .flags(READONLY, TOUCHES_ARBITRARY_KEYS, WHOLE_KEYSPACE)
                .tips("request_policy:all_shards", "response_policy:special", "nondeterministic_output"),
        Command.of("SCAN", "cursor [MATCH pattern] [COUNT count] [TYPE type]", KeyspaceCommands::scan)
                .reach(Reach.FILTERED)
                .doc("2.8.0", "O(1) for every call. O(N) for a complete iteration, N elements.",
                        "Iterates over the key names in the database.")
                .flags(READONLY, TOUCHES_ARBITRARY_KEYS, WHOLE_KEYSPACE)
                .tips("nondeterministic_output", "request_policy:special", "response_policy:special")
                .history("6.0.0", "Added the `TYPE` subcommand."),
        Command.of("SWAPDB", "index1 index2", KeyspaceCommands::swapdb)
                .reach(Reach.ALL_KEYS)
                .doc("4.0.0", "O(N), N clients that watch or wait for keys of the two databases.",
                        "Swaps two Redis databases.")
                .group(Group.SERVER)
                .flags(WRITE, FAST, WHOLE_KEYSPACE)
                .categories(KEYSPACE, DANGEROUS));

    /** If expired keys must not be removed, RANDOMKEY gives up after it has found this many of them. */
    private static final int RANDOM_TRIES = 100;

    private KeyspaceCommands() {}

    private static void dbsize(SlotCall call) {
        Progress earlier = call.progress();
        call.reply().integer(call.countedKeys().isAll() ? call.keyspace().sizeForClients(call.database())
                : KeyCensus.take(call, earlier, false).count());
    }

    /**
     * Deletes all keys of the selected database, or of all databases. ASYNC and SYNC work in the same way: the data are detached at once,
     * and freed in steps later.
     */
    private static void flush(SlotCall call, boolean all) {
        if (call.argc() > 2 || (call.argc() == 2 && !call.is(1, "ASYNC") && !call.is(1, "SYNC"))) {
            throw Errors.SYNTAX;
        }
        // the reply comes before the client's own invalidation message if the flush is ASYNC, else after it
        boolean repliesFirst = call.argc() == 2 && call.is(1, "ASYNC");
        if (repliesFirst) {
            call.reply().ok();
        }
        Keyspace keyspace = call.keyspace();
        call.changedMany(keyspace.flushForUser(call.database(), all, call.nowMs()));
        call.repeat();
        if (!repliesFirst) {
            call.reply().ok();
        }
    }

    private static void keys(SlotCall call) {
        KeyFilter filter = new KeyFilter(call);
        if (call.argc() == 2) {
            filter.match(1);
        }
        long mark = call.reply().buffer().mark();
        Keyspace keyspace = call.keyspace();
        int only = filter.onlySlot();
        int first = only >= 0 ? only : keyspace.numbers().homeSlot(call.database());
        int end = only < 0 && keyspace.numbers().areDistributed(call.database()) ? keyspace.slots() : first + 1;
        for (int slot = first; slot < end; slot = slot + 1 < end ? keyspace.nextOccupied(call.database(), slot + 1) : end) {
            if (keyspace.storeIfPresent(call.database(), slot) != null && !keyspace.hides(call.database(), slot)) {
                replyKeys(call, slot, filter);
            }
        }
        call.reply().arrayBefore(mark, filter.replied());
    }

    private static void replyKeys(SlotCall call, int slot, KeyFilter filter) {
        StripeLock lock = call.keyspace().lock(slot);
        lock.lock();
        try {
            SlotStore store = call.keyspace().store(call.database(), slot);
            store.table().forEach(record -> filter.visit(store, record));
        } finally {
            lock.unlock();
        }
    }

    private static void scan(SlotCall call) {
        long cursor = Arguments.cursor(call.request(), 1);
        KeyFilter filter = new KeyFilter(call);
        long count = 10;
        for (int i = 2; i < call.argc(); i++) {
            boolean hasNext = i + 1 < call.argc();
            if (call.is(i, "COUNT") && hasNext) {
                i++;
                count = call.integerArg(i, 1, Errors.SYNTAX);
            } else if (call.is(i, "MATCH") && hasNext) {
                i++;
                filter.match(i);
            } else if (call.is(i, "TYPE") && hasNext) {
                i++;
                filter.type(i);
            } else if (call.is(i, "NOVALUES")) {
                throw Errors.err("NOVALUES option can only be used in HSCAN");
            } else if (call.is(i, "NOSCORES")) {
                throw Errors.err("NOSCORES option can only be used in ZSCAN");
            } else {
                throw Errors.SYNTAX;
            }
        }
        scanFrom(call, cursor, (int) Math.min(count, Integer.MAX_VALUE), filter);
    }

    static void scanFrom(SlotCall call, long cursor, int count, KeyFilter filter) {
        long mark = call.reply().buffer().mark();
        Keyspace keyspace = call.keyspace();
        CursorMark.Layout layout = keyspace.cursorLayout(call.database());
        // The lowest bits are the slot. If all keys lie in one slot, clients do not see them.
        int hidden = layout == CursorMark.Layout.ONE_SLOT ? Integer.numberOfTrailingZeros(keyspace.slots()) : 0;
        long position = keyspace.cursors().remove(cursor, layout);
        long from = position == 0 || hidden == 0 ? position : position << hidden | keyspace.numbers().homeSlot(call.database());
        long next = keyspace.scan(call.database(), from, count, filter.onlySlot(), filter);
        call.reply().arrayBefore(mark, filter.replied());
        call.reply().bulkBefore(mark, Long.toString(keyspace.cursors().add(next >>> hidden, layout, cursor)));
        call.reply().arrayBefore(mark, 2);
        filter.removeExpired();
    }

    private static void randomkey(SlotCall call) {
        Progress earlier = call.progress();
        KeyFilter filter = new KeyFilter(call);
        int tries = 0;
        while (earlier == null && tries < RANDOM_TRIES) {
            if (!call.keyspace().randomKeys().visit(call.database(), call.random(), filter)) {
                break;
            }
            if (filter.replied() > 0) {
                return;
            }
            if (!filter.removeExpired()) {
                tries++;
            }
        }
        long keys = call.keyspace().sizeForClients(call.database());
        // Most keys may belong to other users. Or they are reserved, while the cluster follows another server and has few keys.
        boolean mostAreHidden = filter.hidesKeys() || keys < call.keyspace().size(call.database()) - keys;
        byte[] chosen = keys > 0 && mostAreHidden ? KeyCensus.take(call, earlier, true).chosen() : null;
        if (chosen == null) {
            call.reply().nullBulk();
        } else {
            call.reply().bulk(chosen);
        }
    }

    private static void swapdb(SlotCall call) {
        Keyspace keyspace = call.keyspace();
        if (keyspace.numbers().areDistributed(call.database())) {
            throw Errors.err("SWAPDB is not allowed in cluster mode");
        }
        int first = Arguments.integer32(call.request(), 1, Errors.err("invalid first DB index"));
        int second = Arguments.integer32(call.request(), 2, Errors.err("invalid second DB index"));
        int databases = keyspace.numbers().countAtServer(call.database());
        if (first < 0 || first >= databases || second < 0 || second >= databases) {
            throw Errors.DB_INDEX_OUT_OF_RANGE;
        }
        if (first != second) {
            swap(keyspace, keyspace.numbers().ofClient(call.database(), first),
                    keyspace.numbers().ofClient(call.database(), second), call.nowMs());
        }
        call.changedMany(1);
        call.reply().ok();
    }

    /** All keys of the two databases lie in one slot. */
    private static void swap(Keyspace keyspace, int first, int second, long nowMs) {
        StripeLock lock = keyspace.lock(keyspace.numbers().homeSlot(first));
        lock.lock();
        try {
            keyspace.swap(first, second, nowMs);
        } finally {
            lock.unlock();
        }
    }
}
