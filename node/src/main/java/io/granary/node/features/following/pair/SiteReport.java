package io.granary.node.features.following.pair;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.condition.Restrictions;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Loss;
import io.granary.node.features.following.Pair;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.Applied;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamServers;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a node says about itself and its site: the answer to CLUSTER FOLLOW SITE.
 *
 * @param server the address at which the node has answered
 * @param node its ID in its cluster
 * @param pair empty if its cluster belongs to no pair
 * @param state as {@link SiteState#text}, or {@link #NONE}
 * @param nodes all nodes of its site
 * @param version changes with what a standby gets from its shared document
 * @param id its replication ID
 * @param offset the end of its log
 * @param slots those that it certainly owns: none unless it is a primary that holds its lease
 * @param keepsUp whether it is the runner of a standby whose copy is complete and current
 * @param held whether it is the runner of a standby that keeps keys which the active site has lost
 * @param lacks what the standby lacks, if it is the runner of the active site
 */
record SiteReport(
        Server server, String node, String pair, long epoch, String state, @Nullable Loss loss, List<Server> nodes,
        String version, String id, long offset, SlotSet slots, boolean keepsUp, boolean held, SiteCapabilities offer, List<String> lacks) {

    /** The state of a node whose cluster belongs to no pair. */
    static final String NONE = "none";
    /** The last line of the answer if {@link #keepsUp} holds. */
    static final String KEEPS_UP = "\nkeeps-up:1";
    /** The same for {@link #held}. */
    static final String HELD = "\nheld:1";

    /** A further line of the answer for {@link #lacks}; empty if nothing lacks. */
    static String lacksLine(List<String> lacks) {
        return lacks.isEmpty() ? "" : "\nlacks:" + String.join(",", lacks);
    }

    /** Connects to a node of the other site, and logs in. */
    static NodeConnection open(Server server, Pair pair, LinkServices services) throws IOException {
        return services.nodes().openServer(server.address(), pair.tls(), pair.login());
    }

    /**
     * The report of this node.
     *
     * @param leased whether this node has held its lease since the request arrived
     * @param tls whether the other node uses the ports for TLS
     */
    static String text(LinkServices services, boolean leased, boolean tls) {
        Following following = services.following();
        // first the state: if it refuses writes, the offset is final
        SiteState state = following.state();
        Site site = following.site();
        Loss loss = site == null ? null : site.loss();
        // A held slot may have its next owner already. Its hold ends after the view shows that, so the view is read last.
        Restrictions.State restrictions = services.dispatch().get().condition().restrictions().state();
        ClusterView view = services.view().get();
        SlotSet slots = leased ? view.ownedBy(view.myself()).filter(slot -> !restrictions.holds(slot)) : SlotSet.EMPTY;
        ReplicationLog.Position position = services.history().position();
        List<Server> nodes = view.nodes().stream().filter(node -> !node.is(NodeFlag.NOADDR) && !node.is(NodeFlag.HANDSHAKE))
                .map(node -> Server.of(node.toldIp(), Integer.toString(node.toldPort(tls)))).filter(Objects::nonNull).toList();
        return String.join("\n",
                "node:" + view.myself().id().hex(),
                "pair:" + (site == null ? "" : site.pair().id()),
                "epoch:" + (site == null ? 0 : site.epoch()),
                "state:" + (site == null || state == null ? NONE : state.text()),
                "loss:" + (loss == null ? "" : loss.text()),
                "nodes:" + Server.text(nodes),
                "version:" + services.travelling().version(),
                "offer:" + SiteCapabilities.of(services.configuration()).text(),
                "id:" + position.ids().id(),
                "offset:" + position.offset(),
                "slots:" + slots);
    }

    static SiteReport parse(Server server, String text) throws IOException {
        Map<String, String> facts = UpstreamServers.parseInfo(text);
        String slots = facts.getOrDefault("slots", "");
        String lacks = facts.get("lacks");
        try {
            return new SiteReport(
                    server, facts.getOrDefault("node", ""), facts.getOrDefault("pair", ""), Long.parseLong(facts.getOrDefault("epoch", "")),
                    facts.getOrDefault("state", NONE),
                    Loss.parse(facts.getOrDefault("loss", "")), Server.parse(facts.getOrDefault("nodes", "")),
                    facts.getOrDefault("version", ""), facts.getOrDefault("id", ""), Long.parseLong(facts.getOrDefault("offset", "")),
                    slots.isEmpty() ? SlotSet.EMPTY : SlotSet.parse(slots), facts.containsKey("keeps-up"), facts.containsKey("held"),
                    SiteCapabilities.parse(facts.getOrDefault("offer", "")), lacks == null ? List.of() : List.of(lacks.split(",", -1)));
        } catch (IllegalArgumentException _) {
            throw new IOException("the answer to CLUSTER FOLLOW SITE cannot be read");
        }
    }

    /** Whether the node belongs to the same pair as a site. */
    boolean isOf(Site site) {
        return pair.equals(site.pair().id());
    }

    /** Whether a link has applied all changes that this primary had when it answered. */
    boolean isIncludedIn(Applied link) {
        return id.equals(link.id()) && link.checkpoint().point().offset() >= offset && link.checkpoint().slots().containsAll(slots);
    }

    boolean is(SiteState other) {
        return state.equals(other.text());
    }

    /** Whether the node accepts writes. */
    boolean isActive() {
        return is(SiteState.ACTIVE);
    }
}
