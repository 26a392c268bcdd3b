package io.granary.slots.hash;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * A hash that replaces the whole hash of a key. It stays outside of the keyspace until it is complete, so the old hash
 * remains if there is not enough memory.
 */
public final class ReplacementHash implements AutoCloseable {

    /** What Redis 8.10 sends to its replicas in place of HIMPORT SET. */
    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.HASH,
        Command.of("HSETC", "key field value [field value ...]", ReplacementHash::hsetc)
                .doc("8.10.0", "O(N) where N is the number of fields being set.",
                        "An internal command that replaces a hash. Only masters and append-only files may send it.")
                .system()
                .flags(WRITE, DENYOOM, FAST)
                .keys(OW, UPDATE));

    private static final int HASH = 1;

    private final SlotCall call;
    private final int keyArg;
    private final SlotStore workbench;
    private final HashValue fields;

    /** Throws an error if the key has a value of another type. */
    public ReplacementHash(SlotCall call, int keyArg) {
        this.call = call;
        this.keyArg = keyArg;
        HashValue.toWrite(call, keyArg);
        workbench = call.workbench();
        MemorySegment empty = call.scratch(Listpack.EMPTY_BYTES);
        Listpack.writeEmpty(empty, 0);
        long record = workbench.insert(empty, 0, 0, HASH, empty, 0, Listpack.EMPTY_BYTES,
                Encoding.LISTPACK.kind(ValueType.HASH), SlotCall.NO_EXPIRY);
        fields = new HashValue(workbench, record, HASH, workbench.newTrees());
    }

    private static void hsetc(SlotCall call) {
        if (!call.settings().streamed()) {
            throw Errors.unknownCommand(call.request());
        }
        Arguments.requirePairs(call.request(), 2, "hsetc");
        Request request = call.request();
        try (ReplacementHash hash = new ReplacementHash(call, 1)) {
            for (int i = 2; i < call.argc(); i += 2) {
                hash.put(request.bytes(), request.offset(i), request.length(i), i + 1);
            }
            hash.store();
        }
        call.reply().ok();
    }

    /** Sets a field to the value in an argument. */
    public void put(byte[] field, int valueArg) {
        put(call.scratchCopy(field), 0, field.length, valueArg);
    }

    private void put(MemorySegment field, long offset, int length, int valueArg) {
        Request request = call.request();
        fields.expect(1, Math.max(length, request.length(valueArg)), call.settings().limits());
        fields.put(field, offset, length, request.bytes(), request.offset(valueArg), request.length(valueArg),
                HashValue.NO_EXPIRY, call.settings().limits());
    }

    /** Replaces the hash of the key, and removes its expiry. */
    public void store() {
        if (call.recording()) {
            repeat();
        }
        long record = call.move(workbench, fields.record(), call.store(), keyArg, SlotCall.NO_EXPIRY);
        if (call.recording()) {
            call.repeatNotes(keyArg, record);
        }
        call.changed(keyArg, "hset");
    }

    private void repeat() {
        call.rewriteAsDeletion(keyArg, false);
        Effects effects = call.rewrite(2 + 2 * (int) fields.size()).arg("HSET").arg(call.request(), keyArg);
        HashCursor cursor = fields.cursor();
        while (cursor.next()) {
            effects.argCopy(cursor.field()).argCopy(cursor.value());
        }
    }

    @Override
    public void close() {
        workbench.remove(fields.record(), HASH);
    }
}
