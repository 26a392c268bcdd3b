package io.granary.node.features.following.takeover;

import io.granary.gossip.ClusterView;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamKind;
import io.granary.node.features.following.link.UpstreamServers;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamShard;
import io.granary.node.features.following.link.UpstreamTopology.Members;
import io.granary.node.network.NodeConnection;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Queries the old servers of a migration, with a new connection for each query. */
record OldServerQueries(FollowPlan plan, LinkServices services) implements UpstreamKind.Queries {

    private static final int REPLY_TIMEOUT_MS = 2000;

    @Override
    public @Nullable Members members(Server server) throws IOException {
        try (NodeConnection connection = UpstreamServers.open(server, plan, services)) {
            if (!connection.order(REPLY_TIMEOUT_MS, "INFO", "cluster").contains("cluster_enabled:1")) {
                return null;
            }
            Members members = Members.of(connection.order(REPLY_TIMEOUT_MS, "CLUSTER", "NODES"), server);
            requireOther(members.shards(), server);
            return members;
        }
    }

    /** A cluster that followed itself would delete its keys. */
    private void requireOther(List<UpstreamShard> shards, Server server) throws IOException {
        ClusterView view = services.view().get();
        if (view.nodes().stream().anyMatch(node -> shards.stream().anyMatch(shard -> shard.id().equals(node.id().hex())))) {
            throw new IOException(server + " is a node of this cluster, which cannot follow itself");
        }
    }

    @Override
    public Map<String, String> identify(Server server) throws IOException {
        return UpstreamServers.fetchInfo(server, plan, services, "default");
    }

    @Override
    public Map<String, String> poll(Server server) throws IOException {
        try (NodeConnection connection = UpstreamServers.open(server, plan, services)) {
            Map<String, String> facts = UpstreamServers.parseInfo(connection.order(REPLY_TIMEOUT_MS, "INFO"));
            if (UpstreamServers.isPrimary(facts) && "0".equals(facts.get("master_repl_offset"))) {
                // the runner cannot withhold a byte of an empty log (see UpstreamReceiver). WAIT adds a GETACK to it
                connection.ask(REPLY_TIMEOUT_MS, RequestEncoder.encode("WAIT", Integer.toString(Integer.MAX_VALUE), "1"));
            }
            return facts;
        }
    }
}
