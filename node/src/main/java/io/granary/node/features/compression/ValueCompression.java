package io.granary.node.features.compression;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.gossip.ClusterView;
import io.granary.node.acl.PermissionCheck;
import io.granary.node.changes.CompressionEntry;
import io.granary.node.changes.UnitLog;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.BadValueException;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.log.NodeLog;
import io.granary.node.network.EventLoops;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.process.StartFailure;
import io.granary.node.replication.replicas.StreamReaders;
import io.granary.node.system.Clock;
import io.granary.node.zstd.Zstd;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.Keyspace;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The directive {@code compression}, and the command COMPRESSION. */
public final class ValueCompression implements NodeFeature {

    private static final long PERIOD_MS = 100;

    private final Keyspace keyspace;
    private final BooleanSetting enabled;
    private final Services services;
    private final SlotStates states;
    private final Trainer trainer;
    private final Recompression recompression;
    /** Why the slots do not follow the directive. */
    private volatile @Nullable String refusal;
    /** Why this node has ignored the latest entry of its primary. */
    private volatile @Nullable String ignored;

    /**
     * What compression needs of the node.
     *
     * @param view of the cluster; null if cluster mode is disabled
     * @param lease whether this node is surely the primary of its slots
     */
    public record Services(
            NodeCondition condition, MemoryGuard memory, UnitLog changes, StreamReaders readers, Supplier<@Nullable ClusterView> view,
            BooleanSupplier lease, Supplier<EventLoops> loops, Supplier<CommandTable<NodeCall>> table, Clock clock, Faults faults,
            NodeLog log) {}

    public ValueCompression(Keyspace keyspace, Configuration configuration, Services services) {
        this.keyspace = keyspace;
        this.services = services;
        enabled = configuration.flag("compression");
        states = new SlotStates(keyspace, services);
        trainer = new Trainer(keyspace, states, services);
        recompression = new Recompression(keyspace, states, trainer, services);
        keyspace.compression().codecs(new Zstd()::codec);
        enabled.onChange(this::checkDirective);
    }

    private void checkDirective() throws BadValueException {
        String reason = enabled.value() ? states.refusalToCompress() : states.refusalToExpand();
        if (reason != null) {
            throw new BadValueException(reason);
        }
        states.forgetFailure();
    }

    @Override
    public void beforeLoad() throws StartFailure {
        String reason = enabled.value() ? Zstd.unavailable() : null;
        if (reason != null) {
            throw new StartFailure(reason);
        }
    }

    /** The file that FLUSHALL saves still has the dictionary. */
    @Override
    public void afterLoad() {
        if (keyspace.size() == 0) {
            trainer.retireDictionaries();
        }
    }

    @Override
    public void schedule(Tasks tasks) {
        tasks.every(PERIOD_MS, "compression", this::tick);
    }

    private void tick() {
        boolean on = enabled.value();
        boolean decides = (on || keyspace.compression().isOn()) && states.areOwn();
        states.review(decides && !on);
        states.announce(decides);
        if (decides) {
            refusal = on ? states.turnOn() : states.turnOff();
        } else {
            refusal = !on && keyspace.compression().isLocal() ? states.turnOffLocally() : null;
        }
        trainer.tick(decides && on && refusal == null);
        recompression.tick();
    }

    @Override
    public void report(ProblemReport report) {
        String reason = refusal;
        if (reason != null) {
            report.add(Problem.of(ProblemCode.COMPRESSION_REFUSED, Effect.NONE,
                    "cannot turn compression " + (enabled.value() ? "on: " : "off: ") + reason));
        } else if (ignored != null && services.condition().replica()) {
            report.add(Problem.of(ProblemCode.COMPRESSION_REFUSED, Effect.AT_RISK, "cannot compress as its primary does: " + ignored));
        } else if (recompression.lacksMemory()) {
            report.ifLasting().add(Problem.of(ProblemCode.COMPRESSION_REFUSED, Effect.AT_RISK,
                    "cannot convert its remaining values, because they would exceed its memory limit"));
        }
    }

    @Override
    public List<Command<NodeCall>> commands() {
        return Command.family(Group.SERVER,
                Command.<NodeCall>container("COMPRESSION")
                        .doc("Granary 0.6.0", "Depends on subcommand.", "A container for commands about the compression of values."),
                Command.of("COMPRESSION SLOTS", "ranges <OFF | DICTIONARY dictionary>", this::setSlots)
                        .doc("Granary 0.6.0", "O(N) in the background, N keys",
                                "An internal command that gives the slots of a copy the dictionary of their source.")
                        .flags(WRITE, ADMIN, NOSCRIPT, NO_MULTI, WHOLE_KEYSPACE)
                        .since(CompressionEntry.LEVEL),
                Command.of("COMPRESSION STATUS", "", this::status)
                        .doc("Granary 0.6.0", "O(1)", "Shows the state of the training of dictionaries.")
                        .flags(ADMIN, NOSCRIPT)
                        .tips("nondeterministic_output"),
                Command.of("COMPRESSION TRAIN", "", this::train)
                        .doc("Granary 0.6.0", "O(N) in the background, N keys",
                                "Replaces the dictionaries of a primary and its copies with one from the present values.")
                        .flags(ADMIN, NOSCRIPT)
                        .tips("request_policy:all_shards", "response_policy:all_succeeded"));
    }

    private void setSlots(NodeCall call) {
        CompressionEntry entry = CompressionEntry.parse(call.request());
        boolean trusted = call.caller().trusted();
        if (!trusted && !mayTrain(call)) {
            throw new CommandException("NOPERM COMPRESSION SLOTS also needs the permission for 'compression|train'");
        }
        String reason = trusted ? null
                : entry.dictionary() == null ? states.refusalToGrow(keyspace.compression().savedBytes()) : states.refusalToCompress();
        if (reason != null) {
            throw Errors.err(reason);
        }
        try {
            entry.apply(keyspace);
            trainer.keep(entry.dictionary());
            ignored = null;
        } catch (CommandException unusable) {
            // A replica without the library could not hold what follows. The error ends its link, and it refuses the full sync.
            if (!trusted || (Zstd.unavailable() != null && services.condition().replica() && !services.condition().loading())) {
                throw unusable;
            }
            // Files and streams have plain values, so they stay readable.
            ignored = unusable.text();
            services.log().warning("Ignoring a dictionary, so the data may need more memory: " + unusable.text());
        }
        call.repeat();
        call.reply().ok();
    }

    /** Each write command is in {@code @write}, which applications have. */
    private boolean mayTrain(NodeCall call) {
        Command<NodeCall> train = services.table().get().find("compression", "train");
        return train != null && new PermissionCheck().denial(call.caller().user().rules(), train, new Request(), 0, 1) == null;
    }

    private void train(NodeCall call) {
        if (services.condition().replica() || services.condition().isInactiveSite()) {
            throw Errors.err("a replica or standby gets its dictionaries from its primary");
        }
        if (!enabled.value()) {
            throw Errors.err("compression is turned off");
        }
        trainer.request();
        call.reply().ok();
    }

    private void status(NodeCall call) {
        Trainer.Status status = trainer.status();
        ReplyWriter reply = call.reply();
        reply.map(4);
        field(reply, "running", status.running() || keyspace.compression().isWalking() ? 1 : 0);
        field(reply, "trainings", status.trainings());
        field(reply, "adopted", status.adopted());
        field(reply, "problem", status.problem());
    }

    @Override
    public void close() {
        trainer.close();
    }
}
