package io.granary.node.features.following.pair;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamKind;
import io.granary.node.features.following.link.UpstreamServers;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamTopology.Members;
import java.io.IOException;
import java.util.Map;

/** Queries the nodes of the active site, and verifies that they belong to it. */
final class ActiveSiteQueries implements UpstreamKind.Queries {

    private final FollowPlan plan;
    private final LinkServices services;
    private final OtherSite other;

    ActiveSiteQueries(FollowPlan plan, LinkServices services) {
        this.plan = plan;
        this.services = services;
        other = new OtherSite(server -> UpstreamServers.open(server, plan, services));
    }

    @Override
    public Members members(Server server) throws IOException {
        requireActiveSite(UpstreamServers.parseInfo(other.order(server, "INFO", "following")));
        return Members.ofSite(other.order(server, "CLUSTER", "NODES"), server);
    }

    @Override
    public Map<String, String> identify(Server server) throws IOException {
        Map<String, String> facts = UpstreamServers.fetchInfo(server, plan, services, "persistence", "replication", "following");
        requireActiveSite(facts);
        return facts;
    }

    @Override
    public Map<String, String> poll(Server server) throws IOException {
        return UpstreamServers.parseInfo(other.order(server, "INFO", "server", "persistence", "replication", "following"));
    }

    /** Fails unless INFO comes from the site that this one follows. During a switchover, that site already has the next epoch. */
    private void requireActiveSite(Map<String, String> facts) throws IOException {
        Site site = services.following().site();
        if (site == null || !site.pair().id().equals(facts.get("site_pair"))) {
            throw new IOException("it does not belong to this pair");
        }
        String epoch = facts.get("site_epoch");
        if (!Long.toString(site.epoch()).equals(epoch) && !Long.toString(site.epoch() + 1).equals(epoch)) {
            throw new IOException("it is in epoch " + epoch + ", and this site in epoch " + site.epoch());
        }
    }

    @Override
    public void close() {
        other.close();
    }
}
