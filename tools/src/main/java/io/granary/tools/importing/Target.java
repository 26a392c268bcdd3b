package io.granary.tools.importing;

import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Payloads;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The cluster that gets the keys, or a standalone server inside it. For one thread. */
final class Target implements AutoCloseable {

    /** Stands for the keys of the cluster itself. */
    static final int CLUSTER = -1;
    private static final int SECOND_MS = 1000;

    private final Access access;
    private final int standaloneServer;
    private final NodeReport[] owners = new NodeReport[Slot.COUNT];
    private final Map<Place, Line> lines = new HashMap<>();
    private final Map<Place, Payloads> values = new HashMap<>();
    private Survey survey;

    /** A database at a node. */
    record Place(Address node, int database) {}

    /**
     * A connection to a place.
     *
     * @param unixMs the time of the node when {@code atNanos} was the time of this process
     * @param bulkBytesMax the longest argument that the node accepts
     */
    record Line(Connection connection, long unixMs, long atNanos, long bulkBytesMax) {

        /** When a key expires by the clock of the node. */
        long expiryMs(Source.Lifetime lifetime) {
            return Math.max(1, unixMs + (lifetime.atNanos() - atNanos) / 1_000_000 + lifetime.leftMs());
        }
    }

    /** @param standaloneServer the server inside the cluster that gets the keys, or {@link #CLUSTER} */
    Target(Survey survey, Access access, int standaloneServer) {
        this.access = access;
        this.standaloneServer = standaloneServer;
        this.survey = survey;
        findOwners();
    }

    private void findOwners() {
        survey.primaries().forEach(primary -> primary.slots().forEach(slot -> owners[slot] = primary));
    }

    /** Looks up the owners of the slots again, because some have moved. */
    void refresh() {
        survey = Survey.spreadingFrom(survey.answeringAddresses(), access);
        findOwners();
    }

    Survey survey() {
        return survey;
    }

    /** Where a key belongs. */
    Place place(byte[] key, int database) {
        int slot = standaloneServer == CLUSTER ? Slot.of(key) : StandaloneDatabases.slotOfServer(standaloneServer);
        return new Place(owners[slot].address(), database);
    }

    /** @throws NoDatabaseException if the node does not have the database */
    Line line(Place place) throws IOException {
        Line line = lines.get(place);
        if (line == null) {
            Connection connection = Connection.open(place.node(), access);
            try {
                line = line(connection, place);
                lines.put(place, line);
            } catch (ErrorReply refused) {
                throw new IOException("node " + place.node() + ": " + refused.getMessage(), refused);
            } finally {
                if (line == null) {
                    connection.close();
                }
            }
        }
        return line;
    }

    private Line line(Connection connection, Place place) throws IOException {
        if (standaloneServer != CLUSTER) {
            connection.useStandaloneServer(standaloneServer, access);
        }
        if (place.database() != 0) {
            select(connection, place.database());
        }
        long before = System.nanoTime();
        List<Frame> time = connection.call("TIME").items();
        long atNanos = before + (System.nanoTime() - before) / 2;
        long unixMs = Long.parseLong(time.getFirst().text()) * SECOND_MS + Long.parseLong(time.getLast().text()) / SECOND_MS;
        return new Line(connection, unixMs, atNanos, connection.argumentBytesMax());
    }

    private static void select(Connection connection, int database) throws IOException {
        try {
            connection.call("SELECT", database);
        } catch (ErrorReply refused) {
            throw new NoDatabaseException(refused);
        }
    }

    /** A connection that reads the values of a place. */
    Payloads payloads(Place place) throws IOException {
        Payloads payloads = values.get(place);
        if (payloads == null) {
            payloads = new Payloads(place.node(), access);
            values.put(place, payloads);
            if (standaloneServer != CLUSTER) {
                payloads.useStandaloneServer(standaloneServer, access);
            }
            payloads.select(place.database());
        }
        return payloads;
    }

    @Override
    public void close() throws IOException {
        for (Line line : lines.values()) {
            line.connection().close();
        }
        for (Payloads payloads : values.values()) {
            payloads.close();
        }
    }
}
