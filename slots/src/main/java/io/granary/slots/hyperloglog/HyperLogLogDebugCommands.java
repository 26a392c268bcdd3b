package io.granary.slots.hyperloglog;

import static io.granary.resp.Segments.setLong;
import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;

/** PFDEBUG and PFSELFTEST, which tests of HyperLogLogs use. */
public final class HyperLogLogDebugCommands {
    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.HYPERLOGLOG,
        Command.of("PFDEBUG", "subcommand:string key", HyperLogLogDebugCommands::pfdebug)
                .doc("2.8.9", "N/A", "Internal commands for debugging HyperLogLog values.")
                .flags(WRITE, DENYOOM, ADMIN)
                .keys(RW, ACCESS)
                .system(),
        Command.of("PFSELFTEST", "", HyperLogLogDebugCommands::pfselftest)
                .doc("2.8.9", "N/A", "An internal command for testing HyperLogLog values.")
                .flags(ADMIN)
                .system());

    private static final int KEY = 2;
    private static final int TESTED_ELEMENTS = 1_000_000;
    private static final double STANDARD_ERROR = 1.04 / Math.sqrt(Registers.COUNT);

    private HyperLogLogDebugCommands() {}

    private static void pfdebug(SlotCall call) {
        if (call.lookupWrite(KEY) == SlotStore.NONE) {
            throw Errors.err("The specified key does not exist");
        }
        StoredHyperLogLog stored = new StoredHyperLogLog(call, KEY);
        HyperLogLog log = stored.log();
        if (call.is(1, "GETREG")) {
            makeDense(call, stored);
            call.reply().array(Registers.COUNT);
            stored.log().visit((_, _, value) -> call.reply().integer(value));
        } else if (call.is(1, "DECODE")) {
            if (log.isDense()) {
                throw Errors.err("HLL encoding is not sparse");
            }
            call.reply().bulk(log.sparseText());
        } else if (call.is(1, "ENCODING")) {
            call.reply().status(log.isDense() ? "dense" : "sparse");
        } else if (call.is(1, "TODENSE")) {
            call.reply().integer(makeDense(call, stored) ? 1 : 0);
        } else {
            throw Errors.err("Unknown PFDEBUG subcommand '" + call.request().toText(1) + "'");
        }
    }

    private static boolean makeDense(SlotCall call, StoredHyperLogLog stored) {
        boolean made = stored.makeDense();
        if (made) {
            stored.storeForm();
            call.changedMany(1);
        }
        return made;
    }

    /**
     * Adds elements to a sparse and to a dense HyperLogLog. Both must have the same registers, and the estimate must be
     * accurate enough.
     */
    private static void pfselftest(SlotCall call) {
        int sparseBytesMax = HyperLogLog.sparseBytesMax(call);
        try (Arena arena = Arena.ofConfined()) {
            HyperLogLog sparse = HyperLogLog.empty(arena.allocate(HyperLogLog.room(0, sparseBytesMax)));
            HyperLogLog dense = HyperLogLog.empty(arena.allocate(HyperLogLog.room(0, 0)));
            dense.makeDense();
            MemorySegment element = arena.allocate(Long.BYTES);
            long seed = call.random().nextLong();
            int checked = 1;
            for (int i = 1; i <= TESTED_ELEMENTS; i++) {
                setLong(element, 0, i ^ seed);
                long hash = ElementHash.of(element, 0, Long.BYTES);
                sparse.raise(ElementHash.register(hash), ElementHash.value(hash), sparseBytesMax);
                dense.raise(ElementHash.register(hash), ElementHash.value(hash), sparseBytesMax);
                if (i == checked) {
                    check(i, sparse.cardinality(), dense.cardinality());
                    checked *= 10;
                }
            }
        }
        call.reply().ok();
    }

    private static void check(int elements, long ofSparse, long ofDense) {
        if (ofSparse != ofDense) {
            throw Errors.err("TESTFAILED dense/sparse disagree");
        }
        long error = Math.abs(elements - ofDense);
        // with few elements, two of them may well share a register
        if (error > Math.max(1, Math.ceil(STANDARD_ERROR * 6 * elements))) {
            throw Errors.err("TESTFAILED Too big error. card:" + elements + " abserr:" + error);
        }
    }
}
