package io.granary.node.commands;

import io.granary.modules.DataTypes;
import io.granary.node.config.NumberText;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.types.PackedParts;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/** The subcommands of DEBUG about packed encodings. */
record DebugListpack(NodeLog log) {

    /** Redis refuses thresholds from this value on. It is slightly less than 4 GB. */
    private static final long THRESHOLD_MAX = (1L << 32) - (1 << 20);
    private static final int SHOWN_BYTES_MAX = 40;

    /** Checks a size and ignores it, because lists have no plain nodes here. */
    static void acceptThreshold(NodeCall call) {
        NumberText size = new NumberText(call.request().toText(2));
        if (!size.readBytes() || Long.compareUnsigned(size.number(), THRESHOLD_MAX) > 0) {
            throw Errors.err("argument must be a memory value bigger than 1 and smaller than 4gb");
        }
        call.reply().ok();
    }

    /** Writes the elements of a key with encoding {@code listpack} to the log, which is stdout unless {@code logfile} is set. */
    void print(NodeCall call) {
        DebugData.inspect(call, 2, (store, record) -> {
            if (record == SlotStore.NONE) {
                throw Errors.NO_SUCH_KEY;
            }
            if (!Encoding.of(store.encoding(record)).text().startsWith(Encoding.LISTPACK.text())) {
                throw Errors.err("Not a listpack encoded object.");
            }
            if (store.isLarge(record)) {
                try (PackedParts parts = new PackedParts(DataTypes.KINDS, store.newTrees())) {
                    parts.forEach(store, record, part -> print(part.segment(), 0));
                }
            } else {
                print(store.memory(), store.valueOffset(record));
            }
        });
        call.reply().status("Listpack structure printed on stdout");
    }

    private void print(MemorySegment memory, long listpack) {
        log.notice("listpack: {total bytes " + Listpack.bytes(memory, listpack) + "} {num entries "
                + Listpack.count(memory, listpack) + "}");
        PackedElement element = new PackedElement();
        int index = 0;
        for (long at = Listpack.first(listpack); !Listpack.isEnd(memory, at); at = Listpack.next(memory, at)) {
            byte[] bytes = element.read(memory, at).toArray();
            String text = new String(bytes, 0, Math.min(bytes.length, SHOWN_BYTES_MAX), StandardCharsets.ISO_8859_1)
                    .replaceAll("[^ -~]", "?");
            log.notice("listpack: index " + index++ + ", offset " + (at - listpack) + ", "
                    + (Listpack.isInteger(memory, at) ? "integer " : "string ") + log.userData(text)
                    + (bytes.length > SHOWN_BYTES_MAX ? "..." : ""));
        }
    }
}
