package io.granary.slots.keys;

import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.command.Glob;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StoreVisitor;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The filter of SCAN, KEYS and similar commands. It visits keys, and replies those that match and that the user may read. */
final class KeyFilter implements StoreVisitor {

    private static final int ANY_TYPE = -1;
    /** An unknown type name. It is not an error, but no key has this type. */
    private static final int NO_TYPE = -2;
    private static final int ANY_SLOT = -1;
    private static final int NO_BRACE = -2;
    /** The pattern contains an empty hash tag. Any later tag is ignored. */
    private static final int EMPTY_TAG = -3;

    /** The maximum number of expired keys that are remembered at once. Later commands find the remaining ones again. */
    private static final int EXPIRED_MAX = 1000;
    /** An expired key with a longer name is left to active expiry. */
    private static final int EXPIRED_NAME_BYTES_MAX = 4096;
    /** Only this many bytes of a longer key are compared with the pattern. */
    private static final int COMPARED_BYTES_MAX = Request.COPY_BYTES_MAX;

    /** An expired key that the walk has found. It is removed after the walk, when the store may be changed again. */
    private record Expired(SlotStore store, byte[] key, long hash) {}

    private final SlotCall call;
    private final StoreVisitor accepted;
    private final NameFilter readable;
    private final List<Expired> expired = new ArrayList<>();
    private @Nullable Glob pattern;
    private int type = ANY_TYPE;
    private int onlySlot = ANY_SLOT;
    private boolean onlyBlessed;
    private byte[] key = new byte[256];
    private long replied;

    KeyFilter(SlotCall call) {
        this(call, (store, record) -> call.reply().bulk(store.memory(), store.keyOffset(record), store.keyLength(record)));
    }

    /** Creates a filter that passes the matching keys on, instead of replying them. */
    KeyFilter(SlotCall call, StoreVisitor accepted) {
        this.call = call;
        this.accepted = accepted;
        readable = call.readableKeys();
    }

    /** Accepts only keys that match the pattern in an argument. */
    void match(int arg) {
        byte[] bytes = call.request().toBytes(arg);
        Glob glob = new Glob(bytes, false);
        pattern = glob.matchesEverything() ? null : glob;
        onlySlot = pattern != null && call.keyspace().numbers().areDistributed(call.database()) ? slotOf(bytes) : ANY_SLOT;
    }

    /** Accepts only keys whose type has the name in an argument. */
    void type(int arg) {
        String name = call.request().toText(arg);
        type = NO_TYPE;
        for (ValueType each : ValueType.values()) {
            if (each.text().equalsIgnoreCase(name)) {
                type = each.code;
            }
        }
    }

    /** Accepts only keys that no policy evicts. */
    void blessed() {
        onlyBlessed = true;
    }

    /** Whether the user may not read some keys. */
    boolean hidesKeys() {
        return !readable.isAll();
    }

    /** Whether there is a type with the name that {@link #type} was given. */
    boolean knowsType() {
        return type != NO_TYPE;
    }

    /** The slot that contains all keys that can match the pattern, or -1 if there is no single one. */
    int onlySlot() {
        return onlySlot;
    }

    /** The number of keys in the reply so far. */
    long replied() {
        return replied;
    }

    @Override
    public void visit(SlotStore store, long record) {
        if (!matches(store, record)) {
            return;
        }
        if (call.hasExpired(store, record)) {
            if (!call.settings().keepExpired() && expired.size() < EXPIRED_MAX && store.keyLength(record) <= EXPIRED_NAME_BYTES_MAX) {
                expired.add(new Expired(store, store.key(record), store.hash(record)));
            }
            return;
        }
        if ((type == ANY_TYPE || store.type(record) == type) && (!onlyBlessed || store.notes().isBlessed(record))
                && !isHidden(store, record)) {
            accepted.visit(store, record);
            replied++;
        }
    }

    private static boolean isHidden(SlotStore store, long record) {
        return ReservedKeys.isHidden(store.memory(), store.keyOffset(record), store.keyLength(record));
    }

    private boolean matches(SlotStore store, long record) {
        if (pattern == null && readable.isAll()) {
            return true;
        }
        int length = Math.min(store.keyLength(record), COMPARED_BYTES_MAX);
        if (length > key.length) {
            key = new byte[Math.max(length, key.length * 2)];
        }
        MemorySegment.copy(store.memory(), ValueLayout.JAVA_BYTE, store.keyOffset(record), key, 0, length);
        return readable.matches(key, length) && (pattern == null || pattern.matches(key, length));
    }

    /** Removes the expired keys that the walk has found. Returns whether any could be removed. */
    boolean removeExpired() {
        boolean removed = false;
        for (Expired each : expired) {
            StripeLock lock = call.keyspace().lock(each.store.slot());
            boolean staysLocked = lock.heldByCurrentThread();
            lock.lock();
            try {
                MemorySegment bytes = call.scratchCopy(each.key);
                long record = each.store.find(bytes, 0, each.key.length, each.hash);
                if (record != SlotStore.NONE && call.hasExpired(each.store, record)) {
                    removed |= call.expireNow(each.store, record, each.hash);
                    if (staysLocked) {
                        call.endUnit();
                    } else {
                        // another client may set the key again before a script ends, and the log must have the removal first
                        call.endUnitNow();
                    }
                }
            } finally {
                lock.unlock();
            }
        }
        expired.clear();
        return removed;
    }

    /**
     * The slot of all keys that a pattern can match. It is known if the pattern has no wildcards, or has a hash tag before the
     * first wildcard. Source: patternHashSlot in Redis's cluster.c.
     */
    private static int slotOf(byte[] pattern) {
        int open = NO_BRACE;
        for (int i = 0; i < pattern.length; i++) {
            switch (pattern[i]) {
                case '*', '?', '[', '\\' -> {
                    return ANY_SLOT;
                }
                case '{' -> open = open == NO_BRACE ? i : open;
                case '}' -> {
                    if (open == i - 1) {
                        open = EMPTY_TAG;
                    } else if (open >= 0) {
                        return Slot.of(pattern);
                    }
                }
                default -> { }
            }
        }
        return Slot.of(pattern);
    }
}
