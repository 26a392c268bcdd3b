package io.granary.gossip;

/**
 * What clients are told in place of the address at which nodes reach a node, for example the address of a load balancer: the directives
 * {@code cluster-announce-client-*}. Only heartbeats contain it. The nodes file does not, because version 0.1.0 refuses a file of Granary
 * with an unknown field.
 *
 * @param ipv4 empty where the node announces none; {@code ipv6} likewise
 * @param port 0 where the node announces none; {@code tlsPort} likewise
 */
public record ClientAddress(String ipv4, String ipv6, int port, int tlsPort) {

    public static final ClientAddress NONE = new ClientAddress("", "", 0, 0);

    public ClientAddress with(PingExtension.ClientIp told) {
        return told.ipv6() ? new ClientAddress(ipv4, told.ip(), port, tlsPort) : new ClientAddress(told.ip(), ipv6, port, tlsPort);
    }

    public ClientAddress with(PingExtension.ClientPort told) {
        return told.tls() ? new ClientAddress(ipv4, ipv6, port, told.port()) : new ClientAddress(ipv4, ipv6, told.port(), tlsPort);
    }

    /** As equals, for which the JVM would generate code at each start. */
    public boolean isSame(ClientAddress other) {
        return ipv4.equals(other.ipv4) && ipv6.equals(other.ipv6) && port == other.port && tlsPort == other.tlsPort;
    }
}
