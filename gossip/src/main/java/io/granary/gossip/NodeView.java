package io.granary.gossip;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What this node knows of one node of the cluster at one moment.
 *
 * @param ip the address in use, empty when unknown
 * @param port the client port, {@code tlsPort} the one for TLS (0: none), {@code busPort} the bus's
 * @param hostname announced, empty when none; {@code humanName} and {@code zone}, its availability zone, likewise
 * @param shard 40 hexadecimal digits
 * @param primary the node that it replicates, null for a primary
 * @param pingSentMs unix time in milliseconds of the unanswered ping to the node, 0 if there is none
 * @param pongReceivedMs unix time of the last pong, 0 when none
 * @param configEpoch its own, or its primary's
 * @param linked whether our link to it is up
 * @param offset its replication offset
 * @param priority its {@link ReplicaPriority}
 * @param roundTripMs the measured round trip of the bus to it; 0 while that is unknown
 */
public record NodeView(
        NodeId id,
        String ip,
        int port,
        int tlsPort,
        int busPort,
        String hostname,
        String humanName,
        String zone,
        String shard,
        Set<NodeFlag> flags,
        @Nullable NodeId primary,
        long pingSentMs,
        long pongReceivedMs,
        long configEpoch,
        boolean linked,
        long offset,
        ClientAddress clientAddress,
        int priority,
        int roundTripMs,
        ReplicationMode replicationMode) {

    /** A nearby node with the default priority. */
    public NodeView(
            NodeId id, String ip, int port, int tlsPort, int busPort, String hostname, String humanName, String zone, String shard,
            Set<NodeFlag> flags, @Nullable NodeId primary, long pingSentMs, long pongReceivedMs, long configEpoch, boolean linked,
            long offset, ClientAddress clientAddress) {
        this(id, ip, port, tlsPort, busPort, hostname, humanName, zone, shard, flags, primary, pingSentMs, pongReceivedMs, configEpoch,
                linked, offset, clientAddress, ReplicaPriority.DEFAULT, 0, ReplicationMode.UNKNOWN);
    }

    /** A node whose clients use the same address as other nodes. */
    public NodeView(
            NodeId id, String ip, int port, int tlsPort, int busPort, String hostname, String humanName, String zone, String shard,
            Set<NodeFlag> flags, @Nullable NodeId primary, long pingSentMs, long pongReceivedMs, long configEpoch, boolean linked,
            long offset) {
        this(id, ip, port, tlsPort, busPort, hostname, humanName, zone, shard, flags, primary, pingSentMs, pongReceivedMs, configEpoch,
                linked, offset, ClientAddress.NONE);
    }

    /** The IP address that clients of one version of IP are told. Other nodes connect to {@link #ip}. */
    public String toldIp(boolean ipv6) {
        String announced = ipv6 ? clientAddress.ipv6() : clientAddress.ipv4();
        return announced.isEmpty() ? ip : announced;
    }

    /** The IP address for clients that use the same version of IP as the nodes. */
    public String toldIp() {
        return toldIp(ip.contains(":"));
    }

    /** The port that clients are told; 0 if the node has none of this kind. Other nodes connect to {@link #port} or {@link #tlsPort}. */
    public int toldPort(boolean tls) {
        int announced = tls ? clientAddress.tlsPort() : clientAddress.port();
        return announced != 0 ? announced : tls ? tlsPort : port;
    }

    /** The port for clients by which operators know the node: that for TLS if there is no other. */
    public int knownPort() {
        return port == 0 ? tlsPort : port;
    }

    /** The address for clients, for messages. The ID stands for a node whose address another node has taken. */
    public String address() {
        return is(NodeFlag.NOADDR) ? id.hex() : ip + ":" + knownPort();
    }

    public boolean is(NodeFlag flag) {
        return flags.contains(flag);
    }

    /** Whether the node is flagged as PFAIL or FAIL. */
    public boolean isUnreachable() {
        return is(NodeFlag.PFAIL) || is(NodeFlag.FAIL);
    }

    public boolean isPrimary() {
        return flags.contains(NodeFlag.PRIMARY);
    }
}
