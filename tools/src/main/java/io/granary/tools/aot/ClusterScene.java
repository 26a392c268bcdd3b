package io.granary.tools.aot;

import io.granary.node.embedded.NodePorts;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A cluster of three nodes in which the trained node plays each role once: it gives slots away and takes some, votes, hands over
 * to its replica, follows a primary, loads another node's data, and takes over. Clients have to wait during such rare work. So
 * some clients write all the time, and are delayed and redirected.
 */
final class ClusterScene implements AutoCloseable {

    private static final int PARTNERS = 2;
    private static final int FIRST_GIVEN = 8192;
    private static final int LAST_LENT = 9000;
    private static final int LAST_SLOT = 16383;
    /** Hash tags of three slots: the first stays for a while, the second leaves the node and returns, the third leaves for good. */
    private static final List<String> TAGS = List.of("{2}", "{12}", "{0}");
    private static final int TIMEOUT_MS = 5000;
    /** A hand-over times out after five seconds, for example if a node has not yet learned how the previous one ended. */
    private static final int ATTEMPT_SECONDS = 6;
    private static final int VISITS = 300;

    private final Address node;
    private final int stepSeconds;
    private final List<Partner> partners = new ArrayList<>();
    private final List<SteadyWriter> writers = new ArrayList<>();

    /** Starts the other two nodes of the cluster, in folders of their own. */
    ClusterScene(Address node, Path dist, Path stage, int stepSeconds) throws IOException {
        this.node = node;
        this.stepSeconds = stepSeconds;
        for (int i = 0; i < PARTNERS; i++) {
            partners.add(Partner.start(dist, stage));
        }
    }

    void play() throws IOException {
        Partner second = partners.getFirst();
        Partner third = partners.getLast();
        meet();
        TAGS.forEach(tag -> writers.add(SteadyWriter.start(tag, List.of(node, second.address(), third.address()))));
        visitStandaloneServer(second.address());
        move(node, second.address(), FIRST_GIVEN, LAST_SLOT);
        move(second.address(), node, FIRST_GIVEN, LAST_LENT);
        follow(third.address(), second.address());
        takeOver(third.address());
        follow(second.address(), node);
        takeOver(second.address());
        visitStandaloneServer(node);
        follow(node, third.address());
        follow(node, second.address());
        takeOver(node);
    }

    private void meet() throws IOException {
        for (Partner partner : partners) {
            await(partner.address() + " to start", () -> answers(partner.address()));
            ask(node, "CLUSTER", "MEET", partner.address().host(), partner.address().port());
        }
        for (Address each : List.of(node, partners.getFirst().address(), partners.getLast().address())) {
            await(each + " to know all and be well", () -> {
                InfoText cluster = InfoText.parse(ask(each, "CLUSTER", "INFO"));
                return cluster.number("cluster_known_nodes") == PARTNERS + 1 && cluster.text("cluster_state").equals("ok");
            });
        }
    }

    private static boolean answers(Address each) {
        try {
            return ask(each, "PING").equals("PONG");
        } catch (IOException _) {
            return false;
        }
    }

    /** Sends new clients to the standalone server through a node that does not serve it. Programs expect to be served at once. */
    private static void visitStandaloneServer(Address entrance) throws IOException {
        int port = NodePorts.next();
        accepts(entrance, "CONFIG", "SET", "standalone-port", port);
        for (int i = 0; i < VISITS; i++) {
            ask(Address.local(port), "PING");
        }
        accepts(entrance, "CONFIG", "SET", "standalone-port", 0);
    }

    private void move(Address source, Address target, int first, int last) throws IOException {
        String id = ask(target, "CLUSTER", "MYID");
        insist("slots to move from " + source + " to " + target,
                () -> accepts(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", id),
                () -> !owns(source, last) && owns(target, last));
    }

    private static boolean owns(Address each, int slot) throws IOException {
        String own = ask(each, "CLUSTER", "NODES").lines().filter(line -> line.contains("myself")).findFirst().orElse("");
        return Stream.of(own.split(" ")).anyMatch(range -> range.endsWith("-" + slot));
    }

    private void follow(Address replica, Address primary) throws IOException {
        String id = ask(primary, "CLUSTER", "MYID");
        await(replica + " to follow " + primary, () -> accepts(replica, "CLUSTER", "REPLICATE", id));
        await(replica + " to be in step", () -> ask(replica, "INFO", "replication").contains("master_link_status:up"));
    }

    /**
     * Whether the node accepts a command. It refuses CLUSTER REPLICATE until it knows the primary and has learned that it has no
     * slots any more.
     */
    private static boolean accepts(Address each, Object... words) throws IOException {
        try {
            return ask(each, words).equals("OK");
        } catch (ErrorReply _) {
            return false;
        }
    }

    private void takeOver(Address replica) throws IOException {
        insist(replica + " to take over", () -> accepts(replica, "CLUSTER", "FAILOVER"),
                () -> ask(replica, "INFO", "replication").contains("role:master"));
    }

    /** Repeats a request until it has had its effect. A node refuses to move slots that are already on their way. */
    private void insist(String what, Deadline.Step request, Deadline.Condition done) throws IOException {
        request.take();
        if (!Deadline.inSeconds(stepSeconds).await(done, ATTEMPT_SECONDS, request)) {
            throw new IOException("waited in vain for " + what);
        }
    }

    private void await(String what, Deadline.Condition condition) throws IOException {
        if (!Deadline.inSeconds(stepSeconds).await(condition)) {
            throw new IOException("waited in vain for " + what);
        }
    }

    private static String ask(Address each, Object... words) throws IOException {
        try (Connection connection = Connection.open(each, TIMEOUT_MS)) {
            return connection.text(words);
        }
    }

    @Override
    public void close() {
        writers.forEach(SteadyWriter::close);
        partners.forEach(Partner::kill);
    }
}
