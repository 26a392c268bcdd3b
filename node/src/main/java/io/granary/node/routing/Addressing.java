package io.granary.node.routing;

import io.granary.gossip.NodeView;

/**
 * Which of the names, addresses and ports of a node one client is told.
 *
 * @param ipv6 whether the client has connected with IPv6
 * @param tls whether its connection is encrypted
 */
public record Addressing(PreferredEndpoint preferred, boolean ipv6, boolean tls) {

    public String ip(NodeView node) {
        return node.toldIp(ipv6);
    }

    /** What a redirect names; empty for the unknown endpoint. */
    public String host(NodeView node) {
        return switch (preferred) {
            case IP -> ip(node);
            case HOSTNAME -> node.hostname().isEmpty() ? "?" : node.hostname();
            case UNKNOWN_ENDPOINT -> "";
        };
    }

    /** The port for this kind of connection; the other kind's where the node has only that. */
    public int port(NodeView node) {
        int port = node.toldPort(tls);
        return port != 0 ? port : node.toldPort(!tls);
    }

    String address(NodeView node) {
        return host(node) + ":" + port(node);
    }
}
