package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.system.Uncaught;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Which primaries the upstream has, and which slots each of them owns. The upstream is asked once a second. */
public final class UpstreamTopology implements AutoCloseable {

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int KNOWN_MAX = 1000;
    /** The position of the first slot in a line of CLUSTER NODES. */
    private static final int FIRST_SLOT = 8;
    private static final String UNKNOWN = ".*\\b(noaddr|handshake)\\b.*";
    private static final String FAILED = ".*\\b(fail|noaddr|handshake)\\b(?!\\?).*";

    private final FollowPlan plan;
    private final LinkServices services;
    private final UpstreamKind.Questions questions;
    private final Set<Server> known = new LinkedHashSet<>();
    private long askedNanos;
    private boolean asking;
    private Members latest = new Members(List.of(), Set.of(), Set.of());
    private @Nullable String problem;
    /** Is asked first. Each server that has gone since the plan began would otherwise delay each answer by a timeout. */
    private @Nullable Server answered;

    /**
     * What the upstream says about itself at one moment.
     *
     * @param alive the IDs of its nodes that have not failed, also of those without slots
     * @param failed the IDs of its other nodes
     */
    public record Members(List<UpstreamShard> shards, Set<String> alive, Set<String> failed) {

        /** Reads the answer to CLUSTER NODES, as {@link UpstreamTopology#parse} does. */
        public static Members of(String nodes, Server asked) throws IOException {
            return of(nodes, parse(nodes, asked));
        }

        /** The same for an active site. Its failed replicas belong to their shards: one may return and take over while the line is cut. */
        public static Members ofSite(String nodes, Server asked) throws IOException {
            return of(nodes, parse(nodes, asked, UNKNOWN));
        }

        private static Members of(String nodes, List<UpstreamShard> shards) {
            Set<String> alive = new HashSet<>();
            Set<String> failed = new HashSet<>();
            nodes.lines().map(line -> line.split(" ")).forEach(words -> (words[2].matches(FAILED) ? failed : alive).add(words[0]));
            return new Members(shards, alive, failed);
        }
    }

    /** @param earlier the servers that an earlier runner knew */
    UpstreamTopology(FollowPlan plan, UpstreamKind.Questions questions, LinkServices services, List<Server> earlier) {
        this.plan = plan;
        this.services = services;
        this.questions = questions;
        known.add(new Server(plan.host(), plan.port()));
        known.addAll(earlier);
        askedNanos = services.clock().nanos() - PERIOD_NANOS;
    }

    /** Has no shards if they are not known yet. Asks the upstream again if it is time for that. */
    synchronized Members members() {
        long now = services.clock().nanos();
        if (!asking && now - askedNanos >= PERIOD_NANOS) {
            asking = true;
            askedNanos = now;
            services.threads().startVirtual("follow-topology", this::ask);
        }
        return latest;
    }

    /** Adds servers that may be asked. */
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

    /** All servers that may be asked. */
    synchronized List<Server> known() {
        return List.copyOf(known);
    }

    /** Why the shards are not known, or null. */
    synchronized @Nullable String problem() {
        return problem;
    }

    private void ask() {
        Members found = null;
        Server answering = null;
        String reason = null;
        List<Server> servers;
        synchronized (this) {
            servers = known.stream().sorted(Comparator.comparing(server -> !server.equals(answered))).toList();
        }
        for (Server server : servers) {
            try {
                found = ask(server);
                answering = server;
                reason = null;
                break;
            } catch (IOException failure) {
                reason = server + ": " + failure.getMessage();
            } catch (RuntimeException fault) {
                // the next server may answer, and the next round has to take place
                Uncaught.report(fault);
                reason = server + ": " + fault;
            }
        }
        synchronized (this) {
            asking = false;
            answered = answering;
            problem = reason;
            if (found != null && !found.shards().isEmpty()) {
                latest = found;
                found.shards().forEach(shard -> learn(shard.servers()));
            }
        }
    }

    private Members ask(Server server) throws IOException {
        Members told = questions.members(server);
        // a server without cluster mode may be a replica: the link finds the primary
        return told == null ? new Members(List.of(UpstreamShard.only(known())), Set.of(), Set.of()) : told;
    }

    @Override
    public void close() {
        questions.close();
    }

    /**
     * Reads the answer to CLUSTER NODES.
     *
     * @param asked the server that has answered. It may not know its own host
     */
    static List<UpstreamShard> parse(String nodes, Server asked) throws IOException {
        return parse(nodes, asked, FAILED);
    }

    /** @param leftOut matches the flags of the replicas that do not count */
    private static List<UpstreamShard> parse(String nodes, Server asked, String leftOut) throws IOException {
        Map<String, List<Server>> servers = new HashMap<>();
        Map<String, SlotSet> owners = new HashMap<>();
        for (boolean primaries : new boolean[] {true, false}) {
            for (String line : nodes.lines().toList()) {
                String[] words = line.split(" ");
                if (words.length < FIRST_SLOT) {
                    throw new IOException("the answer to CLUSTER NODES has the line '" + line + "'");
                }
                boolean primary = words[2].contains("master");
                Server server = server(words[1], asked);
                // a primary that has failed owns its slots until a replica takes over
                if (primary == primaries && server != null && !words[2].matches(primary ? UNKNOWN : leftOut)) {
                    servers.computeIfAbsent(primary ? words[0] : words[3], _ -> new ArrayList<>()).add(server);
                    if (primary) {
                        owners.put(words[0], slots(words));
                    }
                }
            }
        }
        return owners.entrySet().stream().filter(owner -> !owner.getValue().isEmpty())
                .map(owner -> new UpstreamShard(owner.getKey(), owner.getValue(),
                List.copyOf(servers.getOrDefault(owner.getKey(), List.of())))).toList();
    }

    /** The slots of the server that has answered CLUSTER NODES. Fails if some of them are moving key by key. */
    public static SlotSet own(String nodes) throws IOException {
        for (String line : nodes.lines().toList()) {
            String[] words = line.split(" ");
            if (words.length >= FIRST_SLOT && words[2].contains("myself")) {
                if (line.contains("[")) {
                    throw new IOException("slots of " + words[1].split("@", -1)[0] + " are moving: " + line.substring(line.indexOf('[')));
                }
                return slots(words);
            }
        }
        throw new IOException("the answer to CLUSTER NODES does not name the server itself");
    }

    /** Reads {@code 127.0.0.1:7001@17001,host}. */
    private static @Nullable Server server(String address, Server asked) {
        String endpoint = address.split("[@,]", -1)[0];
        int colon = endpoint.lastIndexOf(':');
        return colon < 0 ? null : Server.of(colon == 0 ? asked.host() : endpoint.substring(0, colon), endpoint.substring(colon + 1));
    }

    private static SlotSet slots(String[] words) throws IOException {
        BitSet slots = new BitSet();
        for (int i = FIRST_SLOT; i < words.length; i++) {
            if (words[i].startsWith("[")) {
                continue;
            }
            String[] ends = words[i].split("-");
            if (!words[i].matches("\\d{1,5}(-\\d{1,5})?") || Integer.parseInt(ends[ends.length - 1]) >= Slot.COUNT
                    || Integer.parseInt(ends[0]) > Integer.parseInt(ends[ends.length - 1])) {
                throw new IOException("the answer to CLUSTER NODES has the slots '" + words[i] + "'");
            }
            slots.set(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1);
        }
        return SlotSet.of(slots);
    }
}
