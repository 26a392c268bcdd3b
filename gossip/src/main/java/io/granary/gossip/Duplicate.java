package io.granary.gossip;

/**
 * A second process with the ID of a member, as on a cloned machine.
 *
 * @param ip the address from which it connects; it may announce that of the member
 * @param port the port for clients that it announces
 */
public record Duplicate(NodeId id, String ip, int port) {

    public String address() {
        return ip + ":" + port;
    }
}
