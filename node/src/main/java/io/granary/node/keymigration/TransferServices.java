package io.granary.node.keymigration;

import io.granary.gossip.ClusterView;
import io.granary.node.changes.ImplicitDeletes;
import io.granary.node.changes.UnitLog;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.config.CodecSettings;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.fault.Faults;
import io.granary.node.network.SourceAddress;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.system.Clock;
import io.granary.node.tls.NodeTls;
import io.granary.slots.keyspace.Keyspace;
import java.util.function.Supplier;

/**
 * The parts of the node that transfers use.
 *
 * @param log the log in which replicas read the deletions
 * @param removals appends deletions to the log; used by one thread at a time
 * @param view the current view of the cluster, null if cluster mode is disabled
 * @param source the local address for connections to targets
 * @param tls encrypts the connections if {@code tls-cluster} is set
 */
public record TransferServices(
        Keyspace keyspace, NodeCondition condition, PauseBarrier barrier, UnitLog log, ImplicitDeletes removals,
        Replicas replicas, Supplier<ClusterView> view, CodecSettings codecs, SourceAddress source, NodeTls tls, Clock clock,
        Faults faults, Supplier<ConfirmedReads> reads) {}
