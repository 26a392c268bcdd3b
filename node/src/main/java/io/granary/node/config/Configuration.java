package io.granary.node.config;

import io.granary.slots.command.Glob;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one node. Each part of the node looks up its settings by name once and keeps them. Reading a setting is as
 * cheap as reading a volatile field. Any thread may call all methods.
 */
public final class Configuration {
    /** The heap of a node with one database, at least, and what each further database takes if all slots have keys in it. */
    private static final int HEAP_MB_MIN = 40;
    private static final int HEAP_MB_OF_DATABASE = 3;
    private static final String IO_THREADS = "io-threads";
    static final String APPEND_ONLY = "appendonly";
    /** The directives whose default depends on other ones. */
    private static final Set<String> DEPENDENT = Set.of(IO_THREADS, APPEND_ONLY, Promise.DIRECTIVE);
    /** A name with at most this many wrong letters counts as misspelt. */
    private static final int MISSPELT_MOST = 3;

    private final Setting[] settings;
    /** By name and by alias. */
    private final Map<String, Setting> byName;
    private final Map<String, String> renamedCommands = new LinkedHashMap<>();
    private final DeclaredUsers users = new DeclaredUsers();
    private final DeclaredSources sources = new DeclaredSources();
    private final QuorumLines quorumLines = new QuorumLines();
    private final Origins origins = new Origins();
    private final List<String> warnings = new ArrayList<>();
    private final List<String> withoutEffect = new ArrayList<>();
    /** The directives that a file or the arguments set. */
    private final Set<String> given = new HashSet<>();
    private final Map<String, String> outsideOfFile = new HashMap<>();
    private @Nullable Path file;
    private boolean needsPassword;
    private volatile Promise promiseInForce = Promise.OFF;

    private Configuration() {
        List<Directive> table = Directives.all();
        settings = new Setting[table.size()];
        byName = HashMap.newHashMap(table.size() + 32);
        for (int i = 0; i < settings.length; i++) {
            Directive directive = table.get(i);
            Setting setting = directive.syntax().setting(directive);
            setting.assign(directive.syntax().initial(directive.initial()));
            settings[i] = setting;
            byName.put(directive.name(), setting);
            if (directive.alias() != null) {
                byName.put(directive.alias(), setting);
            }
        }
    }

    /** The configuration of a node without a file and without arguments. */
    public static Configuration initial() {
        return new Configuration();
    }

    /**
     * Reads what the arguments name.
     *
     * @param standardInput read to its end if the arguments have a {@code -}
     * @throws ConfigFileException with what to print
     */
    public static Configuration of(ServerArguments arguments, InputStream standardInput) throws ConfigFileException {
        return of(arguments, new ConfigInput(standardInput, Map.of()));
    }

    /** The same for a process, which also gets lines from its environment. */
    public static Configuration of(ServerArguments arguments, ConfigInput input) throws ConfigFileException {
        Configuration configuration = new Configuration();
        if (arguments.file() != null) {
            configuration.file = configuration.directory().resolve(Latin1.toUtf8(arguments.file()));
        }
        new ConfigReader(configuration, input, _ -> true).read(arguments);
        configuration.settle();
        configuration.checkContradictions();
        return configuration;
    }

    /**
     * Checks the configuration of a node that runs elsewhere. Skips the directives that depend on its files and its environment.
     *
     * @throws ConfigFileException as the node would
     */
    public static void check(InputStream lines) throws ConfigFileException {
        Configuration configuration = new Configuration();
        List<String> skipped = List.of("include", "dir", "source", BusSecrets.PROTECTED_MODE);
        new ConfigReader(configuration, new ConfigInput(lines, Map.of()), name -> !skipped.contains(name)).read(ServerArguments.of("-"));
        configuration.checkContradictions();
    }

    /** Reads arguments as those of {@code granary-server}, for nodes in tests: {@code "--port", "0", "--dir", folder}. */
    public static Configuration of(String... arguments) {
        try {
            return of(ServerArguments.of(arguments), InputStream.nullInputStream());
        } catch (ConfigFileException refused) {
            throw new IllegalArgumentException(refused.report(""), refused);
        }
    }

    /** Whether the node runs in the image, and its operator has not chosen to run it without a password. */
    public boolean needsPassword() {
        return needsPassword;
    }

    void demandPassword() {
        needsPassword = true;
    }

    public LongSetting number(String directive) {
        return (LongSetting) existing(directive);
    }

    public BooleanSetting flag(String directive) {
        return (BooleanSetting) existing(directive);
    }

    public TextSetting text(String directive) {
        return (TextSetting) existing(directive);
    }

    public ChoiceSetting choice(String directive) {
        return (ChoiceSetting) existing(directive);
    }

    Setting existing(String directive) {
        Setting setting = byName.get(directive);
        if (setting == null) {
            throw new IllegalArgumentException("no directive " + directive);
        }
        return setting;
    }

    void onChange(List<Directive> directives, ChangeListener listener) {
        directives.forEach(directive -> existing(directive.name()).onChange(listener));
    }

    /** The setting of a name or alias in lower case, or null. */
    @Nullable Setting find(String name) {
        return byName.get(name);
    }

    /** The setting whose name differs only in dashes and underscores, or null. */
    @Nullable Setting findLoosely(String name) {
        String wanted = withoutSeparators(name);
        for (Map.Entry<String, Setting> entry : byName.entrySet()) {
            if (withoutSeparators(entry.getKey()).equals(wanted)) {
                return entry.getValue();
            }
        }
        return null;
    }

    /** The directive that a misspelt name is nearest to, or null if none is near. */
    @Nullable String similar(String name) {
        String nearest = null;
        int least = Math.min(MISSPELT_MOST, name.length() / 3) + 1;
        for (String known : byName.keySet()) {
            int distance = withoutSeparators(known).equals(withoutSeparators(name)) ? 0 : Spelling.distance(known, name);
            if (distance < least || distance == least && nearest != null && known.compareTo(nearest) < 0) {
                nearest = known;
                least = distance;
            }
        }
        return nearest;
    }

    private static String withoutSeparators(String name) {
        return name.replace("-", "").replace("_", "");
    }

    /** The configuration file in use, or null. */
    public @Nullable Path file() {
        return file;
    }

    /** The folder of the node's files: the value of {@code dir}. */
    public Path directory() {
        return Path.of(text("dir").value());
    }

    /** The path of the file in a directive, or null if the directive is empty. */
    public @Nullable Path path(String directive) {
        TextSetting setting = text(directive);
        return setting.isEmpty() ? null : directory().resolve(setting.value());
    }

    public Path nodesFile() {
        return Objects.requireNonNull(path("cluster-config-file"));
    }

    /** The file with the users, functions and settings that a node shares with its cluster. */
    public static Path sharedStateFile(Path nodesFile) {
        return nodesFile.resolveSibling(nodesFile.getFileName() + ".shared").toAbsolutePath();
    }

    /**
     * The renames of {@code rename-command}, in order: old names in lower case, and new ones. An empty new name removes the command. This
     * version may not have all of these commands.
     */
    public Map<String, String> renamedCommands() {
        return new LinkedHashMap<>(renamedCommands);
    }

    public DeclaredUsers users() {
        return users;
    }

    public Origins origins() {
        return origins;
    }

    /** The databases and web services from which keys come. */
    public DeclaredSources sources() {
        return sources;
    }

    /** Warnings about the values, for the log. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** The directives of the file or the arguments that have no effect in this node, although their value was changed. */
    public List<String> withoutEffect() {
        return List.copyOf(withoutEffect);
    }

    /**
     * The answer of CONFIG GET: names and values. A name appears as the client has written it, or as the table spells it.
     *
     * @param patterns names in any case, or patterns
     */
    public Map<String, String> matching(List<String> patterns) {
        Map<String, String> found = new LinkedHashMap<>();
        for (String pattern : patterns) {
            if (!FilePattern.hasWildcard(pattern)) {
                Setting setting = byName.get(Latin1.lower(pattern));
                if (setting != null) {
                    found.put(pattern, setting.shown());
                }
            } else {
                addMatching(found, Glob.of(pattern, true));
            }
        }
        return found;
    }

    private void addMatching(Map<String, String> found, Glob pattern) {
        for (Setting setting : settings) {
            Directive directive = setting.directive();
            if (directive.isHidden()) {
                continue;
            }
            if (pattern.matches(directive.name())) {
                found.put(directive.name(), setting.shown());
            }
            if (directive.alias() != null && pattern.matches(directive.alias())) {
                found.put(directive.alias(), setting.shown());
            }
        }
    }

    /**
     * Whether CONFIG SET has to wait for the end of loading because of one of these settings. The list has names and values in
     * turn.
     */
    public boolean anyKeptWhileLoading(List<String> namesAndValues) {
        for (int i = 0; i < namesAndValues.size(); i += 2) {
            Setting setting = find(Latin1.lower(namesAndValues.get(i)));
            if (setting != null && setting.directive().isKeptWhileLoading()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Changes several values or, if any of them is refused, none.
     *
     * @param namesAndValues in turn
     * @param local          whether the client sits on this machine
     * @throws BadValueException with the text of the error reply behind its code
     */
    public synchronized void set(List<String> namesAndValues, boolean local) throws BadValueException {
        boolean guardedAllowed = switch (choice("enable-protected-configs").value()) {
            case "yes" -> true;
            case "local" -> local;
            default -> false;
        };
        new ConfigUpdate(this, namesAndValues, guardedAllowed).run();
    }

    /** Sets the number for which {@code auto} stands in a directive, and calls the listeners if its value changes. */
    public synchronized void defineAuto(String directive, long number) {
        LongSetting setting = number(directive);
        long before = setting.value();
        setting.defineAuto(number);
        if (setting.value() == before) {
            return;
        }
        try {
            setting.callListeners();
        } catch (BadValueException refused) {
            throw new IllegalStateException("a part of the node refuses " + directive + " " + number, refused);
        }
    }

    /** The present promise of the cluster. Until the node has read its shared state, it is that of the configuration. */
    public Promise promise() {
        return Promise.of(choice(Promise.DIRECTIVE).value()).orElseThrow();
    }

    /** What the promise means for this node in its present role; never {@link Promise#PREPARING}. */
    public Promise promiseInForce() {
        return promiseInForce;
    }

    /** Sets the present promise. The listeners of {@code cluster-promise} are called if {@link #promiseInForce} changes. */
    public synchronized void promise(Promise promise, boolean primary) {
        Setting setting = existing(Promise.DIRECTIVE);
        setting.assign(promise.word());
        if (promiseInForce == promise.inRole(primary)) {
            return;
        }
        promiseInForce = promise.inRole(primary);
        try {
            setting.callListeners();
        } catch (BadValueException refused) {
            throw new IllegalStateException("a part of the node refuses the promise " + promise.word(), refused);
        }
    }

    /** See {@link QuorumLines}. */
    public Promise leastPromise() {
        return quorumLines.least();
    }

    QuorumLines quorumLines() {
        return quorumLines;
    }

    /** The name of a setting as the table spells it, or null if there is no such setting. */
    public @Nullable String canonicalName(String name) {
        Setting setting = byName.get(Latin1.lower(name));
        return setting == null ? null : setting.name();
    }

    /** Whether there is such a setting, and this value would change it. */
    public boolean isChange(String name, String value) {
        Setting setting = byName.get(name);
        return setting != null && (setting.isAtSoftDefault() || !setting.raw().equals(value));
    }

    /** The value of a setting as CONFIG GET shows it, or null if there is no such setting. */
    public @Nullable String rawValue(String name) {
        Setting setting = byName.get(name);
        return setting == null ? null : setting.raw();
    }

    /**
     * Changes a value before the parts of the node exist, which read it when they are created.
     *
     * @throws BadValueException if the value is not valid in this version
     */
    public synchronized void preset(String name, String value) throws BadValueException {
        Setting setting = byName.get(name);
        if (setting == null || setting.directive().isFixed()) {
            throw new BadValueException("there is no such setting");
        }
        String before = setting.raw();
        ConfigUpdate.assign(setting, value);
        String contradiction = contradiction(List.of(name));
        if (contradiction != null) {
            setting.assign(before);
            throw new BadValueException(contradiction);
        }
        setting.markChosen();
    }

    /**
     * Writes the values that were changed since the start into the configuration file. Values of the file and of the arguments stay
     * where they are: several nodes may share the file, and have their own values in their arguments.
     *
     * @throws BadValueException with the text of the error reply behind its code
     */
    public synchronized void rewrite() throws BadValueException {
        rewrite(false);
    }

    /** The names of the settings whose values the node would lose without a {@link #rewrite}. */
    public List<String> unsaved() {
        return Stream.of(settings).filter(setting -> setting.differsFromSaved() && !setting.directive().isNote()).map(Setting::name)
                .toList();
    }

    /** Records a value that clients have changed without CONFIG SET, for example with REPLICAOF. Listeners are not called. */
    public void note(String name, String value) {
        Setting setting = text(name);
        if (!setting.raw().equals(value)) {
            setting.changedFrom(setting.raw());
            setting.assign(value);
        }
    }

    /** Like {@link #rewrite}, but writes a line for every directive, whatever its value is. */
    public synchronized void rewriteAll() throws BadValueException {
        rewrite(true);
    }

    private void rewrite(boolean everything) throws BadValueException {
        if (file == null) {
            throw new BadValueException("The server is running without a config file");
        }
        new ConfigRewrite(this, file, everything).run();
    }

    Setting[] settings() {
        return settings;
    }

    /**
     * The last value of a directive in the sources that CONFIG REWRITE does not change, such as the arguments, the environment and included
     * files; empty if they have none.
     */
    public String outsideOfFile(String directive) {
        return outsideOfFile.getOrDefault(directive, "");
    }

    void noteOutsideOfFile(Setting setting) {
        outsideOfFile.put(setting.name(), setting.raw());
    }

    void assignFromFile(Setting setting, String value) {
        Directive directive = setting.directive();
        if (!directive.isEffective() && !value.equals(directive.initial())) {
            noteWithoutEffect(setting.name());
        }
        given.add(setting.name());
        setting.markChosen();
        setting.assign(value);
    }

    void noteWithoutEffect(String line) {
        if (!withoutEffect.contains(line)) {
            withoutEffect.add(line);
        }
    }

    /** Notes a new name for a command; always true, for the reader's table. */
    boolean rename(String command, String newName) {
        renamedCommands.put(Latin1.lower(command), newName);
        return true;
    }

    /** Checks what a single line cannot show: values that contradict each other or the limits of the system. */
    private void settle() throws ConfigFileException {
        checkLogFile();
        boolean clustered = flag("cluster-enabled").value();
        if (clustered && !text("replicaof").isEmpty()) {
            throw ConfigFileException.contradiction("replicaof directive not allowed in cluster mode");
        }
        if (clustered && text("cluster-config-file").isEmpty()) {
            throw ConfigFileException.contradiction("cluster-config-file can't be empty in cluster mode");
        }
        checkSeeds();
        if (clustered) {
            checkDatabases();
        }
        fitClients();
        if (!clustered && isImplied(IO_THREADS)) {
            number(IO_THREADS).assign("1");
        }
        if (!clustered && isImplied(Promise.DIRECTIVE)) {
            choice(Promise.DIRECTIVE).assign(Promise.OFF.word());
        }
        if (isImplied(APPEND_ONLY) && (text("save").isEmpty() || flag("cluster-witness").value())) {
            flag(APPEND_ONLY).assign("no");
        }
        LongSetting databases = number("databases");
        String ofCluster = number("cluster-databases").raw();
        if (clustered && !databases.raw().equals(ofCluster)) {
            // Clients ask for this directive, because they do not know the other one.
            warnings.add("WARNING: Changing databases number from " + databases.raw() + " to " + ofCluster
                    + " since we are in cluster mode");
            databases.assign(ofCluster);
        }
    }

    private void checkContradictions() throws ConfigFileException {
        String contradiction = contradiction(List.of());
        if (contradiction != null) {
            throw ConfigFileException.contradiction(contradiction);
        }
    }

    /**
     * Why values that CONFIG SET can change contradict each other; null if they do not.
     *
     * @param changed the directives that have just been set; empty at the start
     */
    @Nullable String contradiction(List<String> changed) {
        if (!flag("cluster-enabled").value() && !isImplied(Promise.DIRECTIVE) && promise() != Promise.OFF) {
            return Promise.DIRECTIVE + " needs cluster mode";
        }
        return BusSecrets.objection(this, changed);
    }

    /** The most databases of a cluster for which the heap of this process is large enough. */
    public static int clusterDatabasesMax() {
        long spareMb = (Runtime.getRuntime().maxMemory() >> 20) - HEAP_MB_MIN;
        return Math.clamp(1 + spareMb / HEAP_MB_OF_DATABASE, 1, Integer.MAX_VALUE);
    }

    /** The stores of the slots lie in the heap, and clients can fill all of them. */
    private void checkDatabases() throws ConfigFileException {
        long databases = number("cluster-databases").value();
        long neededMb = HEAP_MB_MIN + (databases - 1) * HEAP_MB_OF_DATABASE;
        long heapMb = Runtime.getRuntime().maxMemory() >> 20;
        if (databases > clusterDatabasesMax()) {
            throw ConfigFileException.contradiction("cluster-databases " + databases + " needs a Java heap of " + neededMb
                    + " MB, and this node has " + heapMb + " MB. Set GRANARY_HEAP to " + neededMb + "m");
        }
    }

    /** Whether the node has chosen the value itself, because no file and no argument sets it. */
    boolean isImplied(String directive) {
        return DEPENDENT.contains(directive) && !given.contains(directive);
    }

    private void fitClients() throws ConfigFileException {
        LongSetting clients = number("maxclients");
        long most = OpenFiles.clientsMax();
        if (most < 1) {
            throw ConfigFileException.contradiction("Your current 'ulimit -n' of " + OpenFiles.limit()
                    + " is not enough for the server to start. Please increase your open file limit to at least "
                    + OpenFiles.needed(clients.value()) + ". Exiting.");
        }
        if (clients.value() > most) {
            warnings.add("You requested maxclients of " + clients.raw() + " requiring at least "
                    + OpenFiles.needed(clients.value()) + " max file descriptors.");
            warnings.add("Current maximum open files is " + OpenFiles.limit() + ". maxclients has been reduced to " + most
                    + " to compensate for low ulimit. If you need higher maxclients increase 'ulimit -n'.");
            clients.assign(Long.toString(most));
        }
    }

    private void checkSeeds() throws ConfigFileException {
        long wanted = number("cluster-init-primaries").value() * (1 + number("cluster-init-replicas").value());
        int seeds = SeedNodes.of(text("cluster-seed-nodes").value()).size();
        if (seeds > 0 && wanted > seeds) {
            throw ConfigFileException.contradiction("cluster-init-primaries and cluster-init-replicas want " + wanted
                    + " nodes, but cluster-seed-nodes lists " + seeds);
        }
        if (number("cluster-init-voters").value() > seeds) {
            throw ConfigFileException.contradiction("cluster-init-voters wants more nodes than the " + seeds + " of cluster-seed-nodes");
        }
    }

    private void checkLogFile() throws ConfigFileException {
        Path log = path("logfile");
        if (log == null || Files.isWritable(log) && !Files.isDirectory(log)) {
            return;
        }
        Path absolute = log.toAbsolutePath();
        Path folder = Objects.requireNonNullElse(absolute.getParent(), absolute);
        String reason = Files.isDirectory(log) ? "Is a directory"
                : Files.exists(log) || Files.isDirectory(folder) && !Files.isWritable(folder) ? "Permission denied"
                : Files.isDirectory(folder) ? null
                : Files.exists(folder) ? "Not a directory" : "No such file or directory";
        if (reason != null) {
            throw ConfigFileException.contradiction("Can't open the log file: " + reason);
        }
    }
}
