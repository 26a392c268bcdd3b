package io.granary.tools.following;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Together;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The cluster that follows a source, or is about to do so. If a node does not answer, another one is asked. For one thread. */
public final class Follower implements AutoCloseable {

    private static final int FAILOVER_SECONDS = 10;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final List<Address> nodes = new ArrayList<>();
    /** Each node has connections of its own, so that all can be told something at the same time. */
    private final Map<Address, Links> connections = new HashMap<>();

    /** @param cluster the nodes, of which at least one has answered */
    public Follower(Survey cluster, Access access) {
        cluster.primaries().forEach(node -> nodes.add(node.address()));
        cluster.answering().stream().map(NodeReport::address).filter(address -> !nodes.contains(address)).forEach(nodes::add);
        nodes.forEach(node -> connections.put(node, new Links(access)));
    }

    /**
     * What to follow, and what to leave out.
     *
     * @param user null for the default user
     * @param password null if the source needs none
     * @param standaloneServer the server inside the cluster that gets the keys, counted from 1, or 0 for the cluster itself
     * @param leaveOut names of types and commands that Granary does not have; {@code *} at the end stands for any text
     */
    public record Order(Address source, boolean tls, @Nullable String user, @Nullable String password, int standaloneServer,
            List<String> leaveOut) {}

    private Frame call(Address node, Object... words) throws IOException {
        return Objects.requireNonNull(connections.get(node)).call(node, words);
    }

    /** Calls the first node over a connection of its own, for a command that takes long. */
    private Frame call(Access longTimeout, Object... words) throws IOException {
        try (Links links = new Links(longTimeout)) {
            return links.call(nodes.getFirst(), words);
        }
    }

    /**
     * Lets the cluster begin to copy and follow the source. Fails if it has keys.
     *
     * @param longTimeout waits until all nodes refuse writes of clients
     */
    public void start(Order order, Access longTimeout) throws IOException {
        call(longTimeout, request("START", order.source(), order));
        Deadline deadline = Deadline.inSeconds(FAILOVER_SECONDS);
        for (Address node : nodes) {
            deadline.await(() -> knowsSource(node));
        }
    }

    /**
     * Makes the cluster the standby of another one, or gives a pair new addresses and logins.
     *
     * @param there how the cluster reaches the other one
     * @param here how the other one reaches this cluster
     */
    public void pair(Order there, Order here, Access longTimeout) throws IOException {
        List<Object> request = new ArrayList<>(List.of(request("PAIR", there.source(), there)));
        List<Object> back = List.of(request("STANDBY", here.source(), here));
        request.addAll(back.subList(2, back.size()));
        call(longTimeout, request.toArray());
    }

    /** Lets a site accept writes that has restarted, and that the other site has not confirmed. */
    public void open() throws IOException {
        call(nodes.getFirst(), "CLUSTER", "FOLLOW", "OPEN");
    }

    /** Whether this site finds that the other one answers at this moment. */
    public boolean reachesOtherSite(Access longTimeout) throws IOException {
        try {
            return call(longTimeout, "CLUSTER", "FOLLOW", "PROBE") instanceof Frame.IntegerFrame(long answers) && answers > 0;
        } catch (ErrorReply _) {
            return false;
        }
    }

    /** Makes this standby the active site, and the other site its standby. An error that does not begin with ERR leaves the result open. */
    public JsonNode swapRoles(Access longTimeout) throws IOException {
        return JSON.readTree(call(longTimeout, "CLUSTER", "FOLLOW", "TAKEOVER").text());
    }

    /** What a take-over without the other site would lose at this moment. */
    public JsonNode checkLoss(Access longTimeout) throws IOException {
        return lost(longTimeout, "CHECK");
    }

    /**
     * Takes over without the other site. Returns what was lost.
     *
     * @param incomplete whether slots may lack keys
     */
    public JsonNode takeOverLost(boolean incomplete, Access longTimeout) throws IOException {
        return lost(longTimeout, incomplete ? "INCOMPLETE" : "COMPLETE");
    }

    private JsonNode lost(Access longTimeout, String word) throws IOException {
        return JSON.readTree(call(longTimeout, "CLUSTER", "FOLLOW", "LOST", word).text());
    }

    /** Asks a node what a take-over from these primaries would find. */
    public Findings check(Order order, List<Address> primaries, Access longTimeout) throws IOException {
        List<JsonNode> replies = new ArrayList<>();
        try (Links links = new Links(longTimeout)) {
            for (Address primary : primaries) {
                try {
                    replies.add(JSON.readTree(links.call(nodes.getFirst(), request("CHECK", primary, order)).text()));
                } catch (ErrorReply refusal) {
                    replies.add(JSON.createObjectNode().set("warnings", JSON.createArrayNode().add(
                            "node " + nodes.getFirst() + " cannot check a take-over from " + primary + ": " + refusal.getMessage())));
                }
            }
        }
        return Findings.of(replies);
    }

    private static Object[] request(String subcommand, Address server, Order order) {
        List<Object> request = new ArrayList<>(List.of("CLUSTER", "FOLLOW", subcommand, server.host(), server.port()));
        if (order.tls()) {
            request.add("TLS");
        }
        if (order.password() != null) {
            request.addAll(List.of("AUTH", order.user() == null ? "default" : order.user(), order.password()));
        }
        if (order.standaloneServer() > 0) {
            request.addAll(List.of("STANDALONE", order.standaloneServer()));
        }
        if (!order.leaveOut().isEmpty()) {
            request.add("LEAVEOUT");
            for (String name : order.leaveOut()) {
                request.add("type:" + name);
                request.add("command:" + name);
            }
        }
        return request.toArray();
    }

    /** Whether a node has learned that the cluster follows a source. A node that does not answer is not waited for. */
    private boolean knowsSource(Address node) {
        try {
            return FollowState.parse(call(node, "CLUSTER", "FOLLOW", "STATUS").text()).isActive();
        } catch (IOException _) {
            return true;
        }
    }

    /** What the cluster follows, and how far it is. */
    public FollowState state() throws IOException {
        FollowState state = FollowState.parse(ask("STATUS"));
        // the node with the link answers without asking others
        for (FollowState.Link link : state.links()) {
            int place = nodes.indexOf(link.runner());
            if (place > 0) {
                Collections.swap(nodes, 0, place);
            }
        }
        return state;
    }

    /**
     * Sends a question to the nodes in turn until one answers. After a failover, a node may need some seconds until it knows the answer.
     */
    String ask(Object... words) throws IOException {
        List<Object> request = new ArrayList<>(List.of("CLUSTER", "FOLLOW"));
        request.addAll(List.of(words));
        Deadline deadline = Deadline.inSeconds(FAILOVER_SECONDS);
        for (int i = 0; ; i++) {
            try {
                return call(nodes.get(i % nodes.size()), request.toArray()).text();
            } catch (IOException failure) {
                if ((failure instanceof ErrorReply refusal && isFinal(refusal)) || (i >= nodes.size() && deadline.passed())) {
                    throw failure;
                }
                Deadline.inMs(20).await(() -> false);
            }
        }
    }

    private static boolean isFinal(ErrorReply refusal) {
        return refusal.says(ErrorText.UNKNOWN_WORD) || refusal.code().startsWith("NO");
    }

    /**
     * Lets the cluster take over from its source. The nodes do it alone: if this program ends, or the node that it has asked, the nodes
     * complete the take-over or undo it.
     *
     * @param writersStopped whether the operator has said that no client writes to the source any more
     * @param longTimeout waits until the cluster has the last change
     * @return what the node tells; empty if it has failed, and another one has completed the take-over
     */
    public JsonNode takeOver(boolean writersStopped, Access longTimeout) throws IOException {
        Object[] request = (writersStopped ? "CLUSTER FOLLOW TAKEOVER STOPPED" : "CLUSTER FOLLOW TAKEOVER").split(" ");
        try {
            return JSON.readTree(call(longTimeout, request).text());
        } catch (ErrorReply refusal) {
            throw refusal;
        } catch (IOException failure) {
            if (Deadline.inSeconds(FAILOVER_SECONDS).await(() -> !state().isActive()) && state().phase().equals("ended")) {
                return MissingNode.getInstance();
            }
            throw failure;
        }
    }

    /** Allows a new copy from each primary that has lost the history of the present one. Returns their number. */
    public long copyAgain() throws IOException {
        return Long.parseLong(call(nodes.getFirst(), "CLUSTER", "FOLLOW", "COPYAGAIN").text());
    }

    /** Gives up. The keys that were copied remain, unless they are to be discarded. */
    public void stop(boolean discard) throws IOException {
        if (discard) {
            tellAll("CLUSTER", "FOLLOW", "STOP", "DISCARD");
        } else {
            tellAll("CLUSTER", "FOLLOW", "STOP");
        }
    }

    /** Sends a command to all nodes at the same time. One of them must confirm it. */
    private void tellAll(Object... request) throws IOException {
        List<IOException> failures = Collections.synchronizedList(new ArrayList<>());
        Together.run(nodes.stream().<Together.Task>map(node -> () -> {
            try {
                call(node, request);
            } catch (IOException failure) {
                failures.add(failure);
            }
        }).toList(), new StopSign());
        if (failures.size() == nodes.size()) {
            throw failures.getFirst();
        }
    }

    @Override
    public void close() throws IOException {
        for (Links links : connections.values()) {
            links.close();
        }
    }
}
