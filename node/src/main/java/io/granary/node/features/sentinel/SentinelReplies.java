package io.granary.node.features.sentinel;

import io.granary.gossip.NodeView;
import io.granary.node.config.Configuration;
import io.granary.node.routing.Addressing;
import io.granary.node.routing.PreferredEndpoint;
import io.granary.node.system.IpAddress;
import io.granary.node.system.Version;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.HelpText;
import io.netty.channel.socket.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a Sentinel says about its servers, with the addresses that suit one client. The fields have the order of Redis 8.8, because some
 * clients read them by their position.
 */
final class SentinelReplies {

    private static final HelpText HELP = new HelpText(
            "CKQUORUM <master-name>", "    Check if the other voters could elect a replica if the master failed now.",
            "FAILOVER <master-name> [COORDINATED]", "    Let a replica take over without a loss of writes.",
            "GET-MASTER-ADDR-BY-NAME <master-name>", "    Return the ip and port number of the master with that name.",
            "MASTER <master-name>", "    Show the state and info of the specified master.",
            "MASTERS", "    Show a list of monitored masters and their state.",
            "MYID", "    Return the ID of the Sentinel instance.",
            "REPLICAS <master-name>", "    Show a list of the replicas that serve reads, and their state.",
            "SENTINELS <master-name>", "    Show a list of Sentinel instances for this master and their state.");
    private static final CommandException NO_SERVER = Errors.err("No such master with that name");

    private final SocketChannel client;
    private final boolean secured;
    private final Failovers failovers;
    private final SentinelPort.Services node;
    private final Configuration configuration;

    SentinelReplies(SocketChannel client, boolean secured, Failovers failovers, SentinelPort.Services node, Configuration configuration) {
        this.client = client;
        this.secured = secured;
        this.failovers = failovers;
        this.node = node;
        this.configuration = configuration;
    }

    /** Runs the command SENTINEL, except FAILOVER. Valkey has second names for some subcommands. */
    void sentinel(Request request, Outlook now, ReplyWriter reply) {
        String subcommand = request.toText(1).toLowerCase(Locale.ROOT);
        int words = switch (subcommand) {
            case "masters", "primaries", "myid", "help" -> 2;
            case "get-master-addr-by-name", "get-primary-addr-by-name", "master", "primary", "replicas", "slaves", "sentinels",
                    "ckquorum" -> 3;
            default -> throw Errors.unknownSubcommand(request);
        };
        if (request.count() != words) {
            throw Errors.wrongArity("sentinel|" + subcommand);
        }
        switch (subcommand) {
            case "masters", "primaries" -> {
                reply.array(now.servers().size());
                now.servers().forEach((name, place) -> server(name, place, now, reply));
            }
            case "myid" -> reply.bulk(now.view().myself().id().hex());
            case "help" -> HELP.write(request, reply);
            case "get-master-addr-by-name", "get-primary-addr-by-name" -> address(now.servers().get(request.toText(2)), reply);
            default -> ofServer(subcommand, request.toText(2), now, reply);
        }
    }

    private void address(@Nullable Place place, ReplyWriter reply) {
        if (place == null) {
            reply.nullArray();
        } else {
            reply.array(2);
            reply.bulk(host(place));
            reply.bulkInteger(place.port(secured));
        }
    }

    private void ofServer(String subcommand, String name, Outlook now, ReplyWriter reply) {
        Place place = now.servers().get(name);
        if (place == null) {
            throw NO_SERVER;
        }
        switch (subcommand) {
            case "master", "primary" -> server(name, place, now, reply);
            case "ckquorum" -> checkQuorum(Objects.requireNonNull(now.owners().get(name)), now, reply);
            case "sentinels" -> {
                reply.array(now.sentinels().size());
                now.sentinels().forEach(other -> instance(
                        other.node().id().hex(), other, flags(other, "sentinel"), reply,
                        "last-hello-message", silentMs(other), "voted-leader", "?", "voted-leader-epoch", 0));
            }
            default -> {
                reply.array(now.replicasOf(name).size());
                now.replicasOf(name).forEach(replica -> replica(replica, place, now, reply));
            }
        }
    }

    private void replica(Place place, Place server, Outlook now, ReplyWriter reply) {
        boolean inSync = !now.unsynced().contains(place.node().id());
        instance(
                Announcements.replicaName(address(place)), place, flags(place, "slave"), reply,
                "info-refresh", silentMs(place), "role-reported", "slave", "role-reported-time", silentMs(place),
                "master-link-down-time", inSync ? 0 : silentMs(server), "master-link-status", inSync ? "ok" : "err",
                "master-host", host(server), "master-port", server.port(secured), "slave-priority", place.node().priority(),
                "slave-repl-offset", place.node().offset(), "replica-announced", 1);
    }

    /** ioredis skips only a Sentinel that is {@code disconnected}, and some versions of redis-client only such a replica. */
    private static String flags(Place place, String role) {
        return place.node().isUnreachable() ? "s_down," + role + ",disconnected" : role;
    }

    /** The voters of the cluster count, whether they answer as Sentinels or not. */
    private static void checkQuorum(NodeView owner, Outlook now, ReplyWriter reply) {
        String usable = (1 + now.sentinels().stream().filter(other -> !other.node().isUnreachable()).count()) + " usable Sentinels. ";
        if (!now.hasQuorumWithout(owner)) {
            reply.error("NOQUORUM " + usable + "Not enough available Sentinels to reach the specified quorum for this master."
                    + " Not enough available Sentinels to reach the majority and authorize a failover");
        } else if (!now.hasCandidate(owner)) {
            reply.error(Failovers.NO_REPLICA);
        } else {
            reply.status("OK " + usable + "Quorum and failover authorization can be reached");
        }
    }

    /** Begins SENTINEL FAILOVER. See {@link Failovers#order}. */
    void failover(Request request, Outlook now, Consumer<String> done) {
        if (request.count() != 3 && request.count() != 4) {
            throw Errors.wrongArity("sentinel|failover");
        }
        NodeView owner = now.owners().get(request.toText(2));
        if (owner == null) {
            throw NO_SERVER;
        }
        if (request.count() == 4 && !request.is(3, "COORDINATED")) {
            throw Errors.err("Unknown failover option specified");
        }
        failovers.order(now.view(), owner, done);
    }

    private void server(String name, Place place, Outlook now, ReplyWriter reply) {
        String flags = (now.isDown(place) ? "s_down," : "") + (Outlook.hasFailed(place) ? "o_down," : "") + "master";
        instance(
                name, place, flags, reply, "info-refresh", silentMs(place), "role-reported", "master",
                "role-reported-time", silentMs(place), "config-epoch", place.node().configEpoch(),
                "num-slaves", now.replicasOf(name).size(), "num-other-sentinels", now.sentinels().size(), "quorum", now.quorum(),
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
    void role(Outlook now, ReplyWriter reply) {
        reply.array(2);
        reply.bulk("sentinel");
        reply.array(now.servers().size());
        now.servers().keySet().forEach(reply::bulk);
    }

    /** Runs INFO. */
    void info(Request request, Outlook now, ReplyWriter reply) {
        List<String> sections = new ArrayList<>();
        if (asksFor(request, "SERVER")) {
            sections.add("# Server\r\nredis_version:" + Version.REDIS + "\r\nredis_mode:sentinel\r\nrun_id:"
                    + now.view().myself().id().hex() + "\r\ntcp_port:" + client.localAddress().getPort() + "\r\n");
        }
        if (asksFor(request, "SENTINEL")) {
            StringBuilder text = new StringBuilder("# Sentinel\r\nsentinel_masters:" + now.servers().size() + "\r\nsentinel_tilt:0\r\n");
            int number = 0;
            for (Map.Entry<String, Place> server : now.servers().entrySet()) {
                Place place = server.getValue();
                String status = Outlook.hasFailed(place) ? "odown" : now.isDown(place) ? "sdown" : "ok";
                text.append("master" + number++ + ":name=" + server.getKey() + ",status=" + status
                        + ",address=" + host(place) + ":" + place.port(secured) + ",slaves=" + now.replicasOf(server.getKey()).size()
                        + ",sentinels=" + (now.sentinels().size() + 1) + "\r\n");
            }
            sections.add(text.toString());
        }
        reply.bulk(String.join("\r\n", sections));
    }

    private static boolean asksFor(Request request, String section) {
        return request.count() == 1 || IntStream.range(1, request.count()).anyMatch(
                i -> request.is(i, section) || request.is(i, "ALL") || request.is(i, "DEFAULT") || request.is(i, "EVERYTHING"));
    }

    /** A place as events name it. */
    String address(Place place) {
        return host(place) + " " + place.port(secured);
    }

    /** A Sentinel must name a host. A node that is alone does not know its address, so it names the one that the client has reached. */
    private String host(Place place) {
        NodeView seen = place.node();
        Addressing told = node.endpoints().of(client.remoteAddress().getAddress(), secured);
        if (told.preferred() == PreferredEndpoint.HOSTNAME && !seen.hostname().isEmpty()) {
            return seen.hostname();
        }
        return told.ip(seen).isEmpty() ? IpAddress.text(client.localAddress().getAddress()) : told.ip(seen);
    }
}
