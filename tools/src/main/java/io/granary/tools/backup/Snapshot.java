package io.granary.tools.backup;

import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ReplicaProtocol;
import io.granary.tools.cluster.NodeReport;
import java.io.IOException;
import java.io.OutputStream;

/**
 * A primary's data as an RDB. If the server can close the connection after the RDB, it is asked to do so. With any other
 * server, this class disconnects before the server sends more.
 */
final class Snapshot implements AutoCloseable {

    private final NodeReport primary;
    private final Connection connection;
    private String announcement = "";
    private long begunNanos;

    Snapshot(NodeReport primary, Access access) throws IOException {
        this.primary = primary;
        connection = Connection.open(primary.address(), access);
        try {
            connection.ask("REPLCONF", "capa", "eof");
            connection.ask("REPLCONF", "rdb-only", "1");
            ReplicaProtocol.acceptCompressedSnapshot(connection);
        } catch (IOException e) {
            connection.close();
            throw e;
        }
    }

    NodeReport primary() {
        return primary;
    }

    /** Asks the primary to begin, and returns at once. */
    void request() throws IOException {
        connection.send("SYNC");
    }

    /** Waits until the primary has begun. From then on, changes of its data are not in the snapshot. */
    void awaitBegin() throws IOException {
        announcement = connection.line();
        begunNanos = System.nanoTime();
        if (announcement.startsWith("-")) {
            throw new IOException(announcement.substring(1));
        }
    }

    /** The time at which {@link #awaitBegin} has returned. */
    long begunNanos() {
        return begunNanos;
    }

    /** Writes the RDB and returns its length. */
    long writeTo(OutputStream out) throws IOException {
        return ReplicaProtocol.copySnapshot(connection, announcement, out);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
