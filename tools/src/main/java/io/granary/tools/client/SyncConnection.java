package io.granary.tools.client;

import io.granary.node.network.Login;
import io.granary.node.replication.Handshake;
import io.granary.node.replication.Handshake.Introduction;
import io.granary.node.replication.Handshake.Step;
import io.granary.node.replication.Handshake.Wish;
import io.granary.persistence.codec.Codec;
import io.granary.resp.RequestEncoder;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A connection whose replies are read piece by piece, because they may be larger than the heap: the snapshot of a primary, its replication
 * log, or the payload of a key.
 */
public final class SyncConnection implements AutoCloseable {

    private static final int PIECE_BYTES = 64 * 1024;
    private static final int MARK_BYTES = 40;
    private static final String STREAMED = "$EOF:";
    private static final int LINE_BYTES_MAX = 64 * 1024;

    private final Connection setup;
    private final Socket socket;
    private final InputStream in;

    /** @param access its timeout limits each wait for data; a primary that is busy with a snapshot sends an empty line each second */
    public SyncConnection(Address primary, Access access) throws IOException {
        setup = Connection.open(primary, access);
        socket = setup.socket();
        in = new BufferedInputStream(socket.getInputStream(), PIECE_BYTES);
    }

    /** As {@link Connection#useStandaloneServer}. No reply may be pending. */
    void useStandaloneServer(int server, Access access) throws IOException {
        setup.useStandaloneServer(server, access);
    }

    /** Sends a request, and does not wait for an answer. */
    public void say(String... words) throws IOException {
        socket.getOutputStream().write(RequestEncoder.encode(words));
    }

    /** Sends encoded requests, and does not wait for the answers. */
    public void say(byte[] requests) throws IOException {
        socket.getOutputStream().write(requests);
    }

    public String ask(String... words) throws IOException {
        say(words);
        return line();
    }

    /**
     * Asks for the replication log as a replica does.
     *
     * @return a {@link Step.FullSync}, or a {@link Step.Continue} if the wish names a history
     * @throws IOException with the error of the primary, if it refuses
     */
    public Step synchronize(Wish wish) throws IOException {
        // the connection has logged in, and has no port for clients
        Handshake handshake = new Handshake(new Introduction(new Login("", ""), 0, ""), wish);
        say(handshake.opening());
        while (true) {
            String line = line();
            Step step = handshake.answered(line);
            switch (step) {
                case Step.Send(byte[] requests) -> say(requests);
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
    public void acceptCompressedSnapshot() throws IOException {
        if (Codec.areAllAvailable()) {
            ask("REPLCONF", "capa", Handshake.capability(Codec.ZSTD));
        }
    }

    /** Reads a line. Empty lines only show that the primary is alive, so they are skipped. */
    public String line() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        while (line.size() < LINE_BYTES_MAX) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException("the node closed the connection");
            }
            if (next != '\n') {
                line.write(next);
            } else if (line.size() > 0) {
                return line.toString(StandardCharsets.ISO_8859_1).strip();
            }
        }
        throw new IOException("the node answers something else than lines");
    }

    /**
     * Writes the RDB that a line of the primary has announced.
     *
     * @return the length of the RDB
     */
    public long copySnapshot(String announcement, OutputStream out) throws IOException {
        if (announcement.startsWith(STREAMED)) {
            return copyToMark(announcement.substring(STREAMED.length()).getBytes(StandardCharsets.ISO_8859_1), out);
        }
        if (!announcement.matches("\\$\\d{1,18}")) {
            throw new IOException(announcement.startsWith("-") ? announcement.substring(1) : "no snapshot: " + announcement);
        }
        long bytes = Long.parseLong(announcement.substring(1));
        copy(bytes, out);
        return bytes;
    }

    /** Writes the next bytes to an output. */
    public void copy(long bytes, OutputStream out) throws IOException {
        byte[] piece = new byte[(int) Math.min(bytes, PIECE_BYTES)];
        for (long left = bytes; left > 0; ) {
            int count = read(piece, 0, (int) Math.min(left, piece.length));
            out.write(piece, 0, count);
            left -= count;
        }
    }

    /**
     * Copies the RDB up to the mark at its end. The primary sends nothing after the mark until the replica acknowledges it, so
     * the mark is the last that has arrived.
     */
    private long copyToMark(byte[] mark, OutputStream out) throws IOException {
        if (mark.length != MARK_BYTES) {
            throw new IOException("the node announces a snapshot without a mark at its end");
        }
        byte[] piece = new byte[MARK_BYTES + PIECE_BYTES];
        int held = 0;
        long bytes = 0;
        while (held < MARK_BYTES || !Arrays.equals(piece, 0, MARK_BYTES, mark, 0, MARK_BYTES)) {
            int filled = held + read(piece, held, PIECE_BYTES);
            int done = Math.max(0, filled - MARK_BYTES);
            out.write(piece, 0, done);
            bytes += done;
            held = filled - done;
            System.arraycopy(piece, done, piece, 0, held);
        }
        return bytes;
    }

    /** Reads some bytes, at least one. */
    public int read(byte[] into, int from, int most) throws IOException {
        int count = in.read(into, from, most);
        if (count < 0) {
            throw new EOFException("the node closed the connection");
        }
        return count;
    }

    /** Ends the connection. Another thread that reads from it gets an {@link IOException}. */
    @Override
    public void close() throws IOException {
        socket.close();
    }
}
