package io.granary.node.cluster;

import io.granary.gossip.DataChange;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.NodeId;
import io.granary.gossip.ReplicationStatus;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.OwnChanges;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.condition.Restriction;
import io.granary.node.fault.NodeThreads;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.replication.replicas.Replicas.Refused;
import io.granary.node.snapshot.Loading;
import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.system.Clock;
import io.granary.slots.SlotSet;
import io.granary.slots.command.FeatureLevel;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the gossip machine's decisions about replication, and tells the machine the state of replication. A change of role or
 * a pause has to wait for running commands. So a separate thread does this, in the machine's order, and the bus thread never waits
 * for a command.
 */
public final class ClusterReplication implements ReplicationOrders, SlotReplicas, AutoCloseable {

    private static final String FROZEN = "frozen by the cluster";
    private static final long POLL_NANOS = 200_000;

    private final Replication replication;
    private final Replicas replicas;
    private final Supplier<Loading.FileFacts> files;
    private final ObsoleteFiles obsolete;
    private final NodeCondition condition;
    /**
     * Whether this node hands over to a replica that lets redirected clients wait until it is a primary. Redis and Valkey would
     * redirect them back, so paused clients then wait here until this node has become a replica.
     */
    private boolean successorLetsWait;
    private final PauseBarrier barrier;
    private final OwnChanges changes;
    private final WriteLease lease;
    private final Clock clock;
    /** Used only on the machine's thread. */
    private SlotSet frozen = SlotSet.EMPTY;
    /** How often writes were paused. Changed only on the machine's thread. */
    private volatile int pauses;
    /** How many orders to follow a primary have not been carried out yet. */
    private final AtomicInteger turns = new AtomicInteger();
    /** The node's file while it still has to be loaded. */
    private volatile Loading.FileFacts toLoad = Loading.FileFacts.NONE;
    private volatile boolean loading = true;
    /** Clients wait for the start of a pause and for a promotion, so this thread has a high priority. */
    private final ExecutorService roles;

    /** @param files what is known of the node's files before they are loaded */
    public ClusterReplication(
            Replication replication, Replicas replicas, Supplier<Loading.FileFacts> files, ObsoleteFiles obsolete,
            NodeCondition condition, PauseBarrier barrier, OwnChanges changes, WriteLease lease, Clock clock, NodeThreads threads) {
        this.replication = replication;
        this.replicas = replicas;
        this.files = files;
        this.obsolete = obsolete;
        this.condition = condition;
        this.barrier = barrier;
        this.changes = changes;
        this.lease = lease;
        this.clock = clock;
        roles = threads.vital().with(ThreadPriority.PROMPT).serial("cluster-role");
        // a partial sync continues the log of this node from its end, so the new primary has all of it
        replication.onAnswer(lease::settled);
    }

    /**
     * The status for the gossip machine. While this node changes its primary, {@code replication} still shows the link to the
     * previous primary, so the status says that there is no link. It still says that this node has data: a primary that returns
     * without its data, at another address, has to learn that at once.
     */
    @Override
    public ReplicationStatus status() {
        Loading.FileFacts file = toLoad;
        long syncedOffset = replicas.quorum().syncedOffset();
        if (file.offset() > 0) {
            // a link would say that these data are those of the present primary, but they may be those of another shard
            long epoch = epochOf(file.id(), file.offset());
            return new ReplicationStatus(file.offset(), epoch, replication.linkDownMs(), true, false,
                    new ReplicationStatus.Log(epoch, syncedOffset, true));
        }
        ReplicationLog.Position position = replication.history().position();
        ReplicationIds ids = position.ids();
        long offset = obsolete.claim(position.offset());
        long term = offset <= ObsoleteFiles.CLAIM ? ReplicationStatus.NO_EPOCH : replication.dataset().termOf(ids, offset);
        boolean turning = turns.get() > 0;
        ReplicationStatus status = new ReplicationStatus(
                offset, epochOf(ids.id(), offset), replication.linkDownMs(), replication.synced(), replication.linked(),
                new ReplicationStatus.Log(term, syncedOffset, loading), barrier.hasSeenPops());
        return turning ? status.unlinked() : status;
    }

    /** Obsolete files claim little, and have no epoch. */
    private long epochOf(@Nullable String id, long offset) {
        return offset <= ObsoleteFiles.CLAIM ? ReplicationStatus.NO_EPOCH : replication.dataset().epochOf(id, offset);
    }

    @Override
    public long offset() {
        return replication.offset();
    }

    @Override
    public boolean understandSlots() {
        return replicas.understandSlots();
    }

    @Override
    public boolean areAbsent() {
        return replicas.areAbsent();
    }

    @Override
    public boolean tell(byte[] request, int slot) {
        return replicas.tellAbout(slot, request);
    }

    @Override
    public boolean awaitAll(long timeoutMs) {
        return replicas.acknowledgements().awaitAll(timeoutMs);
    }

    @Override
    public void promote(long epoch, Runnable done) {
        condition.restrictions().set(Restriction.PROMOTION, true);
        roles.execute(() -> {
            obsolete.confirmed();
            replicas.expectAfterPromotion();
            if (replication.lead(epoch, roles::isShutdown)) {
                // a load may have outlasted the first expectation
                replicas.expectAfterPromotion();
                done.run();
            }
        });
    }

    @Override
    public void reelected(long epoch) {
        roles.execute(() -> replication.dataset().reelected(epoch));
    }

    @Override
    public void inSyncChanged(InSyncState state, Consumer<Input> machine) {
        replicas.quorum().onInput(machine);
        replication.inSync(state);
        updateQuorum();
    }

    private void updateQuorum() {
        if (!loading && !roles.isShutdown()) {
            roles.execute(replicas.quorum()::update);
        }
    }

    @Override
    public void replaced() {
        if (successorLetsWait) {
            successorLetsWait = false;
            condition.restrictions().wakeIf(_ -> true);
        }
    }

    @Override
    public void promoted() {
        condition.restrictions().set(Restriction.PROMOTION, false);
        updateQuorum();
    }

    /** Deletes the data of a replica that leaves its cluster. */
    void discardData() {
        replication.discardData();
    }

    @Override
    public void follow(NodeId primary, String host, int port) {
        leaseLost();
        turns.incrementAndGet();
        roles.execute(() -> {
            try {
                replication.followNode(primary.hex(), host, port);
            } finally {
                turns.decrementAndGet();
            }
        });
    }

    @Override
    public void pauseWrites(long forMs, LongConsumer told) {
        pauses++;
        successorLetsWait = replicas.level().includes(FeatureLevel.V0_7_0);
        replicas.holdPings(true);
        condition.delays().pause(PausePurpose.FAILOVER, false, clock.unixMs() + forMs);
        roles.execute(() -> {
            barrier.await();
            changes.settle();
            askForLastReplies();
            barrier.settlePops();
            if (barrier.awaitTransfers(() -> condition.delays().paused(PausePurpose.FAILOVER))) {
                askForLastReplies();
                long end = replication.offset();
                if (awaitDisksOfReplicas(end)) {
                    told.accept(end);
                }
            }
        });
    }

    /** The replies to the last writes wait for this question. */
    private void askForLastReplies() {
        if (replicas.quorum().isActive()) {
            replicas.acknowledgements().askLast();
        }
    }

    /**
     * A successor that has the whole log confirms the last writes, although it may have them only in memory. So it must not take over
     * before the write quorum has them on disk. Returns false if the pause ends first.
     */
    private boolean awaitDisksOfReplicas(long end) {
        while (replicas.quorum().awaitsDisks(end)) {
            if (!condition.delays().paused(PausePurpose.FAILOVER) || roles.isShutdown()) {
                return false;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }

    /**
     * If this node has to follow its successor, the pause ends only when the node is a replica. Otherwise expired keys and arriving
     * slots would still move the log beyond the offset that the successor has.
     */
    @Override
    public void resumeWrites() {
        int begun = pauses;
        if (turns.get() > 0) {
            roles.execute(() -> {
                if (begun == pauses) {
                    resume();
                }
            });
        } else {
            resume();
        }
    }

    private void resume() {
        condition.delays().resume(PausePurpose.FAILOVER);
        replicas.holdPings(false);
    }

    @Override
    public void freeze(SlotSet slots) {
        hold(frozen.plus(slots));
    }

    @Override
    public void thaw(SlotSet slots) {
        hold(slots);
    }

    private void hold(SlotSet slots) {
        if (slots.equals(frozen)) {
            return;
        }
        frozen = slots;
        if (slots.isEmpty()) {
            condition.delays().release(FROZEN);
        } else {
            condition.delays().hold(FROZEN, slots);
        }
    }

    @Override
    public void inspectFiles() {
        Loading.FileFacts file = files.get();
        if (file.obsolete()) {
            obsolete.loaded();
        }
        toLoad = file;
    }

    @Override
    public boolean hasWholeFiles() {
        return toLoad.whole();
    }

    /** The node's file was loaded. From now on {@code replication} itself knows the offset. */
    public void loaded() {
        loading = false;
        toLoad = Loading.FileFacts.NONE;
    }

    @Override
    public void dataChanged(DataChange change) {
        switch (change) {
            case RESTARTED_ALONE -> replication.dataset().restartedAlone();
            case DOUBTED -> {
                replication.dataset().startedBehind();
                replicas.refuseSyncs(Refused.ALL);
            }
            case PRESUMED -> replicas.refuseSyncs(Refused.MEMBERS);
            case ACCEPTED, ACCEPTED_ALONE -> acceptFiles(change == DataChange.ACCEPTED_ALONE);
            case FORCED -> roles.execute(replication.dataset()::forced);
            case STARTED -> roles.execute(() -> replicas.refuseSyncs(Refused.NONE));
            case NEWCOMER, ARRIVED, SETTLED -> {
                replication.dataset().newcomer(change == DataChange.NEWCOMER);
                replication.newcomerOnDisk(change != DataChange.SETTLED);
            }
        }
    }

    private void acceptFiles(boolean alone) {
        obsolete.confirmed();
        roles.execute(() -> {
            replication.dataset().serveBehind(alone);
            replicas.refuseSyncs(Refused.NONE);
        });
    }

    @Override
    public void lease(long untilNanos) {
        lease.until(untilNanos);
    }

    @Override
    public void leaseForEver() {
        lease.unlimited();
    }

    boolean lacksLease() {
        return lease.isOverdue();
    }

    @Override
    public void leaseLost() {
        if (condition.delays().paused(PausePurpose.FAILOVER)) {
            lease.handedOver();
        } else {
            lease.lost();
        }
    }

    @Override
    public boolean takeLeaseUse() {
        return lease.takeUse();
    }

    @Override
    public void onLeaseNeeded(Runnable told) {
        lease.onNeeded(told);
    }

    @Override
    public void leaseRests(boolean on) {
        lease.resting(on);
    }

    @Override
    public void patience(long ms) {
        lease.tick(TimeUnit.MILLISECONDS.toNanos(ms));
    }

    /** Stops the thread after it has completed the orders that it has begun. */
    @Override
    public void close() {
        roles.close();
    }
}
