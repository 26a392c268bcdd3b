package io.granary.tools.client;

import io.granary.node.network.Login;
import io.granary.node.replication.Handshake;
import io.granary.node.replication.Handshake.Introduction;
import io.granary.node.replication.Handshake.Step;
import io.granary.node.replication.Handshake.Wish;
import io.granary.persistence.codec.Codec;
import io.granary.resp.RequestEncoder;
import io.granary.resp.SnapshotFraming;
import java.io.IOException;
import java.io.OutputStream;

/** What a tool sends and reads on a {@link Connection} to get the snapshot and the replication log of a primary. */
public final class ReplicaProtocol {

    private ReplicaProtocol() {}

    /**
     * Asks for the replication log as a replica does. A primary that is busy with a snapshot sends an empty line each second, so the
     * timeout of the connection does not limit the wait.
     *
     * @return a {@link Step.FullSync}, or a {@link Step.Continue} if the wish names a history
     * @throws IOException with the error of the primary, if it refuses
     */
    public static Step synchronize(Connection primary, Wish wish) throws IOException {
        // the connection has logged in, and has no port for clients
        Handshake handshake = new Handshake(new Introduction(new Login("", ""), 0, ""), wish);
        primary.say(handshake.opening());
        while (true) {
            String line = primary.line();
            Step step = handshake.answered(line);
            switch (step) {
                case Step.Send(byte[] requests) -> primary.say(requests);
                case Step.Wait _ -> { }
                case Step.Retry _, Step.Refuse _ ->
                        throw new IOException(line.startsWith("-") ? line.substring(1) : "unexpected answer of the primary: " + line);
                case Step.FullSync _, Step.Continue _ -> {
                    return step;
                }
            }
        }
    }

    /** Lets a Granary node compress the snapshot as it compresses its own files. Other servers ignore the capability. */
    public static void acceptCompressedSnapshot(Connection primary) throws IOException {
        if (Codec.areAllAvailable()) {
            primary.ask("REPLCONF", "capa", Handshake.capability(Codec.ZSTD));
        }
    }

    /** Writes the RDB that a line of the primary has announced, and returns its length. */
    public static long copySnapshot(Connection primary, String announcement, OutputStream out) throws IOException {
        SnapshotFraming framing = SnapshotFraming.require(announcement);
        while (!framing.isComplete()) {
            framing.accept(primary.read(framing.readable(Integer.MAX_VALUE)),
                    piece -> out.write(piece.array(), piece.arrayOffset(), piece.remaining()));
        }
        return framing.passed();
    }

    /** Another thread may be reading from the connection. */
    public static void acknowledge(Connection primary, long offset) throws IOException {
        primary.say(RequestEncoder.encode("REPLCONF", "ACK", Long.toString(offset)));
    }
}
