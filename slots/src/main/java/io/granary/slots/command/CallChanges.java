package io.granary.slots.command;

import io.granary.resp.ReplyWriter;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The second part of a {@link SlotCall}: the changes of a call. It notifies clients that watch, track or wait for a key, counts
 * the changes since the last save, and records the requests that repeat the changes on replicas and in the append-only file
 * ({@link Effects}).
 */
public abstract class CallChanges extends CallArguments {

    private static final int NO_TYPE = -1;

    private final Effects effects;
    private long changes;
    /** Whether the body has recorded other requests in place of this call. */
    private boolean rewritten;
    private boolean repeated;
    /** Null until a client wants the events of fields. */
    private @Nullable ChangedFields fields;

    CallChanges(Keyspace keyspace, ReplyWriter reply, RandomGenerator random, Effects effects) {
        super(keyspace, reply, random);
        this.effects = effects;
    }

    final void forgetChanges() {
        changes = 0;
        rewritten = false;
        repeated = false;
        if (fields != null) {
            fields.take();
        }
    }

    /**
     * Reports a change of a key: notifies the clients that watch the key, and adds to the number of changes since the last save.
     *
     * @param event the event's name in keyspace notifications; null for a change that has no notification
     */
    public final void changed(int keyArg, @Nullable String event) {
        changed(store(), keyArg, event);
    }

    /** As {@link #changed(int, String)}, for so many changes that have one event. */
    public final void changed(int keyArg, String event, long count) {
        changes += count;
        alsoChanged(store(), keyArg, event);
    }

    /** As {@link #changed(int, String)}, for a key in another store of this call's slot. The store may belong to any database. */
    public final void changed(SlotStore keys, int keyArg, @Nullable String event) {
        changes++;
        alsoChanged(keys, keyArg, event);
    }

    /**
     * As {@link #changed}, for a second key that the same change affects. The number of changes since the last save does not grow
     * again.
     */
    public final void alsoChanged(SlotStore keys, int keyArg, @Nullable String event) {
        usesKey(keyArg);
        keys.changed(request().bytes(), request().offset(keyArg), request().length(keyArg), event);
        if (fields != null && event != null) {
            reportFields(keys, keyArg, event);
        }
        noted(keys, keyArg);
    }

    /**
     * Begins to replace the whole value of a key. Pass the result to {@link #replaced} afterwards.
     *
     * @param previous the result of the look-up of the key
     */
    public final int formerType(SlotStore keys, long previous) {
        return keyspace().events().wanted() && previous != SlotStore.NONE ? keys.type(previous) : NO_TYPE;
    }

    /** Reports the events {@code overwritten} and {@code type_changed}, if the key of this new record had a value. */
    public final void replaced(SlotStore keys, int formerType, long record) {
        if (formerType != NO_TYPE) {
            keyspace().events().replaced(
                    keys, keys.memory(), keys.keyOffset(record), keys.keyLength(record), keys.type(record) != formerType);
        }
    }

    private void reportFields(SlotStore keys, int keyArg, String event) {
        List<byte[]> changed = fields == null ? List.of() : fields.take();
        if (!changed.isEmpty()) {
            keys.fieldsChanged(request().bytes(), request().offset(keyArg), request().length(keyArg), event, changed);
        }
    }

    /** Notes that the next event of the key concerns the field in an argument. */
    public final void field(int arg) {
        if (keyspace().events().fieldsWanted()) {
            fields().add(request().bytes(), request().offset(arg), request().length(arg));
        }
    }

    /** As {@link #field(int)}, for a field that is not an argument. */
    public final void field(MemorySegment bytes, long offset, int length) {
        if (keyspace().events().fieldsWanted()) {
            fields().add(bytes, offset, length);
        }
    }

    private ChangedFields fields() {
        if (fields == null) {
            fields = new ChangedFields();
        }
        return fields;
    }

    /** As {@link #changed(int, String)}, for changes that WATCH ignores, such as those of consumer groups. */
    public final void changedUnwatched(int keyArg, String event) {
        changes++;
        store().happened(request().bytes(), request().offset(keyArg), request().length(keyArg), event);
        noted(store(), keyArg);
    }

    /**
     * Makes the clients that wait for a key look at it again. The key may have data for them, or may no longer be able to get
     * any.
     */
    public final void wakeWaiting(int keyArg) {
        store().clients().wake(request().bytes(), request().offset(keyArg), request().length(keyArg));
    }

    /** Called for each key that the call has changed. The lock of the key's slot is held. */
    protected void noted(SlotStore keys, int keyArg) {
        // Subclasses override this if listeners need more data about some keys than the records contain.
    }

    /** Called for each missing key that the call should delete. The key may still exist where the keys of this server come from. */
    public void absent(int keyArg) {
        // Subclasses override this if keys come from elsewhere.
    }

    /** Adds changes without a key of their own to the number of changes, such as those of a flush. */
    public final void changedMany(long count) {
        changes += count;
    }

    /** The number of changes that this call has made so far. */
    public final long changes() {
        return changes;
    }

    // ---- effects ----

    /**
     * Begins a change that only nodes of a feature level understand, such as an option that the replication log contains. Call this
     * method before anything has changed. It is not necessary if the effects consist of commands of Redis 7.4.
     *
     * @throws CommandException if a replica does not have the level
     */
    public void require(FeatureLevel level) {
        // Subclasses override this if they have replicas.
    }

    /**
     * Begins a change that lengthens a value by far more bytes than its request has. Call this method before anything has changed.
     *
     * @throws CommandException if the system would kill the process for so many further bytes
     */
    public void requireMemory(long bytes) {
        // Subclasses override this if they know the limit of the process.
    }

    /** Notes that a read has used up state, such as the rows of a cursor. Its request must not start over for lack of memory. */
    public void preventRepetition() {
        // Subclasses override this if they repeat requests.
    }

    /** Whether a command that may return a part of its result has memory for its next element, after it has taken so many bytes. */
    public boolean mayGrow(long takenBytes, long nextBytes) {
        return true;
    }

    /**
     * Begins a change of a database that replicas may lack. Call this method before anything has changed. It is not necessary for the
     * database of the caller.
     *
     * @throws CommandException if a replica does not have the database
     */
    public void requireDatabase(int changed) {
        // Subclasses override this if they have replicas.
    }

    /** As {@link #require}, for a change that has an older form. Returns false if a replica needs that form. */
    public final boolean allows(FeatureLevel level) {
        try {
            prefer(level);
            return true;
        } catch (CommandException _) {
            return false;
        }
    }

    /** As {@link #require}, but the caller can do without the level. */
    protected void prefer(FeatureLevel level) {
        require(level);
    }

    /** Whether changes are recorded for replicas and the append-only file. The caller holds the lock of the data that changes. */
    public boolean recording() {
        return false;
    }

    /** The recorded changes of the unit of execution that this call belongs to. */
    public final Effects effects() {
        return effects;
    }

    /**
     * Begins a request that is replicated in place of this call, because the call itself would have another result on a replica.
     * The caller then adds {@code argc} arguments. Call this method only while {@link #recording()}.
     */
    public final Effects rewrite(int argc) {
        rewritten = true;
        return effects.request(database(), argc);
    }

    /**
     * Replicates the protection and the limit of a key again, after the requests in place of this call have deleted and created the key.
     * Call this method only while {@link #recording()}.
     */
    public final void repeatNotes(int keyArg, long record) {
        if (store().notes().isBlessed(record)) {
            rewrite(4).arg("BLESS").arg("SET").arg(request(), keyArg).arg("NO-EVICT");
        }
        CollectionLimit limit = store().notes().limit(record);
        if (limit != null) {
            rewrite(4).arg("LIMIT").arg(request(), keyArg).arg(limit.word()).arg(limit.most());
        }
    }

    /**
     * Keeps the elements that a command has added to the first key before it ran out of memory, both here and on replicas.
     *
     * @param record of the key
     * @param empty whether the command has created the key but has added nothing
     * @param argc the number of arguments that the command has processed
     */
    public final void keepPart(long record, boolean empty, int argc, String event) {
        if (empty) {
            store().remove(record, hash(1));
        } else if (changes > 0) {
            alsoChanged(store(), 1, event);
            repeatPart(argc);
        }
    }

    /** Replicates this call with only its first {@code argc} arguments, if it has changed anything. */
    public final void repeatPart(int argc) {
        if (changes > 0 && recording()) {
            rewrite(argc).args(request(), 0, argc);
        }
    }

    /**
     * Begins a request that is replicated before this call, for a change that the call causes as a side effect. Call this method
     * only while {@link #recording()}.
     */
    public final Effects precede(int argc) {
        return effects.request(database(), argc).slot(store().slot());
    }

    /**
     * Begins a request that is replicated after this call, or after the requests in its place. Call this method only while {@link
     * #recording()}, and after the call has reported its changes.
     */
    public final Effects follow(int argc) {
        recordChanges();
        return rewrite(argc);
    }

    /** Replicates the removal of the first key in place of this call. */
    public final void rewriteAsDeletion(boolean lazily) {
        rewriteAsDeletion(1, lazily);
    }

    /** As the other method, for the key in another argument. */
    public final void rewriteAsDeletion(int keyArg, boolean lazily) {
        rewrite(2).arg(lazily ? "UNLINK" : "DEL").arg(request(), keyArg);
    }

    /** Declares that all changes of this call are already recorded, so that the call itself is not replicated. */
    public final void repeatNothing() {
        rewritten = true;
    }

    /** Replicates this call even if it has changed nothing here. */
    public final void repeat() {
        repeated = true;
    }

    /** Records this call as the client has sent it, if it has changed anything and no other request was recorded in its place. */
    public final void recordChanges() {
        if (!rewritten && (changes > 0 || repeated)) {
            effects.verbatim(database(), request());
        }
    }

    /**
     * Ends a unit of execution while the locks of all data that it has changed are held. For commands that lock one slot after
     * another themselves.
     */
    public void endUnit() {
        effects.clear();
    }

    /** As {@link #endUnit}, also inside a script or transaction. For a change whose lock is released before these end. */
    public void endUnitNow() {
        endUnit();
    }
}
