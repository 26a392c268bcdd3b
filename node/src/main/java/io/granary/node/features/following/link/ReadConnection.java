package io.granary.node.features.following.link;

import static io.granary.node.config.Latin1.bytes;

import io.granary.node.features.following.ReservedNames;
import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.network.ByteConnection;
import io.granary.resp.RequestEncoder;
import io.granary.slots.packed.NativeBytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A connection that reads values from one slot owner, into off-heap memory. Requests may be pipelined. Not thread-safe. */
final class ReadConnection implements AutoCloseable {

    private static final byte[] DUMP = bytes("DUMP");
    private static final byte[] EXPIRY = bytes("PEXPIRETIME");
    private static final byte[] GET = bytes("GET");
    private static final byte[] FIELD = bytes("HGET");
    private static final byte[] FIELDS = bytes("HKEYS");

    private final ByteConnection connection;

    /** @param connection is logged in and has begun a copy */
    ReadConnection(ByteConnection connection) {
        this.connection = connection;
    }

    private void send(int slot, int database, byte[][]... requests) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(RequestEncoder.encode("SELECT", Integer.toString(database)));
        for (byte[][] request : requests) {
            out.writeBytes(RequestEncoder.encode("CLUSTER", "FOLLOWED", "READ", Integer.toString(slot)));
            out.writeBytes(RequestEncoder.encode(request));
        }
        connection.sendEncoded(out.toByteArray());
    }

    /** Requests a key. The replies are a {@link #string} as DUMP returns it, and its expiry as a {@link #number}. */
    void requestKey(int slot, int database, byte[] key) throws IOException {
        send(slot, database, new byte[][] {DUMP, key}, new byte[][] {EXPIRY, key});
    }

    /** Requests the marker of a slot. The reply is a {@link #string}. */
    void requestMarker(int slot) throws IOException {
        send(slot, 0, new byte[][] {GET, ReservedNames.marker(slot)});
    }

    /** Requests a field of a hash. The reply is a {@link #string}. */
    void requestField(int slot, byte[] key, String field) throws IOException {
        send(slot, 0, new byte[][] {FIELD, key, bytes(field)});
    }

    /** The fields of a hash. */
    List<String> fields(int slot, byte[] key) throws IOException {
        send(slot, 0, new byte[][] {FIELDS, key});
        long count = length('*');
        List<String> fields = new ArrayList<>();
        for (long i = 0; i < count; i++) {
            StringBuilder field = new StringBuilder();
            connection.readBulk(length('$'), piece -> field.append(StandardCharsets.ISO_8859_1.decode(piece)));
            fields.add(field.toString());
        }
        return fields;
    }

    /** Reads a string. Returns false if there is none. */
    boolean string(NativeBytes into) throws IOException {
        return connection.readString(length('$'), into);
    }

    long number() throws IOException {
        return length(':');
    }

    private long length(char type) throws IOException {
        String line = connection.line();
        if (line.startsWith("-")) {
            throw new StepException(StepRefusal.of(line.substring(1)));
        }
        if (!line.matches("[:$*]-?\\d{1,18}|:\\d{19}") || line.charAt(0) != type) {
            throw new IOException("an owner of slots answers '" + line + "'");
        }
        return Long.parseLong(line.substring(1));
    }

    @Override
    public void close() {
        connection.close();
    }
}
