package io.granary.slots.command;

import io.granary.resp.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One row of the command table: a command or subcommand, with all its metadata for the server, clients and documentation. A
 * declaration begins with the synopsis. Each refinement returns a new row, so all nodes of a JVM can share the rows. A
 * {@link CommandTable} copies the rows and adds their indexes and subcommands.
 *
 * @param <C> the kind of call that the body needs
 */
public final class Command<C> {

    /**
     * The most arguments of a command without keys. A command may have many keys, because they are not copied. Other arguments
     * become objects on the Java heap, which has no room for millions of them.
     */
    private static final int ARGUMENTS_WITHOUT_KEYS_MAX = 1 << 17;

    /** Stands for the body of a command that only has subcommands. Requests of such a command are refused. */
    private static final Body<Object> NONE = _ -> {
        throw new IllegalStateException("a command that only has subcommands");
    };

    private final String name;
    private final String fullName;
    private final Syntax syntax;
    private final Body<? super C> body;

    private long flagBits;
    private @Nullable Predicate<Request> addsNoData;
    private long declaredCategories;
    private boolean categoriesDeclared;
    private int arity;
    private int argumentsMax = ARGUMENTS_WITHOUT_KEYS_MAX;
    /** A second number of arguments that requests may have; 0 if there is none. */
    private int otherArguments;
    private @Nullable Group group;
    private CommandDoc doc = CommandDoc.NONE;
    private List<String> tips = List.of();
    private List<KeySpec> keyUses = List.of();
    private boolean keysPlaced;
    private @Nullable KeyFinder keyFinder;
    private KeySpecs keySpecs = KeySpecs.NONE;
    private ChannelUse channelUse = ChannelUse.NONE;
    private @Nullable Reach reach;
    private FeatureLevel level = FeatureLevel.REDIS;

    private int firstKey;
    private int lastKey;
    private int keyStep;
    private boolean oneKey;
    private int oneKeyFlags;
    private int index = -1;
    private @Nullable Command<C> container;
    private List<Command<C>> subcommands = List.of();
    private @Nullable NameIndex<C> subcommandNames;

    private Command(String name, Syntax syntax, Body<? super C> body) {
        this.name = name;
        this.fullName = name.toLowerCase(Locale.ROOT).replace(' ', '|');
        this.syntax = syntax;
        this.body = body;
        this.arity = syntax.arity(words());
    }

    private Command(Command<? super C> row) {
        this(row, row.body);
    }

    private Command(Command<? super C> row, Body<? super C> newBody) {
        name = row.name;
        fullName = row.fullName;
        syntax = row.syntax;
        body = newBody;
        flagBits = row.flagBits;
        addsNoData = row.addsNoData;
        declaredCategories = row.declaredCategories;
        categoriesDeclared = row.categoriesDeclared;
        arity = row.arity;
        argumentsMax = row.argumentsMax;
        otherArguments = row.otherArguments;
        group = row.group;
        doc = row.doc;
        tips = row.tips;
        keyUses = row.keyUses;
        keysPlaced = row.keysPlaced;
        keyFinder = row.keyFinder;
        keySpecs = row.keySpecs;
        channelUse = row.channelUse;
        reach = row.reach;
        level = row.level;
        firstKey = row.firstKey;
        lastKey = row.lastKey;
        keyStep = row.keyStep;
        oneKey = row.oneKey;
        oneKeyFlags = row.oneKeyFlags;
    }

    /** Declares a command, such as {@code "GET"}, or a subcommand if the name has two words, such as {@code "CLIENT LIST"}. */
    public static <C> Command<C> of(String name, String synopsis, Body<C> body) {
        return new Command<>(name, Syntax.of(synopsis), Objects.requireNonNull(body));
    }

    /** A command that only has subcommands. */
    public static <C> Command<C> container(String name) {
        return new Command<C>(name, Syntax.of(""), NONE).arity(-2);
    }

    /** Puts rows into a group, except for rows that name another group. */
    @SafeVarargs
    public static <C> List<Command<C>> family(Group group, Command<C>... rows) {
        List<Command<C>> family = new ArrayList<>();
        for (Command<C> row : rows) {
            family.add(row.group == null ? row.group(group) : row);
        }
        return List.copyOf(family);
    }

    /** Documents the first version of Redis with this command, its complexity, and its effect in one line. */
    public Command<C> doc(String since, String complexity, String summary) {
        Command<C> row = new Command<>(this);
        row.doc = doc.with(since, complexity, summary);
        return row;
    }

    /** Documents how a version of Redis has changed the command. */
    public Command<C> history(String since, String change) {
        Command<C> row = new Command<>(this);
        row.doc = doc.with(new CommandDoc.Change(since, change));
        return row;
    }

    public Command<C> deprecated(String since, String replacedBy) {
        Command<C> row = new Command<>(this);
        row.doc = doc.deprecated(since, replacedBy);
        return row;
    }

    /**
     * Declares the feature level of a command that the replication log contains as the client has sent it, or that makes values of
     * a new type. As long as a replica does not have this level, the command is refused.
     */
    public Command<C> since(FeatureLevel release) {
        Body<? super C> unrestricted = body;
        Command<C> row = new Command<>(this, call -> {
            ((SlotCall) call).require(release);
            unrestricted.run(call);
        });
        row.level = release;
        return row;
    }

    /** Adds a step that runs after the body has succeeded. A module extends a generic command in this way. */
    public Command<C> followedBy(Body<? super C> step) {
        Body<? super C> first = body;
        return new Command<>(this, call -> {
            first.run(call);
            step.run(call);
        });
    }

    /** Marks a command that only servers send to each other. */
    public Command<C> system() {
        Command<C> row = new Command<>(this);
        row.doc = doc.forSystem();
        return row;
    }

    public Command<C> flags(CommandFlag... flags) {
        Command<C> row = new Command<>(this);
        for (CommandFlag flag : flags) {
            row.flagBits |= flag.bit();
        }
        return row;
    }

    /** Exempts the requests that cannot add data from {@link CommandFlag#DENYOOM}. The condition also gets invalid requests. */
    public Command<C> addsNoDataIf(Predicate<Request> condition) {
        Command<C> row = new Command<>(this);
        row.addsNoData = condition;
        return row;
    }

    /** Adds the next key specification: how the command uses the next key, or keys, in the synopsis. */
    public Command<C> keys(KeyFlag... flags) {
        List<KeySpec> uses = new ArrayList<>(keyUses);
        uses.add(KeySpec.unknown(null, flags));
        return withKeys(uses, false, keyFinder);
    }

    /** Adds a remark on the flags of the last key specification. */
    public Command<C> keyNotes(String notes) {
        List<KeySpec> uses = new ArrayList<>(keysPlaced ? keySpecs.list() : keyUses);
        uses.add(uses.removeLast().withNotes(notes));
        return withKeys(uses, keysPlaced, keyFinder);
    }

    /**
     * Adds a complete key specification, for a command whose synopsis does not tell where the keys are. Such a command has to
     * declare all its key specifications in this way.
     */
    public Command<C> keySpec(KeySpec spec) {
        List<KeySpec> uses = new ArrayList<>(keysPlaced ? keyUses : List.of());
        uses.add(spec);
        return withKeys(uses, true, keyFinder);
    }

    /**
     * Sets code that finds the keys. It is necessary if keys follow a keyword ({@link KeyOption}), if the key specifications cannot
     * describe the keys, or if the flags of the keys depend on the arguments.
     */
    public Command<C> keyFinder(KeyFinder finder) {
        return withKeys(keyUses, keysPlaced, finder);
    }

    /** Declares which arguments are channels. The user needs permission for them. */
    public Command<C> channels(ChannelUse use) {
        Command<C> row = new Command<>(this);
        row.channelUse = use;
        return row;
    }

    /** Declares what the command can show or change besides the keys and channels in its request. */
    public Command<C> reach(Reach newReach) {
        Command<C> row = new Command<>(this);
        row.reach = newReach;
        return row;
    }

    private Command<C> withKeys(List<KeySpec> uses, boolean placed, @Nullable KeyFinder finder) {
        Command<C> row = new Command<>(this);
        row.keyUses = List.copyOf(uses);
        row.keysPlaced = placed;
        row.keyFinder = finder;
        row.argumentsMax = Integer.MAX_VALUE;
        row.keySpecs = new KeySpecs(placed ? uses : placed(uses), finder);
        row.firstKey = row.keySpecs.firstKey();
        row.lastKey = row.keySpecs.lastKey();
        row.keyStep = row.keySpecs.keyStep();
        row.oneKey = row.keySpecs.isOneKey();
        row.oneKeyFlags = row.oneKey ? row.keySpecs.list().getFirst().flags() : 0;
        row.flagBits &= ~CommandFlag.MOVABLEKEYS.bit();
        row.flagBits |= row.keySpecs.movable() ? CommandFlag.MOVABLEKEYS.bit() : 0;
        return row;
    }

    /**
     * Combines the declared uses of keys with their places in the synopsis. A single use applies to all of several neighbouring
     * keys.
     */
    private List<KeySpec> placed(List<KeySpec> uses) {
        List<Syntax.KeyPlace> places = syntax.keyPlaces(words());
        List<KeySpec> placed = new ArrayList<>();
        for (int i = 0; i < Math.min(uses.size(), places.size()); i++) {
            KeySpec use = uses.get(i);
            placed.add(new KeySpec(use.flags(), use.notes(), places.get(i).begin(), places.get(i).find()));
        }
        if (uses.size() == 1 && places.size() > 1) {
            KeySpec only = placed.getFirst();
            placed.set(0, new KeySpec(only.flags(), only.notes(), only.begin(), new KeySpec.Range(places.size() - 1, 1, 0)));
        }
        return placed;
    }

    /** Adds hints for proxies and clients, such as {@code "request_policy:multi_shard"}. */
    public Command<C> tips(String... newTips) {
        Command<C> row = new Command<>(this);
        row.tips = List.of(newTips);
        return row;
    }

    public Command<C> group(Group newGroup) {
        Command<C> row = new Command<>(this);
        row.group = newGroup;
        return row;
    }

    /** Declares the ACL categories that do not follow from the flags. They replace the category of the group. */
    public Command<C> categories(AclCategory... categories) {
        Command<C> row = new Command<>(this);
        row.categoriesDeclared = true;
        for (AclCategory category : categories) {
            row.declaredCategories |= category.bit();
        }
        return row;
    }

    /** Sets the arity if the synopsis implies a wrong one. */
    public Command<C> arity(int newArity) {
        Command<C> row = new Command<>(this);
        row.arity = newArity;
        return row;
    }

    /**
     * Copies a declared row into a command table, which may have a narrower type of call. The copy gets its index here and its
     * subcommands later.
     */
    static <C> Command<C> row(Command<? super C> declared, int index, @Nullable Command<C> container) {
        Command<C> row = new Command<>(declared);
        row.checkKeys();
        row.reach = row.reach();
        row.index = index;
        row.container = container;
        return row;
    }

    private void checkKeys() {
        if (keySpecs.lacksFinder()) {
            throw new IllegalArgumentException(name + ": keys that follow a keyword need a key finder");
        }
        if (keysPlaced) {
            return;
        }
        int places = syntax.keyPlaces(words()).size();
        boolean matched = keyUses.size() == places || keyUses.size() == 1 && places > 1;
        if (!matched) {
            throw new IllegalArgumentException(
                    name + ": its synopsis has keys in " + places + " places, but " + keyUses.size() + " uses are declared");
        }
    }

    void subcommands(List<Command<C>> rows) {
        subcommands = List.copyOf(rows);
        List<String> words = new ArrayList<>();
        for (Command<C> row : rows) {
            words.add(row.lastWord());
        }
        subcommandNames = new NameIndex<>(words, rows);
    }

    /** The names of the subcommands; null if there are none. */
    @Nullable NameIndex<C> subcommandNames() {
        return subcommandNames;
    }

    private int words() {
        return fullName.indexOf('|') < 0 ? 1 : 2;
    }

    /** The last word of the name. For a subcommand this is the subcommand's own name. */
    String lastWord() {
        return name.substring(name.lastIndexOf(' ') + 1);
    }

    /** The name as declared: {@code "CLIENT LIST"}. */
    public String name() {
        return name;
    }

    /** The name in replies and statistics: {@code "client|list"}. */
    public String fullName() {
        return fullName;
    }

    public Syntax syntax() {
        return syntax;
    }

    public CommandDoc doc() {
        return doc;
    }

    /** The level that replicas need for this command. */
    public FeatureLevel level() {
        return level;
    }

    public Group group() {
        return group == null ? Group.GENERIC : group;
    }

    public List<String> tips() {
        return tips;
    }

    /** The index of the command in its table, from 0 to the size of the table minus 1. */
    public int index() {
        return index;
    }

    /** The number of arguments, including the name. A negative number is a minimum: -2 means two or more arguments. */
    public int arity() {
        return arity;
    }

    /** The command also accepts requests with {@code count} arguments, including the name, which Redis refuses. */
    public Command<C> alsoWith(int count) {
        Command<C> row = new Command<>(this);
        row.otherArguments = count;
        return row;
    }

    /** Whether a request may have {@code count} arguments, including the name. */
    public boolean accepts(int count) {
        return arity < 0 ? count >= -arity && count <= argumentsMax : count == arity || count == otherArguments;
    }

    /** The error for a request with a number of arguments that this command does not accept. */
    public CommandException wrongCount(int count) {
        return arity < 0 && count > argumentsMax
                ? Errors.err("a command without keys may have " + argumentsMax + " arguments. Send several requests")
                : Errors.wrongArity(this);
    }

    public boolean is(CommandFlag flag) {
        return (flagBits & flag.bit()) != 0;
    }

    public long flagBits() {
        return flagBits;
    }

    /** The flags that apply to a request: see {@link #addsNoDataIf}. */
    public long flagBits(Request request) {
        return addsNoData != null && addsNoData.test(request) ? flagBits & ~CommandFlag.DENYOOM.bit() : flagBits;
    }

    /** All ACL categories as bits: the declared ones, or else that of the group, and those that follow from the flags. */
    public long categoryBits() {
        long bits = categoriesDeclared ? declaredCategories : !hasBody() ? 0 : group().categoryBit();
        boolean scripting = (bits & AclCategory.SCRIPTING.bit()) != 0;
        bits |= implied(CommandFlag.WRITE, AclCategory.WRITE);
        bits |= scripting ? 0 : implied(CommandFlag.READONLY, AclCategory.READ);
        bits |= implied(CommandFlag.ADMIN, AclCategory.ADMIN) | implied(CommandFlag.ADMIN, AclCategory.DANGEROUS);
        bits |= implied(CommandFlag.PUBSUB, AclCategory.PUBSUB);
        bits |= implied(CommandFlag.FAST, AclCategory.FAST);
        bits |= implied(CommandFlag.BLOCKING, AclCategory.BLOCKING);
        return (bits & AclCategory.FAST.bit()) != 0 ? bits : bits | AclCategory.SLOW.bit();
    }

    private long implied(CommandFlag flag, AclCategory category) {
        return is(flag) ? category.bit() : 0;
    }

    public KeySpecs keySpecs() {
        return keySpecs;
    }

    /** The declared reach, or else the one that follows from the flags, keys and channels. */
    public Reach reach() {
        if (reach != null) {
            return reach;
        }
        if (!hasBody() || fullName.endsWith("|help")) {
            return Reach.REQUEST;
        }
        if (is(CommandFlag.ADMIN)) {
            return Reach.ADMINISTRATION;
        }
        boolean usesOthers = is(CommandFlag.WHOLE_KEYSPACE) || is(CommandFlag.TOUCHES_ARBITRARY_KEYS);
        return !usesOthers && (keySpecs.any() || channelUse != ChannelUse.NONE) ? Reach.REQUEST : Reach.SHARED;
    }

    public ChannelUse channelUse() {
        return channelUse;
    }

    /** Whether each request has one key, at the same place and used in the same way. */
    public boolean hasOneKey() {
        return oneKey;
    }

    /** The bits of the {@link KeyFlag}s of a command that {@linkplain #hasOneKey has one key}. */
    public int oneKeyFlags() {
        return oneKeyFlags;
    }

    /** The argument that is the first key; 0 if there are no keys at a fixed place. */
    public int firstKey() {
        return firstKey;
    }

    /** The argument that is the last key. A negative number counts from the end: -1 is the last argument, -2 the one before. */
    public int lastKey() {
        return lastKey;
    }

    public int keyStep() {
        return keyStep;
    }

    /**
     * Whether the first key, the last key and the step do not describe all keys. If so, callers have to use
     * {@link #keys(Request, KeyVisitor)}.
     */
    public boolean movableKeys() {
        return is(CommandFlag.MOVABLEKEYS);
    }

    /**
     * Visits all keys of a request of this command, including arguments that only decide the slot, as keys do. Returns the number
     * of keys. If the arguments are invalid, it returns -1 and visits nothing.
     */
    public int keys(Request request, KeyVisitor visitor) {
        return keySpecs.visit(request, visitor);
    }

    /** Whether the command can run. A command that only has subcommands cannot. */
    public boolean hasBody() {
        return body != NONE;
    }

    /** The implementation of the command. Only call it if the command {@linkplain #hasBody has one}. */
    public Body<? super C> body() {
        return body;
    }

    public List<Command<C>> subcommands() {
        return subcommands;
    }

    /** The command that this subcommand belongs to; null if this is no subcommand. */
    public @Nullable Command<C> container() {
        return container;
    }

    @Override
    public String toString() {
        return fullName;
    }
}
