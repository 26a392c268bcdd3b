package io.granary.resp;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds the end of the snapshot that follows the reply to SYNC or PSYNC. The first line either contains the length of the snapshot ({@code
 * $<length>}) or names a mark that follows its last byte ({@code $EOF:<40 characters>}). The primary sends nothing after a mark until the
 * replica acknowledges it, so the mark is the last that arrives. Not thread-safe.
 */
public final class SnapshotFraming {

    /** The length of a snapshot that ends with a mark. */
    public static final long UNKNOWN_LENGTH = -1;

    private static final String MARKED = "$EOF:";
    private static final int MARK_BYTES = 40;

    /** Takes the next bytes of the snapshot. They are valid only during the call. */
    @FunctionalInterface
    public interface Content<E extends Exception> {
        void take(ByteBuffer bytes) throws E;
    }

    private final long length;
    private final byte[] mark;
    /** The last bytes that have arrived. They may be the mark, so they are not passed on yet. */
    private final ByteBuffer held;
    private long passed;

    private SnapshotFraming(long length, byte[] mark) {
        this.length = length;
        this.mark = mark;
        held = ByteBuffer.allocate(mark.length);
    }

    /** The line that announces a snapshot with a mark of 40 characters, including its line end. */
    public static String announcement(String mark) {
        return MARKED + mark + "\r\n";
    }

    /** Returns null if the line does not announce a snapshot. */
    public static @Nullable SnapshotFraming of(String line) {
        if (line.startsWith(MARKED) && line.length() == MARKED.length() + MARK_BYTES) {
            return new SnapshotFraming(UNKNOWN_LENGTH, line.substring(MARKED.length()).getBytes(StandardCharsets.ISO_8859_1));
        }
        return line.matches("\\$\\d{1,18}") ? new SnapshotFraming(Long.parseLong(line.substring(1)), new byte[0]) : null;
    }

    /** As {@link #of}, but fails with the error of the primary if the line does not announce a snapshot. */
    public static SnapshotFraming require(String line) throws IOException {
        SnapshotFraming framing = of(line);
        if (framing == null) {
            throw new IOException(line.startsWith("-") ? line.substring(1) : "no snapshot: " + line);
        }
        return framing;
    }

    /** The announced length, or {@link #UNKNOWN_LENGTH}. */
    public long length() {
        return length;
    }

    /** How many of the next bytes certainly precede the replication log. */
    public int readable(int bytes) {
        return length == UNKNOWN_LENGTH ? bytes : (int) Math.min(bytes, length - passed);
    }

    /** Consumes the {@link #readable} bytes of a buffer, and passes on those that belong to the snapshot. */
    public <E extends Exception> void accept(ByteBuffer bytes, Content<E> content) throws E {
        int count = readable(bytes.remaining());
        int certain = Math.max(0, held.position() + count - mark.length);
        int ofHeld = Math.min(certain, held.position());
        held.flip();
        pass(held, ofHeld, content);
        held.compact();
        pass(bytes, certain - ofHeld, content);
        pass(bytes, count - (certain - ofHeld), held::put);
        passed += certain;
    }

    private static <E extends Exception> void pass(ByteBuffer from, int count, Content<E> to) throws E {
        if (count > 0) {
            to.take(from.slice(from.position(), count));
            from.position(from.position() + count);
        }
    }

    /** The bytes of the snapshot that were passed on. */
    public long passed() {
        return passed;
    }

    public boolean isComplete() {
        return length == UNKNOWN_LENGTH ? !held.hasRemaining() && Arrays.equals(held.array(), mark) : passed == length;
    }
}
