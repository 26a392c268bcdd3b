package io.granary.node.network;

import io.netty.channel.Channel;

/**
 * The clients that come to this node for one standalone server inside the cluster. The listener only accepts their connections, because
 * other nodes may serve them.
 */
public interface StandaloneClients {

    /**
     * Takes the connection of a new client. On the client's event loop.
     *
     * @param secured whether the connection is encrypted
     */
    void admit(Channel client, boolean secured);

    /** Whether this node is a replica of the server's owner. From any thread. */
    boolean isReplicatedHere();

    /** Notes the user that a client's certificate names, before the client has a session. On the client's event loop. */
    void user(Channel client, String name);

    /** The number of clients that have come to this node, and that another node serves. From any thread. */
    int joins();
}
