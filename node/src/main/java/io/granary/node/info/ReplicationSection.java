package io.granary.node.info;

import io.granary.gossip.HostPort;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Intact;
import io.granary.gossip.NodeId;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.LongSetting;
import io.granary.node.config.OutputBufferLimits;
import io.granary.node.info.InfoWriter.Part;
import io.granary.node.network.PeerPorts;
import io.granary.node.replication.ReplicaMetrics;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.replication.replicas.PlannedFailover;
import io.granary.node.replication.replicas.ReplicaLink;
import io.granary.node.replication.replicas.Replicas;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * {@code # Replication}: the primary of this node, its replicas, and the replication history.
 *
 * @param server the standalone server that the section describes; -1 for the node
 */
public record ReplicationSection(
        Replication replication, Replicas replicas, PlannedFailover failover, NodeCondition condition, LongSetting backlogBytes,
        PeerPorts ports, int server) implements InfoSection {

    private static final double PERCENT = 100.0;

    @Override
    public String heading() {
        return "Replication";
    }

    @Override
    public void write(InfoWriter out) {
        String site = server >= 0 ? condition.otherSite() : null;
        out.field("role", replication.isReplica() || site != null ? "slave" : "master");
        ReplicaMetrics figures = ReplicaMetrics.of(replication);
        if (figures != null) {
            ofReplica(out, figures);
            out.field("repl_parallel_usec", replication.parallelMetrics().micros())
                    .field("repl_assisted_commands", replication.parallelMetrics().assistedCommands());
        } else if (site != null) {
            // as in the reply to ROLE
            out.field("master_host", site).field("master_port", 0);
        }
        // Redisson sends WAIT with a lock only for so many replicas
        out.field("connected_slaves", replicas.links().size());
        if (replicas.goodMatters()) {
            out.field("min_slaves_good_slaves", replicas.good());
        }
        if (replicas.quorum().isActive()) {
            out.field("write_quorum_replicas", replicas.quorum().counted());
        }
        inSyncSet(out, replication.inSync());
        if (server < 0) {
            replicas(out, "slave", ReplicaLink::port);
        } else {
            // clients read at the ports of the first list, and tools manage the nodes of the second
            replicas(out, "slave", link -> ports.ofReplica(link.identity(), server));
            replicas(out, "owner_copy", ReplicaLink::port);
        }
        tooSlow(out);
        history(out);
        out.field("repl_buffer_limit", replicas.outputLimit().hard())
                .field("repl_throttled_ms", replicas.counts().throttledMs())
                .field("spool_disk_bytes", replicas.spools().diskBytes())
                .field("spool_written_bytes", replicas.spools().writtenBytes());
        distant(out);
    }

    /** The fields that only a replica has, as genRedisInfoString in server.c of Redis 7.4. */
    private void ofReplica(InfoWriter out, ReplicaMetrics figures) {
        out.field("master_host", figures.primaryHost())
                .field("master_port", server >= 0 ? ports.ofPrimary(server) : figures.primaryPort())
                .field("master_link_status", figures.linkUp() ? "up" : "down")
                .field("master_last_io_seconds_ago", figures.silentSeconds())
                .field("master_sync_in_progress", figures.sync() != null)
                .field("slave_read_repl_offset", figures.offset())
                .field("slave_repl_offset", figures.offset());
        if (figures.sync() != null) {
            progress(out, figures.sync());
        }
        if (!figures.linkUp()) {
            out.field("master_link_down_since_seconds", figures.downSeconds());
            if (!figures.downReason().isEmpty()) {
                out.field("master_link_down_reason", figures.downReason());
            }
        }
        out.field("slave_priority", figures.priority())
                .field("slave_read_only", figures.readOnly())
                .field("replica_announced", figures.announced());
    }

    private static void progress(InfoWriter out, ReplicaMetrics.Sync sync) {
        long expected = sync.expectedBytes();
        long received = sync.receivedBytes();
        double percent = expected == 0 ? 0 : PERCENT * received / expected;
        out.field("master_sync_total_bytes", expected)
                .field("master_sync_read_bytes", received)
                .field("master_sync_left_bytes", expected - received)
                .field("master_sync_perc", String.format(Locale.ROOT, "%.2f", percent))
                .field("master_sync_last_io_seconds_ago", sync.silentSeconds());
    }

    private void replicas(InfoWriter out, String name, ToIntFunction<ReplicaLink> port) {
        int index = 0;
        for (ReplicaLink link : replicas.links()) {
            int number = port.applyAsInt(link);
            // Lettuce connects to each replica that a standalone server lists
            if (number != 0 || server < 0) {
                out.parts(name + index++, Part.of("ip", link.address()), Part.of("port", number), Part.of("state", link.phase().text()),
                        Part.of("offset", link.ackedOffset()), Part.of("lag", link.lagSeconds()));
            }
        }
    }

    /** The replicas that copy all data again and again, because they are too slow. */
    private void tooSlow(InfoWriter out) {
        int index = 0;
        for (Map.Entry<String, Long> slow : replicas.tooSlow().entrySet()) {
            HostPort name = HostPort.split(slow.getKey());
            out.parts("slow_slave" + index++, Part.of("ip", name.host()), Part.of("port", name.port()),
                    Part.of("waiting_bytes", slow.getValue()));
        }
    }

    /** From these fields, a standby computes whether its copy fits. */
    private void distant(InfoWriter out) {
        OutputBufferLimits.Limit limit = replicas.distantLimit();
        if (limit != null) {
            out.field("distant_limit_hard", limit.hard())
                    .field("distant_limit_soft", limit.soft())
                    .field("distant_limit_seconds", limit.softSeconds());
        }
    }

    private void history(InfoWriter out) {
        ReplicationLog history = replication.history();
        ReplicationLog.Position position = history.position();
        ReplicationIds ids = position.ids();
        long first = history.firstOffset();
        boolean kept = history.hasHistory();
        out.field("master_failover_state", failover.stage().text())
                .field("master_replid", ids.id())
                .field("master_replid2", ids.previousId())
                .field("master_repl_offset", position.offset())
                .field("second_repl_offset", ids.previousEnd());
        if (ids.former().size() > 1) {
            out.field("older_replids",
                    ids.former().stream().skip(1).map(each -> each.id() + ":" + each.end()).collect(Collectors.joining(",")));
        }
        out.field("repl_backlog_active", kept)
                .field("repl_backlog_size", backlogBytes.value())
                .field("repl_backlog_first_byte_offset", first)
                .field("repl_backlog_histlen", kept ? history.offset() - first + 1 : 0);
    }

    private void inSyncSet(InfoWriter out, InSyncState state) {
        InSyncRecord record = state.latest();
        if (record != null) {
            Intact intact = state.copies().getOrDefault(new NodeId(replication.nodeId()), Intact.NO);
            out.field("in_sync_term", record.term())
                    .field("in_sync_members", ids(record.members()))
                    .field("in_sync_set", ids(record.set()))
                    .field("in_sync_intact", intact.name().toLowerCase(Locale.ROOT))
                    .field("in_sync_durable", state.marked());
        }
    }

    private static String ids(Set<NodeId> nodes) {
        return nodes.stream().map(NodeId::hex).sorted().collect(Collectors.joining(","));
    }
}
