package io.granary.slots.bitmap;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;
import static io.granary.slots.command.KeyFlag.VARIABLE_FLAGS;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;

/** BITFIELD and BITFIELD_RO: integers of any width at any place in a string or a bitmap. */
public final class BitfieldCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.BITMAP,
        Command.of("BITFIELD",
                "key [<GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] <SET encoding offset value:integer | "
                        + "INCRBY encoding offset increment>> ...]",
                (SlotCall call) -> run(call, false))
                .doc("3.2.0", "O(1) for each subcommand specified",
                        "Reads and changes integers of any width at any place in a string or a bitmap.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE, ACCESS, VARIABLE_FLAGS)
                .keyNotes("This command allows both access and modification of the key")
                .keyFinder(BitfieldCommands::keysOfBitfield),
        Command.of("BITFIELD_RO", "key [GET encoding offset [GET encoding offset ...]]", (SlotCall call) -> run(call, true))
                .doc("6.0.0", "O(1) for each subcommand specified", "Reads integers of any width at any place in a string or a bitmap.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS));

    private BitfieldCommands() {}

    /** BITFIELD only reads its key if all operations are GET. An invalid operation counts as a change. */
    private static int keysOfBitfield(Request request, KeyVisitor visitor) {
        boolean reads = true;
        for (int i = 2; i < request.count() && reads; i += request.is(i, "GET") ? 3 : 2) {
            reads = (i + 2 < request.count() && request.is(i, "GET")) || (i + 1 < request.count() && request.is(i, "OVERFLOW"));
        }
        visitor.visit(1, reads ? KeyFlag.bits(RO, ACCESS) : KeyFlag.bits(RW, ACCESS, UPDATE));
        return 1;
    }

    private static void run(SlotCall call, boolean readOnly) {
        int operations = 0;
        long lastWritten = -1;
        for (Bitfield each = new Bitfield(call); each.next(); operations++) {
            lastWritten = each.writes() ? Math.max(lastWritten, each.last()) : lastWritten;
        }
        if (readOnly && lastWritten >= 0) {
            throw Errors.err("BITFIELD_RO only supports the GET subcommand");
        }
        long record = lastWritten < 0 ? BitCommands.lookupRead(call, 1) : call.lookupWrite(1);
        Bits bits = BitCommands.bits(call, record);
        if (lastWritten < 0) {
            perform(call, record, operations, bits, false);
        } else {
            write(call, record, operations, lastWritten, lastWritten >>> 3 >= bits.length());
        }
    }

    private static void write(SlotCall call, long record, int operations, long last, boolean grows) {
        long before = call.changes();
        for (Bitfield each = new Bitfield(call); call.store().isInSnapshot() && each.next(); ) {
            if (each.writes()) {
                WrittenBits.keep(call.store(), record, each.last());
            }
        }
        WrittenBits.change(call, record, last, bits -> {
            perform(call, record, operations, bits, grows);
            if (grows) {
                bits.extend(last);
            }
        });
        if (call.changes() > before) {
            call.alsoChanged(call.store(), 1, "setbit");
        } else if (grows) {
            // OVERFLOW FAIL has left all integers unchanged, but the string may have become longer
            call.repeat();
        }
    }

    private static void perform(SlotCall call, long record, int operations, Bits bits, boolean grows) {
        call.reply().array(operations);
        int begun = 0;
        try {
            for (Bitfield each = new Bitfield(call); each.next(); ) {
                begun++;
                if (!each.writes()) {
                    call.reply().integer(each.value(bits));
                } else if (each.write(bits, grows)) {
                    call.changedMany(1);
                }
            }
        } catch (MemoryExhaustedException full) {
            // a bitmap that the command creates is not stored in this case
            if (record != SlotStore.NONE && CompressedBitmap.is(call.store(), record)) {
                keepPart(call, bits, begun);
            }
            throw full;
        }
    }

    /** Replicates the operations that a command has begun before it ran out of memory. The last one may be half done. */
    private static void keepPart(SlotCall call, Bits bits, int begun) {
        int writes = 0;
        Bitfield each = new Bitfield(call);
        for (int i = 0; i < begun && each.next(); i++) {
            if (each.writes()) {
                writes++;
                bits.extend(each.last());
            }
        }
        call.alsoChanged(call.store(), 1, "setbit");
        if (call.recording()) {
            Effects effects = call.rewrite(2 + 4 * writes).arg("BITFIELD").arg(call.request(), 1);
            each = new Bitfield(call);
            for (int i = 0; i < begun && each.next(); i++) {
                if (each.writes()) {
                    each.repeat(effects, bits);
                }
            }
        }
    }
}
