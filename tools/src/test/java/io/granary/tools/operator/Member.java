package io.granary.tools.operator;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.SimulatedServer;

/** One node ID of a cluster, and the directory that has it. A server that loses its directory becomes another member. */
final class Member {

    private final SimulatedServer server;
    private final String machine;
    private final NodeId id;
    private int port;
    private boolean erased;
    /** A node has no view at the beginning of its start. */
    private boolean starting;

    /** @param server runs */
    Member(SimulatedServer server, String machine) {
        this.server = server;
        this.machine = machine;
        id = server.view().myself().id();
        port = server.view().myself().port();
    }

    SimulatedServer server() {
        return server;
    }

    String machine() {
        return machine;
    }

    NodeId id() {
        return id;
    }

    int port() {
        return port;
    }

    /** The member must run. */
    ClusterView view() {
        return server.view();
    }

    boolean isRunning() {
        return !erased && !starting && server.isRunning();
    }

    boolean canStart() {
        return !erased && !server.isRunning();
    }

    void start() {
        starting = true;
        server.startWith("--port", Integer.toString(port));
        starting = false;
    }

    /** The next process has another address. The simulator routes by port, so a new port stands for a new IP address. */
    void move() {
        port = NodePorts.next();
    }

    /** Deletes the directory of the stopped server, and returns the empty node that starts at its address. */
    Member erase() {
        erased = true;
        server.eraseDisk();
        start();
        return new Member(server, machine);
    }

    /** The name of the server in the log, and the beginning of the ID. */
    @Override
    public String toString() {
        return server.port() + "/" + id.hex().substring(0, 6);
    }
}
