package io.granary.node.shared;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.config.Configuration;
import io.granary.node.config.Promise;
import io.granary.node.config.QuorumLines;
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
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The promise of the cluster: one entry of the document, which all nodes follow, whatever {@code cluster-shared} says. So it survives
 * restarts, and a node that joins takes it over.
 *
 * <p>CLUSTER PROMISE changes the entry. A node only offers the value of its configuration, or {@linkplain DefaultPromise the default}. An
 * offer has the earliest stamp, so it never undoes a change. Of several offers, the strongest wins.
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
    private volatile BooleanSupplier hasRecord = () -> false;
    /** The promise that all parts of this node follow. */
    private volatile Promise applied;

    SharedPromise(Sharing sharing, SharedNodes nodes, Configuration configuration, Supplier<ClusterView> view, NodeLog log) {
        this.sharing = sharing;
        this.nodes = nodes;
        this.configuration = configuration;
        this.view = view;
        this.log = log;
        applied = configuration.promise();
    }

    /** The promise of a node with this document: the stored one, else that of its configuration, else the default. */
    static Promise in(SharedDocument document, Sharing sharing, Promise byDefault) {
        Promise promise = storedIn(document).or(() -> Optional.ofNullable(sharing.chosenPromise())).orElse(byDefault);
        return promise.atLeast(lowerBound(document, sharing));
    }

    /** The word of a later version promises no less than ON. */
    static Optional<Promise> storedIn(SharedDocument document) {
        return valueOf(document, SharedKind.PROMISE, NAME).map(word -> Promise.of(word).orElse(Promise.ON));
    }

    static boolean isPromise(SharedEntry entry) {
        return entry.is(SharedKind.PROMISE) || (entry.is(SharedKind.SETTING) && entry.name().equals(QuorumLines.QUORUM));
    }

    /** See {@link QuorumLines}. */
    private static Promise lowerBound(SharedDocument document, Sharing sharing) {
        return valueOf(document, SharedKind.SETTING, QuorumLines.QUORUM).map(QuorumLines::promiseOf).orElse(Promise.OFF)
                .atLeast(sharing.leastPromise());
    }

    private static Optional<String> valueOf(SharedDocument document, SharedKind kind, String name) {
        return Optional.ofNullable(document.find(kind, name)).filter(entry -> !entry.isDeleted()).map(entry -> entry.content().getFirst());
    }

    /**
     * Connects this to the replication of the node.
     *
     * @param replicaInSync whether this node is a replica that applies the stream of its primary
     * @param knowsRecord whether it knows an in-sync record of its shard
     */
    public void watch(BooleanSupplier replicaInSync, BooleanSupplier knowsRecord) {
        inSync = replicaInSync;
        hasRecord = knowsRecord;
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
        if (promise.compareTo(sharing.leastPromise()) < 0) {
            throw Errors.err("The configuration of this node has " + QuorumLines.QUORUM + ". Remove that line on each node first");
        }
        sharing.need();
        if (valueOf(sharing.document(), SharedKind.SETTING, QuorumLines.QUORUM).isPresent()) {
            sharing.record(call, SharedKind.SETTING, List.of(new Change(QuorumLines.QUORUM, List.of("no"))));
        }
        sharing.record(call, SharedKind.PROMISE, List.of(new Change(NAME, List.of(promise.word()))));
        apply();
        call.reply().ok();
    }

    /** Whether this node would keep its present promise after a restart. */
    public boolean isSaved() {
        Promise promise = configuration.promise();
        SharedDocument stored = sharing.state().storedDocument();
        return applied == promise && storedIn(stored).equals(storedIn(sharing.document())) && in(stored, sharing, promise) == promise;
    }

    /** Offers the promise of this node's configuration to its cluster. */
    synchronized void offer() {
        ClusterView now = view.get();
        SharedDocument document = sharing.document();
        Promise chosen = sharing.chosenPromise();
        boolean ownsSlots = !now.ownedBy(now.myself()).isEmpty();
        // a primary that gets a quorum acknowledges no write before its replica is in sync
        if (!ownsSlots && (chosen == Promise.OFF || !inSync.getAsBoolean())) {
            return;
        }
        if (chosen != null && chosen != Promise.OFF) {
            sharing.state().offer(offerOf(chosen));
        } else if (storedIn(document).isEmpty()
                && (chosen == null ? applied.isLinearizable() && sharing.defaultPromise().mayBeStored(now) : applied == Promise.OFF)) {
            sharing.state().offer(offerOf(applied));
        }
    }

    static SharedEntry offerOf(Promise promise) {
        return new SharedEntry(SharedKind.PROMISE.word(), NAME, new Stamp(OFFER_TIME_MS, promise.ordinal()), List.of(promise.word()));
    }

    /** Puts the promise of the document in force, for the present role of this node. */
    synchronized void apply() {
        if (!sharing.isOn()) {
            return;
        }
        Promise before = configuration.promise();
        ClusterView now = view.get();
        Promise promise = in(sharing.document(), sharing, sharing.defaultPromise().in(now, hasRecord.getAsBoolean()));
        configuration.promise(promise, now.myself().isPrimary());
        applied = promise;
        if (promise.compareTo(before) < 0) {
            log.warning("The promise of the cluster is weaker now: " + promise.word() + " instead of " + before.word());
        } else if (promise != before) {
            log.notice("The promise of the cluster is " + promise.word() + " now");
        }
    }

    @Override
    public void report(ProblemReport report) {
        Promise promise = configuration.promise();
        Promise configured = sharing.chosenPromise();
        if (promise == Promise.PREPARING) {
            report.ifLasting().add(Problem.of(ProblemCode.PROMISE_SHORT, Effect.NONE, "has only taken the first step to the promise"));
        } else if (configured != null && promise.compareTo(configured) < 0) {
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
