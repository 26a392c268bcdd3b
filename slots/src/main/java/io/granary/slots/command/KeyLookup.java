package io.granary.slots.command;

import io.granary.resp.ReplyWriter;
import io.granary.slots.keyspace.AccessClock;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.util.random.RandomGenerator;

/**
 * The third part of a {@link SlotCall}: the look-up of keys. It has the same side effects as Redis's lookupKey (db.c). An expired
 * key is removed first. A read counts as a hit or a miss. The look-up also sets the record's access clock, which eviction and
 * OBJECT use.
 */
public abstract class KeyLookup extends CallChanges {

    private CallSettings settings;
    private boolean noTouch;
    private boolean counted = true;
    /**
     * Whether accesses change a clock at most once a second. This is the usual and cheap case. Callers that use settings or
     * {@link #noTouch} turn it on.
     */
    private boolean plainClock;
    private long clockMs;
    private int lruClock;

    KeyLookup(Keyspace keyspace, ReplyWriter reply, CallSettings settings, RandomGenerator random, Effects effects) {
        super(keyspace, reply, random, effects);
        this.settings = settings;
    }

    final void setClock(long nowMs) {
        if (nowMs != clockMs) {
            clockMs = nowMs;
            lruClock = AccessClock.lru(nowMs);
        }
    }

    /** Sets the directives for the following calls. */
    public final void settings(CallSettings newSettings) {
        settings = newSettings;
        plainClock = !noTouch && countsNoAccesses();
    }

    /** Sets whether the following calls leave access clocks unchanged (CLIENT NO-TOUCH). */
    public final void noTouch(boolean on) {
        noTouch = on;
        plainClock = !noTouch && countsNoAccesses();
    }

    /** Keeps all further look-ups out of the statistics and the events. */
    public final void countNoLookups() {
        counted = false;
    }

    private boolean countsNoAccesses() {
        return !settings.policy().countsFrequency() && !keyspace().groups().countFrequency();
    }

    /** Whether the access clock of a record counts accesses, because keys of its group are evicted by their frequency. */
    public final boolean countsFrequency(SlotStore keys, long record) {
        return !plainClock && policy(keys, record).countsFrequency();
    }

    /** The policy by which a record is evicted. */
    public final EvictionPolicy policy(SlotStore keys, long record) {
        return keys.policy(record, settings.policy());
    }

    public final CallSettings settings() {
        return settings;
    }

    /** Finds the record of a key for reading; {@link SlotStore#NONE} if there is none. */
    public final long lookupRead(int keyArg) {
        long record = inspect(keyArg);
        if (record != SlotStore.NONE && !noTouch) {
            accessed(store(), record, false);
        }
        return record;
    }

    /** As {@link #lookupRead(int)}, for a key of this call's slot that is not an argument. */
    public final long lookupRead(MemorySegment key, long offset, int length) {
        SlotStore keys = store();
        long record = unlessExpired(keys, keys.find(key, offset, length, hash(key, offset, length)));
        if (!counted) {
            return record;
        }
        if (record == SlotStore.NONE) {
            keys.miss(key, offset, length);
            return SlotStore.NONE;
        }
        keys.hit();
        if (!noTouch) {
            accessed(keys, record, false);
        }
        return record;
    }

    /** As {@link #lookupRead}, but always sets the access clock, even after CLIENT NO-TOUCH. */
    public final long lookupTouch(int keyArg) {
        long record = inspect(keyArg);
        if (record != SlotStore.NONE) {
            accessed(store(), record, false);
        }
        return record;
    }

    /** As {@link #lookupRead}, for a command that only returns facts about the key. It does not set the access clock. */
    public final long inspect(int keyArg) {
        SlotStore keys = store();
        long record = live(keys, keyArg);
        if (!counted) {
            return record;
        }
        if (record == SlotStore.NONE) {
            keys.miss(request().bytes(), request().offset(keyArg), request().length(keyArg));
        } else {
            keys.hit();
        }
        return record;
    }

    /** Finds the record of a key for writing; {@link SlotStore#NONE} if there is none. */
    public final long lookupWrite(int keyArg) {
        return lookupWrite(store(), keyArg);
    }

    /** As {@link #lookupWrite(int)}, in another store of this call's slot. The store may belong to any database. */
    public final long lookupWrite(SlotStore keys, int keyArg) {
        return forWriting(keys, find(keys, keyArg));
    }

    /** As {@link #lookupWrite(int)}, for a key that is not an argument. A key of another slot is not found. */
    public final long lookupWrite(byte[] key) {
        return forWriting(store(), store().find(key));
    }

    private long forWriting(SlotStore keys, long found) {
        long record = found;
        if (record != SlotStore.NONE && hasExpired(keys, record)) {
            if (replacesExpired()) {
                removeExpired(keys, record, keys.hash(record));
            }
            record = SlotStore.NONE;
        }
        if (record != SlotStore.NONE && !noTouch) {
            accessed(keys, record, true);
        }
        return record;
    }

    /**
     * The record of a key that has not expired. An expired key is removed and counted if this call may remove it. Otherwise this
     * method changes no clock and no counter.
     */
    public final long live(SlotStore keys, int keyArg) {
        return unlessExpired(keys, find(keys, keyArg));
    }

    private long unlessExpired(SlotStore keys, long record) {
        if (record != SlotStore.NONE && hasExpired(keys, record)) {
            if (!settings.keepExpired()) {
                expireNow(keys, record, keys.hash(record));
            }
            return SlotStore.NONE;
        }
        return record;
    }

    /** Removes an expired record. Returns false if expired keys must not be removed at this moment. */
    public final boolean expireNow(SlotStore keys, long record, long hash) {
        if (!removesExpired()) {
            return false;
        }
        removeExpired(keys, record, hash);
        return true;
    }

    private void removeExpired(SlotStore keys, long record, long hash) {
        if (recording()) {
            effects().deletion(
                    keys.database(), settings.lazyExpire(), keys.memory(), keys.keyOffset(record), keys.keyLength(record))
                    .slot(keys.slot()).changesOnly(hash);
        }
        keys.expireNow(record, hash);
    }

    /** The record of a key, even if it has expired. This method has no side effects. */
    public final long find(SlotStore keys, int keyArg) {
        return keys.find(request().bytes(), request().offset(keyArg), request().length(keyArg), hash(keyArg));
    }

    /** Whether an expiry has passed, from the point of view of this call's client; -1 means that there is no expiry. */
    public final boolean isPast(long expiryMs) {
        return expiryMs >= 0 && nowMs() > expiryMs && !settings.seesExpired();
    }

    /** Elements that expire before this time are invisible to this call's client. */
    public final long visibleFromMs() {
        return settings.seesExpired() ? 0 : nowMs();
    }

    /** Whether this call may remove expired keys. The caller holds the lock of the key. */
    public final boolean mayRemoveExpired() {
        return !settings.keepExpired() && removesExpired();
    }

    /** Whether the record has expired, from the point of view of this call's client. */
    public final boolean hasExpired(SlotStore keys, long record) {
        long expiry = keys.expiry(record);
        return expiry >= 0 && nowMs() > expiry && !settings.seesExpired();
    }

    private void accessed(SlotStore keys, long record, boolean written) {
        if (!plainClock || keys.accessClock(record) != lruClock) {
            KeyTouch.update(keys, record, written, settings, nowMs(), random());
        }
    }

    /** Counts a write to a record that the call has not looked up. */
    public final void touchWritten(long record) {
        if (!noTouch) {
            accessed(store(), record, true);
        }
    }

    /** What counts the reads of keys that this call does not look up. */
    public final KeyTouch keyTouch() {
        return new KeyTouch(settings, random(), noTouch);
    }

    /** The access clock for a new record. */
    public final int newClock(SlotStore keys, long record) {
        return countsFrequency(keys, record) ? AccessClock.lfu(nowMs()) : lruClock;
    }

    /** Whether expired keys may be removed at this moment. The caller holds the lock of the key. */
    protected boolean removesExpired() {
        return true;
    }

    /**
     * Whether a write removes an expired key before it changes the key. This is so even if the write came just before a pause.
     * Replicas receive only the write, and would otherwise apply it to the old value.
     */
    protected boolean replacesExpired() {
        return !settings.keepExpired();
    }
}
