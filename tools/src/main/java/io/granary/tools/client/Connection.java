package io.granary.tools.client;

import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.RequestWriter;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.net.Socket;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A blocking connection to one node. It sends a command and waits for the reply. For one thread. */
public final class Connection implements AutoCloseable {

    private static final int BUFFER_BYTES = 16 * 1024;
    private static final long ARGUMENT_BYTES_MAX = 512L << 20;

    private final Socket socket;
    private final OutputStream out;
    private final RequestWriter<IOException> writer;
    private final FrameDecoder decoder = new FrameDecoder();
    private final byte[] received = new byte[BUFFER_BYTES];

    private Connection(Socket socket) throws IOException {
        this.socket = socket;
        this.out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
        WritableByteChannel channel = Channels.newChannel(out);
        writer = new RequestWriter<>(new RequestWriter.Destination<>() {
            @Override
            public void write(MemorySegment bytes) throws IOException {
                channel.write(bytes.asByteBuffer());
            }

            @Override
            public void write(byte[] bytes) throws IOException {
                out.write(bytes);
            }
        });
    }

    /**
     * Connects, authenticates if a password is configured, and verifies that the expected node answers. A node that requires no password
     * accepts any.
     */
    public static Connection open(Address address, Access access) throws IOException {
        Connection connection = new Connection(access.connect(address));
        try {
            connection.authenticate(access);
            Identity expected = address.expected();
            if (expected != null && !expected.isAt(connection)) {
                throw new WrongNodeException(expected);
            }
            return connection;
        } catch (IOException e) {
            connection.close();
            throw e;
        }
    }

    /** Does nothing without a password. */
    private void authenticate(Access access) throws IOException {
        if (access.password() == null) {
            return;
        }
        try {
            if (access.user() == null) {
                call("AUTH", access.password());
            } else {
                call("AUTH", access.user(), access.password());
            }
        } catch (ErrorReply refused) {
            Access fallback = access.after(refused.getMessage());
            if (fallback != null) {
                authenticate(fallback);
            } else if (access.user() != null || !refused.says(ErrorText.NO_PASSWORD_SET)) {
                throw refused;
            }
        }
    }

    /** Connects to a node. {@code timeoutMs} limits the connection attempt, and then the wait for each piece of a reply. */
    public static Connection open(Address address, int timeoutMs) throws IOException {
        return open(address, Access.within(timeoutMs));
    }

    /** For a caller that reads the replies itself. No reply of this object may be pending. */
    Socket socket() {
        return socket;
    }

    /** The longest argument that the node accepts: {@code proto-max-bulk-len}. Redis's default if the user may not ask. */
    public long argumentBytesMax() throws IOException {
        try {
            String limit = setting("proto-max-bulk-len");
            return limit.isEmpty() ? ARGUMENT_BYTES_MAX : Long.parseLong(limit);
        } catch (ErrorReply _) {
            return ARGUMENT_BYTES_MAX;
        }
    }

    /** From now on, the connection uses a standalone server inside the cluster, which this node must serve. */
    public void useStandaloneServer(int server, Access access) throws IOException {
        if (server == 0) {
            call("CLUSTER", "STANDALONE", 1, "127.0.0.1:0", "no");
        } else {
            call("CLUSTER", "STANDALONE", 2, server, "127.0.0.1:0", "no");
        }
        authenticate(access);
    }

    /** Sends a command and returns its reply; an error becomes an {@link ErrorReply}. */
    public Frame call(Object... words) throws IOException {
        send(words);
        return receive();
    }

    /** An argument that is produced while it is sent, because it may be larger than the heap. */
    public interface Streamed {

        long length();

        void writeTo(OutputStream out) throws IOException;
    }

    /** Sends a command without waiting for its reply. {@code byte[]} and {@link MemorySegment} arguments are sent unchanged. */
    public void send(Object... command) throws IOException {
        queue(command);
        out.flush();
    }

    /** Sends the commands that were queued, and returns the next replies, of which some may be errors. */
    public List<Frame> answers(int count) throws IOException {
        out.flush();
        List<Frame> replies = new ArrayList<>(count);
        while (replies.size() < count) {
            replies.add(next());
        }
        return replies;
    }

    /**
     * Adds a command to those that {@link #answers} sends. It writes one argument at a time, because the whole command may be larger than
     * the heap.
     */
    public void queue(Object... command) throws IOException {
        writer.begin(command.length);
        for (Object word : command) {
            switch (word) {
                case Streamed content -> {
                    writer.beginArgument(content.length());
                    content.writeTo(out);
                    writer.endArgument();
                }
                case byte[] raw -> writer.argument(raw);
                case MemorySegment raw -> writer.argument(raw);
                default -> writer.argument(word.toString().getBytes(StandardCharsets.UTF_8));
            }
        }
    }

    /** Sends commands in one piece and returns all their replies, of which some may be errors. */
    public List<Frame> callAll(List<Object[]> commands) throws IOException {
        for (Object[] command : commands) {
            queue(command);
        }
        return answers(commands.size());
    }

    /** Returns the next reply, in the order in which commands were sent; an error becomes an {@link ErrorReply}. */
    public Frame receive() throws IOException {
        return ErrorReply.check(next());
    }

    private Frame next() throws IOException {
        Frame reply = decoder.next();
        while (reply == null) {
            int length = socket.getInputStream().read(received);
            if (length < 0) {
                throw new EOFException("the node closed the connection");
            }
            decoder.feed(received, 0, length);
            reply = decoder.next();
        }
        return reply;
    }

    /** As {@link #call}, for a command that answers with a status, text or number. */
    public String text(Object... words) throws IOException {
        return call(words).text();
    }

    /** The value of a directive, as {@link Replies#setting} reads it. */
    public String setting(String name) throws IOException {
        return Replies.setting(call("CONFIG", "GET", name));
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
