package io.granary.tools.cluster;

import io.granary.slots.Slot;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One of a node's logical databases: of its cluster, or of a standalone server inside the cluster.
 *
 * @param server the number of the standalone server, from 1, or {@link #NOT_STANDALONE}
 */
public record NodeDatabase(int server, int number) implements Comparable<NodeDatabase> {

    public static final int NOT_STANDALONE = 0;
    public static final NodeDatabase FIRST = new NodeDatabase(NOT_STANDALONE, 0);

    /**
     * The databases in which a primary serves keys now, in ascending order.
     *
     * @param problems gets the reason for each standalone server that could not be asked
     */
    public static List<NodeDatabase> withKeys(Address node, Access access, Consumer<String> problems) throws IOException {
        InfoText info;
        try (Connection connection = Connection.open(node, access)) {
            info = InfoText.parse(connection.text("INFO"));
        }
        List<NodeDatabase> databases = new ArrayList<>();
        Databases.withKeys(info).forEach(number -> databases.add(new NodeDatabase(NOT_STANDALONE, number)));
        for (Map.Entry<Integer, Long> served : StandaloneReport.servedKeys(info).entrySet()) {
            int server = served.getKey();
            if (served.getValue() > 0) {
                try (Connection connection = new NodeDatabase(server, 0).connect(node, access)) {
                    Databases.withKeys(connection::callAll).forEach(number -> databases.add(new NodeDatabase(server, number)));
                } catch (IOException failure) {
                    problems.accept(node + ", standalone server " + server + ": " + Reason.of(failure));
                }
            }
        }
        return databases.stream().sorted().toList();
    }

    /** Opens a connection whose commands use this database. */
    public Connection connect(Address node, Access access) throws IOException {
        Connection connection = Connection.open(node, access);
        try {
            if (server != NOT_STANDALONE) {
                connection.useStandaloneServer(server - 1, access);
            }
            if (number != 0) {
                connection.call("SELECT", number);
            }
            return connection;
        } catch (IOException failure) {
            connection.close();
            throw failure;
        }
    }

    /** The slot that stores a key of this database. */
    public int slotOf(byte[] key) {
        return server == NOT_STANDALONE ? Slot.of(key) : StandaloneDatabases.slotOfServer(server - 1);
    }

    @Override
    public int compareTo(NodeDatabase other) {
        return server != other.server ? Integer.compare(server, other.server) : Integer.compare(number, other.number);
    }
}
