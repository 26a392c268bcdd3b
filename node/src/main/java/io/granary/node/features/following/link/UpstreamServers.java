package io.granary.node.features.following.link;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.gossip.HostPort;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.network.NodeConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The followed primary and its replicas, which the runner knows from INFO. If the primary fails, one of the replicas replaces it, and
 * continues its replication log.
 */
public final class UpstreamServers implements AutoCloseable {

    private static final int KNOWN_MAX = 32;
    private static final int REPLY_TIMEOUT_MS = 2000;
    private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\..*");
    /**
     * How long a server is remembered that is no replica any more. It may be the next primary: an operator promotes it, and then ends the
     * former one. Later it may have become an independent copy.
     */
    private static final long FORGOTTEN_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Pattern KEYS = Pattern.compile("^keys=(\\d{1,18})");

    /** The address of a server as INFO writes it. */
    public record Server(String host, int port) {

        /** Returns null if this is no address. Tools that copy the data have port 0. */
        public static @Nullable Server of(@Nullable String host, @Nullable String port) {
            return host == null || host.isEmpty() || port == null || !port.matches("[1-9]\\d{0,4}") ? null
                    : new Server(host, Integer.parseInt(port));
        }

        /** Addresses with spaces between them. */
        public static String text(List<Server> servers) {
            return servers.stream().map(Server::toString).collect(Collectors.joining(" "));
        }

        /** Reads what {@link #text} has written. */
        public static List<Server> parse(String text) {
            List<Server> servers = new ArrayList<>();
            for (String each : text.split(" ")) {
                HostPort parts = HostPort.split(each);
                Server server = parts.hasColon() ? of(parts.host(), parts.port()) : null;
                if (server != null) {
                    servers.add(server);
                }
            }
            return servers;
        }

        public InetSocketAddress address() {
            return new InetSocketAddress(host, port);
        }

        @Override
        public String toString() {
            return host + ":" + port;
        }
    }

    /** A server with the role of a primary, and its reply to INFO. */
    public record Primary(Server server, Map<String, String> facts) {

        /**
         * Only a site of a pair has this field. It lists more IDs than master_replid2, because a shard may fail over twice during a
         * partition.
         */
        public static final String FORMER_IDS = "site_former_replids";

        /** Only a site of a pair with a write quorum has this field: the offset up to which the quorum has the log. */
        public static final String CONFIRMED_OFFSET = "site_confirmed_offset";

        /** Whether it acknowledges only writes that its successor will have. Outside a pair, only the second field says so. */
        boolean hasQuorum() {
            return facts.containsKey(CONFIRMED_OFFSET) || facts.containsKey("write_quorum_replicas");
        }

        /** Its replication ID. */
        String id() {
            return facts.getOrDefault("master_replid", "");
        }

        /** The end of its log. */
        long end() {
            return number("master_repl_offset");
        }

        /** Up to which offset it has the history with a replication ID; -1 if it does not know the ID. */
        long endOf(String history) {
            if (history.equals(id())) {
                return end();
            }
            String former = field(facts.getOrDefault(FORMER_IDS, ""), history);
            if (former == null) {
                former = field(facts.getOrDefault("older_replids", "").replace(':', '='), history);
            }
            if (former != null && former.matches("\\d{1,18}")) {
                return Math.max(0, Long.parseLong(former) - 1);
            }
            return history.equals(facts.get("master_replid2")) ? Math.max(0, number("second_repl_offset") - 1) : -1;
        }

        /** Whether it was a replica of the server with a replication ID. */
        boolean succeeds(String history) {
            return !history.equals(id()) && endOf(history) >= 0;
        }

        /** A field of INFO; 0 if it is missing. */
        long number(String field) {
            String text = facts.getOrDefault(field, "");
            return text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
        }
    }

    private final FollowPlan plan;
    private final LinkServices services;
    private final UpstreamKind.Queries queries;
    /** The server that the upstream, or the operator, has named as the primary. It need not know the replication ID of the copy. */
    private volatile Server named;
    /** The current primary first. */
    private volatile List<Server> known;
    private volatile boolean shuttingDown;
    /** When each server was last named by the primary. */
    @GuardedBy("this")
    private final Map<Server, Long> seenNanos = new LinkedHashMap<>();

    /** The forgotten servers that were primaries with the history of the current one at that time. */
    private final Set<Server> promoted = new CopyOnWriteArraySet<>();

    UpstreamServers(FollowPlan plan, UpstreamKind.Queries queries, UpstreamShard shard, LinkServices services) {
        this.plan = plan;
        this.services = services;
        this.queries = queries;
        named = shard.servers().getFirst();
        known = List.copyOf(shard.servers());
    }

    /** Prefers the servers that an earlier runner knew, because the named one may have failed. */
    synchronized void inherit(List<Server> earlier) {
        known = Stream.concat(earlier.stream(), known.stream()).distinct().toList();
    }

    /** Adopts the servers that the upstream now reports for the shard. */
    synchronized void onTopology(UpstreamShard shard) {
        Server primary = shard.servers().getFirst();
        if (!primary.equals(named)) {
            named = primary;
            Set<Server> all = new LinkedHashSet<>(shard.servers());
            all.addAll(known);
            known = all.stream().limit(KNOWN_MAX).toList();
        }
    }

    /** The last known primary. */
    Server current() {
        return known.getFirst();
    }

    List<Server> known() {
        return known;
    }

    /** The replicas that were promoted some time ago, while the current primary kept running. */
    List<Server> promoted() {
        return List.copyOf(promoted);
    }

    /**
     * Finds the current primary.
     *
     * @param id the replication ID of the copy, which the primary must know; null for a new copy
     * @param accepted the primaries to prefer. The named one may have restarted without its data, after a replica has replaced it
     */
    Primary find(@Nullable String id, Predicate<Primary> accepted) throws IOException {
        Primary other = null;
        List<String> reasons = new ArrayList<>();
        Set<Server> queried = new LinkedHashSet<>();
        List<Server> open = new ArrayList<>(known);
        while (!open.isEmpty() && queried.size() < KNOWN_MAX) {
            Server server = open.removeFirst();
            if (!queried.add(server)) {
                continue;
            }
            try {
                Map<String, String> facts = queries.identify(server);
                if (isLoading(facts)) {
                    reasons.add(server + " loads its data");
                    continue;
                }
                Server primary = Server.of(facts.get("master_host"), facts.get("master_port"));
                if (!"master".equals(facts.get("role"))) {
                    reasons.add(server + " is a replica");
                    if (primary != null) {
                        open.addFirst(primary);
                    }
                    continue;
                }
                Primary found = new Primary(server, facts);
                if (id == null || server.equals(named) || found.endOf(id) >= 0) {
                    if (accepted.test(found)) {
                        return remember(found);
                    }
                    other = other == null ? found : other;
                }
            } catch (IOException failure) {
                reasons.add(server + ": " + failure.getMessage());
            }
        }
        if (other != null) {
            return remember(other);
        }
        throw new IOException("no primary of the source was found (" + String.join("; ", reasons) + ")");
    }

    /** Polls the current primary for its replicas and the end of its log. Returns null if it does not reply as a primary. */
    @Nullable Primary poll() {
        Server server = current();
        shuttingDown = false;
        try {
            Map<String, String> facts = queries.poll(server);
            if (isPrimary(facts)) {
                shuttingDown = facts.containsKey("shutdown_in_milliseconds");
                return remember(new Primary(server, facts));
            }
        } catch (IOException _) {
            // the connection that carries the log fails as well
        }
        return null;
    }

    public static boolean isPrimary(Map<String, String> facts) {
        return "master".equals(facts.get("role")) && facts.containsKey("master_repl_offset") && !isLoading(facts);
    }

    /** Such a server does not know its replication ID and its offset yet. */
    private static boolean isLoading(Map<String, String> facts) {
        return "1".equals(facts.get("loading"));
    }

    /** Whether the last poll has found that the primary waits for its replicas before it shuts down. */
    boolean isShuttingDown() {
        return shuttingDown;
    }

    /** The number of keys of the current primary in all databases, or -1 if it does not reply. */
    long keys() {
        try {
            return fetchInfo(current(), plan, services, "keyspace").values().stream().map(KEYS::matcher).filter(Matcher::find)
                    .mapToLong(found -> Long.parseLong(found.group(1))).sum();
        } catch (IOException _) {
            return -1;
        }
    }

    /** Reads some sections of INFO over a new connection. */
    public static Map<String, String> fetchInfo(Server server, FollowPlan plan, LinkServices services, String... sections)
            throws IOException {
        try (NodeConnection connection = open(server, plan, services)) {
            String[] request = Stream.concat(Stream.of("INFO"), Stream.of(sections)).toArray(String[]::new);
            return parseInfo(connection.order(REPLY_TIMEOUT_MS, request));
        }
    }

    public static NodeConnection open(Server server, FollowPlan plan, LinkServices services) throws IOException {
        return services.nodes().openServer(server.address(), plan.tls(), plan.login());
    }

    /** The lines {@code name:value} of INFO. */
    public static Map<String, String> parseInfo(String info) {
        return info.lines().filter(line -> line.indexOf(':') > 0)
                .collect(Collectors.toMap(line -> line.substring(0, line.indexOf(':')), line -> line.substring(line.indexOf(':') + 1),
                        (first, _) -> first));
    }

    /** 602 for 6.2. A version that cannot be read counts as new. */
    public static int version(@Nullable String text) {
        Matcher found = VERSION.matcher(text == null ? "" : text);
        return found.matches() ? 100 * Integer.parseInt(found.group(1)) + Integer.parseInt(found.group(2)) : Integer.MAX_VALUE;
    }

    /** The replicas that INFO of a server lists. */
    public static List<Server> replicas(Map<String, String> facts) {
        String name = facts.containsKey("owner_copy0") ? "owner_copy" : "slave";
        return facts.entrySet().stream().filter(fact -> fact.getKey().matches(name + "\\d+"))
                .map(fact -> Server.of(field(fact.getValue(), "ip"), field(fact.getValue(), "port"))).filter(Objects::nonNull).toList();
    }

    private synchronized Primary remember(Primary primary) {
        long now = services.clock().nanos();
        known.forEach(server -> seenNanos.putIfAbsent(server, now));
        Set<Server> all = new LinkedHashSet<>(List.of(primary.server()));
        all.addAll(replicas(primary.facts()));
        all.add(named);
        all.forEach(server -> seenNanos.put(server, now));
        seenNanos.values().removeIf(seen -> now - seen > FORGOTTEN_NANOS);
        all.addAll(seenNanos.keySet());
        promoted.removeAll(all);
        known.stream().filter(server -> !all.contains(server))
                .forEach(server -> services.threads().startVirtual("follow-servers", () -> notePromotion(server, primary.id())));
        known = all.stream().limit(KNOWN_MAX).toList();
        return primary;
    }

    private void notePromotion(Server forgotten, String history) {
        if (isPromoted(forgotten, history, plan, services) && promoted.size() < KNOWN_MAX) {
            promoted.add(forgotten);
        }
    }

    /** Whether a server answers as a primary that was a replica of the one with a replication ID. */
    public static boolean isPromoted(Server server, String history, FollowPlan plan, LinkServices services) {
        try {
            Map<String, String> facts = fetchInfo(server, plan, services, "replication");
            return "master".equals(facts.get("role")) && new Primary(server, facts).succeeds(history);
        } catch (IOException _) {
            return false;
        }
    }

    /** A part of {@code ip=127.0.0.1,port=6380,state=online}. */
    private static @Nullable String field(String value, String name) {
        for (String part : value.split(",")) {
            if (part.startsWith(name + "=")) {
                return part.substring(name.length() + 1);
            }
        }
        return null;
    }

    @Override
    public void close() {
        queries.close();
    }
}
