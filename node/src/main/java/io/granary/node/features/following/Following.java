package io.granary.node.features.following;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.condition.FollowedServer;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.fault.Faults;
import io.granary.node.features.following.FollowPlan.Phase;
import io.granary.node.log.NodeLog;
import io.granary.node.shared.SharedFollowing;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Keyspace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** This node's view of the plan or the {@link Site}, and its effect on this node's clients. */
public final class Following implements AutoCloseable {

    /** The error of a node whose cluster is no site of a pair. */
    public static final CommandException NO_PAIR = Errors.err("This cluster belongs to no pair");

    private final SharedFollowing shared;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final NodeLog log;
    private final MarkerCleaner cleaner;
    private final List<Consumer<FollowPlan>> listeners = new CopyOnWriteArrayList<>();
    /** Serializes the changes of the site. */
    private final ReentrantLock changing = new ReentrantLock();
    private volatile Known known = new Known(null, null, null);
    private final AtomicInteger endsOfSteps = new AtomicInteger();
    private volatile boolean closed;
    /** The last confirmation, which may be for an epoch that this node does not have yet. It is not persistent. */
    @GuardedBy("this")
    private @Nullable Confirmation confirmation;

    /** Whether this node has become a primary, and may have missed the next epoch while it was down. */
    @GuardedBy("this")
    private boolean behind;

    private record Known(@Nullable FollowPlan plan, @Nullable Site site, @Nullable SiteState state) {}

    private record Confirmation(String id, long epoch) {}

    public Following(SharedFollowing shared, Keyspace keyspace, NodeCondition condition, Faults faults, NodeLog log) {
        this.shared = shared;
        this.keyspace = keyspace;
        this.condition = condition;
        this.log = log;
        cleaner = new MarkerCleaner(keyspace, this::plan, shared::isKnownToAll, faults);
        shared.onBehind(this::behind);
        shared.onChange(this::apply);
    }

    /** The latest plan, which may have ended; null if there was none. */
    public @Nullable FollowPlan plan() {
        return known.plan();
    }

    public @Nullable FollowPlan inForce() {
        FollowPlan latest = plan();
        return latest != null && latest.isInForce() ? latest : null;
    }

    /** Null if the cluster belongs to no pair. */
    public @Nullable Site site() {
        return known.site();
    }

    /** Null if the cluster belongs to no pair. */
    public @Nullable SiteState state() {
        return known.state();
    }

    /** @throws CommandException if the cluster belongs to no pair */
    public Site requireSite() {
        Site site = site();
        if (site == null) {
            throw NO_PAIR;
        }
        return site;
    }

    public SharedFollowing shared() {
        return shared;
    }

    /**
     * Adds a listener for changes of the plan, the epoch or the state. It is called on a thread that may block, and must not change them.
     */
    public synchronized void onChange(Consumer<FollowPlan> listener) {
        listeners.add(listener);
        FollowPlan latest = plan();
        if (latest != null) {
            listener.accept(latest);
        }
    }

    /** Called when the node has loaded its data. {@code commands} supplies the executor that deletes markers. */
    public void start(Supplier<BackgroundCommands> commands) {
        cleaner.start(commands);
    }

    /** Whether the steps of a connection that starts now may still be applied. */
    BooleanSupplier takesSteps(FollowPlan plan) {
        int ends = endsOfSteps.get();
        return () -> plan.equals(inForce()) && ends == endsOfSteps.get();
    }

    /** Rejects all further steps of the current connections. */
    public void endSteps() {
        endsOfSteps.incrementAndGet();
    }

    boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
        cleaner.close();
    }

    // ---- changes. They apply here at once, and the document propagates them. Must not be called on an event loop

    /** Publishes a new plan for a migration into the cluster. */
    void agree(FollowPlan next) {
        shared.set(Map.of(FollowPlan.ENTRY, next.words()));
    }

    /** Starts a pair with epoch 0, replacing any other one. For the current pair, only the address and the login change. */
    public void pair(Pair pair, List<String> servers) {
        change(site -> site != null && site.pair().id().equals(pair.id())
                ? new Site(pair, site.epoch(), site.loss(), site.firstCopyNumber(), servers) : new Site(pair, 0, null, 0, servers));
    }

    /** Records the current nodes of the other site. */
    public void learn(String id, List<String> servers) {
        changeSite(id, site -> new Site(site.pair(), site.epoch(), site.loss(), site.firstCopyNumber(), servers));
    }

    /**
     * Starts an epoch, or adds the loss to the current one. If the epoch belongs to this site, this node accepts writes.
     *
     * @throws CommandException if this node has another pair or a later epoch
     */
    public void enter(String id, long epoch, @Nullable Loss loss) {
        changeSite(id, site -> {
            requireNoLater(site, epoch);
            confirm(id, epoch);
            return site.epoch() < epoch ? new Site(site.pair(), epoch, loss, 0, site.servers())
                    : new Site(site.pair(), epoch, site.loss() == null ? loss : site.loss(), site.firstCopyNumber(), site.servers());
        });
    }

    /**
     * Follows the other site in its epoch, unless this site does so already.
     *
     * @throws CommandException if this node has another pair or a later epoch, or the epoch belongs to this site
     */
    public void follow(String id, long epoch, long firstCopyNumber) {
        changeSite(id, site -> {
            requireNoLater(site, epoch);
            if (site.isActiveIn(epoch)) {
                throw Errors.err("This site is the active one in epoch " + epoch);
            }
            return site.epoch() == epoch && site.firstCopyNumber() != 0 ? site
                    : new Site(site.pair(), epoch, site.epoch() == epoch ? site.loss() : null, firstCopyNumber, site.servers());
        });
    }

    private static void requireNoLater(Site site, long epoch) {
        if (site.epoch() > epoch) {
            throw Errors.err("This site is in epoch " + site.epoch() + " already");
        }
    }

    /** Ends a pair at this site, which then accepts writes. */
    public void leave(String id) {
        change(site -> site != null && site.pair().id().equals(id) ? null : site);
    }

    /**
     * Records that the other site has started no epoch after this one. The confirmation also counts if this node learns of the epoch later.
     */
    public synchronized void confirm(String id, long epoch) {
        confirmation = new Confirmation(id, epoch);
        apply(known.plan(), known.site());
    }

    private void changeSite(String id, UnaryOperator<Site> change) {
        change(site -> {
            if (site == null || !site.pair().id().equals(id)) {
                throw site == null ? NO_PAIR : Errors.err("This cluster belongs to another pair");
            }
            return change.apply(site);
        });
    }

    /** Writes only the entries that differ, so that a node with an outdated document reverts nothing. */
    private void change(UnaryOperator<@Nullable Site> change) {
        changing.lock();
        try {
            Map<String, List<String>> entries = shared.entries();
            Site former = Site.of(entries);
            Site next = change.apply(former);
            Map<String, List<String>> changes = new HashMap<>();
            entries.keySet().stream().filter(Site::isEntry).forEach(name -> changes.put(name, List.of()));
            if (next != null) {
                changes.putAll(next.entries());
            } else if (former != null) {
                changes.put(FollowPlan.ENTRY, former.placeholderPlan().in(Phase.STOPPED).words());
            }
            changes.entrySet().removeIf(entry -> entry.getValue().equals(entries.get(entry.getKey())));
            // even without changes: the caller relies on a recently received entry being saved and applied
            shared.set(changes);
        } finally {
            changing.unlock();
        }
    }

    // ---- the effect on clients

    private void apply(Map<String, List<String>> entries) {
        Site site = Site.of(entries);
        FollowPlan plan = site == null ? FollowPlan.of(entries.getOrDefault(FollowPlan.ENTRY, List.of())) : site.plan();
        FollowPlan former = plan();
        // a node that has left its cluster has no entries, and the listeners must stop their work
        apply(plan == null && former != null ? former.forgotten() : plan, site);
    }

    private synchronized void apply(@Nullable FollowPlan plan, @Nullable Site site) {
        Known former = known;
        Known next = new Known(plan, site, site == null ? null : stateOf(site));
        if (next.equals(former)) {
            return;
        }
        CommandException refusal = refusal(next);
        int target = plan == null || site != null ? Keyspace.ALL_SERVERS : plan.standaloneServer();
        keyspace.lockAll();
        try {
            condition.followed(refusal == null || plan == null ? null : new FollowedServer(target, plan.host(), refusal));
            if (refusal == null) {
                keyspace.noCopy();
            } else {
                keyspace.copyTo(target);
            }
            condition.paired(site != null);
            known = next;
        } finally {
            keyspace.unlockAll();
        }
        if (plan != null) {
            String description = describe(next);
            if (!description.equals(describe(former))) {
                log.notice(description);
            }
            cleaner.planned();
            listeners.forEach(listener -> listener.accept(plan));
        }
    }

    @GuardedBy("this")
    private SiteState stateOf(Site site) {
        if (!site.isActive()) {
            return site.firstCopyNumber() == 0 ? SiteState.CLOSED : SiteState.STANDBY;
        }
        Site former = known.site();
        boolean stays = known.state() == SiteState.ACTIVE && former != null && former.isIn(site.pair().id(), site.epoch());
        boolean confirmed = stays || new Confirmation(site.pair().id(), site.epoch()).equals(confirmation);
        return confirmed && !behind ? SiteState.ACTIVE : SiteState.UNCONFIRMED;
    }

    private synchronized void behind(boolean now) {
        Site site = known.site();
        if (site != null && known.state() == SiteState.ACTIVE) {
            // if the missing changes bring no later epoch, this node is active again without a further confirmation
            confirmation = new Confirmation(site.pair().id(), site.epoch());
        }
        behind = now;
        apply(known.plan(), site);
    }

    /** The error for clients that write; null if they may. */
    private static @Nullable CommandException refusal(Known known) {
        FollowPlan plan = known.plan();
        if (plan == null) {
            return null;
        }
        String other = plan.host() + ":" + plan.port();
        return switch (known.state()) {
            case null -> plan.hasEnded()
                    ? null : new CommandException("READONLY This " + (plan.standaloneServer() < 0 ? "cluster" : "server")
                            + " follows " + other + ". Write there until 'granary take-over' has ended");
            case ACTIVE -> null;
            case UNCONFIRMED -> new CommandException("CLUSTERDOWN This site has restarted, and does not know yet whether " + other
                    + " has taken over");
            case STANDBY -> new CommandException("READONLY This site is a standby. Write to " + other);
            case CLOSED -> new CommandException("READONLY This site is closed. Write to " + other);
        };
    }

    private static String describe(Known known) {
        FollowPlan plan = known.plan();
        Site site = known.site();
        if (plan == null) {
            return "";
        }
        String other = plan.host() + ":" + plan.port();
        if (site != null) {
            return "This site is " + Objects.requireNonNull(known.state()).text() + " in epoch " + site.epoch()
                    + " of its pair with " + other;
        }
        return switch (plan.phase()) {
            case PREPARING -> "Preparing to follow " + other + ": clients may not write here from now on";
            case FOLLOWING -> "Following " + other;
            case DISCARDING -> "No longer following " + other + ": its keys are deleted";
            case ENDED, STOPPED -> "No longer following " + other + ": clients may write here";
        };
    }
}
