package io.granary.tools.client;

import io.granary.node.network.BlockingClient;
import io.granary.resp.Frame;
import io.granary.resp.RequestWriter;
import io.granary.slots.packed.NativeBytes;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The client of the tools for one node, on a socket that {@link Access} has opened. It logs in, encodes commands and throws error replies.
 * Its buffers have arrays. For one thread, except for {@link #sendEncoded} and {@link #close}.
 */
public final class Connection extends BlockingClient {

    private static final int BUFFER_BYTES = 32 * 1024;
    private static final long ARGUMENT_BYTES_MAX = 512L << 20;
    private static final Pattern STRING_HEADER = Pattern.compile("\\$(-1|\\d{1,18})");

    private final Socket socket;
    private final RequestWriter<IOException> writer = new RequestWriter<>(this::write);

    private Connection(Socket socket) {
        super(ByteBuffer.allocate(BUFFER_BYTES), ByteBuffer.allocate(BUFFER_BYTES));
        this.socket = socket;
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
            connection.setName(access);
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

    /** The name is only a label, so the connection goes on without it if the user may not set it. */
    private void setName(Access access) throws IOException {
        String name = access.clientName();
        if (name == null) {
            return;
        }
        try {
            call("CLIENT", "SETNAME", name);
        } catch (ErrorReply refused) {
            if (refused.says(ErrorText.TOO_MANY_CLIENTS)) {
                throw refused;
            }
        }
    }

    /** Connects to a node. {@code timeoutMs} limits the connection attempt, and then the wait for each piece of a reply. */
    public static Connection open(Address address, int timeoutMs) throws IOException {
        return open(address, Access.within(timeoutMs));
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
        setName(access);
    }

    /** Sends a command and returns its reply; an error becomes an {@link ErrorReply}. */
    public Frame call(Object... words) throws IOException {
        send(words);
        return receive();
    }

    /** Sends a command without waiting for its reply. {@code byte[]} and {@link MemorySegment} arguments are sent unchanged. */
    public void send(Object... command) throws IOException {
        queue(command);
        flush();
    }

    /** Sends the commands that were queued, and returns the next replies, of which some may be errors. */
    public List<Frame> answers(int count) throws IOException {
        flush();
        List<Frame> replies = new ArrayList<>(count);
        while (replies.size() < count) {
            replies.add(frame());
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
        return ErrorReply.check(frame());
    }

    /** As {@link #call}, for a command that answers with a status, text or number. */
    public String text(Object... words) throws IOException {
        return call(words).text();
    }

    /** The value of a directive, as {@link Replies#setting} reads it. */
    public String setting(String name) throws IOException {
        return Replies.setting(call("CONFIG", "GET", name));
    }

    // ---- replies in pieces

    /** Sends a command, and returns the first line of its reply. */
    public String ask(Object... words) throws IOException {
        send(words);
        return line();
    }

    /**
     * Reads a string into memory outside of the heap. Returns false if the reply is null.
     *
     * @throws ErrorReply if the reply is an error
     */
    public boolean readString(NativeBytes into) throws IOException {
        String header = line();
        if (header.startsWith("-")) {
            throw new ErrorReply(header.substring(1));
        }
        if (!STRING_HEADER.matcher(header).matches()) {
            throw new IOException("the server answers with something else than a string");
        }
        return readString(Long.parseLong(header.substring(1)), into);
    }

    /** Writes the next bytes to an output. */
    public void copy(long bytes, OutputStream out) throws IOException {
        read(bytes, piece -> out.write(piece.array(), piece.arrayOffset(), piece.remaining()));
    }

    // ---- the socket

    @Override
    protected void transmit(ByteBuffer bytes) throws IOException {
        socket.getOutputStream().write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
    }

    @Override
    protected void fill(ByteBuffer into) throws IOException {
        int length = socket.getInputStream().read(into.array(), into.arrayOffset(), into.remaining());
        if (length < 0) {
            throw new EOFException("the node closed the connection");
        }
        into.position(length);
    }

    @Override
    public boolean isOpen() {
        return !socket.isClosed();
    }

    /** Ends the connection. Another thread that reads from it gets an {@link IOException}. */
    @Override
    public void close() throws IOException {
        socket.close();
    }
}
