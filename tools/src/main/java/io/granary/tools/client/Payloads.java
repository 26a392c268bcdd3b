package io.granary.tools.client;

import io.granary.resp.RequestEncoder;
import io.granary.slots.packed.NativeBytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Reads the values of keys as payloads of DUMP. A payload is never in the heap as a whole. For one thread. */
public final class Payloads implements AutoCloseable {

    /** The payload of a missing key. */
    public static final long NONE = -1;
    private static final byte[] DUMP = "DUMP".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] PTTL = "PTTL".getBytes(StandardCharsets.US_ASCII);
    private static final int LINE_END_BYTES = 2;

    private final SyncConnection connection;
    private int database;

    public Payloads(Address server, Access access) throws IOException {
        connection = new SyncConnection(server, access);
    }

    /** Uses a standalone server inside a cluster from now on. */
    public void useStandaloneServer(int server, Access access) throws IOException {
        connection.useStandaloneServer(server, access);
    }

    public void select(int index) throws IOException {
        if (index != database) {
            require(connection.ask("SELECT", Integer.toString(index)));
            database = index;
        }
    }

    private static String require(String reply) throws ErrorReply {
        if (reply.startsWith("-")) {
            throw new ErrorReply(reply.substring(1));
        }
        return reply;
    }

    /** Asks for values. */
    public void request(List<byte[]> keys) throws IOException {
        ByteArrayOutputStream requests = new ByteArrayOutputStream();
        keys.forEach(key -> requests.writeBytes(RequestEncoder.encode(DUMP, key)));
        connection.say(requests.toByteArray());
    }

    /** The length of the next payload, or {@link #NONE}. If there is a payload, {@link #copy} must follow. */
    public long next() throws IOException {
        String header = require(connection.line());
        if (!header.matches("\\$(-1|\\d{1,18})")) {
            throw new IOException("the server answers DUMP with something else than a value");
        }
        return Long.parseLong(header.substring(1));
    }

    /** Passes on the payload whose length {@link #next} has returned. */
    public void copy(long length, OutputStream out) throws IOException {
        connection.copy(length, out);
        connection.copy(LINE_END_BYTES, OutputStream.nullOutputStream());
    }

    /** Reads the next payload into memory outside of the heap. Returns false if there is no such key. */
    public boolean read(NativeBytes into) throws IOException {
        long length = next();
        if (length != NONE) {
            copy(length, Channels.newOutputStream(into.asChannel()));
        }
        return length != NONE;
    }

    /** Reads a key at either side of a move key by key. Returns false if this side does not have it. */
    public boolean readInOpenSlot(byte[] key, NativeBytes into) throws IOException {
        sayAsking(DUMP, key);
        try {
            return read(into);
        } catch (ErrorReply refused) {
            // while keys return to their owner, its holder answers MOVED for a missing key, and the owner TRYAGAIN
            if (refused.is("ASK") || refused.is("MOVED") || refused.is("TRYAGAIN")) {
                return false;
            }
            throw refused;
        }
    }

    /** Whether this side of a move key by key has the key, and without an expiry. */
    public boolean persistsInOpenSlot(byte[] key) throws IOException {
        sayAsking(PTTL, key);
        return connection.line().equals(":-1");
    }

    private void sayAsking(byte[] command, byte[] key) throws IOException {
        require(connection.ask("ASKING"));
        connection.say(RequestEncoder.encode(command, key));
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
