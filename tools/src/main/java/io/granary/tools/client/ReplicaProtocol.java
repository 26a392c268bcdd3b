package io.granary.tools.client;

import io.granary.node.network.Login;
import io.granary.node.replication.BlockingSync;
import io.granary.node.replication.Handshake;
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
     * Asks for the replication log: see {@link BlockingSync#perform}.
     *
     * @throws IOException with the error of the primary, if it refuses
     */
    public static Step synchronize(Connection primary, Wish wish) throws IOException {
        try {
            // the connection has logged in
            return BlockingSync.perform(primary, new Login("", ""), wish);
        } catch (BlockingSync.RefusedException refused) {
            String line = refused.reply();
            throw new IOException(line.startsWith("-") ? line.substring(1) : "unexpected answer of the primary: " + line);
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
        primary.readSnapshot(framing, piece -> out.write(piece.array(), piece.arrayOffset(), piece.remaining()));
        return framing.passed();
    }

    /** Another thread may be reading from the connection. */
    public static void acknowledge(Connection primary, long offset) throws IOException {
        primary.sendEncoded(RequestEncoder.encode("REPLCONF", "ACK", Long.toString(offset)));
    }
}
