package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.resp.Frame.Bulk;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** All keys of a server, of a cluster, or of a standalone server inside a cluster. Their number may be large. For one thread. */
final class Contents implements AutoCloseable {

    private static final Access ACCESS = Access.within(60_000);
    private static final int PAGE = 1000;
    private static final int FAULTS_MAX = 20;
    private static final long NO_EXPIRY = -1;
    /** So much later than at Redis 6 a key may expire, because its change was under way. */
    private static final long LATE_MS_MAX = 120_000;
    /** So far the clock of a simulated server may be ahead. */
    private static final long SKEW_MS_MAX = 20;

    /** The connection to the owner of each slot. */
    private final Connection[] owners = new Connection[Slot.COUNT];
    private final List<Connection> connections = new ArrayList<>();
    /** The slot of all keys, or -1 if it depends on the key. */
    private final int home;

    private Contents(int home) {
        this.home = home;
    }

    static Contents ofServer(Address server) throws IOException {
        Contents contents = new Contents(0);
        contents.add(server, 0);
        return contents;
    }

    static Contents ofCluster(Address any) throws IOException {
        Contents contents = new Contents(-1);
        for (NodeReport primary : primaries(any)) {
            contents.add(primary.address(), primary.slots().toArray());
        }
        return contents;
    }

    /** @param server the number of the standalone server, counted from 1 */
    static Contents ofStandaloneServer(Address any, int server) throws IOException {
        int slot = StandaloneDatabases.slotOfServer(server - 1);
        Contents contents = new Contents(slot);
        for (NodeReport primary : primaries(any)) {
            if (primary.slots().contains(slot)) {
                contents.add(primary.address(), slot).useStandaloneServer(server - 1, ACCESS);
            }
        }
        return contents;
    }

    /** Checks that these old servers refuse reads after a take-over, and lets them serve reads again. */
    Contents withoutReadFence() throws IOException {
        for (Connection connection : connections) {
            assertThatThrownBy(() -> connection.call("DBSIZE")).hasMessageStartingWith("NOPERM");
        }
        for (Connection connection : connections) {
            connection.call("ACL", "SETUSER", "default", "+@all");
        }
        return this;
    }

    private static List<NodeReport> primaries(Address any) {
        return Survey.spreadingFrom(List.of(any), ACCESS).primaries().stream().filter(node -> !node.slots().isEmpty()).toList();
    }

    private Connection add(Address address, int... slots) throws IOException {
        Connection connection = Connection.open(address, ACCESS);
        connections.add(connection);
        IntStream.of(slots).forEach(slot -> owners[slot] = connection);
        return connection;
    }

    /** A key of one side that the other side does not have in the same way. */
    record Difference(int database, String key, String here, String there) {}

    /**
     * Keys that differ between the two, some of them if there are many. A key that has expired meanwhile is equal to one that is missing.
     */
    static List<Difference> between(Contents one, Contents other) throws IOException {
        List<Difference> differences = new ArrayList<>(one.missingIn(other));
        differences.addAll(other.missingIn(one));
        return differences;
    }

    private List<Difference> missingIn(Contents other) throws IOException {
        List<Difference> differences = new ArrayList<>();
        for (Connection connection : connections) {
            for (int database : Databases.withKeys(InfoText.parse(connection.text("INFO", "keyspace")))) {
                String cursor = "0";
                do {
                    List<Frame> page = Databases.callAllIn(database, connection::callAll, List.<Object[]>of(
                            new Object[] {"SCAN", cursor, "COUNT", PAGE})).getFirst().items();
                    cursor = page.getFirst().text();
                    compare(database, page.getLast().items(), other, differences);
                } while (!cursor.equals("0") && differences.size() < FAULTS_MAX);
            }
        }
        return differences;
    }

    private void compare(int database, List<Frame> keys, Contents other, List<Difference> differences) throws IOException {
        Map<Frame, Facts> here = facts(database, keys);
        Map<Frame, Facts> there = other.facts(database, keys);
        long now = System.currentTimeMillis() + (Simulation.isRunning() ? SKEW_MS_MAX : 0);
        here.forEach((key, facts) -> {
            Facts others = there.get(key);
            long slackMs = facts.isExact() && (others == null || others.isExact()) ? 0 : LATE_MS_MAX;
            if (!facts.livesAt(now + slackMs) && (others == null || !others.livesAt(now + slackMs))) {
                return;
            }
            if (others == null || !facts.isLike(others, slackMs)) {
                differences.add(new Difference(database, key.text(), facts.toString(), String.valueOf(others)));
            }
        });
    }

    /**
     * @param expiryMs as PEXPIRETIME returns it. It is read last, so it is -2 for a key that expired after its type was read
     * @param isExact false for Redis 6, which tells its clients and its replicas only how long a key still lives
     */
    private record Facts(String type, String digest, long expiryMs, boolean isExact) {

        boolean isLike(Facts other, long slackMs) {
            return type.equals(other.type) && digest.equals(other.digest) && Math.abs(expiryMs - other.expiryMs) <= slackMs;
        }

        boolean livesAt(long ms) {
            return expiryMs == NO_EXPIRY || expiryMs > ms;
        }
    }

    private Map<Frame, Facts> facts(int database, List<Frame> keys) throws IOException {
        Map<Connection, List<Frame>> shares = keys.stream().distinct()
                .collect(Collectors.groupingBy(this::owner, HashMap::new, Collectors.toList()));
        Map<Frame, Facts> facts = new LinkedHashMap<>();
        for (Map.Entry<Connection, List<Frame>> share : shares.entrySet()) {
            List<Object[]> questions = new ArrayList<>();
            for (Frame key : share.getValue()) {
                byte[] name = ((Bulk) key).bytes();
                questions.add(new Object[] {"TYPE", name});
                questions.add(new Object[] {"DEBUG", "DIGEST-VALUE", name});
                questions.add(new Object[] {"PEXPIRETIME", name});
                questions.add(new Object[] {"PTTL", name});
            }
            List<Frame> replies = Databases.callAllIn(database, share.getKey()::callAll, questions);
            for (int i = 0; i < share.getValue().size(); i++) {
                List<Frame> told = replies.subList(4 * i, 4 * i + 4);
                boolean exact = !told.get(2).isError();
                long ms = Long.parseLong(told.get(exact ? 2 : 3).text());
                facts.put(share.getValue().get(i),
                        new Facts(told.get(0).text(), digest(told.get(1)), exact || ms < 0 ? ms : System.currentTimeMillis() + ms, exact));
            }
        }
        return facts;
    }

    private static String digest(Frame reply) {
        return reply instanceof Frame.Array(List<Frame> items) ? items.getFirst().text() : reply.text();
    }

    private Connection owner(Frame key) {
        return owners[home >= 0 ? home : Slot.of(((Bulk) key).bytes())];
    }

    /** The elements of a list, or null if there is none. */
    @Nullable List<String> list(int database, String key) throws IOException {
        Frame reply = Databases.callAllIn(database, owner(Bulk.of(key))::callAll,
                List.<Object[]>of(new Object[] {"LRANGE", key, 0, -1})).getFirst();
        return reply instanceof Frame.Array(List<Frame> items) ? items.stream().map(Frame::text).toList() : null;
    }

    @Override
    public void close() throws IOException {
        for (Connection connection : connections) {
            connection.close();
        }
    }
}
