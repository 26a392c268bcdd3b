package io.granary.node.cluster;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.routing.Route;
import io.granary.slots.SlotSet;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Progress;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER FLUSHSLOT: deletes the keys of one slot. Replicas, the append-only file and the target of a slot move get the
 * keys in a DEL for each step, because only Valkey 9 knows the command. TRIMSLOTS of Redis 8 does the same for slots that this node
 * does not serve. The keys of the standalone server inside the cluster stay.
 */
final class FlushSlotCommand {

    /** How many keys are deleted with one DEL. It takes less than a millisecond. */
    private static final int STEP = 250;

    private final ClusterServices services;

    FlushSlotCommand(ClusterServices services) {
        this.services = services;
    }

    Command<SlotCall> row() {
        return Command.of("CLUSTER FLUSHSLOT", "slot [ASYNC | SYNC]", services.inCluster(this::run))
                .group(Group.CLUSTER)
                .doc("Valkey 9.0.0", "O(N) where N is the number of keys in the slot",
                        "Removes all keys of a hash slot. Unlike Valkey, it is not allowed in transactions and scripts, "
                                + "other clients are served meanwhile, and another node than the owner answers with MOVED.")
                .flags(ADMIN, WRITE, NO_ASYNC_LOADING, NOSCRIPT, NO_MULTI, WHOLE_KEYSPACE)
                .categories(AclCategory.KEYSPACE);
    }

    Command<SlotCall> trimRow() {
        return Command.of("TRIMSLOTS", "RANGES numranges startslot endslot [startslot endslot ...]", services.inCluster(this::trim))
                .group(Group.SERVER)
                .reach(Reach.ALL_KEYS)
                .doc("8.4.0", "O(N) where N is the number of keys in the slots",
                        "Removes the keys of slots that have no owner. The node removes those of another node's slots by itself. "
                                + "Unlike in Redis, it is not allowed in transactions and scripts.")
                .flags(WRITE, NO_ASYNC_LOADING, NOSCRIPT, NO_MULTI, WHOLE_KEYSPACE)
                .categories(AclCategory.KEYSPACE, AclCategory.DANGEROUS);
    }

    private void trim(SlotCall call) {
        if (!call.is(1, "RANGES")) {
            throw Errors.err("missing ranges argument");
        }
        if (call.argc() % 2 == 0 || call.integerArg(2) != (call.argc() - 3) / 2) {
            throw Errors.err("invalid number of ranges");
        }
        SlotSet slots = SlotSet.of(ClusterSlotsCommands.slotsOfRanges(call.request(), 3));
        ClusterView view = services.view();
        SlotSet served = slots.and(view.ownedBy(view.myself()));
        if (!served.isEmpty()) {
            throw Errors.err("the slot " + served.next(0) + " is served by this node");
        }
        Flush begun = call.progress() instanceof Flush paused ? paused : null;
        for (int slot = slots.next(begun == null ? 0 : begun.slot); slot >= 0; slot = slots.next(slot + 1)) {
            // keys in the slot of another node are being imported, or LostSlots deletes them when that is safe
            if (view.owner(slot) == null && view.importingFrom(slot) == null) {
                Flush flush = begun != null && begun.slot == slot ? begun : new Flush(slot, true);
                while (flush.step(call)) {
                    call.pause(flush);
                }
            }
        }
        call.repeatNothing();
        call.reply().ok();
    }

    /** Each step runs with the locks of all slots, as every command that changes the keyspace as a whole. */
    private void run(SlotCall call) {
        int slot = ClusterSlotsCommands.slot(call.request(), 2);
        boolean lazily = call.argc() == 4 && call.is(3, "ASYNC");
        if (call.argc() > 4 || (call.argc() == 4 && !lazily && !call.is(3, "SYNC"))) {
            throw Errors.SYNTAX;
        }
        requireHere(call, slot);
        Flush flush = call.progress() instanceof Flush begun ? begun : new Flush(slot, lazily);
        while (flush.step(call)) {
            call.pause(flush);
        }
        call.repeatNothing();
        call.reply().ok();
    }

    /**
     * Refuses a slot whose data are on another node, or are coming from there. The command may have waited for the end of a slot move.
     * An OK would then say that the keys are gone, although the other node has them.
     */
    private void requireHere(SlotCall call, int slot) {
        ClusterView view = services.view();
        NodeView owner = view.owner(slot);
        if (owner != null && !view.isMine(slot) && view.importingFrom(slot) == null) {
            throw new CommandException(new Route.Moved(slot, owner).error(
                    services.endpoints().of(services.caller(call), services.secured(call))));
        }
    }

    /** How far the deletion has come. Each step deletes some keys of one database, and then other clients are served. */
    private static final class Flush implements Progress {

        private final int slot;
        private final boolean lazily;
        private int database;
        private long cursor;

        Flush(int slot, boolean lazily) {
            this.slot = slot;
            this.lazily = lazily;
        }

        /** Returns whether there may be more keys. */
        boolean step(SlotCall call) {
            SlotStore store = next(call.keyspace());
            if (store == null) {
                return false;
            }
            cursor = store.database() == database ? cursor : 0;
            database = store.database();
            if (call.recording() || call.keyspace().events().wanted()) {
                deleteSome(call, store);
            } else {
                // frees the memory later
                call.changedMany(store.clear());
            }
            database += cursor == 0 ? 1 : 0;
            return next(call.keyspace()) != null;
        }

        private @Nullable SlotStore next(Keyspace keyspace) {
            for (SlotStore store : keyspace.stores(slot)) {
                if (store.database() >= database && store.size() > 0 && keyspace.numbers().areDistributed(store.database())) {
                    return store;
                }
            }
            return null;
        }

        private void deleteSome(SlotCall call, SlotStore store) {
            List<Long> records = new ArrayList<>();
            cursor = store.table().scan(cursor, STEP, records::add);
            if (records.isEmpty()) {
                return;
            }
            if (call.recording()) {
                record(call.effects(), store, records, lazily);
                call.endUnit();
            }
            records.forEach(each -> remove(call, store, each));
            call.changedMany(records.size());
        }
    }

    private static void record(Effects effects, SlotStore store, List<Long> records, boolean lazily) {
        effects.request(store.database(), records.size() + 1).arg(lazily ? "UNLINK" : "DEL").slot(store.slot());
        for (long record : records) {
            // A snapshot of the slot for a move must contain the key before the move hears of its removal.
            store.keepWithoutValue(record);
            effects.argCopy(store.memory(), store.keyOffset(record), store.keyLength(record));
        }
    }

    private static void remove(SlotCall call, SlotStore store, long record) {
        int length = store.keyLength(record);
        MemorySegment key = call.scratch(length);
        MemorySegment.copy(store.memory(), store.keyOffset(record), key, 0, length);
        store.remove(record, call.keyspace().hash(key, 0, length));
        store.changed(key, 0, length, "del");
    }
}
