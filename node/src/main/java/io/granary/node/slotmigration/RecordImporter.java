package io.granary.node.slotmigration;

import static io.granary.node.slotmigration.PackedRecords.HEAD_BYTES;
import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.DataTypes;
import io.granary.node.changes.Propagation;
import io.granary.node.commands.ValueEffects;
import io.granary.node.process.Grant;
import io.granary.node.replay.StreamException;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Stores the {@link PackedRecords} of a slot migration in their slots, and appends them to the replication log for this node's
 * replicas.
 */
final class RecordImporter implements AutoCloseable {

    private static final int SLOT = 3;
    private static final int UNIT = 4;
    private static final int DATABASE = 5;

    private static final int UNDER_ONE_LOCK = 128;

    /** A string gets at most this multiple of the bytes that have arrived, or else a megabyte, whatever length its source announces. */
    private static final int ADVANCE_FACTOR = 16;
    private static final long ADVANCE_BYTES = 1 << 20;

    private final Keyspace keyspace;
    private final Propagation propagation;
    private final SlotSet slots;
    private final BooleanSupplier wanted;
    private final LongFunction<Grant> memory;
    private final Consumer<Throwable> broken;
    private final Effects effects = new Effects();
    /** Where the next record of the current request begins. */
    private long position;
    private long arrivedBytes;

    /**
     * @param wanted whether records may still be stored; called with the slot's lock held
     * @param memory decides on so many further bytes of a string; called with the slot's lock held
     * @param broken called after a bug of Granary that may have left a slot half changed; the slot's lock is held
     */
    RecordImporter(
            Keyspace keyspace, Propagation propagation, SlotSet slots, BooleanSupplier wanted, LongFunction<Grant> memory,
            Consumer<Throwable> broken) {
        this.keyspace = keyspace;
        this.propagation = propagation;
        this.slots = slots;
        this.wanted = wanted;
        this.memory = memory;
        this.broken = broken;
    }

    /** Stores the records of {@code CLUSTER SYNCSLOTS RECORDS slot unit [database] records}. Returns their number. */
    long take(Request told, LastUse here) throws StreamException {
        int slot = SlotRanges.among(slots, told, SLOT);
        int database = told.count() == DATABASE + 1 ? 0 : database(told, slot);
        if (slot < 0 || database < 0) {
            throw StreamException.unreadable("records of a slot that does not belong here, or of a database beyond cluster-databases");
        }
        if (database > 0 && keyspace.numbers().areDistributed(database)) {
            propagation.requireDatabase(keyspace.numbers().forClients(database), true);
        }
        int last = told.count() - 1;
        position = told.offset(last);
        arrivedBytes += told.length(last);
        long count = 0;
        while (position < (long) told.offset(last) + told.length(last)) {
            count += putSome(told, slot, database, here);
        }
        return count;
    }

    /** Stores some of the records. Clients that use other slots with the same lock do not have to wait for all of them. */
    private long putSome(Request told, int slot, int database, LastUse here) throws StreamException {
        StripeLock lock = keyspace.lock(slot);
        lock.lock();
        try {
            if (!wanted.getAsBoolean()) {
                throw StreamException.superseded();
            }
            return put(told, keyspace.store(database, slot), here);
        } catch (MemoryExhaustedException full) {
            throw full;
        } catch (RuntimeException | Error fault) {
            broken.accept(fault);
            throw fault;
        } finally {
            lock.unlock();
        }
    }

    /**
     * The database to which the records belong, if it is not database 0 of the cluster; -1 if this node does not have it. The number in
     * the request is the {@linkplain io.granary.slots.keyspace.DatabaseNumbers index} in the keyspace, less 1.
     */
    private int database(Request told, int slot) {
        long number = told.count() == DATABASE + 2 ? Arguments.integerOr(told, DATABASE, -1) : -1;
        if (number < 0 || number >= keyspace.databases() - StandaloneDatabases.FIRST) {
            return -1;
        }
        int database = StandaloneDatabases.FIRST + (int) number;
        return keyspace.numbers().areDistributed(database) || keyspace.numbers().homeSlot(database) == slot ? database : -1;
    }

    private long put(Request told, SlotStore store, LastUse here) throws StreamException {
        boolean sameUnit = told.is(UNIT, here.unit());
        MemorySegment bytes = told.bytes();
        int last = told.count() - 1;
        long end = (long) told.offset(last) + told.length(last);
        long count = 0;
        while (position < end && count < UNDER_ONE_LOCK) {
            long at = position;
            position = requireWhole(bytes, at, end, store);
            if (bytes.get(BYTE, at + PackedRecords.PART) == PackedRecords.CONTINUED) {
                append(store, bytes, at);
            } else {
                begin(store, bytes, at, here, sameUnit);
            }
            // A client may have watched the key when this node owned the slot.
            store.changed(bytes, at + HEAD_BYTES, bytes.get(INT, at + PackedRecords.KEY_LENGTH), "restore");
            count++;
        }
        return count;
    }

    /** Checks that the record belongs to the slot and is complete. Returns the position after it. */
    private long requireWhole(MemorySegment bytes, long at, long end, SlotStore store) throws StreamException {
        if (end - at >= HEAD_BYTES) {
            int keyLength = bytes.get(INT, at + PackedRecords.KEY_LENGTH);
            int valueLength = bytes.get(INT, at + PackedRecords.VALUE_LENGTH);
            long next = at + HEAD_BYTES + keyLength + valueLength;
            boolean whole = keyLength >= 0 && valueLength >= 0 && next <= end;
            if (whole && (!keyspace.numbers().areDistributed(store.database())
                    || Slot.of(bytes, at + HEAD_BYTES, keyLength) == store.slot())) {
                return next;
            }
        }
        throw StreamException.unreadable("a record that is cut off, or does not belong here");
    }

    private void begin(SlotStore store, MemorySegment bytes, long at, LastUse here, boolean sameUnit) throws StreamException {
        long key = at + HEAD_BYTES;
        int keyLength = bytes.get(INT, at + PackedRecords.KEY_LENGTH);
        long value = key + keyLength;
        int valueLength = bytes.get(INT, at + PackedRecords.VALUE_LENGTH);
        long expiryMs = Math.max(-1, bytes.get(LONG, at + PackedRecords.EXPIRY));
        int kind = PackedRecords.kind(bytes.get(BYTE, at + PackedRecords.PART));
        if (kind == PackedRecords.BEGINNING) {
            kind = Encoding.of(SlotCall.encodingOf(bytes, value, valueLength)).kind(ValueType.STRING);
        } else if (!DataTypes.KINDS.isValid(kind, bytes, value, valueLength)) {
            throw StreamException.unreadable("a damaged value, or one of an unknown type");
        }
        if (propagation.active()) {
            propagation.require(DataTypes.KINDS.of(ValueType.ofKind(kind)).since(Encoding.ofKind(kind)), true);
        }
        long hash = keyspace.hash(bytes, key, keyLength);
        long record;
        ValueKind type = DataTypes.KINDS.of(ValueType.ofKind(kind));
        try (NativeBytes preferred = type.hasNewForm() ? new NativeBytes() : null) {
            record = preferred != null && type.writeNewForm(bytes, value, valueLength, preferred)
                    ? DataTypes.KINDS.put(store, bytes, key, keyLength, hash, preferred.segment(), 0, preferred.length(), kind, expiryMs)
                    : DataTypes.KINDS.put(store, bytes, key, keyLength, hash, bytes, value, valueLength, kind, expiryMs);
        } catch (CommandException _) {
            throw StreamException.unreadable("a damaged value");
        }
        int lastUse = sameUnit ? bytes.get(INT, at + PackedRecords.LAST_USE) : -1;
        store.accessClock(record, here.clock(store.policy(record, here.policy()), lastUse));
        // an empty value is the beginning of a large one: replicas create it with its first elements
        if (propagation.active() && !isEmptyCollection(store, record)) {
            ValueEffects.of(effects.request(store.database(), ValueEffects.argc(store, record)), store, record);
            propagate(store);
        }
    }

    private static boolean isEmptyCollection(SlotStore store, long record) {
        return store.type(record) != ValueType.STRING.code && !store.isLarge(record)
                && Listpack.isEmpty(store.memory(), store.valueOffset(record), store.valueLength(record));
    }

    private void append(SlotStore store, MemorySegment bytes, long at) throws StreamException {
        long key = at + HEAD_BYTES;
        int keyLength = bytes.get(INT, at + PackedRecords.KEY_LENGTH);
        long piece = key + keyLength;
        int length = bytes.get(INT, at + PackedRecords.VALUE_LENGTH);
        long hash = keyspace.hash(bytes, key, keyLength);
        long record = store.find(bytes, key, keyLength, hash);
        if (record != SlotStore.NONE && store.type(record) != ValueType.STRING.code) {
            addElements(store, record, hash, bytes, piece, length);
            return;
        }
        if (record == SlotStore.NONE) {
            throw StreamException.unreadable("a piece that belongs to no value");
        }
        long told = bytes.get(LONG, at + PackedRecords.PIECE_POSITION);
        long from = told < 0 ? store.valueLength(record) : told;
        if (from > store.valueLength(record) || from + length > Integer.MAX_VALUE) {
            throw StreamException.unreadable("a piece outside of its string");
        }
        record = lengthen(store, record, hash, bytes.get(INT, at + PackedRecords.STRING_LENGTH));
        record = store.resize(record, hash, Math.max(store.valueLength(record), from + length), Encoding.RAW.code);
        store.keep(record, from, length);
        MemorySegment.copy(bytes, piece, store.memory(), store.valueOffset(record) + from, length);
        repeatRange(store, record, from, length);
    }

    /**
     * Lengthens a string in advance, here and on the replicas. It would be copied again and again if it grew piece by piece. The last step
     * copies only a sixteenth of it.
     */
    private long lengthen(SlotStore store, long record, long hash, int announced) throws StreamException {
        int length = announced;
        while (length > Math.max(ADVANCE_BYTES, ADVANCE_FACTOR * arrivedBytes)) {
            length = Math.ceilDiv(length, ADVANCE_FACTOR);
        }
        if (length <= store.valueLength(record)) {
            return record;
        }
        Grant grant = memory.apply(length - store.valueLength(record));
        if (grant == Grant.NEVER) {
            throw StreamException.superseded();
        }
        if (grant == Grant.LATER) {
            // the next piece asks again
            return record;
        }
        long longer = store.lengthen(record, hash, length);
        repeatRange(store, longer, length - 1L, 1);
        return longer;
    }

    private void repeatRange(SlotStore store, long record, long from, int length) {
        if (propagation.active()) {
            effects.request(store, record, 4, "SETRANGE").arg(from).arg(store.memory(), store.valueOffset(record) + from, length);
            propagate(store);
        }
    }

    private void addElements(SlotStore store, long record, long hash, MemorySegment bytes, long piece, int length)
            throws StreamException {
        ValueKind kind = DataTypes.KINDS.of(ValueType.of(store.type(record)));
        int together = kind.togetherInPart(Encoding.of(store.encoding(record)));
        if (!Listpack.isValid(bytes, piece, length) || Listpack.count(bytes, piece) % together != 0) {
            throw StreamException.unreadable("a damaged part of a value");
        }
        boolean first = isEmptyCollection(store, record);
        long grown;
        try {
            grown = kind.add(store, record, hash, bytes, piece, CollectionLimits.NONE);
        } catch (CommandException _) {
            throw StreamException.unreadable("a damaged part of a value");
        }
        if (propagation.active()) {
            kind.repeat(effects, store, grown, bytes, piece);
            if (first && store.expiry(grown) >= 0) {
                effects.request(store.database(), 3).arg("PEXPIREAT")
                        .argCopy(store.memory(), store.keyOffset(grown), store.keyLength(grown)).arg(store.expiry(grown));
            }
            propagate(store);
        }
    }

    private void propagate(SlotStore store) {
        propagation.append(effects.slot(store.slot()));
        effects.clear();
    }

    /** Frees the memory. No more records may follow. */
    @Override
    public void close() {
        effects.close();
    }
}
