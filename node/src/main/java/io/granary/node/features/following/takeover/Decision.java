package io.granary.node.features.following.takeover;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.features.following.link.RunnerStore;
import io.granary.node.features.following.link.RunnerStore.TakeOverDecision;
import io.granary.node.features.following.link.UpstreamServers.Server;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The decision of a runner that the cluster takes over: steps 4 and 5 of a {@link TakeOver}. It is stored in the home slot of the runner.
 */
final class Decision {

    private static final long POLL_NANOS = 500_000;
    private static final long REPLICAS_MS = 100;

    private final LinkServices services;
    private final UndoCheck check;
    private final Predicate<FollowPlan> end;
    private final BooleanSupplier closed;
    /** The {@linkplain LinkServices#term term} in which this node has begun as the runner. A decision holds only in this term. */
    private volatile int term;

    /**
     * @param end lets all nodes accept writes; false if this has to be repeated. Throws a CommandException if the plan was stopped
     * @param closed whether this node stops
     */
    Decision(LinkServices services, UndoCheck check, Predicate<FollowPlan> end, BooleanSupplier closed) {
        this.services = services;
        this.check = check;
        this.end = end;
        this.closed = closed;
    }

    /** @param refusing the servers of the upstream that refuse writes now */
    void store(FollowPlan plan, List<Server> refusing) throws IOException {
        try (RunnerStore store = services.store(plan)) {
            store.write(new TakeOverDecision(plan.firstCopyNumber(), refusing));
        }
    }

    /**
     * Called by a new runner. Another one, which had missed the decision, may have let the upstream accept writes again. The decision
     * therefore stays only if each server confirms that it still rejects them. Without it, the runner acts like one that has missed it.
     */
    void revokeUnlessConfirmed(FollowPlan plan) throws IOException {
        int begun = services.term();
        TakeOverDecision found = find(plan);
        if (found != null) {
            check.fenceFormerRunners();
        }
        AtomicBoolean unconfirmed = new AtomicBoolean();
        Parallel.atEach(found == null ? List.of() : found.refusing(), services.faults(), server -> {
            try (UpstreamWrites upstream = new UpstreamWrites(server, plan, services)) {
                unconfirmed.compareAndSet(false, !upstream.refuses() || !upstream.keepsRefusing());
            } catch (IOException failure) {
                services.log().notice("The decision to take over is revoked, because " + server + " cannot confirm it: "
                        + failure.getMessage());
                unconfirmed.set(true);
            }
        });
        if (unconfirmed.get()) {
            try (RunnerStore store = services.store(plan)) {
                store.revokeDecision();
            }
        }
        term = begun;
    }

    /** Whether this node is the runner, and was no replica since it has begun as such. */
    boolean isRunner(FollowPlan plan) {
        return !closed.getAsBoolean() && services.view().get().isMine(FollowPlan.home(plan.standaloneServer())) && services.term() == term;
    }

    /** Lets the cluster accept writes. The decision is stored. */
    void complete(FollowPlan plan) throws IOException {
        services.awaitStored(REPLICAS_MS);
        do {
            awaitReplicas(plan);
        } while (!end.test(plan));
    }

    /** Waits until every later owner of the slot will know the decision. */
    private void awaitReplicas(FollowPlan plan) throws IOException {
        long decided = services.acknowledgements().end();
        try (BackgroundCommands commands = services.commands().get()) {
            while (true) {
                // the lease is checked second, because the wait also ends when a replica leaves to replace this node
                boolean safe = services.acknowledgements().awaitAll(decided, REPLICAS_MS) && commands.holdsLease();
                // checked last, because a node that stops has no replicas any more for which it would wait
                if (!isRunner(plan)) {
                    throw new IOException("this node has failed; another one completes the take-over or undoes it");
                }
                if (safe) {
                    return;
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    /**
     * Fails if this node is not the runner of the plan any more. It must then leave the upstream alone, which may have to refuse writes.
     */
    boolean isStored(FollowPlan plan) throws IOException {
        return find(plan) != null;
    }

    private @Nullable TakeOverDecision find(FollowPlan plan) throws IOException {
        try (RunnerStore store = services.store(plan)) {
            TakeOverDecision found = store.decision(plan);
            // checked second, because the decision is deleted when the plan has ended
            if (!plan.equals(services.following().inForce())) {
                throw new IOException("this node no longer follows the source");
            }
            return found;
        }
    }
}
