package io.granary.node.network;

import io.granary.resp.RequestEncoder;
import java.util.List;

/**
 * Checks that the node at the other end of a connection is the expected one. An address does not prove this: a node of another cluster,
 * or a server without cluster mode, may get the address of a node that has ended. This class uses neither sockets nor time.
 *
 * <pre>
 * REPLCONF get node-id    the ID; or an error of Redis and Valkey, which do not know the option
 * CLUSTER MYID            only after such an error: the ID
 * </pre>
 *
 * REPLCONF comes first, because each {@code masteruser} may send it, and operators do not rename it. A node that can answer neither request
 * is accepted, as Redis accepts any node.
 */
public final class Identification {

    private static final List<String> UNANSWERABLE =
            List.of("-ERR Unrecognized REPLCONF option", "-ERR unknown command", "-ERR unknown subcommand", "-NOPERM");
    private static final String NO_CLUSTER = "cluster support disabled";

    /** What follows from a line of the other node. */
    public sealed interface Outcome {

        /** Another line is needed. Send these bytes, which may be none. */
        record Open(byte[] request) implements Outcome {}

        /** The connection may be used. */
        record Accepted() implements Outcome {}

        /** Another node has the address. The name is {@code node ID} or a description. */
        record Stranger(String name) implements Outcome {}

        /** The other node does not answer at present. The error is its text, with the code. */
        record Refused(String error) implements Outcome {}
    }

    private final String expected;
    private boolean askedTwice;

    /** @param expected the ID of the node */
    public Identification(String expected) {
        this.expected = expected;
    }

    /** The first request. It comes after the login. */
    public byte[] request() {
        return RequestEncoder.encode("REPLCONF", "get", "node-id");
    }

    /** Takes the next line of a reply, without its line end. */
    public Outcome answered(String line) {
        if (line.startsWith("$")) {
            return new Outcome.Open(new byte[0]);
        }
        if (!line.startsWith("-")) {
            return line.equals(expected) ? new Outcome.Accepted() : new Outcome.Stranger("node " + line);
        }
        if (line.contains(NO_CLUSTER)) {
            return new Outcome.Stranger("a server without cluster mode");
        }
        if (UNANSWERABLE.stream().noneMatch(line::startsWith)) {
            return new Outcome.Refused(line.substring(1));
        }
        if (askedTwice) {
            return new Outcome.Accepted();
        }
        askedTwice = true;
        return new Outcome.Open(RequestEncoder.encode("CLUSTER", "MYID"));
    }
}
