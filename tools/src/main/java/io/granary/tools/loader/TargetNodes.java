package io.granary.tools.loader;

import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** The primaries that get the keys, and a connection to each of their databases for single commands. For one thread. */
public final class TargetNodes implements AutoCloseable {

    /** A database at a node. */
    record Place(Address node, TargetDatabase database) {}

    private final Access access;
    private final NodeReport[] owners = new NodeReport[Slot.COUNT];
    private final Map<Place, Connection> connections = new HashMap<>();
    private Survey survey;

    public TargetNodes(Survey survey, Access access) {
        this.access = access;
        this.survey = survey;
        findOwners();
    }

    private void findOwners() {
        survey.primaries().forEach(primary -> primary.slots().forEach(slot -> owners[slot] = primary));
    }

    /** Looks up the owners of the slots again, because some have moved. */
    public void refresh() {
        survey = Survey.spreadingFrom(survey.answeringAddresses(), access);
        findOwners();
    }

    public Survey survey() {
        return survey;
    }

    public NodeReport owner(TargetDatabase database, byte[] key) {
        return owners[database.slotOf(key)];
    }

    /** The connection to the owner of a key. It stays open. */
    public Connection connection(TargetDatabase database, byte[] key) throws IOException {
        Place place = new Place(owner(database, key).address(), database);
        Connection connection = connections.get(place);
        if (connection == null) {
            connection = open(place);
            connections.put(place, connection);
        }
        return connection;
    }

    /** The connection to some node with the database. */
    public Connection connection(TargetDatabase database) throws IOException {
        return connection(database, new byte[0]);
    }

    /**
     * Opens a connection that the caller closes.
     *
     * @throws NoDatabaseException if the node does not have the database
     */
    Connection open(Place place) throws IOException {
        Connection connection = Connection.open(place.node, access);
        try {
            if (!place.database.isSharded()) {
                useStandaloneServer(connection, place);
            }
            if (place.database.index() != 0) {
                connection.call("SELECT", place.database.index());
            }
            return connection;
        } catch (IOException failure) {
            connection.close();
            if (failure instanceof ErrorReply refused) {
                throw refused.says(ErrorText.NO_SUCH_DATABASE) ? new NoDatabaseException(refused) : failure(place.node, refused);
            }
            throw failure;
        }
    }

    private void useStandaloneServer(Connection connection, Place place) throws IOException {
        try {
            connection.useStandaloneServer(place.database.standaloneServer(), access);
        } catch (ErrorReply refused) {
            throw new IOException("there are keys for a standalone server, and node " + place.node + " does not serve it: "
                    + refused.getMessage(), refused);
        }
    }

    /** An error that names its node, so that the operator does not blame the source. */
    public static IOException failure(Address node, ErrorReply refused) {
        return new IOException("node " + node + ": " + refused.getMessage(), refused);
    }

    @Override
    public void close() throws IOException {
        for (Connection connection : connections.values()) {
            connection.close();
        }
    }
}
