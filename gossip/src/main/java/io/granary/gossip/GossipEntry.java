package io.granary.gossip;

/**
 * What a heartbeat says about a third node.
 *
 * @param pingSentS unix time in seconds when the sender sent its unanswered ping to the node, 0 if there is none
 * @param pongReceivedS unix time in seconds when the sender received the last pong of the node, 0 if there is none
 * @param ip empty when unknown
 * @param port the client port; with tls-cluster the one for TLS
 * @param secondPort the other client port (TLS or plain), 0 if there is none
 * @param flags bits of {@link NodeFlag}; others are masked
 * @param contestedEpoch the epoch of the last known election in which another node of the shard got a vote, 0 if there is none.
 *     The node's votes and promises do not count until it has a greater config epoch. Only Granary nodes exchange this
 */
public record GossipEntry(
        NodeId id,
        long pingSentS,
        long pongReceivedS,
        String ip,
        int port,
        int secondPort,
        int busPort,
        int flags,
        long contestedEpoch) {

    public boolean is(NodeFlag flag) {
        return (flags & flag.bit()) != 0;
    }
}
