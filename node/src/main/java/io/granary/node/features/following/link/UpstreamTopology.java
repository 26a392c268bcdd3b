package io.granary.node.features.following.link;

import io.granary.gossip.ClusterNodesLine;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.system.Uncaught;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The primaries of the upstream and their slots. The upstream is polled once per second. */
public final class UpstreamTopology implements AutoCloseable {

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int KNOWN_MAX = 1000;

    private final FollowPlan plan;
    private final LinkServices services;
    private final UpstreamKind.Queries queries;
    private final Set<Server> known = new LinkedHashSet<>();
    private long polledNanos;
    private boolean polling;
    private Members latest = new Members(List.of(), Set.of(), Set.of());
    private @Nullable String problem;
    /** The server that is polled first. Otherwise each server that has gone since the plan began would delay each poll by a timeout. */
    private @Nullable Server lastResponder;

    /**
     * What the upstream says about itself at one moment.
     *
     * @param alive the IDs of its nodes that have not failed, also of those without slots
     * @param failed the IDs of its other nodes
     */
    public record Members(List<UpstreamShard> shards, Set<String> alive, Set<String> failed) {

        /**
         * Parses the reply to CLUSTER NODES.
         *
         * @param asked the server that has replied. It may not know its own host
         */
        public static Members of(String nodes, Server asked) throws IOException {
            return of(lines(nodes), asked, false);
        }

        /** The same for an active site. Its failed replicas belong to their shards: one may return and take over during a partition. */
        public static Members ofSite(String nodes, Server asked) throws IOException {
            return of(lines(nodes), asked, true);
        }

        private static Members of(List<ClusterNodesLine> lines, Server asked, boolean withFailedReplicas) {
            Set<String> alive = new HashSet<>();
            Set<String> failed = new HashSet<>();
            lines.forEach(line -> (line.is("fail", "noaddr", "handshake") ? failed : alive).add(line.id()));
            return new Members(shardsOf(lines, asked, withFailedReplicas), alive, failed);
        }
    }

    /** @param earlier the servers that an earlier runner knew */
    UpstreamTopology(FollowPlan plan, UpstreamKind.Queries queries, LinkServices services, List<Server> earlier) {
        this.plan = plan;
        this.services = services;
        this.queries = queries;
        known.add(new Server(plan.host(), plan.port()));
        known.addAll(earlier);
        polledNanos = services.clock().nanos() - PERIOD_NANOS;
    }

    /** Has no shards if they are not known yet. Polls the upstream again if that is due. */
    synchronized Members members() {
        long now = services.clock().nanos();
        if (!polling && now - polledNanos >= PERIOD_NANOS) {
            polling = true;
            polledNanos = now;
            services.threads().startVirtual("follow-topology", this::poll);
        }
        return latest;
    }

    /** Adds servers that may be polled. */
    synchronized void learn(List<Server> servers) {
        known.addAll(servers);
        while (known.size() > KNOWN_MAX) {
            known.remove(known.iterator().next());
        }
    }

    /**
     * Sets the servers of an upstream without cluster mode. A former replica may have become an independent copy, so the others are
     * forgotten.
     */
    synchronized void only(List<Server> servers) {
        known.clear();
        known.add(new Server(plan.host(), plan.port()));
        known.addAll(servers);
    }

    /** All servers that may be polled. */
    synchronized List<Server> known() {
        return List.copyOf(known);
    }

    /** Why the shards are not known, or null. */
    synchronized @Nullable String problem() {
        return problem;
    }

    private void poll() {
        Members found = null;
        Server responder = null;
        String reason = null;
        List<Server> servers;
        synchronized (this) {
            servers = known.stream().sorted(Comparator.comparing(server -> !server.equals(lastResponder))).toList();
        }
        for (Server server : servers) {
            try {
                found = poll(server);
                responder = server;
                reason = null;
                break;
            } catch (IOException failure) {
                reason = server + ": " + failure.getMessage();
            } catch (RuntimeException fault) {
                // the next server may reply, and the next round must take place
                Uncaught.report(fault);
                reason = server + ": " + fault;
            }
        }
        synchronized (this) {
            polling = false;
            lastResponder = responder;
            problem = reason;
            if (found != null && !found.shards().isEmpty()) {
                latest = found;
                found.shards().forEach(shard -> learn(shard.servers()));
            }
        }
    }

    private Members poll(Server server) throws IOException {
        Members reported = queries.members(server);
        // a server without cluster mode may be a replica: the link finds the primary
        return reported == null ? new Members(List.of(UpstreamShard.only(known())), Set.of(), Set.of()) : reported;
    }

    @Override
    public void close() {
        queries.close();
    }

    private static List<ClusterNodesLine> lines(String nodes) throws IOException {
        try {
            return ClusterNodesLine.parseAll(nodes);
        } catch (IllegalArgumentException invalid) {
            throw new IOException("the answer to CLUSTER NODES cannot be read: " + invalid.getMessage(), invalid);
        }
    }

    private static List<UpstreamShard> shardsOf(List<ClusterNodesLine> lines, Server asked, boolean withFailedReplicas) {
        Map<String, List<Server>> servers = new HashMap<>();
        Map<String, SlotSet> owners = new HashMap<>();
        for (ClusterNodesLine line : lines.stream().sorted(Comparator.comparing(each -> !each.is("master"))).toList()) {
            boolean primary = line.is("master");
            Server server = Server.of(line.host().isEmpty() ? asked.host() : line.host(), Integer.toString(line.port()));
            // a primary that has failed owns its slots until a replica takes over
            if (server != null && !line.is("noaddr", "handshake") && (primary || withFailedReplicas || !line.is("fail"))) {
                servers.computeIfAbsent(primary ? line.id() : line.primaryId(), _ -> new ArrayList<>()).add(server);
                if (primary) {
                    owners.put(line.id(), SlotSet.of(line.slots()));
                }
            }
        }
        return owners.entrySet().stream().filter(owner -> !owner.getValue().isEmpty())
                .map(owner -> new UpstreamShard(owner.getKey(), owner.getValue(),
                List.copyOf(servers.getOrDefault(owner.getKey(), List.of())))).toList();
    }

    /** The slots of the server that has answered CLUSTER NODES. Fails if some of them are moving key by key. */
    public static SlotSet own(String nodes) throws IOException {
        ClusterNodesLine self = lines(nodes).stream().filter(line -> line.is("myself")).findFirst()
                .orElseThrow(() -> new IOException("the answer to CLUSTER NODES does not name the server itself"));
        if (!self.open().isEmpty()) {
            throw new IOException("slots of " + self.host() + ":" + self.port() + " are moving: " + String.join(" ", self.open()));
        }
        return SlotSet.of(self.slots());
    }
}
