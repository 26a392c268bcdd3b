package io.granary.slots.bitmap;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.stream.IntStream;

/** BITOP: a bitwise operation on whole strings or bitmaps, whose result is stored. */
public final class BitopCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.BITMAP,
        Command.of("BITOP", "<AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey key [key ...]",
                (SlotCall call) -> run(call, false))
                .doc("2.6.0", "O(N)", "Performs a bitwise operation on several strings or bitmaps, and stores the result.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS)
                .history("8.2.0", "Added the operations `DIFF`, `DIFF1`, `ANDOR` and `ONE`."));

    private static final int TARGET = 2;
    private static final int FIRST_SOURCE = 3;
    private static final int HASH = 1;

    /** The most chunks that NOT adds to a compressed bitmap: as many as a string of 512 MB has. */
    private static final int MISSING_CHUNKS_MAX = 1 << 16;

    private BitopCommand() {}

    /** @param compressed whether the result is a compressed bitmap even if all sources are strings */
    static void run(SlotCall call, boolean compressed) {
        try (Arena copies = new GatedArena()) {
            run(call, compressed, copies);
        }
    }

    private static void run(SlotCall call, boolean compressed, Arena copies) {
        BitOperation operation = operation(call);
        requireMemoryForCopies(call);
        Bits[] sources = new Bits[call.argc() - FIRST_SOURCE];
        long length = 0;
        boolean strings = true;
        for (int i = 0; i < sources.length; i++) {
            sources[i] = source(call, FIRST_SOURCE + i, copies);
            length = Math.max(length, sources[i].length());
            strings &= sources[i] instanceof BitString;
        }
        if (operation == BitOperation.NOT && sources[0] instanceof CompressedBitmap bits) {
            requireFew(call, bits.missingChunks());
        }
        boolean chosen = strings && !compressed && length > 0 && WrittenBits.compresses(call);
        if (length == 0) {
            removeTarget(call);
            if (operation.isOfRedis8() && call.changes() > 0 && call.recording()) {
                call.rewrite(2).arg("DEL").arg(call.request(), TARGET);
            }
        } else if (strings && !compressed && !chosen) {
            store(call, operation, sources, length);
        } else {
            storeCompressed(call, new CompressedResult(operation, sources, length));
            if (chosen && call.recording()) {
                // replicas do not decide by their own directive how the result is stored
                call.rewrite(call.argc()).arg("BITROAROP").args(call.request(), 1, call.argc());
            }
        }
        call.reply().integer(length);
    }

    /** The chunks that a bitmap lacks take no memory, but have bits that are 1 in the result. */
    private static void requireFew(SlotCall call, long missingChunks) {
        if (missingChunks > MISSING_CHUNKS_MAX && !call.settings().streamed()) {
            throw Errors.err("BITOP NOT would materialize more than " + MISSING_CHUNKS_MAX + " missing Roaring chunks");
        }
    }

    private static void storeCompressed(SlotCall call, CompressedResult result) {
        int formerType = call.formerType(call.store(), call.lookupWrite(TARGET));
        long head = result.create(call.store(), GrowingResult.inPlace(call));
        call.replaced(call.store(), formerType, call.attach(call.store(), TARGET, head, CompressedBitmap.KIND, SlotCall.NO_EXPIRY));
        call.changed(TARGET, "set");
    }

    private static BitOperation operation(SlotCall call) {
        BitOperation operation = Arguments.named(call.request(), 1, BitOperation.values(), Errors.SYNTAX);
        int sources = call.argc() - FIRST_SOURCE;
        if (operation == BitOperation.NOT && sources != 1) {
            throw Errors.err("BITOP NOT must be called with a single source key.");
        }
        if (operation.comparesFirst() && sources < 2) {
            throw Errors.err("BITOP " + operation.name() + " must be called with at least two source keys.");
        }
        return operation;
    }

    /** The bits of a source. A missing key counts as an empty string. */
    private static Bits source(SlotCall call, int keyArg, Arena copies) {
        long record = BitCommands.lookupRead(call, keyArg);
        if (record == SlotStore.NONE) {
            return BitCommands.NOTHING;
        }
        if (CompressedBitmap.is(call.store(), record)) {
            return CompressedBitmap.of(call.store(), record);
        }
        call.requireString(record);
        BitString string = BitString.of(call.store(), record);
        if (!call.store().isCompressed(record)) {
            return string;
        }
        // the view of a compressed string does not outlast those of the other sources
        MemorySegment copy = copies.allocateFrom(Layouts.BYTE, string.memory(), Layouts.BYTE, string.offset(), string.length());
        return new BitString(copy, 0, string.length());
    }

    private static void requireMemoryForCopies(SlotCall call) {
        SlotStore store = call.store();
        if (store.savedBytes() > 0) {
            call.requireMemory(IntStream.range(FIRST_SOURCE, call.argc()).mapToLong(key -> call.find(store, key))
                    .filter(record -> record != SlotStore.NONE && store.isCompressed(record)).map(store::valueLength).sum());
        }
    }

    private static void removeTarget(SlotCall call) {
        long previous = call.find(call.store(), TARGET);
        if (previous != SlotStore.NONE) {
            call.store().remove(previous, call.hash(TARGET));
            call.changed(TARGET, "del");
        }
    }

    /** Computes the result outside of the keyspace, because the target may be one of the sources. */
    private static void store(SlotCall call, BitOperation operation, Bits[] sources, long length) {
        call.requireMemory(2 * length);
        SlotStore workbench = call.workbench();
        MemorySegment none = call.scratch(1);
        int kind = Encoding.RAW.kind(ValueType.STRING);
        long result = workbench.insert(none, 0, 0, HASH, none, 0, 0, kind, SlotCall.NO_EXPIRY);
        try {
            result = workbench.splice(result, HASH, 0, 0, length);
            operation.compute(new Strings(sources), BitString.of(workbench, result));
            long previous = call.lookupWrite(TARGET);
            int formerType = call.formerType(call.store(), previous);
            call.store().leavingOpen(true);
            long record = call.put(call.store(), TARGET, previous, workbench.memory(), workbench.valueOffset(result), length,
                    kind, SlotCall.NO_EXPIRY);
            call.replaced(call.store(), formerType, record);
            call.changed(TARGET, "set");
            if (operation.isOfRedis8() && call.recording()) {
                call.rewrite(3).arg("SET").arg(call.request(), TARGET).argCopy(workbench.memory(), workbench.valueOffset(result), length);
            }
        } finally {
            call.store().leavingOpen(false);
            workbench.remove(result, HASH);
        }
    }

    /** Sources that are all strings. */
    private record Strings(Bits... strings) implements BitOperation.Sources {

        @Override
        public int count() {
            return strings.length;
        }

        @Override
        public BitString get(int index) {
            return (BitString) strings[index];
        }
    }
}
