package io.granary.node.network;

import io.netty.channel.Channel;

/**
 * The network between nodes, as seen by the node that opens a connection. A server uses the machine's own network. A test can pass
 * another one, which loses connections or delays them.
 */
@FunctionalInterface
public interface PeerNetwork {

    /** The machine's own network. */
    PeerNetwork DIRECT = _ -> { };

    /**
     * Called before a new connection to another node is dialled. The implementation may add a handler to the pipeline, which then is
     * the first one: it sees the bytes as the network does, encrypted with TLS.
     */
    void opening(Channel connection);
}
