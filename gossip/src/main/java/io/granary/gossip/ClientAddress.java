package io.granary.gossip;

/**
 * The address that clients get instead of the one at which the other nodes reach a node, for example that of a load balancer: the
 * directives {@code cluster-announce-client-*}. Only heartbeats contain it. The nodes file does not, because release 0.1.0 rejects a
 * Granary file with an unknown field.
 *
 * @param ipv4 empty if the node announces none; likewise {@code ipv6}
 * @param port 0 if the node announces none; likewise {@code tlsPort}
 */
public record ClientAddress(String ipv4, String ipv6, int port, int tlsPort) {

    public static final ClientAddress NONE = new ClientAddress("", "", 0, 0);

    public ClientAddress with(PingExtension.ClientIp announced) {
        return announced.ipv6() ? new ClientAddress(ipv4, announced.ip(), port, tlsPort)
                : new ClientAddress(announced.ip(), ipv6, port, tlsPort);
    }

    public ClientAddress with(PingExtension.ClientPort announced) {
        return announced.tls() ? new ClientAddress(ipv4, ipv6, port, announced.port())
                : new ClientAddress(ipv4, ipv6, announced.port(), tlsPort);
    }

    /** Like equals, for which the JVM would generate code at each start. */
    public boolean isSame(ClientAddress other) {
        return ipv4.equals(other.ipv4) && ipv6.equals(other.ipv6) && port == other.port && tlsPort == other.tlsPort;
    }
}
