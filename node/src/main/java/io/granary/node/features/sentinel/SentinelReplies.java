package io.granary.node.features.sentinel;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.config.Configuration;
import io.granary.node.routing.PreferredEndpoint;
import io.granary.node.system.IpAddress;
import io.granary.node.system.Version;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Errors;
import io.netty.channel.socket.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * What a Sentinel says about its servers, with the addresses that suit one client. The fields have the order of Redis 8.8, because some
 * clients read them by their position.
 */
final class SentinelReplies {

    private static final List<String> HELP = List.of(
            "SENTINEL <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
            "GET-MASTER-ADDR-BY-NAME <master-name>", "    Return the ip and port number of the master with that name.",
            "MASTER <master-name>", "    Show the state and info of the specified master.",
            "MASTERS", "    Show a list of monitored masters and their state.",
            "MYID", "    Return the ID of the Sentinel instance.",
            "REPLICAS <master-name>", "    Show an empty list: a standalone server has no reads from replicas.",
            "SENTINELS <master-name>", "    Show a list of Sentinel instances for this master and their state.",
            "HELP", "    Print this help.");

    private final SentinelPort sentinel;
    private final SocketChannel client;
    private final boolean secured;
    private final SentinelPort.Services node;
    private final Configuration configuration;

    SentinelReplies(SentinelPort sentinel, SocketChannel client, boolean secured, SentinelPort.Services node, Configuration configuration) {
        this.sentinel = sentinel;
        this.client = client;
        this.secured = secured;
        this.node = node;
        this.configuration = configuration;
    }

    /** Makes the next reply current. */
    void catchUp() {
        sentinel.announceMoves();
    }

    /** Runs the command SENTINEL. */
    void sentinel(Request request, ReplyWriter reply) {
        String subcommand = request.toText(1).toLowerCase(Locale.ROOT);
        int words = switch (subcommand) {
            case "masters", "myid", "help" -> 2;
            case "get-master-addr-by-name", "master", "replicas", "slaves", "sentinels" -> 3;
            default -> throw Errors.unknownSubcommand(request);
        };
        if (request.count() != words) {
            throw Errors.wrongArity("sentinel|" + subcommand);
        }
        Map<String, Place> servers = sentinel.servers();
        switch (subcommand) {
            case "masters" -> {
                reply.array(servers.size());
                servers.forEach((name, place) -> server(name, place, reply));
            }
            case "myid" -> reply.bulk(sentinel.view().myself().id().hex());
            case "help" -> {
                reply.array(HELP.size());
                HELP.forEach(reply::status);
            }
            default -> ofServer(subcommand, request.toText(2), reply);
        }
    }

    private void ofServer(String subcommand, String name, ReplyWriter reply) {
        Place place = sentinel.servers().get(name);
        if (subcommand.equals("get-master-addr-by-name")) {
            if (place == null) {
                reply.nullArray();
            } else {
                reply.array(2);
                reply.bulk(host(place));
                reply.bulkInteger(place.port(secured));
            }
        } else if (place == null) {
            throw Errors.err("No such master with that name");
        } else if (subcommand.equals("master")) {
            server(name, place, reply);
        } else {
            List<Place> others = subcommand.equals("sentinels") ? sentinel.sentinels() : List.of();
            reply.array(others.size());
            others.forEach(other -> instance(
                    other.node().id().hex(), other, flags("sentinel", other), reply,
                    "last-hello-message", silentMs(other), "voted-leader", "?", "voted-leader-epoch", 0));
        }
    }

    private void server(String name, Place place, ReplyWriter reply) {
        instance(
                name, place, flags("master", place), reply, "info-refresh", silentMs(place), "role-reported", "master",
                "role-reported-time", silentMs(place), "config-epoch", place.node().configEpoch(), "num-slaves", 0,
                "num-other-sentinels", sentinel.sentinels().size(), "quorum", sentinel.view().size() / 2 + 1,
                "failover-timeout", 2 * nodeTimeoutMs(), "parallel-syncs", 1);
    }

    private void instance(String name, Place place, String flags, ReplyWriter reply, Object... further) {
        long pingSentMs = place.node().pingSentMs();
        List<Object> fields = new ArrayList<>(List.of(
                "name", name, "ip", host(place), "port", place.port(secured), "runid", place.node().id().hex(), "flags", flags,
                "link-pending-commands", 0, "link-refcount", 1, "last-ping-sent", pingSentMs == 0 ? 0 : ageMs(pingSentMs),
                "last-ok-ping-reply", silentMs(place), "last-ping-reply", silentMs(place), "down-after-milliseconds", nodeTimeoutMs()));
        fields.addAll(List.of(further));
        reply.map(fields.size() / 2);
        fields.forEach(field -> reply.bulk(field.toString()));
    }

    private static String flags(String role, Place place) {
        NodeView seen = place.node();
        return (seen.is(NodeFlag.PFAIL) || seen.is(NodeFlag.FAIL) ? "s_down," : "")
                + (seen.is(NodeFlag.FAIL) && role.equals("master") ? "o_down," : "") + role;
    }

    private long silentMs(Place place) {
        return place.node().pongReceivedMs() == 0 ? 0 : ageMs(place.node().pongReceivedMs());
    }

    private long ageMs(long unixMs) {
        return Math.max(0, node.clock().unixMs() - unixMs);
    }

    private long nodeTimeoutMs() {
        return configuration.number("cluster-node-timeout").value();
    }

    /** Runs ROLE. */
    void role(ReplyWriter reply) {
        reply.array(2);
        reply.bulk("sentinel");
        reply.array(sentinel.servers().size());
        sentinel.servers().keySet().forEach(reply::bulk);
    }

    /** Runs INFO. */
    void info(Request request, ReplyWriter reply) {
        List<String> sections = new ArrayList<>();
        if (asksFor(request, "SERVER")) {
            sections.add("# Server\r\nredis_version:" + Version.REDIS + "\r\nredis_mode:sentinel\r\nrun_id:"
                    + sentinel.view().myself().id().hex() + "\r\ntcp_port:" + client.localAddress().getPort() + "\r\n");
        }
        if (asksFor(request, "SENTINEL")) {
            StringBuilder text = new StringBuilder("# Sentinel\r\nsentinel_masters:" + sentinel.servers().size() + "\r\nsentinel_tilt:0\r\n");
            int number = 0;
            for (Map.Entry<String, Place> server : sentinel.servers().entrySet()) {
                Place place = server.getValue();
                text.append("master" + number++ + ":name=" + server.getKey() + ",status=" + (place.node().is(NodeFlag.FAIL) ? "odown" : "ok")
                        + ",address=" + host(place) + ":" + place.port(secured) + ",slaves=0,sentinels=" + (sentinel.sentinels().size() + 1)
                        + "\r\n");
            }
            sections.add(text.toString());
        }
        reply.bulk(String.join("\r\n", sections));
    }

    private static boolean asksFor(Request request, String section) {
        return request.count() == 1 || IntStream.range(1, request.count()).anyMatch(
                i -> request.is(i, section) || request.is(i, "ALL") || request.is(i, "DEFAULT") || request.is(i, "EVERYTHING"));
    }

    /** A place as {@code +switch-master} names it. */
    String address(Place place) {
        return host(place) + " " + place.port(secured);
    }

    /** A Sentinel must name a host. A node that is alone does not know its address, so it names the one that the client has reached. */
    private String host(Place place) {
        NodeView seen = place.node();
        if (node.endpoints().of(client.remoteAddress().getAddress()) == PreferredEndpoint.HOSTNAME && !seen.hostname().isEmpty()) {
            return seen.hostname();
        }
        return seen.ip().isEmpty() ? IpAddress.text(client.localAddress().getAddress()) : seen.ip();
    }
}
