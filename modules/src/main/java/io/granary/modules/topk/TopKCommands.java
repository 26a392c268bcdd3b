package io.granary.modules.topk;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.sketch.SketchCommands;
import io.granary.modules.sketch.SketchValue;
import io.granary.modules.sketch.WholeKind;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.util.List;

/** The commands for Top-K lists. */
public final class TopKCommands {

    public static final WholeKind KIND = new TopKKind();

    private static final String FOR_ITEMS = "O((K+D)*N) where K is the length of the list, D the depth and N the number of items.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.TOPK,
        Command.of("TOPK.RESERVE", "key topk:integer [width:integer depth:integer decay:double]", TopKCommands::reserve)
                .doc("2.0.0", "O(K+N) where K is the length of the list and N the number of buckets.", "Creates an empty Top-K list.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("TOPK.ADD", "key item:string [item:string ...]", (SlotCall call) -> add(call, false))
                .doc("2.0.0", FOR_ITEMS, "Counts items in a Top-K list, and returns the items that have left it.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("TOPK.INCRBY", "key item:string increment:integer [item:string increment:integer ...]",
                        (SlotCall call) -> add(call, true))
                .doc("2.0.0", "O(K+D*I) for each item, where K is the length of the list, D the depth and I the increment.",
                        "Counts items several times in a Top-K list, and returns the items that have left it.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("TOPK.QUERY", "key item:string [item:string ...]", TopKCommands::query)
                .doc("2.0.0", FOR_ITEMS, "Tells which items are in a Top-K list.")
                .flags(READONLY)
                .keys(RO),
        Command.of("TOPK.COUNT", "key item:string [item:string ...]", TopKCommands::count)
                .doc("2.0.0", FOR_ITEMS, "Returns the counts of items in a Top-K list.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("TOPK.LIST", "key [WITHCOUNT]", TopKCommands::list)
                .doc("2.0.0", "O(K*log(K)) where K is the length of the list.", "Returns the items of a Top-K list.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("TOPK.INFO", "key", TopKCommands::info)
                .doc("2.0.0", "O(1)", "Returns information about a Top-K list.")
                .flags(READONLY, FAST)
                .keys(RO),
        KIND.loadRow());

    private static final CommandException BAD_DECAY = new CommandException("TopK: invalid decay value. must be '<= 1' & '> 0'");
    private static final CommandException NO_MEMORY = new CommandException("ERR Insufficient memory to create topk data structure");
    private static final String BAD_INCREMENT =
            "TopK: increment must be an integer greater or equal to 0" + " ".repeat(28) + "and smaller or equal to 100,000";

    private static final int WIDTH_DEFAULT = 8;
    private static final int DEPTH_DEFAULT = 7;
    private static final double DECAY_DEFAULT = 0.9;
    private static final long DIMENSION_MAX = 0xFFFF_FFFFL;
    private static final long INCREMENT_MAX = 100_000;

    private static final String WITHCOUNT = "WITHCOUNT";

    private TopKCommands() {}

    private static void reserve(SlotCall call) {
        if (call.argc() != 3 && call.argc() != 6) {
            throw Errors.wrongArity("topk.reserve");
        }
        if (call.lookupWrite(1) != SlotStore.NONE) {
            throw new CommandException("TopK: key already exists");
        }
        TopKHeader header = new TopKHeader(call.buffer(SketchValue.HEADER_BUFFER));
        long k = dimension(call, 2, "k");
        if (call.argc() == 3) {
            header.begin(k, WIDTH_DEFAULT, DEPTH_DEFAULT, DECAY_DEFAULT);
        } else {
            header.begin(k, dimension(call, 3, "width"), dimension(call, 4, "depth"), Arguments.decimal(call.request(), 5, BAD_DECAY));
        }
        if (header.decay() <= 0 || header.decay() > 1) {
            throw BAD_DECAY;
        }
        SketchValue.create(call, ValueType.TOP_K, header, NO_MEMORY);
        call.changed(1, null);
        call.reply().ok();
    }

    private static long dimension(SlotCall call, int argument, String name) {
        if (!isBetween(call, argument, 1, DIMENSION_MAX)) {
            throw new CommandException("TopK: invalid " + name);
        }
        return call.integerArg(argument);
    }

    private static boolean isBetween(SlotCall call, int argument, long min, long max) {
        return Arguments.isInteger(call.request(), argument) && call.integerArg(argument) >= min && call.integerArg(argument) <= max;
    }

    /** The items before a wrong increment are counted, and so are those for which there is memory. */
    private static void add(SlotCall call, boolean increments) {
        if (increments && call.argc() % 2 != 0) {
            throw Errors.wrongArity("topk.incrby");
        }
        TopK list = new TopK(call, call.lookupWrite(1));
        long mark = call.reply().buffer().mark();
        int item = 2;
        try {
            for (; item < call.argc() && (!increments || isBetween(call, item + 1, 0, INCREMENT_MAX)); item += increments ? 2 : 1) {
                list.add(item, increments ? call.integerArg(item + 1) : 1);
                call.changedMany(1);
            }
        } finally {
            if (call.changes() > 0) {
                call.alsoChanged(call.store(), 1, null);
            }
            if (item < call.argc()) {
                call.repeatPart(item);
            }
        }
        // Redis replicates the wrong increment, too. An error would end the replication.
        boolean refused = item < call.argc() && !call.settings().streamed();
        if (refused) {
            call.reply().error(BAD_INCREMENT);
        }
        call.reply().arrayBefore(mark, call.changes() + (refused ? 1 : 0));
    }

    private static void query(SlotCall call) {
        TopK list = new TopK(call, call.lookupRead(1));
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            call.reply().bool(list.find(i) != TopK.NO_ENTRY);
        }
    }

    private static void count(SlotCall call) {
        TopK list = new TopK(call, call.lookupRead(1));
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            call.reply().integer(list.count(i));
        }
    }

    /** As in Redis, the beginning of the option is enough. */
    private static void list(SlotCall call) {
        if (call.argc() > 3) {
            throw Errors.wrongArity("topk.list");
        }
        if (call.argc() == 3 && !call.is(2, WITHCOUNT.substring(0, Math.min(WITHCOUNT.length(), call.request().length(2))))) {
            throw new CommandException("WITHCOUNT keyword expected");
        }
        new TopK(call, call.lookupRead(1)).replyList(call.argc() == 3);
    }

    private static void info(SlotCall call) {
        TopKHeader header = new TopK(call, call.lookupRead(1)).header();
        call.reply().map(4);
        SketchCommands.fact(call, "k", header.k());
        SketchCommands.fact(call, "width", header.width());
        SketchCommands.fact(call, "depth", header.depth());
        call.reply().status("decay");
        call.reply().dbl(header.decay());
    }
}
