package io.granary.node.features.following.pair;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamServers;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamShard;
import io.granary.node.features.following.pair.SwitchPoint.Position;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The reply of a node of the old site during a switchover.
 *
 * @param living the IDs of the nodes that it does not regard as failed
 * @param unixMs the time of its clock
 * @param tls whether it reaches the new site with TLS
 * @param undoable whether UNDO can bring back keys there
 */
record SwitchReport(SiteReport site, List<String> living, long unixMs, boolean tls, boolean undoable) {

    /** The report of this node. {@code secured} says whether the request has arrived with TLS. */
    static String text(LinkServices services, boolean secured) {
        String site = SiteReport.text(services, services.awaitLease(), secured);
        ClusterView view = services.view().get();
        return String.join("\n", site,
                "living:" + view.nodes().stream()
                        .filter(node -> !node.is(NodeFlag.FAIL) && !node.is(NodeFlag.NOADDR) && !node.is(NodeFlag.HANDSHAKE))
                        .map(node -> node.id().hex()).collect(Collectors.joining(" ")),
                "undoable:" + services.dispatch().get().keyspace().canUndoFlush(),
                "time:" + services.clock().unixMs(),
                "tls:" + services.following().requireSite().pair().tls());
    }

    static SwitchReport parse(Server server, String text) throws IOException {
        Map<String, String> facts = UpstreamServers.parseInfo(text);
        String time = facts.getOrDefault("time", "");
        if (!time.matches("\\d{1,15}")) {
            throw new IOException("the answer to CLUSTER FOLLOW SWITCH cannot be read");
        }
        return new SwitchReport(SiteReport.parse(server, text), List.of(facts.getOrDefault("living", "").split(" ")),
                Long.parseLong(time), Boolean.parseBoolean(facts.get("tls")), Boolean.parseBoolean(facts.get("undoable")));
    }

    boolean isOwner() {
        return !site.slots().isEmpty();
    }

    Position position() {
        return new Position(site.id(), site.offset(), new UpstreamShard(site.node(), site.slots(), List.of(site.server())));
    }
}
