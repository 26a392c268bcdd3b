package io.granary.node.shared;

import io.granary.gossip.ClusterView;
import io.granary.node.aof.AppendOnlyFile;
import io.granary.node.cluster.Cluster;
import io.granary.node.config.Configuration;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;
import io.granary.node.replication.Replication;

/** {@code # Promise}: what this node of a cluster promises now. Tools compare the nodes, and tell what the whole cluster promises. */
public record PromiseSection(
        Configuration configuration, Cluster cluster, Agreement agreement, Replication replication, AppendOnlyFile file)
        implements InfoSection {

    @Override
    public String heading() {
        return "Promise";
    }

    @Override
    public boolean shownByDefault() {
        return cluster.enabled();
    }

    @Override
    public boolean shownWithAll() {
        return shownByDefault();
    }

    @Override
    public void write(InfoWriter out) {
        out.field("promise", configuration.promise().word())
                .field("promise_saved", agreement.promise().isSaved())
                .field("write_quorum", writeQuorum())
                .field("min_replicas_to_write", configuration.number("min-replicas-to-write").value())
                .field("aof_fsync", fsync());
        ClusterView view = cluster.viewIfPresent();
        if (view != null && replication.isReplica()) {
            out.field("write_quorum_counted", replication.isInSyncSet());
        }
    }

    private String writeQuorum() {
        return switch (configuration.promiseInForce()) {
            case OFF -> "no";
            case ZONES -> "zones";
            default -> "majority";
        };
    }

    /** The {@code appendfsync} that holds for each write; {@code starting} while the file does not have all data. */
    private String fsync() {
        if (!file.enabled() || configuration.flag("no-appendfsync-on-rewrite").value()) {
            return "no";
        }
        return file.awaitsFirstBase() && !file.syncsEachWrite() ? "starting" : configuration.choice("appendfsync").value();
    }
}
