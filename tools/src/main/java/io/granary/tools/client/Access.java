package io.granary.tools.client;

import io.granary.node.tls.TlsClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The settings for connections to nodes.
 *
 * @param user null for the default user
 * @param password null where none is needed
 * @param tls encrypts connections; null where they are plain
 * @param timeoutMs bounds the connecting, and then the wait for each piece of a reply
 * @param caller how the operator has given these settings
 * @param previousPassword for nodes that refuse the password during a rotation; null for none
 * @param clientName the name that connections set with CLIENT SETNAME; null for none
 */
public record Access(
        @Nullable String user, @Nullable String password, @Nullable TlsClient tls, int timeoutMs, Caller caller,
        @Nullable String previousPassword, @Nullable String clientName) {

    /** For connections without a name. */
    public Access(
            @Nullable String user, @Nullable String password, @Nullable TlsClient tls, int timeoutMs, Caller caller,
            @Nullable String previousPassword) {
        this(user, password, tls, timeoutMs, caller, previousPassword, null);
    }

    /** For a call without options. */
    public Access(@Nullable String user, @Nullable String password, @Nullable TlsClient tls, int timeoutMs) {
        this(user, password, tls, timeoutMs, Caller.PLAIN, null);
    }

    /** Without encryption. */
    public Access(@Nullable String user, @Nullable String password, int timeoutMs) {
        this(user, password, null, timeoutMs);
    }

    /** Without a password. */
    public static Access within(int timeoutMs) {
        return new Access(null, null, timeoutMs);
    }

    /** The same with another timeout, in ms. */
    public Access waiting(int otherTimeoutMs) {
        return new Access(user, password, tls, otherTimeoutMs, caller, previousPassword, clientName);
    }

    /** The same for another call of this tool. */
    public Access calledBy(Caller other) {
        return new Access(user, password, tls, timeoutMs, other, previousPassword, clientName);
    }

    /** The same for connections with this name. */
    public Access named(String name) {
        return new Access(user, password, tls, timeoutMs, caller, previousPassword, name);
    }

    public Access withoutPreviousPassword() {
        return new Access(user, password, tls, timeoutMs, caller, null, clientName);
    }

    /** The settings for a second attempt after this reply to AUTH; null if there is none. */
    @Nullable Access after(String reply) {
        return previousPassword != null && reply.contains("WRONGPASS")
                ? new Access(user, previousPassword, tls, timeoutMs, caller, null, clientName) : null;
    }

    /** Connects to a node, but does not authenticate. */
    public Socket connect(Address address) throws IOException {
        Socket socket = new Socket();
        try {
            connect(socket, address);
            socket.setSoTimeout(timeoutMs);
            socket.setTcpNoDelay(true);
            return tls == null ? socket : tls.secure(socket, address.host());
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private void connect(Socket socket, Address address) throws IOException {
        try {
            socket.connect(new InetSocketAddress(address.host(), address.port()), timeoutMs);
        } catch (SocketTimeoutException timeout) {
            throw new ConnectTimeoutException(timeout);
        }
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return "Access[user=" + user + ", timeoutMs=" + timeoutMs + "]";
    }
}
