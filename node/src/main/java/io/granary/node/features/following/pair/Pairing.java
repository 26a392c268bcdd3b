package io.granary.node.features.following.pair;

import io.granary.gossip.NodeView;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Pair;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Makes this cluster the standby of another one:
 *
 * <pre>
 * 1. all nodes of this cluster know pairs, and have no keys
 * 2. they refuse writes as a closed site, and still have no keys
 * 3. the other cluster proves that all its nodes know pairs, and that it reaches this one. It stores the pair ({@link #accept})
 * 4. this site follows
 * </pre>
 *
 * For two sites that form a pair already, only step 3 is done. Both then have the new addresses and logins.
 */
final class Pairing {

    private static final int ACCEPT_MS = 20_000;

    private final LinkServices services;
    private final Following following;
    private final PlanChanges plans;
    private final SiteWatch watch;

    Pairing(LinkServices services, PlanChanges plans, SiteWatch watch) {
        this.services = services;
        this.plans = plans;
        this.watch = watch;
        following = services.following();
    }

    /**
     * @param there how this site reaches the other one
     * @param here how the other site reaches this one
     */
    void begin(FollowPlan there, FollowPlan here) {
        Site site = following.site();
        // a site that has never followed is left from an attempt that was interrupted
        if (site != null && (site.epoch() > 0 || following.state() != SiteState.CLOSED)) {
            Pair renewed = pair(site.pair().id(), site.pair().first(), there);
            following.pair(renewed, offer(renewed, here, "RENEW"));
            return;
        }
        requireNoMoveIn();
        Pair pair = pair(UUID.randomUUID().toString().replace("-", ""), false, there);
        sendToAllNodes("CLUSTER", "FOLLOW", "SITE");
        plans.requireNoKeys();
        following.pair(pair, List.of());
        try {
            awaitAllNodes(pair);
            plans.requireNoKeys();
            following.pair(pair, offer(pair, here, "NEW"));
        } catch (CommandException refusal) {
            following.leave(pair.id());
            throw refusal;
        }
        following.follow(pair.id(), 0, there.firstCopyNumber());
    }

    private static Pair pair(String id, boolean first, FollowPlan other) {
        return new Pair(id, first, other.host(), other.port(), other.tls(), other.username(), other.password());
    }

    private void requireNoMoveIn() {
        FollowPlan plan = following.plan();
        if (plan != null && !plan.isOfPair() && !plan.hasEnded()) {
            throw Errors.err("The cluster of " + services.view().get().myself().address() + " follows " + plan.host() + ":" + plan.port()
                    + " already");
        }
    }

    /** Waits until all nodes of this cluster know a pair. */
    private void awaitAllNodes(Pair pair) {
        sendToAllNodes("CLUSTER", "FOLLOW", "SITE", pair.id());
    }

    /** Step 3 at the standby. Returns the nodes of the other site. */
    private List<String> offer(Pair pair, FollowPlan here, String kind) {
        List<String> request = new ArrayList<>(List.of("CLUSTER", "FOLLOW", "ACCEPT", kind));
        request.addAll(pair(pair.id(), !pair.first(), here).words());
        Server server = new Server(pair.host(), pair.port());
        try (NodeConnection connection = SiteReport.open(server, pair, services)) {
            SiteReport report = SiteReport.parse(server, connection.order("CLUSTER", "FOLLOW", "SITE"));
            if (report.pair().equals(pair.id()) && kind.equals("NEW")) {
                throw Errors.err(server + " is a node of this cluster, which cannot be its own standby");
            }
            connection.order(ACCEPT_MS, request.toArray(String[]::new));
            return addresses(report);
        } catch (IOException failure) {
            throw refusal(pair.other(), failure);
        }
    }

    /**
     * Step 3 at the runner of the other site.
     *
     * @param isNew whether the pair begins. It replaces a pair whose other site is gone
     */
    void accept(Pair pair, boolean isNew) {
        String name = "The cluster of " + services.view().get().myself().address();
        Site site = following.site();
        if (!isNew && (site == null || !site.pair().id().equals(pair.id()) || site.pair().first() != pair.first())) {
            throw Errors.err(name + " does not belong to the pair of this site. 'granary following --stop' ends that pair");
        }
        requireNoMoveIn();
        Round round = watch.latest();
        if (isNew && site != null && (following.state() != SiteState.ACTIVE || round == null || !round.of(site).reports().isEmpty())) {
            throw Errors.err(name + " forms a pair with " + site.pair().other() + " already");
        }
        Server standby = new Server(pair.host(), pair.port());
        SiteReport report;
        try (NodeConnection connection = SiteReport.open(standby, pair, services)) {
            report = SiteReport.parse(standby, connection.order("CLUSTER", "FOLLOW", "SITE"));
        } catch (IOException failure) {
            throw Errors.err(name + " cannot reach " + standby + " (" + failure.getMessage() + "). Each site has to reach the other one");
        }
        if (!report.pair().equals(pair.id())) {
            throw Errors.err(name + " finds another cluster at " + standby);
        }
        if (isNew) {
            // each node is confirmed before it learns of the pair, so that it never rejects a write
            sendToAllNodes("CLUSTER", "FOLLOW", "SITE", pair.id(), "0");
        }
        following.pair(pair, addresses(report));
        if (isNew) {
            try {
                awaitAllNodes(pair);
            } catch (CommandException refusal) {
                // without a standby, this site would stay unconfirmed after its next restart
                following.leave(pair.id());
                throw refusal;
            }
        }
    }

    private static List<String> addresses(SiteReport report) {
        return report.nodes().stream().map(Server::toString).sorted().toList();
    }

    private void sendToAllNodes(String... request) {
        for (NodeView node : services.view().get().nodes()) {
            try (NodeConnection connection = services.nodes().open(node)) {
                connection.order(request);
            } catch (IOException failure) {
                throw refusal(node.address(), failure);
            }
        }
    }

    private static CommandException refusal(String node, IOException failure) {
        if (!(failure instanceof NodeConnection.Refusal refusal)) {
            return Errors.err("Node " + node + " cannot be reached (" + failure.getMessage()
                    + "). All nodes of both sites have to know the pair");
        }
        return refusal.text().startsWith("ERR unknown subcommand")
                ? Errors.err("Node " + node + " cannot belong to a pair. All nodes of both sites must run Granary")
                : new CommandException(refusal.text());
    }
}
