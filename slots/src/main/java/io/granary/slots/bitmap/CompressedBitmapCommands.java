package io.granary.slots.bitmap;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.Listpack;
import io.granary.slots.tree.IndexTree;
import java.util.List;

/** The commands by which replicas and the append-only file learn which bitmaps are compressed. Clients cannot call them. */
public final class CompressedBitmapCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.BITMAP,
        Command.of("BITCONVERT", "key", CompressedBitmapCommands::convert)
                .doc("8.12.0", "O(N)", "An internal command that compresses a bitmap. Only masters and append-only files may send it.")
                .system()
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("BITROAROP", "<AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey key [key ...]",
                        CompressedBitmapCommands::operate)
                .doc("8.12.0", "O(N)", "An internal command: BITOP with a compressed result. Only masters and append-only files may"
                        + " send it.")
                .system()
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS)
                .since(FeatureLevel.V0_7_0),
        Command.of("BITLOADCHUNK", "key data:string", CompressedBitmapCommands::load)
                .doc("8.12.0", "O(N)", "An internal command that adds a part of a compressed bitmap, which has moved to the master with"
                        + " its slot. Only masters and append-only files may send it.")
                .system()
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0));

    private CompressedBitmapCommands() {}

    private static void requireStream(SlotCall call) {
        if (!call.settings().streamed()) {
            throw Errors.unknownCommand(call.request());
        }
    }

    /** A missing key becomes an empty bitmap. */
    private static void convert(SlotCall call) {
        requireStream(call);
        long record = call.lookupWrite(1);
        if (record == SlotStore.NONE || !CompressedBitmap.is(call.store(), record)) {
            call.requireString(record);
            WrittenBits.compress(call, record, _ -> { });
            call.changed(1, null);
        }
        call.reply().ok();
    }

    private static void operate(SlotCall call) {
        requireStream(call);
        BitopCommand.run(call, true);
    }

    private static void load(SlotCall call) {
        requireStream(call);
        Request request = call.request();
        if (!Listpack.isValid(request.bytes(), request.offset(2), request.length(2))) {
            throw Errors.BAD_DATA_FORMAT;
        }
        SlotStore store = call.store();
        long record = call.lookupWrite(1);
        if (record != SlotStore.NONE && !CompressedBitmap.is(store, record)) {
            throw Errors.WRONG_TYPE;
        }
        IndexTree tree = call.trees().indexed();
        if (record == SlotStore.NONE || !store.isLarge(record)) {
            // the record may be the empty beginning of a bitmap that an earlier slot migration has left here
            call.attach(store, 1, tree.create(store), CompressedBitmap.KIND, SlotCall.NO_EXPIRY);
        } else {
            store.keep(record);
            tree.open(store, store.head(record));
        }
        new BitmapKind().add(tree, request.bytes(), request.offset(2));
        call.changed(1, null);
        call.reply().ok();
    }
}
