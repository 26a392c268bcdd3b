package io.granary.modules.bloom;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.modules.sketch.ChunkedKind;
import io.granary.modules.sketch.SketchValue;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.FilterSettings;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;

/** The commands that create Bloom filters, add items to them, and look for items. */
public final class BloomCommands {

    public static final ChunkedKind KIND = new ChunkedKind(ValueType.BLOOM, FeatureLevel.V0_7_0, ChainHeader::new, "BF.LOADCHUNK");

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.BLOOM,
        Command.of("BF.RESERVE", "key error_rate:double capacity:integer [EXPANSION expansion:integer] [NONSCALING]",
                        BloomCommands::reserve)
                .doc("1.0.0", "O(N) where N is the number of bits.", "Creates an empty Bloom filter.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("BF.ADD", "key item:string", BloomCommands::addOne)
                .doc("1.0.0", "O(K) where K is the number of hashes.", "Adds an item to a Bloom filter, which is created if need be.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("BF.MADD", "key item:string [item:string ...]", BloomCommands::addMany)
                .doc("1.0.0", "O(K*N) where K is the number of hashes and N the number of items.",
                        "Adds items to a Bloom filter, which is created if need be.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("BF.INSERT", "key [CAPACITY capacity:integer] [ERROR error:double] [EXPANSION expansion:integer] [NOCREATE]"
                                + " [NONSCALING] ITEMS item:string [item:string ...]",
                        BloomCommands::insert)
                .doc("1.0.0", "O(K*N) where K is the number of hashes and N the number of items.",
                        "Adds items to a Bloom filter, which is created with these options if need be.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("BF.EXISTS", "key item:string", BloomCommands::replyWhich)
                .doc("1.0.0", "O(K) where K is the number of hashes.", "Tells whether an item may be in a Bloom filter.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("BF.MEXISTS", "key item:string [item:string ...]", BloomCommands::existMany)
                .doc("1.0.0", "O(K*N) where K is the number of hashes and N the number of items.",
                        "Tells which items may be in a Bloom filter.")
                .flags(READONLY, FAST)
                .keys(RO));

    private static final int RESERVE_ARGUMENTS_MAX = 7;

    private BloomCommands() {}

    // -- changes

    private static void reserve(SlotCall call) {
        if (call.argc() > RESERVE_ARGUMENTS_MAX) {
            throw Errors.wrongArity("bf.reserve");
        }
        FilterOptions options = FilterOptions.ofReserve(call);
        long record = call.lookupWrite(1);
        if (record != SlotStore.NONE) {
            throw SketchValue.isIn(call, record, ValueType.BLOOM) ? new CommandException("ERR item exists") : Errors.WRONG_TYPE;
        }
        options.create(call);
        ChunkedKind.reserved(call);
    }

    private static void addOne(SlotCall call) {
        addItems(call, FilterOptions.defaults(call));
    }

    private static void addMany(SlotCall call) {
        long mark = call.reply().buffer().mark();
        call.reply().arrayBefore(mark, addItems(call, FilterOptions.defaults(call)));
    }

    private static void insert(SlotCall call) {
        FilterOptions options = FilterOptions.ofInsert(call);
        long mark = call.reply().buffer().mark();
        call.reply().arrayBefore(mark, addItems(call, options));
    }

    /** What has become of an item. */
    private enum Outcome { ADDED, KNOWN, FULL, FAILED }

    /** Adds the items, and replies the outcome of each. Nothing follows the first item that finds a chain of fixed size full. */
    private static int addItems(SlotCall call, FilterOptions options) {
        long record = call.lookupWrite(1);
        boolean creates = record == SlotStore.NONE && options.creating();
        BloomValue value = creates ? options.create(call) : BloomValue.of(call, record);
        if (creates) {
            call.changedMany(1);
        }
        ItemHash item = new ItemHash();
        int replies = 0;
        int failed = 0;
        Outcome outcome = Outcome.KNOWN;
        for (int i = options.items(); i < call.argc() && outcome != Outcome.FULL; i++) {
            outcome = add(call, value, item, i, failed == 0);
            if (outcome == Outcome.ADDED) {
                call.changedMany(1);
            } else if (outcome != Outcome.KNOWN && failed == 0) {
                failed = i;
            }
            reply(call, outcome);
            replies++;
        }
        if (call.changes() > 0) {
            call.alsoChanged(call.store(), 1, null);
        }
        if (failed > 0) {
            // The requests that replicas and the append-only file get must not fail. A replica may also have the memory that is
            // missing here.
            call.repeatPart(failed);
        }
        return replies;
    }

    /** Whether these defaults may have made a filter smaller than that of a followed server. Other streams have the usual defaults. */
    private static boolean limitsFilters(FilterSettings.Bloom defaults) {
        return defaults.expansion() == 0 || defaults.capacity() != FilterSettings.DEFAULT.bloom().capacity();
    }

    /** @param growing whether items may still be added; after a failure they may not, so that replicas can repeat the changes */
    private static Outcome add(SlotCall call, BloomValue value, ItemHash item, int argument, boolean growing) {
        read(call, value, item, argument);
        if (value.contains(item)) {
            return Outcome.KNOWN;
        }
        if (value.isFull() && value.header().isFixed()) {
            return Outcome.FULL;
        }
        if (!growing || (value.isFull() && !value.grow())) {
            return Outcome.FAILED;
        }
        try {
            value.add(item);
            return Outcome.ADDED;
        } catch (MemoryExhaustedException _) {
            return Outcome.FAILED;
        }
    }

    private static void read(SlotCall call, BloomValue value, ItemHash item, int argument) {
        Request request = call.request();
        item.read(request.bytes(), request.offset(argument), request.length(argument), value.header().options());
    }

    private static void reply(SlotCall call, Outcome outcome) {
        switch (outcome) {
            case ADDED -> call.reply().bool(true);
            case KNOWN -> call.reply().bool(false);
            case FULL -> {
                if (!call.settings().streamed()) {
                    call.reply().error("ERR non scaling filter is full");
                } else if (limitsFilters(call.settings().filters().bloom())) {
                    call.reply().error(FilterSettings.FULL_HERE);
                } else {
                    // Redis also replicates requests that have added nothing. An error would end the replication.
                    call.reply().bool(false);
                }
            }
            case FAILED -> call.reply().error("ERR problem inserting into filter");
        }
    }

    // -- look-ups

    private static void existMany(SlotCall call) {
        call.reply().array(call.argc() - 2L);
        replyWhich(call);
    }

    /** Replies for each item whether it may be in the filters. No item is in a key of another type. */
    private static void replyWhich(SlotCall call) {
        long record = call.lookupRead(1);
        BloomValue value = SketchValue.isIn(call, record, ValueType.BLOOM) ? BloomValue.of(call, record) : null;
        ItemHash item = new ItemHash();
        for (int i = 2; i < call.argc(); i++) {
            if (value != null) {
                read(call, value, item, i);
            }
            call.reply().bool(value != null && value.contains(item));
        }
    }
}
