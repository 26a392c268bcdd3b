package io.granary.modules.countmin;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.sketch.Header;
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
import java.util.Locale;

/** The commands for Count-Min sketches. */
public final class CountMinCommands {

    public static final WholeKind KIND = new WholeKind(ValueType.COUNT_MIN, CountMinHeader::new, "CMS.LOADVALUE");

    private static final String FOR_ITEMS = "O(D*N) where D is the depth and N the number of items.";
    private static final String FOR_COUNTERS = "O(N) where N is the number of counters.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.CMS,
        Command.of("CMS.INITBYDIM", "key width:integer depth:integer [CELL_SIZE size:integer]", CountMinCommands::createByDimensions)
                .doc("2.0.0", FOR_COUNTERS, "Creates a Count-Min sketch with this number of counters.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("CMS.INITBYPROB", "key error:double probability:double [CELL_SIZE size:integer]", CountMinCommands::createByProbability)
                .doc("2.0.0", FOR_COUNTERS, "Creates a Count-Min sketch that exceeds an error only with this probability.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("CMS.INCRBY", "key item:string increment:integer [item:string increment:integer ...]", CountMinCommands::increment)
                .doc("2.0.0", FOR_ITEMS, "Increases or decreases the counts of items in a Count-Min sketch.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("CMS.MERGE", "destination numkeys key [key ...] [WEIGHTS weight [weight ...]]", CountMinCommands::merge)
                .doc("2.0.0", "O(K*N) where K is the number of sketches and N the number of counters.",
                        "Replaces the counts of a Count-Min sketch with the sums of several sketches.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .keys(RO, ACCESS)
                .keyFinder(SketchCommands::findDestination)
                .since(FeatureLevel.V0_7_0),
        Command.of("CMS.QUERY", "key item:string [item:string ...]", CountMinCommands::query)
                .doc("2.0.0", FOR_ITEMS, "Returns the counts of items in a Count-Min sketch.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("CMS.INFO", "key", CountMinCommands::info)
                .doc("2.0.0", "O(1)", "Returns information about a Count-Min sketch.")
                .flags(READONLY, FAST)
                .keys(RO),
        KIND.loadRow());

    private static final CommandException BAD_NUMBER = new CommandException("CMS: Cannot parse number");
    private static final CommandException NO_MEMORY = new CommandException("CMS: Insufficient memory to create the key");

    private CountMinCommands() {}

    // -- new sketches

    private static void createByDimensions(SlotCall call) {
        requireNoKey(call);
        create(call, dimension(call, 2, "width"), dimension(call, 3, "depth"));
    }

    private static long dimension(SlotCall call, int argument, String name) {
        if (!Arguments.isInteger(call.request(), argument) || call.integerArg(argument) < 1) {
            throw new CommandException("CMS: invalid " + name);
        }
        return call.integerArg(argument);
    }

    /** Each row halves the probability. Redis calculates their number with floats. */
    private static void createByProbability(SlotCall call) {
        requireNoKey(call);
        double width = Math.ceil(2 / fraction(call, 2, "overestimation"));
        double depth = Math.ceil((float) StrictMath.log10((float) fraction(call, 3, "prob")) / (float) StrictMath.log10(0.5));
        create(call, (long) width, (long) depth);
    }

    private static double fraction(SlotCall call, int argument, String name) {
        CommandException refusal = new CommandException("CMS: invalid " + name + " value");
        double fraction = Arguments.decimal(call.request(), argument, refusal);
        if (fraction <= 0 || fraction >= 1) {
            throw refusal;
        }
        return fraction;
    }

    private static long cellBytes(SlotCall call) {
        if (call.argc() == 4) {
            return CountMinHeader.USUAL_CELL_BYTES;
        }
        if (!call.is(4, "CELL_SIZE")) {
            throw new CommandException("CMS: unknown argument");
        }
        if (!Arguments.isInteger(call.request(), 5) || !CountMinHeader.isCellSize(call.integerArg(5))) {
            throw new CommandException("CMS: CELL_SIZE must be 1, 2, 4 or 8");
        }
        call.require(FeatureLevel.V0_7_0);
        return call.integerArg(5);
    }

    private static void requireNoKey(SlotCall call) {
        if (call.argc() != 4 && call.argc() != 6) {
            throw Errors.wrongArity(call.request().toText(0).toLowerCase(Locale.ROOT));
        }
        if (call.lookupWrite(1) != SlotStore.NONE) {
            throw new CommandException("CMS: key already exists");
        }
    }

    private static void create(SlotCall call, long width, long depth) {
        if (depth < 1 || width > Long.MAX_VALUE / depth) {
            throw new CommandException("CMS: invalid init arguments");
        }
        Header header = new CountMinHeader(call.buffer(SketchValue.HEADER_BUFFER)).begin(width, depth, cellBytes(call));
        SketchValue.create(call, ValueType.COUNT_MIN, header, NO_MEMORY);
        call.changed(1, null);
        call.reply().ok();
    }

    // -- counts

    private static void increment(SlotCall call) {
        if (call.argc() % 2 != 0) {
            throw Errors.wrongArity("cms.incrby");
        }
        CountMinSketch sketch = new CountMinSketch(call, 1, call.lookupWrite(1));
        for (int i = 2; i < call.argc(); i += 2) {
            long increment = Arguments.integer(call.request(), i + 1, BAD_NUMBER);
            if (increment == Long.MIN_VALUE) {
                throw new CommandException("CMS: invalid increment");
            }
            if (increment < 0) {
                call.require(FeatureLevel.V0_7_0);
            }
            sketch.own(i);
        }
        call.reply().array(call.argc() / 2 - 1L);
        for (int i = 2; i < call.argc(); i += 2) {
            long increment = call.integerArg(i + 1);
            // Redis 8.12 skips an increment that does not fit. What earlier versions know keeps their meaning, which is in stored logs.
            boolean saturates = increment >= 0 && sketch.header().cellBytes() == CountMinHeader.USUAL_CELL_BYTES;
            boolean applied = saturates || sketch.fits(i, increment);
            long count = applied ? sketch.add(i, increment) : 0;
            boolean failed = !applied || (saturates && count == sketch.header().countMax());
            // The request is replicated nevertheless. An error would end the replication.
            if (failed && !call.settings().streamed()) {
                call.reply().error(increment < 0 ? "CMS: INCRBY underflow" : "CMS: INCRBY overflow");
            } else {
                call.reply().integer(count);
            }
        }
        sketch.bytes().writeHeader();
        call.changed(1, null);
    }

    private static void merge(SlotCall call) {
        new CountMinMerge(call).run();
        call.changed(1, null);
        call.reply().ok();
    }

    private static void query(SlotCall call) {
        CountMinSketch sketch = new CountMinSketch(call, 1, call.lookupRead(1));
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            call.reply().integer(sketch.count(i));
        }
    }

    private static void info(SlotCall call) {
        CountMinHeader header = new CountMinSketch(call, 1, call.lookupRead(1)).header();
        // Redis 8.8 has no field for the size
        boolean sized = header.cellBytes() != CountMinHeader.USUAL_CELL_BYTES;
        call.reply().map(sized ? 4 : 3);
        SketchCommands.fact(call, "width", header.width());
        SketchCommands.fact(call, "depth", header.depth());
        SketchCommands.fact(call, "count", header.total());
        if (sized) {
            SketchCommands.fact(call, "cell_size", header.cellBytes());
        }
    }
}
