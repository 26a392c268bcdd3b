package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.Login;
import io.granary.node.network.NodeConnection;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lets the writes of clients wait at one primary of the upstream, and refuses them. Changes settings only, no data. For one thread. */
final class UpstreamWrites implements AutoCloseable {

    /**
     * More replicas than a server has. A server that needs so many refuses all writes. What is above this number is the setting before, so
     * any runner can restore it.
     */
    private static final int NEVER_ENOUGH = 1_000_000;
    /** The default of Redis. With 0, a server does not count its replicas. */
    private static final String LAG_SECONDS = "10";
    private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\..*");

    private final Server server;
    private final NodeConnection connection;
    private final int version;
    /** The setting that makes a server refuse writes. */
    private final String replicas;
    private final String lag;
    /** How many replicas the server needs without a take-over; -1 if this user may not change it. */
    private int replicasBefore = -1;
    private final boolean clustered;
    /** The slots that the server owned at the last offset; null if it is no cluster. */
    private @Nullable SlotSet slots;

    UpstreamWrites(Server server, FollowPlan plan, LinkServices services) throws IOException {
        this.server = server;
        connection = services.nodes().openServer(server.address(), plan.tls(), new Login(plan.username(), plan.password()));
        try {
            Map<String, String> facts = UpstreamServers.facts(connection.order("INFO", "server"));
            version = version(facts.get("redis_version"));
            clustered = "cluster".equals(facts.get("redis_mode"));
        } catch (IOException e) {
            connection.close();
            throw e;
        }
        String kind = version >= 500 ? "replicas" : "slaves";
        replicas = "min-" + kind + "-to-write";
        lag = "min-" + kind + "-max-lag";
    }

    /** 602 for 6.2. A version that cannot be read counts as new. */
    static int version(@Nullable String text) {
        Matcher found = VERSION.matcher(text == null ? "" : text);
        return found.matches() ? 100 * Integer.parseInt(found.group(1)) + Integer.parseInt(found.group(2)) : Integer.MAX_VALUE;
    }

    Server server() {
        return server;
    }

    /** Whether a pause concerns only writes, and can be ended. Before Redis 6.2, the server answers nothing during a pause. */
    boolean pausesOnlyWrites() {
        return version >= 602;
    }

    /** Reads what {@link #refuse} changes. Returns whether the server allows the change. */
    boolean mayRefuse() throws IOException {
        try {
            int now = setting(replicas) % NEVER_ENOUGH;
            if (setting(lag) == 0) {
                connection.order("CONFIG", "SET", replicas, "0");
                connection.order("CONFIG", "SET", lag, LAG_SECONDS);
                now = 0;
            }
            connection.order("CONFIG", "SET", replicas, Integer.toString(now));
            replicasBefore = now;
            return true;
        } catch (NodeConnection.Refusal _) {
            return false;
        }
    }

    private int setting(String name) throws IOException {
        Frame found = connection.ask(RequestEncoder.encode("CONFIG", "GET", name));
        if (found.isError()) {
            connection.order("CONFIG", "GET", name);
        }
        List<Frame> words = found.items();
        if (words.size() != 2 || !words.getLast().text().matches("\\d{1,9}")) {
            throw new IOException(server + " has no " + name);
        }
        return Integer.parseInt(words.getLast().text());
    }

    /**
     * Lets the writes of all clients wait, and returns the offset after the last write. A server that answers nothing during the pause
     * also gets the order to refuse writes afterwards, if it allows this.
     */
    long pause(int ms) throws IOException {
        String time = Integer.toString(ms);
        if (pausesOnlyWrites()) {
            return offsetAfter(List.<String[]>of(new String[] {"CLIENT", "PAUSE", time, "WRITE"}));
        }
        String[] pause = {"CLIENT", "PAUSE", time};
        return offsetAfter(replicasBefore < 0 ? List.<String[]>of(pause) : List.of(pause, refusal()));
    }

    /**
     * From now on, the server answers writes with an error, so that a forgotten client notices that it writes to the wrong server. Returns
     * the end of the replication log.
     */
    long refuse() throws IOException {
        return offsetAfter(List.<String[]>of(refusal()));
    }

    private String[] refusal() {
        return new String[] {"CONFIG", "SET", replicas, Integer.toString(NEVER_ENOUGH + replicasBefore)};
    }

    /** Runs requests in a transaction, and returns the end of the replication log after them. */
    private long offsetAfter(List<String[]> requests) throws IOException {
        connection.order("MULTI");
        for (String[] request : requests) {
            connection.order(request);
        }
        connection.order(clustered ? new String[] {"CLUSTER", "NODES"} : new String[] {"PING"});
        connection.order("INFO", "replication");
        Frame results = connection.ask(RequestEncoder.encode("EXEC"));
        for (Frame result : results.isError() ? List.of(results) : results.items()) {
            if (result.isError()) {
                throw new IOException(server + ": " + result.text());
            }
        }
        slots = clustered ? UpstreamTopology.own(results.items().get(requests.size()).text()) : null;
        Map<String, String> facts = UpstreamServers.facts(results.items().getLast().text());
        if (!"master".equals(facts.get("role"))) {
            throw new IOException(server + " is no longer a primary");
        }
        return Long.parseLong(facts.getOrDefault("master_repl_offset", "0"));
    }

    /** The slots that the server owned when it told the end of its log last; null if it is no cluster. */
    @Nullable SlotSet slots() {
        return slots;
    }

    /** Lets the server accept writes again if a take-over has made it refuse them. */
    void accept() throws IOException {
        int now = setting(replicas);
        if (now >= NEVER_ENOUGH) {
            connection.order("CONFIG", "SET", replicas, Integer.toString(now - NEVER_ENOUGH));
        }
    }

    /** Ends the pause. */
    void resume() throws IOException {
        if (pausesOnlyWrites()) {
            connection.order("CLIENT", "UNPAUSE");
        }
    }

    /** The command with which an operator lets the server accept writes again. */
    String commandToAccept() {
        return "CONFIG SET " + replicas + " " + Math.max(0, replicasBefore);
    }

    @Override
    public void close() {
        connection.close();
    }
}
