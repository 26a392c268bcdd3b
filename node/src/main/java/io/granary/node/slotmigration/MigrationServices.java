package io.granary.node.slotmigration;

import io.granary.node.changes.Propagation;
import io.granary.node.client.ReplyGate;
import io.granary.node.cluster.ClusterServices;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.OwnChanges;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.snapshot.Snapshots;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The parts of the node that slot migrations use.
 *
 * @param cluster the gossip machine and the view of the cluster
 * @param ids random names for jobs, 40 hexadecimal digits each
 * @param allocator called when a migration begins
 * @param gate knows whether the changes of this node are safe; called when a migration runs
 * @param durable whether the log is on disk up to an offset, or need not be there. If not, it will be soon
 * @param unwritten the bytes of the log that wait for the append-only file
 * @param nodes opens connections to other nodes
 * @param connector takes over the connections of incoming migrations
 */
public record MigrationServices(
        ClusterServices cluster, Keyspace keyspace, Propagation propagation, Snapshots snapshots,
        Replicas replicas, Supplier<ReplyGate> gate, LongPredicate durable, LongSupplier unwritten, NodeCondition condition,
        PauseBarrier barrier, OwnChanges changes, MemoryGuard memory, NodeConnector nodes, PrimaryConnector connector,
        Supplier<ByteBufAllocator> allocator, Supplier<String> ids, Faults faults, Clock clock, NodeLog log, Configuration configuration) {}
