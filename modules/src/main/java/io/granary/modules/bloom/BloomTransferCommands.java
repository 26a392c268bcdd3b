package io.granary.modules.bloom;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.sketch.ChunkedKind;
import io.granary.modules.sketch.SketchValue;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import java.util.List;

/** The commands that describe Bloom filters, and those that copy them chunk by chunk. */
public final class BloomTransferCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.BLOOM,
        Command.of("BF.CARD", "key", BloomTransferCommands::card)
                .doc("2.4.4", "O(1)", "Returns the number of items that were added to a Bloom filter.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("BF.INFO", "key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]", BloomTransferCommands::info)
                .doc("1.0.0", "O(1)", "Returns information about a Bloom filter.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("BF.SCANDUMP", "key iterator:integer", BloomTransferCommands::scandump)
                .doc("1.0.0", "O(N) where N is the length of the chunk.", "Returns the next chunk of a Bloom filter.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("BF.LOADCHUNK", "key iterator:integer data:string", BloomTransferCommands::loadchunk)
                .doc("1.0.0", "O(N) where N is the length of the chunk, and for the first chunk the length of the filter.",
                        "Restores a Bloom filter from a chunk of BF.SCANDUMP.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0));

    /** What Redis's data structures need for a chain and for each of its filters. BF.INFO adds this to the size. */
    private static final long CHAIN_BYTES_IN_REDIS = 32;

    private static final long FILTER_BYTES_IN_REDIS = 64;

    private static final CommandException UNKNOWN_FACT = new CommandException("Invalid information value");
    private static final CommandException ITERATOR_OF_SCANDUMP = new CommandException("Second argument must be numeric");
    private static final CommandException ITERATOR_OF_LOADCHUNK = new CommandException("ERR Second argument must be numeric");

    private BloomTransferCommands() {}

    // -- BF.CARD and BF.INFO

    private static void card(SlotCall call) {
        long record = call.lookupRead(1);
        call.reply().integer(record == SlotStore.NONE ? 0 : BloomValue.of(call, record).header().items());
    }

    private enum Fact {
        CAPACITY("Capacity"),
        SIZE("Size"),
        FILTERS("Number of filters"),
        ITEMS("Number of items inserted"),
        EXPANSION("Expansion rate");

        private static final Fact[] ALL = values();

        private final String text;

        Fact(String text) {
            this.text = text;
        }
    }

    private static void info(SlotCall call) {
        if (call.argc() > 3) {
            throw Errors.wrongArity("bf.info");
        }
        ChainHeader header = BloomValue.of(call, call.lookupRead(1)).header();
        if (call.argc() == 2) {
            call.reply().map(Fact.ALL.length);
            for (Fact fact : Fact.ALL) {
                call.reply().status(fact.text);
                reply(call, header, fact);
            }
            return;
        }
        Fact fact = Arguments.named(call.request(), 2, Fact.ALL, UNKNOWN_FACT);
        // RESP2 has no name in front of a single value.
        if (call.reply().resp3()) {
            call.reply().map(1);
            call.reply().status(fact.text);
        } else {
            call.reply().array(1);
        }
        reply(call, header, fact);
    }

    private static void reply(SlotCall call, ChainHeader header, Fact fact) {
        switch (fact) {
            case CAPACITY -> call.reply().integer(capacity(header));
            case SIZE -> call.reply().integer(CHAIN_BYTES_IN_REDIS + FILTER_BYTES_IN_REDIS * header.filters()
                    + header.valueLength() - header.length());
            case FILTERS -> call.reply().integer(header.filters());
            case ITEMS -> call.reply().integer(header.items());
            case EXPANSION -> {
                if (header.isFixed()) {
                    call.reply().nullBulk();
                } else {
                    call.reply().integer(Integer.toUnsignedLong(header.expansion()));
                }
            }
        }
    }

    private static long capacity(ChainHeader header) {
        long capacity = 0;
        for (int i = 0; i < header.filters(); i++) {
            capacity += header.capacity(i);
        }
        return capacity;
    }

    // -- BF.SCANDUMP and BF.LOADCHUNK

    private static void scandump(SlotCall call) {
        BloomValue value = BloomValue.of(call, call.lookupRead(1));
        long iterator = Arguments.integer(call.request(), 2, ITERATOR_OF_SCANDUMP);
        call.reply().array(2);
        if (!ChunkedKind.replyChunk(call, value.bytes(), value.header(), iterator)) {
            call.reply().integer(0);
            call.reply().bulk("");
        }
    }

    private static void loadchunk(SlotCall call) {
        Request request = call.request();
        long iterator = Arguments.integer(request, 2, ITERATOR_OF_LOADCHUNK);
        long record = call.lookupWrite(1);
        if (record == SlotStore.NONE && iterator == 1) {
            begin(call);
        } else {
            load(call, BloomValue.of(call, record), iterator);
        }
        call.changed(1, null);
        call.reply().ok();
    }

    private static void begin(SlotCall call) {
        ChainHeader header = BloomValue.newHeader(call);
        if (!header.read(call.request(), 3) || !header.isValid()) {
            throw SketchValue.BAD_DATA;
        }
        BloomValue.create(call, header);
    }

    private static void load(SlotCall call, BloomValue value, long iterator) {
        Request request = call.request();
        int length = request.length(3);
        if (iterator <= 0 || iterator < length) {
            throw SketchValue.BAD_DATA;
        }
        long position = iterator - length - 1;
        long left = value.header().leftInBlock(position);
        if (left == 0) {
            throw new CommandException("ERR invalid offset - no link found");
        }
        if (length > left) {
            throw new CommandException("ERR invalid chunk - Too big for current filter");
        }
        value.bytes().write(value.header().length() + position, request.bytes(), request.offset(3), length);
    }
}
