package io.granary.node.features.source;

import io.granary.gossip.ClusterView;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.InternalCommands;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.SourcedKeys;
import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.features.source.SourceList.Found;
import io.granary.node.info.InfoSection;
import io.granary.node.info.Section;
import io.granary.node.info.Section.Shown;
import io.granary.node.log.NodeLog;
import io.granary.node.problem.ProblemReport;
import io.granary.node.process.StartFailure;
import io.granary.node.routing.Endpoints;
import io.granary.node.system.Clock;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.sources.Backends;
import io.granary.sources.SourceDefinition;
import io.granary.sources.SourceDefinition.Writes;
import io.granary.sources.SourceSyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The sources of a node, from the start to the end. Commands come here before and after they run: {@link NeededKeys} loads what they
 * need, and {@link ChangedKeys} passes on what they change. Only keys of database 0 have sources.
 */
public final class KeySources implements NodeFeature, SourcedKeys {

    /** What stores loaded values and keeps the queues. */
    private static final List<String> COMMANDS = List.of(
            "DEL", "GET", "HDEL", "HGET", "HLEN", "HRANDFIELD", "HSET", "MEMORY", "PEXPIREAT", "SET", "STRLEN", "XADD");

    private final List<SourceDefinition> definitions;
    private final Path drivers;
    private final Keyspace keyspace;
    private final AtomicLong latestVersion;
    private final LongSupplier firstEpoch;
    private final NodeCondition condition;
    private final Supplier<@Nullable ClusterView> view;
    private final Endpoints endpoints;
    private final Supplier<BackgroundCommands> background;
    private final Clock clock;
    private final NodeLog log;
    private final Faults faults;
    private SourceList sources = new SourceList(List.of());
    private @Nullable SourceThreads threads;
    private @Nullable Loads loads;
    private @Nullable NeededKeys needed;
    /** Null if no source gets changes. */
    private @Nullable ChangedKeys changed;

    /**
     * @param drivers the folder with JDBC drivers
     * @param latestVersion the highest version of a change that the data or the log of this node have had
     * @param firstEpoch what {@link Versions} adds to the config epoch
     * @param background makes what stores loaded values
     */
    public KeySources(
            List<SourceDefinition> definitions, Path drivers, Keyspace keyspace, AtomicLong latestVersion, LongSupplier firstEpoch,
            NodeCondition condition, Supplier<@Nullable ClusterView> view, Endpoints endpoints, Supplier<BackgroundCommands> background,
            Clock clock, NodeLog log, Faults faults) {
        this.latestVersion = latestVersion;
        this.firstEpoch = firstEpoch;
        this.definitions = definitions;
        this.drivers = drivers;
        this.keyspace = keyspace;
        this.condition = condition;
        this.view = view;
        this.endpoints = endpoints;
        this.background = background;
        this.clock = clock;
        this.log = log;
        this.faults = faults;
    }

    public boolean any() {
        return !definitions.isEmpty();
    }

    @Override
    public List<Command<NodeCall>> commands() {
        return new SourceCommands(this).table();
    }

    @Override
    public void report(ProblemReport report) {
        all().forEach(source -> source.report(report));
    }

    @Override
    public List<InfoSection> sections() {
        return List.of(new Section("Sources", any() ? Shown.BY_DEFAULT : Shown.BY_NAME,
                out -> all().stream().filter(_ -> out.reader().seesOthers())
                        .forEach(source -> out.parts("source_" + source.definition().name(), source.figures()))));
    }

    /** Opens the sources. */
    @Override
    public void beforeLoad() throws StartFailure {
        if (!any()) {
            return;
        }
        SourceList opened = open();
        BackgroundCommands commands = background.get();
        String removed = commands.missing(COMMANDS);
        if (removed != null) {
            opened.all().forEach(source -> source.backend().close());
            commands.close();
            throw new StartFailure("source needs the command " + removed + ", which rename-command has removed");
        }
        sources = opened;
        threads = new SourceThreads(commands, faults);
        loads = new Loads(threads, clock, faults);
        needed = new NeededKeys(sources, loads, keyspace, condition, view, endpoints);
        if (definitions.stream().anyMatch(definition -> definition.writes() != Writes.NONE)) {
            changed = new ChangedKeys(sources, loads, threads, keyspace, latestVersion, firstEpoch, condition, view, clock, faults);
            changed.start();
        }
    }

    private SourceList open() throws StartFailure {
        List<KeySource> opened = new ArrayList<>();
        for (SourceDefinition definition : definitions) {
            try {
                opened.add(new KeySource(definition, Backends.open(definition, drivers), log));
            } catch (SourceSyntaxException invalid) {
                opened.forEach(source -> source.backend().close());
                throw new StartFailure("source " + definition.name() + ": " + invalid.getMessage());
            }
        }
        return new SourceList(List.copyOf(opened));
    }

    /**
     * Lets the waiting clients check again whether this node still serves them. The node may get its slots back after another one has
     * written rows, so it forgets which rows were missing.
     */
    @Override
    public void servesLess() {
        all().forEach(source -> source.missing().clear());
        if (loads != null) {
            loads.wakeAll();
        }
    }

    @Override
    public void close() {
        if (threads != null) {
            threads.close();
        }
        all().forEach(source -> source.backend().close());
    }

    // ---- what operators ask ----

    /** All sources, in the order in which their patterns are tried. */
    List<KeySource> all() {
        return sources.all();
    }

    /** @throws CommandException if there is no source of this name */
    KeySource named(String name) {
        return all().stream().filter(source -> source.definition().name().equals(name)).findFirst()
                .orElseThrow(() -> Errors.err("There is no source '" + name + "'"));
    }

    /** @throws CommandException if an argument is a key without a source */
    void requireSource(Request request, int keyArg) {
        if (sources.find(request, keyArg) == null) {
            throw Errors.err("The key has no source");
        }
    }

    /** Answers a client when a source has all changes of this node. */
    void flush(ClientSession session, String name) {
        KeySource source = named(name);
        ChangeWriter writer = source.writer();
        if (writer == null) {
            throw source.error("gets no changes");
        }
        AtomicBoolean gone = new AtomicBoolean();
        writer.awaitEmpty(session.suspension().block(0, new BlockedCommand() {
            @Override
            public void timedOut(ReplyWriter reply) {
                reply.error(source.error("has not got all changes yet").text());
            }

            @Override
            public void ended() {
                gone.set(true);
            }
        }), gone::get);
    }

    // ---- commands ----

    @Override
    public boolean concern(Command<?> command, Request request, int database) {
        if (database != 0 || command.movableKeys()) {
            return database == 0;
        }
        int last = command.lastKey() < 0 ? request.count() + command.lastKey() : command.lastKey();
        for (int key = command.firstKey(); key > 0 && key <= last && key < request.count(); key += command.keyStep()) {
            if (sources.mayHave(request, key) || ReservedKeys.isQueue(request.bytes(), request.offset(key), request.length(key))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean prepare(ClientSession session, Command<?> command, Request request, SlotStore store, long nowMs, boolean first) {
        boolean writesThrough = changed != null && changed.permit(session, command, request, store);
        if (writesThrough && !first) {
            // the replies before this one must not wait for the source
            session.suspension().suspend();
            session.suspension().wake();
            return false;
        }
        if (needed().await(session, command, request, store, nowMs)) {
            return false;
        }
        session.suspension().preparation(null);
        needed().supersede(command, request);
        return true;
    }

    @Override
    public void prepareInside(Caller caller, Command<?> command, Request request, SlotStore store, long nowMs) {
        if (changed != null) {
            changed.permit(null, command, request, store);
        }
        needed().require(caller, command, request, store, nowMs);
        needed().supersede(command, request);
    }

    @Override
    public void prepareAll(Command<?> command, int database) {
        boolean elsewhere = command.name().equals("FLUSHDB") ? database != 0 : keyspace.numbers().isStandalone(database);
        if (changed != null && !elsewhere) {
            changed.permitAll(command);
        }
    }

    @Override
    public boolean noteChange(Caller caller, boolean inside, SlotStore store, Request request, int keyArg) {
        if (store.database() != 0) {
            return false;
        }
        Found found = sources.find(request, keyArg);
        if (found == null) {
            return false;
        }
        if (inside) {
            needed().noteDeletion(caller, found, request, keyArg, store);
        }
        return found.source().writer() != null;
    }

    @Override
    public void noteRepeated(Request request, int keyArg) {
        int change = keyArg + 2;
        if (ReservedKeys.isQueue(request.bytes(), request.offset(keyArg), request.length(keyArg)) && request.is(0, "HSET")
                && request.count() > change) {
            latestVersion.accumulateAndGet(QueuedChange.version(request, change), Math::max);
        }
    }

    @Override
    public void enqueue(Caller caller, Command<?> command, List<byte[]> keys, int slot, InternalCommands commands) {
        Objects.requireNonNull(changed).enqueue(caller, command, keys, slot, commands);
    }

    @Override
    public void awaitSource(ClientSession session, ReplyBuffer reply, int term) {
        ChangedKeys.awaitSource(session, reply, term);
    }

    private NeededKeys needed() {
        return Objects.requireNonNull(needed);
    }
}
