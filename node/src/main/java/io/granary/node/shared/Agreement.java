package io.granary.node.shared;

import io.granary.gossip.ClusterView;
import io.granary.node.acl.AclName;
import io.granary.node.acl.Users;
import io.granary.node.cluster.Cluster;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.WritesForPrimary;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.Login;
import io.granary.node.network.NodeConnector;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.process.StartFailure;
import io.granary.node.scripting.LibraryUpdate;
import io.granary.node.scripting.Scripting;
import io.granary.node.shared.SharedNodes.Standing;
import io.granary.node.system.Clock;
import io.granary.node.system.Signal;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.command.Command;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node, its file and the other nodes on the same document. It has a thread of its own, because disks, locks and other nodes
 * take time. The thread repeats all steps after each change, and once a second. A step does nothing if there is nothing to do.
 */
public final class Agreement implements AutoCloseable {

    private static final long PERIOD_MS = 1000;
    /** The period while another node has another document. */
    private static final long SHORT_PERIOD_MS = 100;
    private static final long END_MS = 5000;
    /** After this time without news from any other node it serves clients with what it has. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long POLL_MS = 10;

    private final Sharing sharing;
    private final SharedUsers users;
    private final SharedSettings settings;
    private final SharedLibraries libraries;
    private final SharedFollowing following;
    private final SharedIndexes indexes;
    private final SharedPromise promise;
    private final TravellingNames names;
    private final TravellingState travelling;
    private final SharedNodes nodes;
    private final FunctionsForPrimary forPrimary;
    private final ClusterKeys keys;
    private final Arrival arrival;
    private final Forming forming;
    private final NodeCondition condition;
    private final Supplier<ClusterView> view;
    private final Clock clock;
    private final NodeLog log;
    private final Faults faults;
    private final Signal news = new Signal();
    private final Thread thread;
    private volatile boolean loaded;
    private volatile boolean catchingUp;
    private volatile boolean closed;
    private volatile @Nullable String failure;

    public Agreement(
            Sharing sharing, Users users, Scripting scripting, LibraryUpdate update, NodeCondition condition, Cluster cluster,
            NodeConnector connector, Configuration configuration, Clock clock, NodeLog log, Faults faults) {
        this.sharing = sharing;
        this.clock = clock;
        this.log = log;
        this.faults = faults;
        thread = faults.threads().unstarted("shared-state", this::run);
        names = new TravellingNames(configuration, users, condition);
        this.users = new SharedUsers(sharing, users, name -> isNeeded(name, configuration, names), names, log);
        settings = new SharedSettings(sharing, configuration, this.users, names, condition::awaitsData, log);
        libraries = new SharedLibraries(sharing, scripting.functions(), update, condition::replica);
        scripting.onChange(libraries);
        keys = new ClusterKeys(sharing, users, configuration);
        nodes = new SharedNodes(sharing, cluster, connector, keys, clock, log, this::wake, faults.threads());
        following = new SharedFollowing(sharing, nodes);
        indexes = new SharedIndexes(sharing, () -> !nodes.allHave(sharing.document()));
        view = cluster::view;
        travelling = new TravellingState(sharing, names, following, users, scripting.functions(), configuration, view);
        promise = new SharedPromise(sharing, nodes, configuration, view, log);
        forPrimary = new FunctionsForPrimary(sharing, scripting, view, connector, faults.threads());
        this.condition = condition;
        arrival = new Arrival(sharing.state(), condition, clock, log);
        forming = new Forming(sharing.state(), view, clock);
        sharing.onChange(nodes::lookAround, this::wake);
        cluster.onReset(this::leftCluster);
        sharing.onNeed(this::begin);
        configuration.text("cluster-shared").onChange(this::begin);
    }

    /** Whether the files of this node may declare a user or role, or the nodes log in with it. */
    private static boolean isNeeded(AclName name, Configuration configuration, TravellingNames names) {
        return !configuration.text("aclfile").isEmpty() || (name.isRole()
                ? configuration.users().roles().containsKey(name.name()) || names.isRoleOfSite(name.name())
                : configuration.users().rules().containsKey(name.name()) || Login.of(configuration).name().equals(name.name()));
    }

    /** Starts the thread if the node shares anything and has loaded its data. */
    private synchronized void begin() {
        if (loaded && !closed && sharing.isOn() && thread.getState() == Thread.State.NEW) {
            thread.start();
        }
        wake();
    }

    /** Sends changes of functions that clients make on a replica to its primary. */
    public WritesForPrimary forPrimary() {
        return forPrimary;
    }

    public SharedUsers users() {
        return users;
    }

    public SharedSettings settings() {
        return settings;
    }

    public SharedFollowing following() {
        return following;
    }

    /** The definitions of the search indexes that cover the cluster. */
    public SharedIndexes indexes() {
        return indexes;
    }

    /** What a standby gets from the active site of its pair. */
    public TravellingState travelling() {
        return travelling;
    }

    public SharedPromise promise() {
        return promise;
    }

    /** With what the nodes have logged in to each other before, the latest first. */
    public List<Login> formerLogins() {
        return FormerLogins.provable(sharing.document());
    }

    /** The commands with which nodes exchange the document. */
    public List<Command<NodeCall>> commands() {
        return new SharedCommands(sharing, keys, () -> view.get().myself().id(), nodes::lookAround, this::wake).table();
    }

    /** Looks for something to do, soon. From any thread. */
    private void wake() {
        news.raise();
    }

    /** The node has another role now. A new primary may lack the latest libraries, or the epoch of its site. No lock of a slot is held. */
    public void roleChanged() {
        if (!condition.replica()) {
            following.promoted();
        }
        libraries.renew();
        wake();
    }

    /**
     * Saves before the reset is acknowledged, because a restart may load old keys, and claim their slots. A failed save is only reported
     * and repeated, so that a node with a full disk can leave.
     */
    private void leftCluster() {
        if (sharing.isOn()) {
            nodes.lookAround();
            sharing.state().forgetCluster();
            store();
            wake();
        }
    }

    /** Whether this node knows no other one and owns no slots. */
    private boolean isReset() {
        ClusterView now = view.get();
        return now.nodes().size() == 1 && now.ownedBy(now.myself()).isEmpty();
    }

    /** Gives the node its users, before clients can connect. */
    public void start() throws StartFailure {
        sharing.requireFile();
        sharing.edits().recordTravellingSettings(names);
        users.start();
        catchingUp = sharing.isOn() && !sharing.state().isAlone();
    }

    /** Whether clients have to wait, because the node returns to its cluster, or is new there, and may not have the present document. */
    public boolean isCatchingUp() {
        return catchingUp || condition.arriving();
    }

    /** Whether clients neither wait nor will have to. A new node lets them wait only when it has heard of another document. */
    public boolean hasArrived() {
        return !isCatchingUp() && !sharing.state().isNew();
    }

    /** Whether this node has stored the promise of its cluster, and all nodes that it reaches have the same document. */
    public boolean isSettled() {
        SharedDocument document = sharing.document();
        return !sharing.isOn() || (SharedPromise.storedIn(document).isPresent() && nodes.allHave(document));
    }

    /**
     * Begins to agree with the other nodes. The node has loaded its data. Returns when it has what the others had when it asked them, or
     * when no other node can tell.
     */
    public void catchUp() {
        // the last process may have ended just after a reset, or may have had a release that kept the pair
        if (!following.entries().isEmpty() && isReset()) {
            leftCluster();
        }
        if (sharing.isOn()) {
            store();
        }
        loaded = true;
        begin();
        long began = clock.nanos();
        Standing standing = catchingUp ? nodes.standingForClients() : Standing.SAME;
        try {
            while (!closed && standing != Standing.SAME
                    && clock.nanos() - began < (standing == Standing.DIFFERENT ? Arrival.PATIENCE_NANOS : SILENCE_NANOS)) {
                Thread.sleep(POLL_MS);
                standing = nodes.standingForClients();
            }
            apply();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        if (standing == Standing.DIFFERENT) {
            log.warning(Arrival.IN_VAIN);
        }
        catchingUp = false;
    }

    private void run() {
        while (!closed) {
            try {
                try {
                    step();
                } catch (RuntimeException fault) {
                    faults.report("the shared users, functions and settings", fault);
                }
                boolean differs = nodes.standing(sharing.document()) == Standing.DIFFERENT;
                news.await(differs ? SHORT_PERIOD_MS : PERIOD_MS);
            } catch (InterruptedException _) {
                return;
            }
        }
    }

    private void step() throws InterruptedException {
        if (sharing.isOn()) {
            nodes.lookAround();
            SharedDocument document = sharing.document();
            Standing standing = nodes.standingForClients();
            forming.look(document, nodes.standing(document));
            promise.offer();
            store();
            try {
                apply();
            } finally {
                arrival.look(standing);
            }
            nodes.exchange();
        } else {
            arrival.end();
        }
        nodes.tell();
    }

    /** Settings come before users, because {@code requirepass} changes a user. */
    private void apply() throws InterruptedException {
        promise.apply();
        settings.apply();
        users.apply();
        following.apply();
        indexes.apply();
        libraries.apply();
    }

    private void store() {
        String reason = null;
        try {
            sharing.edits().store();
        } catch (IOException unsaved) {
            reason = DiskReason.of(unsaved);
        }
        if (reason != null && !reason.equals(failure)) {
            log.warning("The shared users, functions and settings cannot be saved: " + reason);
        }
        failure = reason;
    }

    /** Reports why this node, its file or another node does not have the present document. */
    public void report(ProblemReport report) {
        String unsaved = failure;
        if (unsaved != null) {
            report.add(Problem.of(ProblemCode.SHARED_STATE_UNSAVED, Effect.AT_RISK,
                    "cannot save the shared users, functions and settings (" + unsaved + ")"));
        }
        nodes.failures().forEach((node, reason) -> report.add(Problem.of(ProblemCode.SHARED_STATE_APART, Effect.AT_RISK,
                "cannot exchange users, functions and settings with " + node + " (" + reason + ")").with(List.of(node))));
        Stream.of(settings.refusals(), users.refusals(), libraries.refusals()).flatMap(List::stream)
                .forEach(cause -> report.add(Problem.of(ProblemCode.SHARED_STATE_REFUSED, Effect.AT_RISK, cause)));
    }

    /** Stops the thread. Call this before the data is freed. */
    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        NodeThreads.join(thread, END_MS);
        if (loaded && sharing.isOn() && sharing.edits().isUnsaved()) {
            store();
        }
    }
}
