package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.FollowedCommand;
import io.granary.node.features.following.link.StoredLink.State;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves the writes of clients from the upstream to the cluster that follows it:
 *
 * <pre>
 * 1. the upstream lets all writes wait, for a limited time
 * 2. the cluster gets the changes up to the last write
 * 3. the upstream and its replicas refuse writes, and the runner proves this
 * 4. the runner stores its decision in the cluster
 * 5. the cluster accepts writes
 * 6. the upstream ends the connections of its clients, and saves the refusal
 * </pre>
 *
 * <p>WHY NO WRITE IS LOST OR REFUSED FOR LONG. At no time do both sides accept writes, because 3 comes before 5. The runner may fail in
 * between. Then the next runner searches for the decision before it follows the upstream. If there is one, it does step 5. If there is
 * none, it lets the upstream accept writes again. Step 4 ends only when this node is surely the owner of the slot and its replicas have the
 * decision. So the runners cannot disagree. Once the runner has begun step 4, it goes back only if an operator stops the plan.
 *
 * <p>The runner may also fail during step 5, when only some nodes accept writes. So the decision stays until all nodes know that the
 * cluster has taken over ({@code MarkerUpkeep}). A replica that had no connection in step 4 does not have it, so the next runner also asks
 * the other nodes. For the same reason, the runner ends the plan at another node first ({@code PlanChanges}).
 *
 * <p>If step 3 has gaps ({@link ShardWrites}), only the operator can keep clients from writing there, and has to say so.
 */
final class TakeOver {

    private static final int PAUSE_MS = 10_000;
    /** How long the cluster may take for the last changes. The rest of the pause is for the other steps. */
    private static final int LAST_CHANGES_MS = 7000;
    /** The same for servers that answer nothing during a pause, and cannot end it. */
    private static final int FULL_PAUSE_MS = 2500;
    private static final int LAST_CHANGES_IN_FULL_PAUSE_MS = 1500;
    private static final long POLL_NANOS = 500_000;
    private static final long ASK_AGAIN_NANOS = 20_000_000;
    private static final long REPLICAS_MS = 100;
    private static final String DECISION = "-end";
    private static final int ANSWER_MS = 2000;
    private static final String TAKEN = "another take-over has begun";

    private final LinkServices services;
    private final Supplier<@Nullable FollowPlan> inForce;
    private final Predicate<FollowPlan> end;
    private final BooleanSupplier closed;
    private final ReentrantLock turn = new ReentrantLock();
    /** The plan whose upstreams accept writes, as far as a take-over is concerned. */
    private volatile @Nullable FollowPlan clean;
    /** The last reason why {@link #settle} has failed. Guarded by {@link #turn}. */
    private String logged = "";

    /** A link and its upstream. */
    private record Side(Link link, ShardWrites upstream) {}

    /** A step at one side. */
    private interface Step {
        void take(Side side) throws IOException;
    }

    /**
     * Creates the take-over.
     *
     * @param inForce the plan that this node follows now, or null
     * @param end lets all nodes accept writes; false if this has to be repeated. Throws a CommandException if the plan was stopped
     * @param closed whether this node stops
     */
    TakeOver(LinkServices services, Supplier<@Nullable FollowPlan> inForce, Predicate<FollowPlan> end, BooleanSupplier closed) {
        this.services = services;
        this.inForce = inForce;
        this.end = end;
        this.closed = closed;
    }

    /**
     * Does all steps, and describes the result as JSON. If it fails, the upstream accepts writes, or will do so soon.
     *
     * @param writersStopped whether the operator has said that no client writes to the upstream any more
     */
    String run(FollowPlan plan, List<Link> links, boolean writersStopped) throws IOException {
        takeTurn();
        List<Side> sides = new ArrayList<>();
        links.forEach(link -> link.keepSlots(true));
        try {
            if (isDecided(plan)) {
                throw new IOException(TAKEN);
            }
            for (Link link : links) {
                sides.add(new Side(link, new ShardWrites(link.servers().getFirst(), plan, services)));
            }
            atEach(sides, side -> side.upstream.examine(side.link.servers()));
            List<String> gaps = collect(sides, ShardWrites::gaps);
            if (!gaps.isEmpty() && !writersStopped) {
                throw Errors.err(String.join("; ", gaps) + ". Stop the applications that write, and add --writers-stopped");
            }
            long waitedMs = moveWrites(plan, sides, gaps.isEmpty());
            atEach(sides, side -> side.upstream.conclude());
            return new Json()
                    .put("waitedMs", waitedMs)
                    .put("sourceRefusesWrites", gaps.isEmpty())
                    .put("commandsToGoBack", collect(sides, ShardWrites::commandsToGoBack))
                    .putTexts("gaps", gaps)
                    .putTexts("warnings", collect(sides, ShardWrites::warnings))
                    .toString();
        } finally {
            sides.forEach(side -> side.upstream.close());
            links.forEach(link -> link.keepSlots(false));
            turn.unlock();
        }
    }

    private static List<String> collect(List<Side> sides, Function<ShardWrites, List<String>> texts) {
        return sides.stream().flatMap(side -> texts.apply(side.upstream).stream()).distinct().toList();
    }

    /** Waits a moment, because {@link #settle} has the turn now and then. */
    private void takeTurn() throws IOException {
        try {
            if (!turn.tryLock(ANSWER_MS, TimeUnit.MILLISECONDS)) {
                throw new IOException(TAKEN);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupted);
        }
    }

    /** Steps 1 to 5. Returns for how many milliseconds no side has accepted writes. */
    private long moveWrites(FollowPlan plan, List<Side> sides, boolean provable) throws IOException {
        boolean full = !sides.stream().allMatch(side -> side.upstream.primary().pausesOnlyWrites());
        long begun = services.clock().nanos();
        long late = begun + TimeUnit.MILLISECONDS.toNanos(full ? LAST_CHANGES_IN_FULL_PAUSE_MS : LAST_CHANGES_MS);
        clean = null;
        try {
            atEach(sides, side -> side.upstream.pause(full ? FULL_PAUSE_MS : PAUSE_MS));
            awaitAll(sides, late);
            atEach(sides, side -> side.upstream.refuse());
            awaitAll(sides, late);
            if (provable) {
                atEach(sides, side -> side.upstream.proveRefusal());
            }
            decide(plan);
        } catch (IOException | RuntimeException failure) {
            undo(plan, sides);
            throw failure;
        }
        try {
            complete(plan);
        } catch (CommandException stopped) {
            undo(plan, sides);
            throw stopped;
        }
        return Math.max(full ? FULL_PAUSE_MS : 0, TimeUnit.NANOSECONDS.toMillis(services.clock().nanos() - begun));
    }

    /** Takes a step at all sides at the same time. */
    private static void atEach(List<Side> sides, Step step) throws IOException {
        List<FutureTask<@Nullable Void>> tasks = sides.stream().map(side -> new FutureTask<@Nullable Void>(() -> {
            step.take(side);
            return null;
        })).toList();
        tasks.forEach(Thread::startVirtualThread);
        IOException failure = null;
        for (FutureTask<@Nullable Void> task : tasks) {
            try {
                result(task);
            } catch (IOException reason) {
                failure = reason;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private static <T extends @Nullable Object> T result(FutureTask<T> task) throws IOException {
        try {
            return task.get();
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
            throw new IOException(String.valueOf(cause.getMessage()), cause);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupted);
        }
    }

    /**
     * Checks that the cluster has each slot from the primary that owns it. While writes wait, a slot can still move, but its keys stay the
     * same.
     */
    private static void requireSlots(List<Side> sides) throws IOException {
        SlotSet all = SlotSet.EMPTY;
        for (Side side : sides) {
            SlotSet slots = side.upstream.primary().slots();
            if (slots == null) {
                return;
            }
            if (!side.link.has(slots)) {
                throw new IOException("slots of " + side.upstream.primary().server() + " have moved a moment ago; try again");
            }
            all = all.plus(slots);
        }
        if (!all.equals(SlotSet.ALL)) {
            throw new IOException("the source has slots without an owner, or they are moving");
        }
    }

    private void awaitAll(List<Side> sides, long lateNanos) throws IOException {
        requireSlots(sides);
        for (Side side : sides) {
            while (!side.link.hasReached(side.upstream.offset())) {
                if (closed.getAsBoolean() || services.clock().nanos() - lateNanos >= 0) {
                    throw new IOException("the last changes of " + side.upstream.primary().server() + " did not arrive in time");
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    private void undo(FollowPlan plan, List<Side> sides) {
        if (closed.getAsBoolean() || !services.view().get().isMine(Target.home(plan.standaloneServer()))) {
            // the next runner does so, and may already have begun another take-over
            return;
        }
        try {
            atEach(sides, side -> {
                side.upstream.accept();
                side.upstream.primary().resume();
            });
            clean = plan;
        } catch (IOException _) {
            // the pause ends by itself, and the next poll tries the rest again
        }
    }

    // ---- the decision

    private StoredLink decision(BackgroundCommands commands, FollowPlan plan) {
        return new StoredLink(commands, Target.home(plan.standaloneServer()), DECISION);
    }

    private void decide(FollowPlan plan) throws IOException {
        try (StoredLink stored = decision(services.commands().get(), plan)) {
            stored.write(new State(plan.firstCopyNumber(), "", 0, 0, List.of()));
        }
    }

    /** Lets the cluster accept writes. The decision is stored. */
    private void complete(FollowPlan plan) throws IOException {
        do {
            awaitDecision(plan);
        } while (!end.test(plan));
    }

    /** Waits until every later owner of the slot will know the decision. */
    private void awaitDecision(FollowPlan plan) throws IOException {
        int home = Target.home(plan.standaloneServer());
        try (BackgroundCommands commands = services.commands().get()) {
            while (true) {
                // the lease comes second, because the wait also ends when a replica leaves to replace this node
                boolean safe = services.acknowledgements().awaitAll(REPLICAS_MS) && commands.holdsLease();
                // checked last, because a node that stops has no replicas any more for which it would wait
                if (closed.getAsBoolean() || !services.view().get().isMine(home)) {
                    throw new IOException("this node has failed; another one completes the take-over or undoes it");
                }
                if (safe) {
                    return;
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    // ---- after a failure

    /**
     * Why this node must not follow the upstream, although it has just become the runner; null if it may. If an earlier runner has decided
     * to take over, this node completes that.
     */
    @Nullable String reasonToWait(FollowPlan plan) throws IOException {
        clean = null;
        if (isDecided(plan)) {
            beginToSettle(plan, List.of());
            return "the cluster is taking over";
        }
        ClusterView view = services.view().get();
        List<FutureTask<@Nullable String>> answers = view.nodes().stream()
                .filter(node -> node.linked() && !node.id().equals(view.myself().id()))
                .map(node -> new FutureTask<@Nullable String>(() -> disagreement(node, plan))).toList();
        answers.forEach(Thread::startVirtualThread);
        String reason = null;
        for (FutureTask<@Nullable String> answer : answers) {
            String found = result(answer);
            reason = found == null ? reason : found;
        }
        return reason;
    }

    /**
     * Asks another node whether it would take steps. If it does not, it has either not heard yet that the plan is in force, and does so in
     * a moment, or the plan has ended there, and this node will learn that soon.
     */
    private @Nullable String disagreement(NodeView node, FollowPlan plan) {
        long lateNanos = services.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(ANSWER_MS);
        while (hasNoPlan(node, plan)) {
            if (closed.getAsBoolean() || services.clock().nanos() - lateNanos >= 0) {
                return "the nodes do not agree yet whether they follow a server: " + node.address() + " follows none";
            }
            LockSupport.parkNanos(ASK_AGAIN_NANOS);
        }
        return null;
    }

    private boolean hasNoPlan(NodeView node, FollowPlan plan) {
        try (NodeConnection connection = services.nodes().open(node)) {
            connection.order(ANSWER_MS, "CLUSTER", "FOLLOWED", "BEGIN", "probe", Long.toString(plan.firstCopyNumber()));
            return false;
        } catch (NodeConnection.Refusal refusal) {
            return refusal.text().equals(FollowedCommand.NO_PLAN.text());
        } catch (IOException _) {
            // clients cannot write there either
            return false;
        }
    }

    /**
     * Completes or undoes what another runner has begun. Called once a second by the runner.
     *
     * @param upstreams the servers of each shard, its primary first
     */
    void poll(FollowPlan plan, List<List<Server>> upstreams) {
        if (!plan.equals(clean) && !upstreams.isEmpty()) {
            beginToSettle(plan, upstreams);
        }
    }

    private void beginToSettle(FollowPlan plan, List<List<Server>> upstreams) {
        if (!turn.isLocked()) {
            Thread.ofVirtual().name("follow-end").start(() -> settle(plan, upstreams));
        }
    }

    private void settle(FollowPlan plan, List<List<Server>> upstreams) {
        if (!turn.tryLock()) {
            return;
        }
        try {
            if (isDecided(plan)) {
                complete(plan);
                return;
            }
            for (List<Server> shard : upstreams) {
                try (ShardWrites upstream = new ShardWrites(shard.getFirst(), plan, services)) {
                    upstream.findReplicasToRepair(shard);
                    upstream.accept();
                }
            }
            clean = plan;
        } catch (IOException reason) {
            String text = "The followed server may still refuse writes after an earlier take-over: " + reason.getMessage();
            if (!text.equals(logged)) {
                logged = text;
                services.log().notice(text);
            }
        } catch (CommandException stopped) {
            services.log().warning("The followed server may still refuse writes, because of its min-replicas-to-write: " + stopped.text());
        } finally {
            turn.unlock();
        }
    }

    /**
     * Fails if this node is not the runner of the plan any more. It must then leave the upstream alone, which may have to refuse writes.
     */
    private boolean isDecided(FollowPlan plan) throws IOException {
        try (StoredLink stored = decision(services.commands().get(), plan)) {
            State found = stored.read();
            // checked second, because the decision is deleted when the plan has ended
            if (!plan.equals(inForce.get())) {
                throw new IOException("this node no longer follows the source");
            }
            return found != null && found.copyNumber() == plan.firstCopyNumber();
        }
    }
}
