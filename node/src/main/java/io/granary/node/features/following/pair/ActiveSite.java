package io.granary.node.features.following.pair;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamKind;
import io.granary.node.features.following.link.UpstreamServers.Server;
import java.io.IOException;
import java.util.Collection;
import java.util.List;

/** The upstream of a standby. */
public final class ActiveSite implements UpstreamKind {

    private final LinkServices services;
    private final Completeness completeness;

    public ActiveSite(LinkServices services) {
        this.services = services;
        completeness = new Completeness(services);
    }

    Completeness completeness() {
        return completeness;
    }

    @Override
    public Queries queries(FollowPlan plan) {
        return new ActiveSiteQueries(plan, services);
    }

    @Override
    public String adviceIfHeld() {
        return "The standby keeps its keys";
    }

    @Override
    public List<Server> servers() {
        Site site = services.following().site();
        return site == null ? List.of() : Server.parse(String.join(" ", site.servers()));
    }

    @Override
    public void advance(FollowPlan plan, Collection<Link> links) throws IOException {
        completeness.advance(plan, links);
    }

    @Override
    public void idle() {
        completeness.forget();
    }
}
