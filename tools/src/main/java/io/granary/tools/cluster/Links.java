package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The connections to the nodes, one for each node. A connection is opened when it is first needed. For one thread. */
public final class Links implements AutoCloseable {

    private final Access access;
    private final Map<Address, Connection> open = new HashMap<>();

    public Links(Access access) {
        this.access = access;
    }

    public Access access() {
        return access;
    }

    /** Sends a command. If the connection has broken, the next call opens a new one. */
    public Frame call(NodeReport node, Object... words) throws IOException {
        return call(node.address(), words);
    }

    /** As {@link #call(NodeReport, Object...)}. An I/O error names the node, while an error reply keeps the node's text. */
    public Frame call(Address address, Object... words) throws IOException {
        return exchange(address, connection -> connection.call(words));
    }

    /** Sends commands in one piece and returns all their replies, of which some may be errors. */
    public List<Frame> callAll(Address address, List<Object[]> commands) throws IOException {
        return exchange(address, connection -> connection.callAll(commands));
    }

    private interface Exchange<T> {
        T on(Connection connection) throws IOException;
    }

    private <T> T exchange(Address address, Exchange<T> words) throws IOException {
        try {
            Connection connection = open.get(address);
            if (connection == null) {
                connection = Connection.open(address, access);
                open.put(address, connection);
            }
            return words.on(connection);
        } catch (ErrorReply refused) {
            throw refused;
        } catch (IOException e) {
            drop(address);
            throw new IOException("node " + address + ": " + Contact.after(e, access).reason(), e);
        }
    }

    /** As {@link #call(NodeReport, Object...)}, but if the node replies with an error, the exception names the node. */
    public Frame require(NodeReport node, Object... words) throws IOException {
        try {
            return call(node, words);
        } catch (ErrorReply refused) {
            throw new IOException("node " + node.address() + " refuses " + words[0] + " "
                    + (words.length > 1 ? words[1] : "") + ": " + refused.getMessage(), refused);
        }
    }

    /** Whether a call failed because the node closed the connection, as it does after SHUTDOWN. */
    public static boolean isHangUp(IOException failure) {
        return failure.getCause() instanceof EOFException
                || failure.getCause() instanceof SocketException && !(failure.getCause() instanceof ConnectException);
    }

    private void drop(Address address) throws IOException {
        Connection broken = open.remove(address);
        if (broken != null) {
            broken.close();
        }
    }

    @Override
    public void close() throws IOException {
        for (Connection connection : open.values()) {
            connection.close();
        }
        open.clear();
    }
}
