package io.granary.tools.following;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;

/** A connection to a primary of the upstream, and what the server has told about itself. For one thread. */
record UpstreamPrimary(Address address, Connection connection, InfoText info) implements AutoCloseable {

    static UpstreamPrimary open(Address address, Access access) throws IOException {
        Connection connection = Connection.open(address, access);
        try {
            return new UpstreamPrimary(address, connection, InfoText.parse(connection.text("INFO")));
        } catch (IOException e) {
            connection.close();
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
