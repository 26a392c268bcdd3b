package io.granary.node.replay;

import io.granary.node.dispatch.Unit;
import io.granary.node.routing.Router;
import io.granary.persistence.rdb.MisplacedKeys;
import io.granary.resp.Request;
import io.granary.resp.Segments;
import io.granary.slots.Slot;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets a stream of release 0.3.0 continue although its writer had {@linkplain MisplacedKeys misplaced keys}. The result is what the clients
 * of the writer could read. For one stream.
 */
final class MisplacedWrites {
    private static final int WARNINGS_MAX = 100;
    private static final int SHOWN_BYTES = 128;
    private static final int CREATING = KeyFlag.bits(KeyFlag.INSERT, KeyFlag.UPDATE);
    private static final String IN_SLOT_0 = MisplacedKeys.PREFIX + "{06S}:0:";

    private final Keyspace keyspace;
    private final StreamFollower follower;
    /** The commands that {@link #confine} has warned of. */
    private final Set<String> confined = new HashSet<>();
    private MemorySegment scratch = MemorySegment.NULL;
    private int warnings;
    private long excusedErrors;

    MisplacedWrites(Keyspace keyspace, StreamFollower follower) {
        this.keyspace = keyspace;
        this.follower = follower;
    }

    /** Whether a request is left out, because it has only written a misplaced key. */
    boolean leavesOut(Unit unit) {
        if (!writesSeveralSlots(unit) || !unit.command().name().startsWith("GEORADIUS")) {
            return false;
        }
        warn("Left out the result of a GEORADIUS of", unit.request(), 1);
        return true;
    }

    private static boolean writesSeveralSlots(Unit unit) {
        return unit.slot() < Router.NO_KEYS && unit.has(CommandFlag.WRITE);
    }

    /**
     * Turns a write to several slots, which comes from the file of a single server, into a write to slot 0. Release 0.3.0 has run it
     * there, and the requests that it has appended rely on the result. The keys of other slots get names that belong to slot 0.
     */
    void confine(Unit unit) {
        if (!writesSeveralSlots(unit)) {
            return;
        }
        if (confined.add(unit.command().name())) {
            follower.warn("'" + unit.command().fullName() + "' has keys of several slots, so it runs in slot 0, and uses " + IN_SLOT_0
                    + "NAME in place of each key of another slot. To get the data of a single server, load its file without cluster mode,"
                    + " and run BGREWRITEAOF");
        }
        Request request = unit.request();
        BitSet foreign = new BitSet();
        unit.command().keys(request, (key, _) -> foreign.set(key, Slot.of(request.bytes(), request.offset(key), request.length(key)) != 0));
        Request copy = renamed(request, foreign);
        unit.set(copy, unit.command(), 0, Unit.hash(keyspace, unit.command(), copy));
    }

    /** A copy of a request with the prefix before some arguments. It is valid until the next call. */
    private Request renamed(Request request, BitSet arguments) {
        byte[] prefix = IN_SLOT_0.getBytes(StandardCharsets.US_ASCII);
        int size = Math.toIntExact(request.size() + (long) prefix.length * arguments.cardinality());
        if (scratch.byteSize() < size) {
            scratch = Arena.ofAuto().allocate(Math.max(size, 2 * scratch.byteSize()));
        }
        Request copy = new Request();
        copy.begin(scratch);
        int at = 0;
        for (int i = 0; i < request.count(); i++) {
            int added = arguments.get(i) ? prefix.length : 0;
            MemorySegment.copy(prefix, 0, scratch, ValueLayout.JAVA_BYTE, at, added);
            Segments.copy(request.bytes(), request.offset(i), scratch, (long) at + added, request.length(i));
            copy.add(at, added + request.length(i));
            at += copy.length(i);
        }
        return copy;
    }

    /**
     * Handles a request that has changed nothing here, although it has changed the writer's data. If a misplaced key was alone with its
     * name, the snapshot has made it visible. The request then proves that the writer's clients had no such key, so this method removes it.
     * The lock of the slot is held.
     *
     * @param error the error of the request, or null
     * @return whether the request has to run again
     */
    boolean makesWay(Unit unit, int database, @Nullable String error) {
        if (!unit.locksItsSlot() || !unit.has(CommandFlag.WRITE) || !keyspace.numbers().areDistributed(database)) {
            return false;
        }
        Request request = unit.request();
        if (follower.readsSnapshot() && unit.command().name().equals("ZADD") && Errors.WRONG_TYPE.text().equals(error)) {
            warn("Left out the sorted set", request, 1);
            excusedErrors++;
            return false;
        }
        SlotStore store = keyspace.store(database, unit.slot());
        long before = store.size();
        unit.command().keys(request, (key, flags) -> {
            if (needsFreeName(unit, flags, error)) {
                removeSuspect(store, request, key);
            }
        });
        boolean removed = store.size() < before;
        excusedErrors += removed && error != null ? 1 : 0;
        return removed;
    }

    /** Whether the request could not have changed anything if a key with these flags had been a sorted set. */
    private static boolean needsFreeName(Unit unit, int flags, @Nullable String error) {
        return (flags & CREATING) != 0 && switch (unit.command().group()) {
            case SORTED_SET, GEO, SEARCH -> false;
            // RESTORE, RENAMENX and COPY. A COPY with options may write to another database.
            case GENERIC, SERVER -> (flags & KeyFlag.OW.bit()) != 0 && (error != null ? error.startsWith("BUSYKEY")
                    : unit.request().count() == 3 && !Arrays.equals(unit.request().toBytes(1), unit.request().toBytes(2)));
            default -> true;
        };
    }

    private void removeSuspect(SlotStore store, Request request, int key) {
        long record = store.find(request.bytes(), request.offset(key), request.length(key));
        if (record != SlotStore.NONE && MisplacedKeys.isSuspect(ValueType.of(store.type(record)), store.expiry(record))) {
            store.remove(record, store.hash(record));
            warn("Removed the sorted set", request, key);
        }
    }

    /** How many errors of requests were due to misplaced keys. */
    long excusedErrors() {
        return excusedErrors;
    }

    private void warn(String action, Request request, int key) {
        if (warnings < WARNINGS_MAX) {
            warnings++;
            String name = request.toText(key, SHOWN_BYTES).replaceAll("[^ -~]", "?");
            follower.warn(action + " '" + name + "': an earlier release has stored it in the wrong slot, where no client could read it");
        }
    }
}
