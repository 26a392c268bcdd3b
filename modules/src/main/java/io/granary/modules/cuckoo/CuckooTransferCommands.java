package io.granary.modules.cuckoo;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.sketch.ChunkedKind;
import io.granary.modules.sketch.Header;
import io.granary.modules.sketch.SketchCommands;
import io.granary.modules.sketch.SketchValue;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import java.util.List;

/** The commands that describe Cuckoo filters, and those that copy them chunk by chunk. */
public final class CuckooTransferCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.CUCKOO,
        Command.of("CF.INFO", "key", CuckooTransferCommands::info)
                .doc("1.0.0", "O(1)", "Returns information about a Cuckoo filter.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("CF.DEBUG", "key", CuckooTransferCommands::debug)
                .doc("1.0.0", "O(1)", "Returns information about a Cuckoo filter in one line.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("CF.SCANDUMP", "key iterator:integer", CuckooTransferCommands::scandump)
                .doc("1.0.0", "O(N) where N is the length of the chunk.", "Returns the next chunk of a Cuckoo filter.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("CF.LOADCHUNK", "key iterator:integer data:string", CuckooTransferCommands::loadchunk)
                .doc("1.0.0", "O(N) where N is the length of the chunk, and for the first chunk the length of the filter.",
                        "Restores a Cuckoo filter from a chunk of CF.SCANDUMP.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0));

    /** What Redis's data structures need for a filter and for each of its tables. CF.INFO adds this to the size. */
    private static final long FILTER_BYTES_IN_REDIS = 40;

    private static final long TABLE_BYTES_IN_REDIS = 16;

    private static final CommandException BAD_POSITION = new CommandException("Invalid position");
    private static final CommandException NOT_CREATED = new CommandException("Couldn't create filter!");

    private CuckooTransferCommands() {}

    private static void info(SlotCall call) {
        CuckooHeader header = new CuckooFilter(call, call.lookupRead(1)).header();
        long size = FILTER_BYTES_IN_REDIS + TABLE_BYTES_IN_REDIS * header.blocks() + header.valueLength() - header.length();
        call.reply().map(8);
        SketchCommands.fact(call, "Size", size);
        SketchCommands.fact(call, "Number of buckets", header.buckets(0));
        SketchCommands.fact(call, "Number of filters", header.blocks());
        SketchCommands.fact(call, "Number of items inserted", header.items());
        SketchCommands.fact(call, "Number of items deleted", header.deletions());
        SketchCommands.fact(call, "Bucket size", header.bucketSize());
        SketchCommands.fact(call, "Expansion rate", header.expansion());
        SketchCommands.fact(call, "Max iterations", header.movesMax());
    }

    private static void debug(SlotCall call) {
        CuckooHeader header = new CuckooFilter(call, call.lookupRead(1)).header();
        call.reply().bulk("bktsize:" + header.bucketSize() + " buckets:" + header.buckets(0)
                + " items:" + Long.toUnsignedString(header.items()) + " deletes:" + Long.toUnsignedString(header.deletions())
                + " filters:" + header.blocks() + " max_iterations:" + header.movesMax() + " expansion:" + header.expansion());
    }

    /** As in Redis, a filter without items has no chunks. */
    private static void scandump(SlotCall call) {
        long iterator = Arguments.between(0, Long.MAX_VALUE, call.request(), 2, BAD_POSITION);
        CuckooFilter filter = new CuckooFilter(call, call.lookupRead(1));
        call.reply().array(2);
        if (filter.header().items() == 0 || !ChunkedKind.replyChunk(call, filter.bytes(), filter.header(), iterator)) {
            call.reply().integer(0);
            call.reply().nullBulk();
        }
    }

    private static void loadchunk(SlotCall call) {
        long iterator = Arguments.integer(call.request(), 2, BAD_POSITION);
        if (iterator == 0) {
            throw BAD_POSITION;
        }
        long record = call.lookupWrite(1);
        if (iterator == 1) {
            begin(call, record);
        } else {
            load(call.request(), new CuckooFilter(call, record), iterator);
        }
        call.changed(1, null);
        call.reply().ok();
    }

    private static void begin(SlotCall call, long record) {
        if (call.isPresent(record, ValueType.CUCKOO)) {
            throw CuckooCommands.EXISTS;
        }
        Header header = CuckooFilter.newHeader(call);
        if (!header.read(call.request(), 3)) {
            throw new CommandException("Invalid header");
        }
        SketchValue.create(call, ValueType.CUCKOO, header, NOT_CREATED);
    }

    private static void load(Request request, CuckooFilter filter, long iterator) {
        int length = request.length(3);
        long position = iterator - length - 1;
        if (length == 0 || length > filter.header().leftInBlock(position)) {
            throw new CommandException("Couldn't load chunk!");
        }
        filter.bytes().write(filter.header().length() + position, request.bytes(), request.offset(3), length);
    }
}
