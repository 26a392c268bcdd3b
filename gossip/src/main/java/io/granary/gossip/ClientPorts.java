package io.granary.gossip;

/**
 * The ports that clients are told in place of those at which nodes reach a node, for example the ports of a load balancer. Only heartbeats
 * contain them. The nodes file does not, because version 0.1.0 refuses a file of Granary with an unknown field.
 *
 * @param port cluster-announce-client-port, {@code tlsPort} cluster-announce-client-tls-port; 0 where the node announces none
 */
public record ClientPorts(int port, int tlsPort) {

    public static final ClientPorts NONE = new ClientPorts(0, 0);

    public int of(boolean tls) {
        return tls ? tlsPort : port;
    }

    public ClientPorts with(boolean tls, int announced) {
        return tls ? new ClientPorts(port, announced) : new ClientPorts(announced, tlsPort);
    }

    /** As equals, for which the JVM would generate code at each start. */
    public boolean isSame(ClientPorts other) {
        return port == other.port && tlsPort == other.tlsPort;
    }
}
