package io.granary.modules.cuckoo;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.FilterSettings.CAPACITY_MAX;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.cuckoo.CuckooFilter.Outcome;
import io.granary.modules.sketch.ChunkedKind;
import io.granary.modules.sketch.Header;
import io.granary.modules.sketch.SketchCommands;
import io.granary.modules.sketch.SketchValue;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.FilterSettings;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The commands that create Cuckoo filters, and add, delete and look for items. */
public final class CuckooCommands {

    public static final ChunkedKind KIND = new ChunkedKind(ValueType.CUCKOO, FeatureLevel.V0_7_0, CuckooHeader::new, "CF.LOADCHUNK");

    private static final String INSERT_SYNOPSIS = "key [CAPACITY capacity:integer] [NOCREATE] ITEMS item:string [item:string ...]";
    private static final String FOR_ONE = "O(K) where K is the number of tables.";
    private static final String FOR_MANY = "O(K*N) where K is the number of tables and N the number of items.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.CUCKOO,
        Command.of("CF.RESERVE", "key capacity:integer [BUCKETSIZE bucketsize:integer] [MAXITERATIONS maxiterations:integer]"
                                + " [EXPANSION expansion:integer]",
                        CuckooCommands::reserve)
                .doc("1.0.0", "O(N) where N is the capacity.", "Creates an empty Cuckoo filter.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("CF.ADD", "key item:string", (SlotCall call) -> add(call, false))
                .doc("1.0.0", FOR_ONE, "Adds an item to a Cuckoo filter, which is created if need be.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("CF.ADDNX", "key item:string", (SlotCall call) -> add(call, true))
                .doc("1.0.0", FOR_ONE, "Adds an item to a Cuckoo filter unless it seems to be there.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("CF.INSERT", INSERT_SYNOPSIS, (SlotCall call) -> insert(call, false))
                .doc("1.0.0", FOR_MANY, "Adds items to a Cuckoo filter, which is created with this capacity if need be.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("CF.INSERTNX", INSERT_SYNOPSIS, (SlotCall call) -> insert(call, true))
                .doc("1.0.0", FOR_MANY, "Adds items to a Cuckoo filter unless they seem to be there.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("CF.DEL", "key item:string", CuckooCommands::delete)
                .doc("1.0.0", "O(K) where K is the number of tables; now and then as CF.COMPACT.",
                        "Deletes an item once from a Cuckoo filter.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("CF.COMPACT", "key", CuckooCommands::compact)
                .doc("1.0.0", "O(K*N) where K is the number of tables and N the size of the filter.",
                        "Moves the items of a Cuckoo filter to its older tables, and frees empty ones.")
                .flags(WRITE)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("CF.EXISTS", "key item:string", CuckooCommands::replyWhich)
                .doc("1.0.0", FOR_ONE, "Tells whether an item may be in a Cuckoo filter.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("CF.MEXISTS", "key item:string [item:string ...]", CuckooCommands::existMany)
                .doc("1.0.0", FOR_MANY, "Tells which items may be in a Cuckoo filter.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("CF.COUNT", "key item:string", CuckooCommands::count)
                .doc("1.0.0", FOR_ONE, "Returns how often an item may be in a Cuckoo filter.")
                .flags(READONLY, FAST)
                .keys(RO));

    static final CommandException EXISTS = new CommandException("ERR item exists");

    private static final CommandException BAD_CAPACITY = new CommandException("Bad capacity");
    private static final CommandException NO_MEMORY = new CommandException("ERR Insufficient memory to create filter");

    /** A replica of version 0.7.0 ends its stream at a smaller capacity in CF.INSERT. */
    private static final long CAPACITY_MIN_OF_0_7 = 4;

    /** The capacity of a request that gives none. */
    private static final long BY_DEFAULT = -1;

    private CuckooCommands() {}

    // -- new filters

    private static FilterSettings.Cuckoo defaults(SlotCall call) {
        return call.settings().filters().cuckoo();
    }

    private static void reserve(SlotCall call) {
        if (call.argc() % 2 == 0) {
            throw Errors.wrongArity("cf.reserve");
        }
        long capacity = Arguments.integer(call.request(), 2, BAD_CAPACITY);
        int moves = option(call, "MAXITERATIONS", defaults(call).moves(), 1, FilterSettings.MOVES_MAX);
        int bucketSize = option(call, "BUCKETSIZE", defaults(call).bucketSize(), 1, FilterSettings.BUCKET_SIZE_MAX);
        int expansion = option(call, "EXPANSION", defaults(call).expansion(), 0, FilterSettings.EXPANSION_MAX);
        requireAgreedDefaults(call, word -> SketchCommands.find(call, 3, word) == 0);
        if (capacity < 2L * bucketSize || capacity > CAPACITY_MAX) {
            throw new CommandException("Capacity must be in the range [2 * BUCKETSIZE, " + CAPACITY_MAX + "]");
        }
        if (call.isPresent(call.lookupWrite(1), ValueType.CUCKOO)) {
            throw EXISTS;
        }
        create(call, capacity, bucketSize, moves, expansion);
        ChunkedKind.reserved(call);
    }

    private static void requireAgreedDefaults(SlotCall call, Predicate<String> lacksOption) {
        FilterSettings defaults = call.settings().filters();
        if (lacksOption.test("BUCKETSIZE")) {
            defaults.requireAgreed("cf-bucket-size", settings -> settings.cuckoo().bucketSize());
        }
        if (lacksOption.test("MAXITERATIONS")) {
            defaults.requireAgreed("cf-max-iterations", settings -> settings.cuckoo().moves());
        }
        if (lacksOption.test("EXPANSION")) {
            defaults.requireAgreed("cf-expansion-factor", settings -> settings.cuckoo().expansion());
        }
    }

    private static int option(SlotCall call, String word, int byDefault, int min, int max) {
        int argument = SketchCommands.find(call, 3, word) + 1;
        if (argument == 1) {
            return byDefault;
        }
        if (argument == call.argc() || !Arguments.isInteger(call.request(), argument)) {
            throw new CommandException("Couldn't parse " + word);
        }
        long number = call.integerArg(argument);
        if (number < min || number > max) {
            throw new CommandException(word + ": value must be in the range [" + min + ", " + max + "]");
        }
        return (int) number;
    }

    private static long create(SlotCall call, long capacity, int bucketSize, int moves, int expansion) {
        Header header = CuckooFilter.newHeader(call).begin(roundedUp(capacity / bucketSize), bucketSize, moves, (int) roundedUp(expansion));
        long record = SketchValue.create(call, ValueType.CUCKOO, header, NO_MEMORY);
        KIND.repeatNew(call, header);
        return record;
    }

    /** The next power of two; 0 for 0. */
    private static long roundedUp(long number) {
        return number <= 1 ? number : Long.highestOneBit(number - 1) << 1;
    }

    // -- additions

    /** The filter to which a command adds items. A capacity of 0 means that a missing key is not created. */
    private static CuckooFilter filterToFill(SlotCall call, long capacity) {
        long record = call.lookupWrite(1);
        FilterSettings.Cuckoo defaults = defaults(call);
        if (record == SlotStore.NONE && capacity != 0) {
            requireAgreedDefaults(call, _ -> true);
            if (capacity == BY_DEFAULT) {
                call.settings().filters().requireAgreed("cf-initial-size", settings -> settings.cuckoo().capacity());
            }
            long atLeastTwoBuckets = Math.max(capacity == BY_DEFAULT ? defaults.capacity() : capacity, 2L * defaults.bucketSize());
            return new CuckooFilter(call, create(call, atLeastTwoBuckets, defaults.bucketSize(), defaults.moves(), defaults.expansion()));
        }
        CuckooFilter filter = new CuckooFilter(call, record);
        // A followed server may allow more tables.
        if (filter.header().blocks() >= defaults.tablesMax() && !call.settings().streamed()) {
            throw new CommandException("Maximum expansions reached");
        }
        return filter;
    }

    private static Outcome add(CuckooFilter filter, int argument, boolean onlyNew) {
        long hash = filter.hash(argument);
        return onlyNew && filter.contains(hash) ? Outcome.KNOWN : filter.add(hash);
    }

    private static void add(SlotCall call, boolean onlyNew) {
        Outcome outcome = add(filterToFill(call, BY_DEFAULT), 2, onlyNew);
        switch (outcome) {
            case ADDED -> call.changed(1, null);
            case KNOWN -> { }
            case FULL -> throw new CommandException("Filter is full");
            case NO_MEMORY -> throw new CommandException("ERR Insufficient memory");
        }
        call.reply().bool(outcome == Outcome.ADDED);
    }

    /** As in Redis, only the first letter of an option counts. */
    private static void insert(SlotCall call, boolean onlyNew) {
        long capacity = BY_DEFAULT;
        boolean creating = true;
        int word = 2;
        for (; word < call.argc() && SketchCommands.letter(call, word, 0) != 'i'; word++) {
            switch (SketchCommands.letter(call, word, 0)) {
                case 'n' -> creating = false;
                case 'c' -> capacity = ++word < call.argc() ? capacity(call, word) : capacity;
                default -> throw new CommandException("Unknown argument received");
            }
        }
        if (word + 1 >= call.argc()) {
            throw Errors.wrongArity(onlyNew ? "cf.insertnx" : "cf.insert");
        }
        insert(call, filterToFill(call, creating ? capacity : 0), word + 1, onlyNew);
    }

    private static long capacity(SlotCall call, int argument) {
        long capacity = Arguments.integer(call.request(), argument, BAD_CAPACITY);
        // the primary may have smaller buckets
        if (capacity < 2L * (call.settings().streamed() ? 1 : defaults(call).bucketSize()) || capacity > CAPACITY_MAX) {
            throw new CommandException("Capacity must be in the range [cf-bucket-size * 2, " + CAPACITY_MAX + "]");
        }
        if (capacity < CAPACITY_MIN_OF_0_7) {
            call.require(FeatureLevel.V0_8_0);
        }
        return capacity;
    }

    /** If there is no memory for an item, the later ones are not added either. So replicas can repeat the beginning of the request. */
    private static void insert(SlotCall call, CuckooFilter filter, int first, boolean onlyNew) {
        call.reply().array((long) call.argc() - first);
        int failed = 0;
        // only the requests of a followed server are streamed with other defaults
        boolean reportsFull = call.settings().streamed() && !defaults(call).equals(FilterSettings.DEFAULT.cuckoo());
        for (int i = first; i < call.argc(); i++) {
            Outcome outcome = failed > 0 ? Outcome.NO_MEMORY : add(filter, i, onlyNew);
            if (outcome == Outcome.ADDED) {
                call.changedMany(1);
            } else if (outcome == Outcome.NO_MEMORY && failed == 0) {
                failed = i;
            }
            if (outcome == Outcome.FULL && reportsFull) {
                call.reply().error(FilterSettings.FULL_HERE);
            } else if (call.reply().resp3() && !onlyNew) {
                call.reply().bool(outcome == Outcome.ADDED);
            } else {
                call.reply().integer(outcome == Outcome.ADDED ? 1 : outcome == Outcome.KNOWN ? 0 : -1);
            }
        }
        if (call.changes() > 0) {
            call.alsoChanged(call.store(), 1, null);
        }
        if (failed > 0) {
            call.repeatPart(failed);
            if (call.settings().streamed()) {
                // The primary has added the item, and no client reads this reply.
                throw Errors.OUT_OF_MEMORY;
            }
        }
    }

    // -- deletions

    private static CuckooFilter filterToChange(SlotCall call, String missing) {
        long record = call.lookupWrite(1);
        if (!SketchValue.isIn(call, record, ValueType.CUCKOO)) {
            throw new CommandException(missing);
        }
        return new CuckooFilter(call, record);
    }

    private static void delete(SlotCall call) {
        CuckooFilter filter = filterToChange(call, "Not found");
        boolean deleted = filter.delete(filter.hash(2));
        if (deleted) {
            call.changed(1, null);
        }
        call.reply().bool(deleted);
    }

    private static void compact(SlotCall call) {
        filterToChange(call, "Cuckoo filter was not found").compact(true);
        call.changed(1, null);
        call.reply().ok();
    }

    // -- look-ups; no item is in a key of another type

    private static @Nullable CuckooFilter filterToRead(SlotCall call) {
        long record = call.lookupRead(1);
        return SketchValue.isIn(call, record, ValueType.CUCKOO) ? new CuckooFilter(call, record) : null;
    }

    private static void existMany(SlotCall call) {
        call.reply().array(call.argc() - 2L);
        replyWhich(call);
    }

    private static void replyWhich(SlotCall call) {
        CuckooFilter filter = filterToRead(call);
        for (int i = 2; i < call.argc(); i++) {
            call.reply().bool(filter != null && filter.contains(filter.hash(i)));
        }
    }

    private static void count(SlotCall call) {
        CuckooFilter filter = filterToRead(call);
        call.reply().integer(filter == null ? 0 : filter.count(filter.hash(2)));
    }
}
