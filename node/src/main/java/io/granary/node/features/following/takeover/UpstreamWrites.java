package io.granary.node.features.following.takeover;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamServers;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamTopology;
import io.granary.node.network.NodeConnection;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.SlotSet;
import io.granary.slots.SlotTags;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Pauses and then rejects the writes of clients at one server of the upstream. Changes only settings, no data. Not thread-safe. */
final class UpstreamWrites implements AutoCloseable {

    /**
     * More replicas than a server has. A server that needs so many refuses all writes. What is above this number is the setting before, so
     * any runner can restore it.
     */
    private static final int NEVER_ENOUGH = 1_000_000;
    /** The default of Redis. With 0, a server does not count its replicas. */
    private static final String LAG_SECONDS = "10";
    private static final SlotTags TAGS = new SlotTags();

    private final Server server;
    private final NodeConnection connection;
    private final UpstreamReads reads;
    /** The reply to INFO when the connection began. */
    private final Map<String, String> facts;
    private final int version;
    /** The setting that makes a server refuse writes. */
    private final String replicas;
    private final String lag;
    /** How many replicas the server needs without a take-over. */
    private int replicasBefore;
    /** The requests that let the server refuse writes; empty until it is known that the server allows them. */
    private final List<String[]> refusal = new ArrayList<>();
    /** The slots that the server owned at the last offset; null if it is no cluster. */
    private @Nullable SlotSet slots;

    /** The replication ID at the last offset. */
    private String id;

    /** False if the server does not allow the requests of a pause. */
    private boolean pauses = true;
    /** Whether the connections of normal clients were ended. */
    private boolean disconnected;

    UpstreamWrites(Server server, FollowPlan plan, LinkServices services) throws IOException {
        this.server = server;
        connection = UpstreamServers.open(server, plan, services);
        try {
            facts = UpstreamServers.parseInfo(connection.order("INFO"));
        } catch (IOException e) {
            connection.close();
            throw e;
        }
        reads = new UpstreamReads(connection, facts.containsKey("module"));
        id = facts.getOrDefault("master_replid", "");
        version = UpstreamServers.version(facts.get("redis_version"));
        String kind = version >= 500 ? "replicas" : "slaves";
        replicas = "min-" + kind + "-to-write";
        lag = "min-" + kind + "-max-lag";
    }

    // ---- what the server is

    Server server() {
        return server;
    }

    /** The server refuses reads only while it refuses writes, so {@link #refuses} finds both. */
    UpstreamReads reads() {
        return reads;
    }

    List<Server> replicas() {
        return UpstreamServers.replicas(facts);
    }

    /** Whether this server has the history of another one. The address that a primary knows of its replica may lead elsewhere from here. */
    boolean isReplicaOf(UpstreamWrites other) {
        return "slave".equals(facts.get("role")) && Objects.equals(facts.get("master_replid"), other.facts.get("master_replid"));
    }

    /** Before Redis 6.2, the server answers nothing during a pause, and cannot end it. */
    boolean pausesEverything() {
        return pauses && version < 602;
    }

    /** The replication ID of the server when it last reported the end of its log. */
    String id() {
        return id;
    }

    /** Before Redis 7, scripts write although the server has too few replicas. */
    boolean canRefuseScripts() {
        return version >= 700;
    }

    boolean hasConfigurationFile() {
        return !facts.getOrDefault("config_file", "").isEmpty();
    }

    /** The slots that the server owned when it last reported the end of its log; null if it is no cluster. */
    @Nullable SlotSet slots() {
        return slots;
    }

    /** The names of the search indexes; null if the user may not ask for them. */
    @Nullable List<String> indexes() throws IOException {
        Frame names = connection.ask(RequestEncoder.encode("FT._LIST"));
        if (names.isError() && names.text().startsWith("NOPERM")) {
            return null;
        }
        return names instanceof Frame.Array ? names.items().stream().map(Frame::text).sorted().toList() : List.of();
    }

    // ---- before the take-over

    /**
     * Finds out how the server can refuse writes, and changes nothing.
     *
     * @throws NodeConnection.Refusal if the server does not allow the setting
     */
    void prepareRefusal() throws IOException {
        int current = setting(replicas);
        boolean counts = setting(lag) > 0;
        // a take-over may run meanwhile, so this tries a setting that it does not change
        String harmless = counts ? lag : "repl-timeout";
        connection.order("CONFIG", "SET", harmless, Integer.toString(setting(harmless)));
        replicasBefore = counts ? current % NEVER_ENOUGH : 0;
        refusal.add(new String[] {"CONFIG", "SET", replicas, Integer.toString(NEVER_ENOUGH + replicasBefore)});
        if (!counts) {
            refusal.add(new String[] {"CONFIG", "SET", lag, LAG_SECONDS});
        }
    }

    boolean canRefuse() {
        return !refusal.isEmpty();
    }

    private int setting(String name) throws IOException {
        Frame found = connection.ask(RequestEncoder.encode("CONFIG", "GET", name));
        if (found.isError()) {
            // throws the error
            connection.order("CONFIG", "GET", name);
        }
        List<Frame> words = found.items();
        if (words.size() != 2 || !words.getLast().text().matches("\\d{1,9}")) {
            throw new IOException(server + " has no " + name);
        }
        return Integer.parseInt(words.getLast().text());
    }

    /** Sends what {@link #pause} sends, with a time of 0. Returns why the server cannot pause, or null. Fails if it has another problem. */
    @Nullable String dryRunPause() throws IOException {
        try {
            offsetAfter(List.<String[]>of(pauseRequest(0)));
            return null;
        } catch (IOException refusal) {
            pauses = false;
            offsetAfter(List.of());
            return String.valueOf(refusal.getMessage()).strip();
        }
    }

    /** The replies to a plain write and to a script that writes. Both delete a key that does not exist. Writes must not be paused. */
    List<Frame> probe() throws IOException {
        SlotSet owned = slots;
        String key = "granary:probe:{" + TAGS.of(owned == null || owned.isEmpty() ? 0 : owned.next(0)) + "}" + UUID.randomUUID();
        Frame plain = connection.ask(RequestEncoder.encode("DEL", key));
        return canRefuseScripts()
                ? List.of(plain, connection.ask(RequestEncoder.encode("EVAL", "return redis.call('DEL', KEYS[1])", "1", key)))
                : List.of(plain);
    }

    // ---- the take-over

    /**
     * Pauses the writes of all clients, and returns the offset after the last write. A server that replies to nothing during the pause is
     * also configured to reject writes afterwards, if it allows this.
     */
    long pause(int ms) throws IOException {
        List<String[]> requests = new ArrayList<>();
        if (pauses) {
            requests.add(pauseRequest(ms));
        }
        if (pausesEverything()) {
            requests.addAll(refusal);
        }
        return offsetAfter(requests);
    }

    private String[] pauseRequest(int ms) {
        String time = Integer.toString(ms);
        return pausesEverything() ? new String[] {"CLIENT", "PAUSE", time} : new String[] {"CLIENT", "PAUSE", time, "WRITE"};
    }

    /**
     * From now on, the primary answers writes with an error if it can, so that a forgotten client notices that it writes to the wrong
     * server. Returns the end of the replication log.
     */
    long refuse() throws IOException {
        return offsetAfter(refusal);
    }

    /** The replica will refuse writes if it is promoted. Fails if it was promoted before, because it may have accepted writes then. */
    void refuseAsReplica() throws IOException {
        for (String[] request : refusal) {
            connection.order(request);
        }
        if (!"slave".equals(UpstreamServers.parseInfo(connection.order("INFO", "replication")).get("role"))) {
            throw new IOException(server + " has become a primary");
        }
    }

    /**
     * Runs requests, and returns the end of the replication log after them. Without a pause, no client writes, so they need no transaction.
     */
    private long offsetAfter(List<String[]> requests) throws IOException {
        // Valkey has no redis_mode
        boolean clustered = "1".equals(facts.get("cluster_enabled"));
        List<String[]> all = new ArrayList<>(requests);
        all.add(clustered ? new String[] {"CLUSTER", "NODES"} : new String[] {"PING"});
        all.add(new String[] {"INFO", "replication"});
        List<Frame> results = pauses ? inTransaction(all) : oneByOne(all);
        for (Frame result : results) {
            if (result.isError()) {
                throw new IOException(server + ": " + result.text());
            }
        }
        slots = clustered ? UpstreamTopology.own(results.get(requests.size()).text()) : null;
        Map<String, String> replication = UpstreamServers.parseInfo(results.getLast().text());
        if (!"master".equals(replication.get("role"))) {
            throw new IOException(server + " is no longer a primary");
        }
        id = replication.getOrDefault("master_replid", "");
        return Long.parseLong(replication.getOrDefault("master_repl_offset", "0"));
    }

    private List<Frame> inTransaction(List<String[]> requests) throws IOException {
        connection.order("MULTI");
        try {
            for (String[] request : requests) {
                connection.order(request);
            }
        } catch (NodeConnection.Refusal refused) {
            // fails, and so ends the transaction without the right to DISCARD
            connection.ask(RequestEncoder.encode("EXEC"));
            throw new IOException(server + ": " + refused.text(), refused);
        }
        Frame results = connection.ask(RequestEncoder.encode("EXEC"));
        return results.isError() ? List.of(results) : results.items();
    }

    private List<Frame> oneByOne(List<String[]> requests) throws IOException {
        List<Frame> results = new ArrayList<>();
        for (String[] request : requests) {
            results.add(connection.ask(RequestEncoder.encode(request)));
        }
        return results;
    }

    /**
     * Whether the server rejects writes, and no undo of an earlier runner is in flight. Closes the connections of all other clients,
     * because that of a runner looks like theirs.
     */
    boolean keepsRefusing() throws IOException {
        disconnectNormalClients();
        return refuses();
    }

    /** Ends the pause. */
    void resume() throws IOException {
        if (pauses && !pausesEverything()) {
            connection.order("CLIENT", "UNPAUSE");
        }
    }

    /** Writes the settings into the configuration file, as Sentinel does after a failover. */
    void saveSettings() throws IOException {
        connection.order("CONFIG", "REWRITE");
    }

    /** Closes the connections of all other clients. Otherwise workers in BRPOP and subscribers would wait here forever. */
    void disconnectClients() throws IOException {
        if (!disconnected) {
            disconnectNormalClients();
        }
        connection.order("CLIENT", "KILL", "TYPE", "pubsub");
    }

    private void disconnectNormalClients() throws IOException {
        connection.order("CLIENT", "KILL", "TYPE", "normal");
        disconnected = true;
    }

    // ---- rollback

    /** Whether a take-over has made the server refuse writes. */
    boolean refuses() throws IOException {
        try {
            return setting(replicas) >= NEVER_ENOUGH;
        } catch (NodeConnection.Refusal _) {
            // a user who may not read the setting has not changed it
            return false;
        }
    }

    /** Lets the server accept reads and writes again if a take-over has made it refuse them. */
    void accept() throws IOException {
        if (refuses()) {
            reads.accept();
            connection.order("CONFIG", "SET", replicas, Integer.toString(setting(replicas) % NEVER_ENOUGH));
        }
    }

    /** The command with which an operator lets the server accept writes again. */
    String commandToAccept() {
        return "CONFIG SET " + replicas + " " + replicasBefore;
    }

    @Override
    public void close() {
        connection.close();
    }
}
