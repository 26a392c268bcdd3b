package io.granary.node.features.sentinel;

import io.granary.gossip.NodeView;

/**
 * Where clients reach a standalone server or a Sentinel.
 *
 * @param port 0 for none; {@code tlsPort} likewise
 */
record Place(NodeView node, int port, int tlsPort) {

    boolean isOpen() {
        return port != 0 || tlsPort != 0;
    }

    boolean hasAddressesOf(Place other) {
        return node.ip().equals(other.node.ip()) && node.hostname().equals(other.node.hostname()) && port == other.port
                && tlsPort == other.tlsPort;
    }

    /** The port for a client's kind of connection, or the other port if the node has only that. */
    int port(boolean secured) {
        return (secured && tlsPort != 0) || port == 0 ? tlsPort : port;
    }
}
