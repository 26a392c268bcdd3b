package io.granary.slots.hyperloglog;

import io.granary.resp.Segments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;

/**
 * The HyperLogLog of a key for a command that may change it. A dense one is changed in place. A sparse one may grow with each
 * register. So the first change makes a copy, and the copy is stored at the end.
 */
final class StoredHyperLogLog {
    private static final CommandException OTHER_STRING =
            new CommandException("WRONGTYPE Key is not a valid HyperLogLog string value.");

    private final SlotCall call;
    private final int keyArg;
    private final long record;
    private final int sparseBytesMax;
    private HyperLogLog log;
    /** Whether {@link #log} may be changed. Otherwise, the first change has to prepare it. */
    private boolean writable;
    /** Whether changes are made in the key's own memory, so that they need not be stored. */
    private boolean inPlace;

    /** Opens the HyperLogLog of a key, or a new one if the key does not exist. */
    StoredHyperLogLog(SlotCall call, int keyArg) {
        this.call = call;
        this.keyArg = keyArg;
        record = call.lookupWrite(keyArg);
        sparseBytesMax = HyperLogLog.sparseBytesMax(call);
        writable = isNew();
        log = isNew() ? HyperLogLog.empty(call.scratch(HyperLogLog.room(0, sparseBytesMax))) : view(call, record);
    }

    /** The HyperLogLog in a record, for reading. Refuses a record with any other value. */
    static HyperLogLog view(SlotCall call, long record) {
        call.requireString(record);
        SlotStore keys = call.store();
        long length = keys.valueLength(record);
        if (!HyperLogLog.isOne(keys.memory(), keys.valueOffset(record), length)) {
            throw OTHER_STRING;
        }
        return new HyperLogLog(keys.memory(), keys.valueOffset(record), (int) length);
    }

    boolean isNew() {
        return record == SlotStore.NONE;
    }

    /** The present registers, for reading. */
    HyperLogLog log() {
        return log;
    }

    private HyperLogLog writable() {
        if (!writable) {
            writable = true;
            inPlace = log.isDense();
            if (inPlace) {
                call.store().keep(record);
            } else {
                log = copy();
            }
        }
        return log;
    }

    private HyperLogLog copy() {
        int length = log.length();
        if (length > HyperLogLog.SPARSE_BYTES_MAX) {
            throw HyperLogLog.CORRUPTED;
        }
        MemorySegment copy = call.scratch(HyperLogLog.room(length, sparseBytesMax));
        Segments.copy(call.store().memory(), call.store().valueOffset(record), copy, 0, length);
        return new HyperLogLog(copy, 0, length);
    }

    /** As {@link HyperLogLog#raise}. */
    boolean raise(int register, int value) {
        return log.get(register) < value && writable().raise(register, value, sparseBytesMax);
    }

    /** Raises all registers to values that are at least as large. */
    void raiseAll(byte[] registers, boolean dense) {
        if (dense) {
            writable().setDense(registers);
            return;
        }
        byte[] before = log.registers();
        for (int register = 0; register < registers.length; register++) {
            if (registers[register] > before[register]) {
                writable().raise(register, registers[register], sparseBytesMax);
            }
        }
    }

    /** Raises all registers to those of a dense HyperLogLog. */
    void raiseTo(HyperLogLog dense) {
        writable().makeDense();
        log.raiseTo(dense);
    }

    /** As {@link HyperLogLog#makeDense}; returns whether it was sparse. */
    boolean makeDense() {
        boolean sparse = !log.isDense();
        if (sparse) {
            writable().makeDense();
        }
        return sparse;
    }

    /** Stores the registers after some of them have changed. The key keeps its expiry. */
    void store() {
        writable().changed();
        storeForm();
    }

    /** As {@link #store} if only the form has changed. The stored cardinality is then still correct. */
    void storeForm() {
        if (!inPlace) {
            long expiryMs = isNew() ? SlotCall.NO_EXPIRY : call.store().expiry(record);
            call.putString(keyArg, record, log.bytes(), 0, log.length(), Encoding.RAW.code, expiryMs);
        }
    }
}
