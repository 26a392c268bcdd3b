package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.gossip.CountedReplicas;
import io.granary.node.config.Configuration;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;
import io.granary.node.replication.Replication;

/** {@code # Promise}: what this node of a cluster promises now. Tools compare the nodes, and tell what the whole cluster promises. */
record PromiseSection(Configuration configuration, Peers peers, Replication replication) implements InfoSection {

    @Override
    public String heading() {
        return "Promise";
    }

    @Override
    public boolean shownByDefault() {
        return peers.cluster().enabled();
    }

    @Override
    public boolean shownWithAll() {
        return shownByDefault();
    }

    @Override
    public void write(InfoWriter out) {
        out.field("promise", configuration.promise().word())
                .field("promise_saved", peers.agreement().promise().isSaved())
                .field("write_quorum", configuration.choice("cluster-write-quorum").value())
                .field("linearizable_reads", configuration.flag("cluster-linearizable-reads").value())
                .field("replica_exclusion", configuration.flag("cluster-replica-exclusion").value());
        ClusterView view = peers.view();
        if (view != null && replication.isReplica()) {
            CountedReplicas counted = replication.counted();
            out.field("write_quorum_counted", counted != null && counted.nodes().contains(view.myself().id()));
        }
    }
}
