package io.granary.node.features.following.takeover;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.FollowedCommand;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import io.granary.node.system.Deadline;
import io.granary.slots.command.CommandException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Completes or undoes a {@link TakeOver} that has failed, also one of an earlier runner. */
final class TakeOverRecovery {

    private static final long RETRY_NANOS = 20_000_000;
    private static final int REPLY_TIMEOUT_MS = 2000;
    private static final String TAKING_OVER = "the cluster is taking over";

    private final LinkServices services;
    private final Decision decision;
    private final UndoCheck check;
    private final BooleanSupplier closed;

    /** Held during a take-over, and during a recovery. */
    private final ReentrantLock lock = new ReentrantLock();

    /** The plan whose upstreams accept writes, as far as a take-over is concerned. */
    private volatile @Nullable FollowPlan clean;

    /** The last reason why {@link #settle} has failed. Guarded by {@link #lock}. */
    private String logged = "";

    /** @param closed whether this node stops */
    TakeOverRecovery(LinkServices services, Decision decision, UndoCheck check, BooleanSupplier closed) {
        this.services = services;
        this.decision = decision;
        this.check = check;
        this.closed = closed;
    }

    /** Excludes recoveries and other take-overs until {@link #unlock}. Waits briefly for a running recovery; returns false on a timeout. */
    boolean tryLock() throws IOException {
        try {
            return lock.tryLock(REPLY_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupted);
        }
    }

    void unlock() {
        lock.unlock();
    }

    /** Called when a take-over starts to change the upstream. */
    void needed() {
        clean = null;
    }

    /** Called when a take-over has undone all its changes. */
    void notNeeded(FollowPlan plan) {
        clean = plan;
    }

    /**
     * Why this node must not follow the upstream, although it has just become the runner; null if it may. If an earlier runner has decided
     * to take over, this node completes that.
     */
    @Nullable String reasonToWait(FollowPlan plan) throws IOException {
        if (!lock.tryLock()) {
            // a decision must not be revoked while this node completes it
            return TAKING_OVER;
        }
        try {
            clean = null;
            check.forget();
            decision.revokeUnlessConfirmed(plan);
        } finally {
            lock.unlock();
        }
        if (decision.isStored(plan)) {
            beginToSettle(plan, List.of());
            return TAKING_OVER;
        }
        ClusterView view = services.view().get();
        List<NodeView> others = view.nodes().stream().filter(node -> node.linked() && !node.id().equals(view.myself().id())).toList();
        List<NodeView> disagreeing = new CopyOnWriteArrayList<>();
        Parallel.atEach(others, services.faults(), node -> {
            if (disagrees(node, plan)) {
                disagreeing.add(node);
            }
        });
        return disagreeing.isEmpty() ? null
                : "the nodes do not agree yet whether they follow a server: " + disagreeing.getFirst().address() + " follows none";
    }

    /**
     * Checks whether another node would accept steps. If not, it either does not know yet that the plan is in force, and learns it in a
     * moment, or the plan has ended there, and this node will learn that soon.
     */
    private boolean disagrees(NodeView node, FollowPlan plan) {
        return !Deadline.inMs(services.clock(), REPLY_TIMEOUT_MS).await(RETRY_NANOS, () -> !hasNoPlan(node, plan), closed);
    }

    private boolean hasNoPlan(NodeView node, FollowPlan plan) {
        try (NodeConnection connection = services.nodes().open(node)) {
            connection.order(REPLY_TIMEOUT_MS, "CLUSTER", "FOLLOWED", "BEGIN", "probe", Long.toString(plan.firstCopyNumber()));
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
        if (!lock.isLocked()) {
            services.threads().startVirtual("follow-end", () -> settle(plan, upstreams));
        }
    }

    private void settle(FollowPlan plan, List<List<Server>> upstreams) {
        if (!lock.tryLock()) {
            return;
        }
        try {
            if (decision.isStored(plan)) {
                decision.complete(plan);
                return;
            }
            for (List<Server> shard : upstreams) {
                try (ShardWrites upstream = new ShardWrites(shard.getFirst(), plan, services)) {
                    // only the second check counts. The first fails without a long wait for replicas, which would keep operators out
                    checkRefusals(plan, upstream);
                    upstream.connectToReplicas();
                    List<UpstreamWrites> checked = checkRefusals(plan, upstream);
                    upstream.warnOfMissedReplicas(shard);
                    upstream.accept(checked);
                }
            }
            clean = plan;
            check.forget();
        } catch (IOException reason) {
            String text = "The followed server may still refuse writes after an earlier take-over: " + reason.getMessage();
            if (!text.equals(logged)) {
                logged = text;
                services.log().notice(text);
            }
        } catch (CommandException stopped) {
            services.log().warning("The followed server may still refuse writes, because of its min-replicas-to-write: " + stopped.text());
        } catch (RuntimeException | Error fault) {
            services.faults().report("the end of an earlier take-over", fault);
        } finally {
            lock.unlock();
        }
    }

    /** Returns the servers whose refusal may be undone. One that begins later may belong to the take-over of a newer runner. */
    private List<UpstreamWrites> checkRefusals(FollowPlan plan, ShardWrites upstream) throws IOException {
        List<UpstreamWrites> refusing = upstream.findRefusals();
        if (refusing.contains(upstream.primary())) {
            check.run(plan);
        }
        return refusing;
    }
}
