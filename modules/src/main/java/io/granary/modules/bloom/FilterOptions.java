package io.granary.modules.bloom;

import static io.granary.slots.command.FilterSettings.CAPACITY_MAX;
import static io.granary.slots.command.FilterSettings.EXPANSION_MAX;

import io.granary.modules.sketch.SketchCommands;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FilterSettings;
import io.granary.slots.command.SlotCall;

/**
 * How a command makes a new chain of filters: the options of BF.RESERVE and BF.INSERT. They are parsed as in Redis, which looks at
 * one or two letters of an option of BF.INSERT and ignores unknown options of BF.RESERVE.
 */
final class FilterOptions {

    private static final CommandException BAD_ERROR = new CommandException("ERR bad error rate");
    private static final CommandException ERROR_OUT_OF_RANGE =
            new CommandException("ERR error rate must be in the range (0.000000, 1.000000)");
    private static final CommandException BAD_CAPACITY = new CommandException("ERR bad capacity");
    private static final CommandException BAD_EXPANSION = new CommandException("ERR bad expansion");
    private static final CommandException BAD_ERROR_OF_INSERT = new CommandException("Bad error rate");
    private static final CommandException BAD_CAPACITY_OF_INSERT = new CommandException("Bad capacity");
    private static final CommandException BAD_EXPANSION_OF_INSERT = new CommandException("Bad expansion");
    private static final CommandException NOT_CREATED = new CommandException("ERR could not create filter");

    /** Higher error rates count as this one. */
    private static final double ERROR_MAX = 0.25;

    private double error;
    private long capacity;
    private long expansion;
    private boolean fixed;
    private boolean creating = true;
    private int items;
    private boolean givesError;
    private boolean givesCapacity;
    private boolean givesExpansion;

    private FilterOptions(SlotCall call) {
        FilterSettings.Bloom defaults = call.settings().filters().bloom();
        error = Math.min(ERROR_MAX, defaults.error());
        capacity = defaults.capacity();
        expansion = defaults.expansion();
        fixed = expansion == 0;
    }

    /** The options of BF.ADD and BF.MADD, which have none. */
    static FilterOptions defaults(SlotCall call) {
        FilterOptions options = new FilterOptions(call);
        options.items = 2;
        return options;
    }

    /** Whether the command creates a missing key. */
    boolean creating() {
        return creating;
    }

    /** The argument with the first item. */
    int items() {
        return items;
    }

    /** Creates the filters. The key does not exist. */
    BloomValue create(SlotCall call) {
        requireAgreedDefaults(call.settings().filters());
        ChainHeader header = BloomValue.newHeader(call);
        int options = ChainHeader.EXACT | ChainHeader.LONG_HASHES | (fixed ? ChainHeader.FIXED : 0);
        header.begin(0, 0, options, (int) expansion);
        if (!header.add(capacity, fixed ? error : error / 2)) {
            throw NOT_CREATED;
        }
        BloomValue created = BloomValue.create(call, header);
        BloomCommands.KIND.repeatNew(call, header);
        return created;
    }

    private void requireAgreedDefaults(FilterSettings defaults) {
        if (!givesError) {
            defaults.requireAgreed("bf-error-rate", settings -> settings.bloom().error());
        }
        if (!givesCapacity) {
            defaults.requireAgreed("bf-initial-size", settings -> settings.bloom().capacity());
        }
        if (!givesExpansion) {
            defaults.requireAgreed("bf-expansion-factor", settings -> settings.bloom().expansion());
        }
    }

    private static boolean isRate(double value) {
        return value > 0 && value < 1;
    }

    // -- BF.RESERVE key error capacity [EXPANSION expansion] [NONSCALING]

    static FilterOptions ofReserve(SlotCall call) {
        Request request = call.request();
        FilterOptions options = new FilterOptions(call);
        options.givesError = true;
        options.givesCapacity = true;
        options.error = Arguments.decimal(request, 2, BAD_ERROR);
        if (!isRate(options.error)) {
            throw ERROR_OUT_OF_RANGE;
        }
        options.error = Math.min(ERROR_MAX, options.error);
        options.capacity = Arguments.integer(request, 3, BAD_CAPACITY);
        if (options.capacity < 1 || options.capacity > CAPACITY_MAX) {
            throw Errors.err("capacity must be in the range [1, " + CAPACITY_MAX + "]");
        }
        options.fixed |= SketchCommands.find(call, 4, "NONSCALING") > 0;
        int word = SketchCommands.find(call, 4, "EXPANSION");
        if (word > 0) {
            options.readExpansion(call, word + 1);
        }
        return options;
    }

    private void readExpansion(SlotCall call, int argument) {
        if (argument == call.argc()) {
            throw Errors.err("no expansion");
        }
        givesExpansion = true;
        expansion = Arguments.integer(call.request(), argument, BAD_EXPANSION);
        if (expansion != 0 && fixed) {
            throw new CommandException("Nonscaling filters cannot expand");
        }
        if (expansion < 0 || expansion > EXPANSION_MAX) {
            throw Errors.err("expansion must be in the range [0, " + EXPANSION_MAX + "]");
        }
        fixed = expansion == 0;
    }

    // -- BF.INSERT key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] ITEMS item [item ...]

    static FilterOptions ofInsert(SlotCall call) {
        FilterOptions options = new FilterOptions(call);
        int next = 2;
        while (next < call.argc() && options.items == 0) {
            next = options.readOption(call, next);
        }
        options.fixed |= options.expansion == 0;
        if (options.items == 0 || options.items == call.argc()) {
            throw Errors.wrongArity("bf.insert");
        }
        return options;
    }

    /** Reads an option. Returns the position after it. */
    private int readOption(SlotCall call, int word) {
        switch (SketchCommands.letter(call, word, 0)) {
            case 'i' -> items = word + 1;
            case 'n' -> {
                if (SketchCommands.letter(call, word, 2) == 'c') {
                    creating = false;
                } else {
                    fixed = true;
                }
            }
            case 'e', 'c' -> {
                if (word + 1 == call.argc()) {
                    throw Errors.wrongArity("bf.insert");
                }
                readNumber(call, word);
                return word + 2;
            }
            default -> throw new CommandException("Unknown argument received");
        }
        return word + 1;
    }

    private void readNumber(SlotCall call, int word) {
        Request request = call.request();
        if (SketchCommands.letter(call, word, 0) == 'c') {
            givesCapacity = true;
            capacity = Arguments.integer(request, word + 1, BAD_CAPACITY_OF_INSERT);
            if (capacity < 1 || capacity > CAPACITY_MAX) {
                throw BAD_CAPACITY_OF_INSERT;
            }
        } else if (SketchCommands.letter(call, word, 1) == 'r') {
            double rate = Arguments.decimal(request, word + 1, BAD_ERROR_OF_INSERT);
            if (!isRate(rate)) {
                throw BAD_ERROR_OF_INSERT;
            }
            givesError = true;
            error = Math.min(ERROR_MAX, rate);
        } else {
            givesExpansion = true;
            expansion = Arguments.integer(request, word + 1, BAD_EXPANSION_OF_INSERT);
            if (expansion < 0 || expansion > EXPANSION_MAX) {
                throw BAD_EXPANSION_OF_INSERT;
            }
        }
    }
}
