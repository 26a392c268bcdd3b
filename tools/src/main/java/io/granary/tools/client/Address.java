package io.granary.tools.client;

import com.google.common.net.HostAndPort;
import io.granary.gossip.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/**
 * Where a node listens for clients. Two addresses are equal if they have the same host and port.
 *
 * @param port 0 if unknown, with the node's ID as the host
 * @param expected the node that each connection must reach; null if any node may answer
 */
public record Address(String host, int port, @Nullable Identity expected) {

    public static final String LOOPBACK = "127.0.0.1";
    private static final int UNKNOWN = 0;

    public Address {
        if (port < UNKNOWN || port > 65535) {
            throw new IllegalArgumentException("port " + port + " is not in 1..65535");
        }
    }

    public Address(String host, int port) {
        this(host, port, null);
    }

    /** Stands for the address of a node that has none any more. */
    public static Address unknown(String node) {
        return new Address(node, UNKNOWN);
    }

    public static Address local(int port) {
        return new Address(LOOPBACK, port);
    }

    /** Reads {@code host:port}, {@code [v6]:port}, {@code :port} or {@code port}. Without a host, the address is on this machine. */
    public static Address parse(String text) {
        HostPort parts = HostPort.split(text);
        try {
            HostAndPort place = HostAndPort.fromParts(parts.host().isEmpty() ? LOOPBACK : parts.host(), Integer.parseInt(parts.port()));
            if (place.getPort() != UNKNOWN) {
                return new Address(place.getHost(), place.getPort());
            }
        } catch (IllegalArgumentException _) {
            // as any other text that is none
        }
        boolean onlyHost = text.endsWith("]") || (!parts.hasColon() && !text.chars().allMatch(Character::isDigit));
        throw new IllegalArgumentException("not an address: " + text + (onlyHost ? " has no port; use HOST:PORT" : ""));
    }

    /**
     * This address with the IP address of the host name, as nodes use it among themselves. Returns the same address if the name
     * cannot be resolved.
     */
    public Address resolved() {
        try {
            return host.indexOf(':') >= 0 ? this : new Address(InetAddress.getByName(host).getHostAddress(), port, expected);
        } catch (UnknownHostException _) {
            return this;
        }
    }

    /** This address, for connections that fail if they reach another node. */
    public Address expecting(Identity node) {
        return new Address(host, port, node);
    }

    /** This address, for connections to whichever node answers there. */
    public Address anyNode() {
        return new Address(host, port);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Address address && host.equals(address.host) && port == address.port;
    }

    @Override
    public int hashCode() {
        return 31 * host.hashCode() + port;
    }

    @Override
    public String toString() {
        return port == UNKNOWN ? host : HostAndPort.fromParts(host, port).toString();
    }
}
