package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.node.config.CodecSettings;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.replication.replicas.Acknowledgements;
import io.granary.node.shared.TravellingState;
import io.granary.node.system.Clock;
import io.granary.node.system.Deadline;
import io.granary.slots.command.CommandTable;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.netty.buffer.ByteBufAllocator;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * The components of the node that the links to followed servers use.
 *
 * @param commands supplies an executor that changes keys of this node, for one thread
 * @param acknowledgements those of the replicas of this node
 * @param durable whether the log is on disk up to an offset, or need not be. If not, it will be soon
 * @param history the replication log of this node
 */
public record LinkServices(
        Supplier<ClusterView> view, Supplier<CommandTable<NodeCall>> table, Supplier<BackgroundCommands> commands,
        Acknowledgements acknowledgements, LongPredicate durable, NodeConnector nodes, Supplier<ByteBufAllocator> allocator,
        Configuration configuration, Clock clock, Faults faults, NodeLog log, Following following, ReplicationLog history,
        Supplier<DispatchServices> dispatch, TravellingState travelling) {

    private static final int LEASE_MS = 250;
    private static final long LEASE_POLL_NANOS = 2_000_000;
    private static final long DISK_POLL_NANOS = 500_000;

    public NodeThreads threads() {
        return faults.threads();
    }

    /** A number that changes with each role change. The view does not show that a primary was a replica a moment ago. */
    public int term() {
        return dispatch.get().condition().dataEra();
    }

    /** Whether this node is a primary that holds its lease. An idle lease is renewed in one round trip, so this waits briefly. */
    public boolean awaitLease() {
        BooleanSupplier replica = () -> !view.get().myself().isPrimary();
        return Deadline.inMs(clock, LEASE_MS)
                .await(LEASE_POLL_NANOS, () -> !replica.getAsBoolean() && dispatch.get().lease().request(), replica);
    }

    /** Waits until the replicas and the append-only file have all changes of this node so far, or until the timeout. */
    public void awaitStored(long timeoutMs) {
        long offset = history.offset();
        Deadline deadline = Deadline.inMs(clock, timeoutMs);
        // this call starts the fsync, which then runs while the replicas reply
        boolean atOnce = durable.test(offset);
        boolean replicated = acknowledgements.awaitAll(timeoutMs);
        boolean onDisk = atOnce || deadline.await(DISK_POLL_NANOS, () -> durable.test(offset));
        if (!replicated || !onDisk) {
            log.notice("The state of the following has not reached " + (replicated ? "the disk" : "all replicas") + " within "
                    + timeoutMs + " ms");
        }
    }

    /** Opens the store of a plan's runner. */
    public RunnerStore store(FollowPlan plan) {
        return new RunnerStore(commands.get(), FollowPlan.home(plan.standaloneServer()));
    }

    /** Opens the store of a site's runner, also while it follows no plan. */
    public RunnerStore siteStore() {
        return new RunnerStore(commands.get(), FollowPlan.CLUSTER_HOME);
    }

    /**
     * Whether the owners of a target may have compressed values, judging by this node. The slots of a standby stop compressing link by
     * link, so its past counts too.
     */
    boolean compresses(Target target) {
        Compression compression = dispatch.get().keyspace().compression();
        return compression.isOn() || (target.isStandby() && compression.attemptedBytes() > 0);
    }

    /** How many databases a target has. */
    int databases(Target target) {
        return target.isCluster() ? configuration.number("cluster-databases").intValue() : StandaloneDatabases.COUNT;
    }

    /** A keyspace for commands over several slots. */
    ScratchKeyspace scratch() {
        return new ScratchKeyspace(new CodecSettings(configuration), allocator.get(), new SplittableRandom(clock.nanos()));
    }
}
