package io.granary.node.features.undo;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;

import io.granary.gossip.ClusterView;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.NodeFeature;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.system.Clock;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.FlushedKeys;
import io.granary.slots.keyspace.Keyspace;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** UNDO: decides how long the node keeps the keys that FLUSHALL and FLUSHDB have deleted, and brings them back. */
public final class FlushUndo implements NodeFeature {

    private static final long PERIOD_MS = 100;

    /**
     * Above this part of the machine's memory, or above {@code maxmemory}, the node keeps only the largest flush. Some programs flush again
     * and again.
     */
    private static final int SHARE_OF_SEVERAL = 4;
    private static final int JOIN_MS = 10_000;

    private final Keyspace keyspace;
    private final FlushedKeys flushed;
    private final NodeCondition condition;
    private final LongSetting seconds;
    private final LongSetting maxmemory;
    private final long memoryBytes;
    private final Services services;
    /** Applications wait for their keys. */
    private final NodeThreads threads;
    private volatile @Nullable KeyReturn latest;
    private @Nullable Thread thread;
    private boolean closed;

    /**
     * What an undo needs of the node.
     *
     * @param view of the cluster; null if cluster mode is disabled
     * @param commands makes what writes the keys
     * @param moved makes what sends keys to other nodes
     * @param changed told when keys are back, so that the node saves them
     */
    public record Services(
            Supplier<@Nullable ClusterView> view, Supplier<CommandTable<NodeCall>> table, Supplier<BackgroundCommands> commands,
            Supplier<MovedKeys> moved, Runnable changed, Clock clock, Faults faults, NodeLog log) {}

    /** @param memoryBytes the memory of the machine */
    public FlushUndo(Keyspace keyspace, NodeCondition condition, Configuration configuration, long memoryBytes, Services services) {
        this.keyspace = keyspace;
        threads = services.faults().threads().with(ThreadPriority.PROMPT);
        this.flushed = keyspace.flushed();
        this.condition = condition;
        this.seconds = configuration.number("undo-flush-seconds");
        this.maxmemory = configuration.number("maxmemory");
        this.memoryBytes = memoryBytes;
        this.services = services;
        keyspace.onFlush(_ -> flushedAgain());
    }

    /** The node does not keep the keys that flushes in its files have deleted. */
    @Override
    public void afterLoad() {
        flushed.want(seconds.value() > 0);
    }

    @Override
    public void schedule(Tasks tasks) {
        tasks.every(PERIOD_MS, "deleted keys that may come back", this::tick);
    }

    /** A primary that has as many keys again was filled on purpose, for example from a backup. */
    @Override
    public void report(ProblemReport report) {
        long keys = flushed.keys();
        if (keys > 0 && !condition.replica() && keys > IntStream.range(0, keyspace.databases()).mapToLong(keyspace::sizeForClients).sum()) {
            report.add(Problem.of(ProblemCode.KEYS_FLUSHED, Effect.NONE, String.format(Locale.ROOT,
                            "has just deleted %,d %s with FLUSHALL or FLUSHDB", keys, keys == 1 ? "key" : "keys"))
                    .fact("keys", keys).fact("bytes", flushed.bytes()));
        }
    }

    @Override
    public List<Command<NodeCall>> commands() {
        return Command.family(Group.SERVER,
                Command.<NodeCall>container("UNDO")
                        .doc("Granary 0.1.0", "Depends on subcommand.", "A container for commands that undo a flush."),
                Command.of("UNDO FLUSHALL", UndoOptions.SYNTAX, this::begin)
                        .doc("Granary 0.1.0", "O(N) in the background, N deleted keys",
                                "Brings back the keys that FLUSHALL and FLUSHDB have deleted lately. A key that exists again stays as "
                                        + "it is, and the node keeps its deleted value. REPLACE overwrites such a key, and PREFIX "
                                        + "stores its deleted value under a prefixed name, a time series without its labels unless "
                                        + "WITHLABELS is given. With MOVED, keys of slots that belong to other nodes now go to these "
                                        + "nodes.")
                        .flags(ADMIN, NOSCRIPT, NO_MULTI)
                        .tips("request_policy:all_shards", "response_policy:all_succeeded"),
                Command.of("UNDO STATUS", "", this::status)
                        .doc("Granary 0.1.0", "O(1)", "Shows which deleted keys can come back, and the progress of the latest undo.")
                        .flags(ADMIN, NOSCRIPT)
                        .tips("nondeterministic_output"));
    }

    private synchronized void begin(NodeCall call) {
        UndoOptions options = UndoOptions.of(call);
        if (condition.replica() && !(options.moved() && keyspace.clustered())) {
            throw Errors.err("UNDO brings keys back on a primary. Its replicas follow");
        }
        CommandException ofSite = condition.refusalBySite();
        if (ofSite != null) {
            throw ofSite;
        }
        Command<NodeCall> restore = services.table().get().find("RESTORE");
        if (restore == null) {
            throw Errors.err("UNDO needs the command RESTORE, which rename-command has removed");
        }
        KeyReturn present = latest;
        if (present != null && present.isRunning() && (options.replace() || options.prefix() != null)) {
            throw Errors.err("another UNDO is running. Repeat the command when it has ended");
        }
        if (!isRunning() && !closed) {
            KeyReturn begun = new KeyReturn(keyspace, services.view(), restore, options, services.clock(), services.faults());
            latest = begun;
            thread = threads.unstarted("undo", () -> run(begun));
            thread.start();
        }
        call.reply().ok();
    }

    private void run(KeyReturn undo) {
        try (BackgroundCommands commands = services.commands().get(); MovedKeys moved = services.moved().get()) {
            undo.run(commands, moved);
            if (undo.hasBroughtAllBack()) {
                // The replicas have the same deleted keys, and could bring back what clients delete from now on. If rename-command has
                // removed the command, only Granary replicas obey. Other servers keep no deleted keys.
                boolean present = commands.missing(List.of("MEMORY")) == null;
                commands.tellReplicas(present ? FeatureLevel.REDIS : FeatureLevel.V0_7_0, "MEMORY", "PURGE");
            }
            services.log().notice("UNDO has brought back " + undo.restored() + " keys. " + undo.newer()
                    + " others were written since the flush"
                    + (undo.copied() == 0 ? "" : ". " + undo.copied() + " of them were copied")
                    + (undo.conflicts() == 0 ? "" : ". The node keeps the deleted values of " + undo.conflicts() + " of them")
                    + (undo.problem().isEmpty() ? "" : ". It is incomplete: " + undo.problem()));
        } catch (RuntimeException | Error fault) {
            undo.stop("an internal fault");
            services.faults().report("UNDO", fault);
        } finally {
            if (undo.restored() + undo.copied() > 0) {
                services.changed().run();
            }
        }
    }

    private synchronized void status(NodeCall call) {
        KeyReturn undo = latest;
        ReplyWriter reply = call.reply();
        reply.map(10);
        field(reply, "deleted", flushed.keys());
        field(reply, "deleted_bytes", flushed.bytes());
        field(reply, "running", isRunning() ? 1 : 0);
        field(reply, "restored", undo == null ? 0 : undo.restored());
        field(reply, "written_since", undo == null ? 0 : undo.newer());
        field(reply, "in_moved_slots", undo == null ? 0 : undo.elsewhere());
        field(reply, "problem", undo == null ? "" : undo.problem());
        field(reply, "copied", undo == null ? 0 : undo.copied());
        field(reply, "conflicts", undo == null ? 0 : undo.conflicts());
        field(reply, "conflict_keys", undo == null ? "" : String.join(" ", undo.namedConflicts()));
    }

    private synchronized boolean isRunning() {
        return latest != null && latest.isRunning();
    }

    /** An operator who flushes during an undo does not want the rest of the keys. */
    private void flushedAgain() {
        KeyReturn undo = latest;
        if (undo != null) {
            undo.stop("the keys were deleted again");
        }
    }

    /**
     * Gives up the keys whose time is over, or all keys if their memory is needed.
     * The time begins again after an undo, so that the operator can decide about the keys that it has left.
     */
    private void tick() {
        flushed.want(seconds.value() > 0);
        if (flushed.bytes() > 0 && !isRunning()) {
            long nowMs = services.clock().unixMs();
            long expiredMs = nowMs - seconds.value() * 1000;
            KeyReturn undo = latest;
            if (isMemoryNeeded()) {
                flushed.giveUp(nowMs);
            } else if (undo == null || undo.endedMs() <= expiredMs) {
                flushed.giveUp(expiredMs);
            }
            flushed.limit(Math.min(memoryBytes / SHARE_OF_SEVERAL, maxmemory.value() == 0 ? Long.MAX_VALUE : maxmemory.value()));
        }
    }

    /** Data that the node loads from a primary need as much memory again. */
    private boolean isMemoryNeeded() {
        long region = keyspace.memory().size();
        return condition.loading() || condition.awaitsData() || condition.budget().isLow()
                || keyspace.memory().pageBytes() > region - region / 4;
    }

    @Override
    public void stop() {
        Thread last;
        synchronized (this) {
            closed = true;
            last = thread;
            if (latest != null) {
                latest.stop("the node stops");
            }
        }
        if (last != null) {
            NodeThreads.join(last, JOIN_MS);
        }
    }
}
