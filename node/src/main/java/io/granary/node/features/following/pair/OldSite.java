package io.granary.node.features.following.pair;

import io.granary.node.features.following.Site;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The client with which the runner of the new site controls the nodes of the old site in a {@link SiteSwitch}. Not thread-safe. */
final class OldSite implements AutoCloseable {

    /** A node closes only within this time after its reply to {@link #query}. A network partition may delay a request for a long time. */
    private static final long CLOSE_WITHIN_MS = 5000;
    private static final int REPLY_TIMEOUT_MS = 3000;

    private final LinkServices services;
    private final Site site;
    private final String id;
    private final long epoch;
    private final Map<Server, NodeConnection> connections = new ConcurrentHashMap<>();

    /** @param epoch the one that the switch begins */
    OldSite(Site site, long epoch, LinkServices services) {
        this.services = services;
        this.site = site;
        this.epoch = epoch;
        id = site.pair().id();
    }

    /** Queries the nodes that have replied in a round, and changes nothing. */
    List<SwitchReport> query(Round round) throws IOException {
        return atEach(round.reports(), SiteReport::server, _ -> SwitchCommand.request(id, epoch, "ASK"));
    }

    /** Makes the nodes reject writes. The offsets in their replies are final. */
    List<SwitchReport> closeNodes(List<SwitchReport> asked) throws IOException {
        return atEach(asked, report -> report.site().server(),
                report -> SwitchCommand.request(id, epoch, "CLOSE", Long.toString(report.unixMs() + CLOSE_WITHIN_MS)));
    }

    /** Fetches the latest users, functions, indexes and settings. Each node may have changed them just before it was closed. */
    void fetchDocument(FollowedDocument document, List<SwitchReport> closed) throws IOException {
        document.catchUp(site, closed.stream().map(report -> connections.get(report.site().server())).toList(), REPLY_TIMEOUT_MS);
    }

    /** Lets the site follow from a point on. The server is any of its nodes. */
    void follow(Server server, SwitchPoint point) throws IOException {
        order(server, SwitchCommand.request(id, epoch, "FOLLOW", point.text()));
    }

    /**
     * Sends a request to some nodes in parallel. Fails unless each slot has one owner among the replies, and all nodes that could become an
     * owner have replied.
     */
    private <T> List<SwitchReport> atEach(List<T> targets, Function<T, Server> address, Function<T, String[]> request) throws IOException {
        List<SwitchReport> reports = new CopyOnWriteArrayList<>();
        List<String> failures = new CopyOnWriteArrayList<>();
        Parallel.atEach(targets, services.faults(), target -> {
            Server server = address.apply(target);
            try {
                reports.add(SwitchReport.parse(server, order(server, request.apply(target))));
            } catch (IOException failure) {
                failures.add(" (" + server + ": " + failure.getMessage() + ")");
            }
        });
        String reason = failures.isEmpty() ? "" : failures.getFirst();
        if (!new Round(0, reports.stream().map(SwitchReport::site).toList()).coversAllSlots()) {
            throw new IOException("not each slot of the other site has one primary that answers" + reason);
        }
        Set<String> answered = reports.stream().map(report -> report.site().node()).collect(Collectors.toSet());
        if (!reports.stream().filter(SwitchReport::isOwner).allMatch(owner -> answered.containsAll(owner.living()))) {
            throw new IOException("a node of the other site does not answer, and is not marked as failed" + reason);
        }
        return reports.stream().sorted(Comparator.comparing(report -> report.site().node())).toList();
    }

    private String order(Server server, String... words) throws IOException {
        return connection(server).order(REPLY_TIMEOUT_MS, words);
    }

    private NodeConnection connection(Server server) throws IOException {
        NodeConnection connection = connections.get(server);
        if (connection == null) {
            connection = SiteReport.open(server, site.pair(), services);
            connections.put(server, connection);
        }
        return connection;
    }

    @Override
    public void close() {
        connections.values().forEach(NodeConnection::close);
    }
}
