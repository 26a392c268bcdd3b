package io.granary.node.shared;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.config.Configuration;
import io.granary.node.config.Promise;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.shared.SharedState.Change;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The promise of the cluster: one entry of the document, which all nodes follow, whatever {@code cluster-shared} says. So it survives
 * restarts, and a node that joins takes it over.
 *
 * <p>CLUSTER PROMISE changes the entry. A node with {@code cluster-promise} in its configuration only offers its value. An offer has the
 * earliest stamp, so it never undoes a change, and equal offers of several nodes are the same entry.
 */
public final class SharedPromise implements ProblemSource {

    private static final String NAME = "cluster";
    private static final long OFFER_TIME_MS = 1;

    private final Sharing sharing;
    private final SharedNodes nodes;
    private final Configuration configuration;
    private final Supplier<ClusterView> view;
    private final NodeLog log;
    private volatile BooleanSupplier inSync = () -> false;

    SharedPromise(Sharing sharing, SharedNodes nodes, Configuration configuration, Supplier<ClusterView> view, NodeLog log) {
        this.sharing = sharing;
        this.nodes = nodes;
        this.configuration = configuration;
        this.view = view;
        this.log = log;
    }

    /** The promise of a document, or that of the configuration if it has none. The word of a later version promises no less than ON. */
    static Promise in(SharedDocument document, Promise configured) {
        SharedEntry entry = document.find(SharedKind.PROMISE, NAME);
        return entry == null || entry.isDeleted() ? configured : Promise.of(entry.content().getFirst()).orElse(Promise.ON);
    }

    /** Sets what tells whether this node is a replica that applies the stream of its primary. */
    public void watch(BooleanSupplier replicaInSync) {
        inSync = replicaInSync;
    }

    public List<Command<NodeCall>> commands() {
        return Command.family(Group.CLUSTER,
                Command.of("CLUSTER PROMISE", "<OFF | PREPARING | ON | ZONES>", this::set)
                        .doc("Granary 0.3.0", "O(1)",
                                "Changes what the whole cluster promises. `granary promise` takes these steps safely.")
                        .flags(ADMIN, NOSCRIPT, STALE, NO_MULTI));
    }

    private void set(NodeCall call) {
        if (!sharing.shares(SharedKind.PROMISE) || call.session().standalone()) {
            throw Errors.err("This instance has cluster support disabled");
        }
        Promise promise = Promise.of(call.request().toText(2)).orElseThrow(() -> Errors.SYNTAX);
        sharing.need();
        sharing.record(call, SharedKind.PROMISE, List.of(new Change(NAME, List.of(promise.word()))));
        apply();
        call.reply().ok();
    }

    /** Whether this node would keep its present promise after a restart. */
    public boolean isSaved() {
        return in(sharing.state().storedDocument(), sharing.configuredPromise()) == configuration.promise();
    }

    /**
     * Offers the promise of this node's configuration to its cluster. A replica waits until it is in sync, because a primary that gets a
     * quorum acknowledges no write before that.
     */
    void offer() {
        Promise configured = sharing.configuredPromise();
        ClusterView now = view.get();
        if (configured != Promise.OFF && (inSync.getAsBoolean() || !now.ownedBy(now.myself()).isEmpty())) {
            sharing.state().offer(new SharedEntry(
                    SharedKind.PROMISE.word(), NAME, new Stamp(OFFER_TIME_MS, configured.ordinal()), List.of(configured.word())));
        }
    }

    /** Gives the node the settings that the promise of the document needs in its present role. */
    synchronized void apply() {
        if (!sharing.isOn()) {
            return;
        }
        Promise before = configuration.promise();
        Promise promise = in(sharing.document(), sharing.configuredPromise());
        configuration.promise(promise, view.get().myself().isPrimary());
        if (promise.compareTo(before) < 0) {
            log.warning("The promise of the cluster is weaker now: " + promise.word() + " instead of " + before.word());
        } else if (promise != before) {
            log.notice("The promise of the cluster is " + promise.word() + " now");
        }
    }

    @Override
    public void report(ProblemReport report) {
        Promise promise = configuration.promise();
        Promise configured = sharing.configuredPromise();
        if (promise == Promise.PREPARING) {
            report.ifLasting().add(Problem.of(ProblemCode.PROMISE_SHORT, Effect.NONE, "has only taken the first step to the promise"));
        } else if (promise.compareTo(configured) < 0) {
            report.add(Problem.of(ProblemCode.PROMISE_SHORT, Effect.NONE, "has " + Promise.DIRECTIVE + " " + configured.word()
                    + " in its configuration, but the promise of its cluster was changed to " + promise.word()));
        }
        List<String> others = promise.isLinearizable() && view.get().myself().isPrimary()
                ? nodes.withoutDocument().stream().map(NodeView::address).toList() : List.of();
        if (!others.isEmpty()) {
            report.ifLasting().add(Problem.of(ProblemCode.PROMISE_SHORT, Effect.AT_RISK,
                    "knows members that cannot take the promise over: " + String.join(", ", others)).with(others));
        }
    }
}
