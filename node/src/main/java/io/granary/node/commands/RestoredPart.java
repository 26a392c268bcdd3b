package io.granary.node.commands;

import io.granary.modules.DataTypes;
import io.granary.persistence.rdb.RdbValue;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.stream.StreamKind;

/** The internal form of RESTORE that appends a part to a list or stream ({@link io.granary.persistence.rdb.RestoreParts}). */
public final class RestoredPart {
    private static final int KEY = 1;
    private static final int TTL = 2;
    private static final int KEYWORD = 4;
    private static final int TYPE = 5;
    private static final int LENGTH = 6;

    private RestoredPart() {}

    /** Whether a RESTORE has this form. */
    public static boolean isIn(Request restore) {
        return restore.count() == LENGTH + 1 && restore.is(TTL, "0") && restore.is(KEYWORD, "PART")
                && (restore.is(TYPE, "LIST") || restore.is(TYPE, "STREAM"));
    }

    /** The first part replaces any value. A part that fails midway deletes the key, because replicas could not repeat half of it. */
    static void append(SlotCall call, RdbValue payload) {
        call.require(FeatureLevel.V0_7_0);
        ValueKind kind = DataTypes.KINDS.of(call.is(TYPE, "LIST") ? ValueType.LIST : ValueType.STREAM);
        NativeBytes part = payload.bytes();
        if (payload.type() != ValueType.STRING || !Listpack.isValid(part.segment(), 0, part.length())
                || Listpack.isEmpty(part.segment(), 0, part.length())) {
            throw Errors.err("Bad data format");
        }
        long length = call.integerArg(LENGTH);
        long record = call.lookupWrite(KEY);
        if (length == 0) {
            begin(call, kind, part);
        } else if (record == SlotStore.NONE || call.store().type(record) != kind.type().code || kind.size(call.store(), record) != length) {
            throw Errors.err("the earlier parts of the value were evicted or changed");
        } else {
            call.requireUndamaged(record);
            extend(call, kind, record, part);
        }
        call.changed(KEY, "restore");
    }

    private static void begin(SlotCall call, ValueKind kind, NativeBytes part) {
        Request request = call.request();
        Encoding encoding = kind.type() == ValueType.LIST ? Encoding.QUICKLIST : Encoding.STREAM;
        long record = DataTypes.KINDS.put(call.store(), request.bytes(), request.offset(KEY), request.length(KEY), call.hash(KEY),
                part.segment(), 0, part.length(), encoding.kind(kind.type()), SlotCall.NO_EXPIRY);
        call.store().accessClock(record, call.policy(call.store(), record).restoredClock(call.nowMs(), -1, -1));
        if (kind.type() == ValueType.STREAM) {
            StreamKind.complete(call.store(), record);
        }
    }

    private static void extend(SlotCall call, ValueKind kind, long record, NativeBytes part) {
        try {
            kind.add(call.store(), record, call.hash(KEY), part.segment(), 0, call.settings().limits());
            if (kind.type() == ValueType.STREAM) {
                StreamKind.complete(call.store(), record);
            }
        } catch (CommandException | MemoryExhaustedException failure) {
            DumpCommands.remove(call, call.find(call.store(), KEY));
            throw failure;
        }
    }
}
