package io.granary.persistence.aof;

import io.granary.slots.keyspace.StandaloneDatabases;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Writes the replication log to an incremental file, in batches. A line with the checksum comes before each batch: see {@link
 * Annotation}. After an {@link IOException}, the file may end with an incomplete batch. The caller must then truncate the file
 * to {@link #bytes()}, and may repeat the call. For one thread.
 *
 * <p>A batch is never in memory as a whole: its parts are produced once for the checksum and once for the file.
 */
public final class IncrementWriter {

    /** What {@link #begin} writes is shorter. */
    public static final int BEGINNING_BYTES_MAX = Annotation.HISTORY_BYTES + Annotation.LOG_BYTES + 40;

    /** A batch up to this length is written with a single call, so that it is rarely incomplete when the process ends. */
    private static final int GATHERED_BYTES_MAX = 256 * 1024;
    /** A longer part of the log becomes several batches, because a reader needs memory for a whole batch. */
    private static final int BATCH_BYTES = 1024 * 1024;
    private static final int QUOTED_BYTES = 8 * 1024;
    private static final byte[] NONE = {};

    private final WritableByteChannel file;
    private final ByteBuffer gathered = ByteBuffer.allocateDirect(GATHERED_BYTES_MAX);
    private final ByteBuffer quoted = ByteBuffer.allocate(QUOTED_BYTES);
    /** The lines to write before the next batch. */
    private byte[] lines = NONE;
    private long bytes;
    private long offset;
    private long timeWritten;

    /** Takes the bytes of a batch, one part after the other. */
    interface Output {

        /** Takes all bytes of a buffer. The buffer may change afterwards. */
        void take(ByteBuffer part) throws IOException;
    }

    /** A part of a batch, which can be produced several times. */
    private interface Part {
        void produce(Output output) throws IOException;
    }

    /** Calculates the length and the checksum of a batch. */
    private static final class Measure implements Output {

        private final CRC32C sum = new CRC32C();
        private long length;

        @Override
        public void take(ByteBuffer part) {
            length += part.remaining();
            sum.update(part);
        }
    }

    /**
     * Continues a file.
     *
     * @param bytes the length of the file
     */
    public IncrementWriter(WritableByteChannel file, long bytes) {
        this.file = file;
        this.bytes = bytes;
    }

    /** Sets the offset after which the log continues. */
    public void place(long at) {
        offset = at;
    }

    /** The length of the file up to the last complete batch. */
    public long bytes() {
        return bytes;
    }

    /** The offset in the log of the last byte in the file. */
    public long offset() {
        return offset;
    }

    /**
     * Begins a file.
     *
     * @param id the replication ID of the log
     * @param database the database that the log has selected at this offset, by its number in an RDB; negative if the log selects a
     *     database before the next change
     */
    public void begin(String id, int database) throws IOException {
        history(id);
        write(List.of(part(ByteBuffer.wrap(database < 0 ? NONE : select(database)))), offset);
    }

    /** The request that selects a database, by its number in an RDB. */
    public static byte[] select(int database) {
        boolean standalone = StandaloneDatabases.isInFile(database);
        String command = standalone ? StandaloneDatabases.SELECT : "SELECT";
        String index = Integer.toString(standalone ? StandaloneDatabases.fromFile(database) - StandaloneDatabases.FIRST : database);
        return ("*2\r\n$" + command.length() + "\r\n" + command + "\r\n$" + index.length() + "\r\n" + index + "\r\n")
                .getBytes(StandardCharsets.US_ASCII);
    }

    /** Records that the history has a new replication ID from this position on. The ID is written before the next batch. */
    public void history(String id) {
        lines = Annotation.history(id, offset);
    }

    /** Writes complete requests that are not a part of the log. */
    public void commands(ByteBuffer requests) throws IOException {
        write(List.of(part(requests)), offset);
    }

    /**
     * Writes the next part of the log. If a call has failed, repeat it with the same part: batches that are complete are not
     * written again.
     *
     * @param log complete requests
     * @param to the offset of the last byte of these requests
     * @param unixSeconds the time to write if it has changed; 0 for none
     */
    public void log(List<ByteBuffer> log, long to, long unixSeconds) throws IOException {
        RequestScanner scanner = new RequestScanner();
        Pieces pieces = new Pieces(log);
        long start = to - pieces.length();
        long written = offset - start;
        int marks = 0;
        for (ByteBuffer piece : log) {
            if (!scanner.scan(piece)) {
                throw new IllegalStateException("the log holds no requests: " + scanner.error());
            }
            if (scanner.unitEnd() - written >= BATCH_BYTES) {
                marks = batch(pieces, scanner, marks, written, scanner.unitEnd(), start, unixSeconds);
                written = scanner.unitEnd();
            }
        }
        if (written < pieces.length()) {
            batch(pieces, scanner, marks, written, pieces.length(), start, unixSeconds);
        }
    }

    /**
     * Writes the requests between two positions.
     *
     * @param mark the first mark that may lie behind {@code from}
     * @param start the offset in the log of the first piece
     * @return the first mark behind {@code to}
     */
    private int batch(Pieces log, RequestScanner scanner, int mark, long from, long to, long start, long unixSeconds)
            throws IOException {
        List<Part> parts = new ArrayList<>();
        if (unixSeconds != 0 && unixSeconds != timeWritten) {
            parts.add(part(ByteBuffer.wrap(Annotation.time(unixSeconds))));
        }
        long at = from;
        int next = mark;
        for (; next < scanner.marks() && scanner.markedFrom(next) < to; next++) {
            if (scanner.markedFrom(next) >= from) {
                log.between(at, scanner.markedFrom(next)).forEach(slice -> parts.add(part(slice)));
                List<ByteBuffer> request = log.between(scanner.markedFrom(next), scanner.markedTo(next));
                parts.add(output -> Annotation.ofReplicas(request, quoted, output));
                at = scanner.markedTo(next);
            }
        }
        log.between(at, to).forEach(slice -> parts.add(part(slice)));
        write(parts, start + to);
        timeWritten = unixSeconds;
        return next;
    }

    private static Part part(ByteBuffer content) {
        return output -> output.take(content.duplicate());
    }

    /** A sequence of buffers, from which parts are taken in their order. */
    private static final class Pieces {

        private final List<ByteBuffer> all;
        private final long length;
        private int next;
        /** The position at which the next buffer begins. */
        private long start;

        Pieces(List<ByteBuffer> all) {
            this.all = all;
            length = all.stream().mapToLong(ByteBuffer::remaining).sum();
        }

        long length() {
            return length;
        }

        /** The bytes between two positions. Neither of them may be smaller than in the call before. */
        List<ByteBuffer> between(long from, long to) {
            List<ByteBuffer> slices = new ArrayList<>();
            while (next < all.size() && start < to) {
                ByteBuffer piece = all.get(next);
                long first = Math.max(from, start);
                long last = Math.min(to, start + piece.remaining());
                if (first < last) {
                    slices.add(piece.slice(piece.position() + (int) (first - start), (int) (last - first)));
                }
                if (start + piece.remaining() > to) {
                    break;
                }
                start += piece.remaining();
                next++;
            }
            return slices;
        }
    }

    private void write(List<Part> content, long to) throws IOException {
        Measure measure = new Measure();
        for (Part part : content) {
            part.produce(measure);
        }
        byte[] line = measure.length == 0 ? NONE : Annotation.log(to, measure.length, (int) measure.sum.getValue());
        gathered.clear().put(lines).put(line);
        for (Part part : content) {
            part.produce(this::gather);
        }
        writeAll(gathered.flip());
        bytes += lines.length + line.length + measure.length;
        offset = to;
        lines = NONE;
    }

    private void gather(ByteBuffer part) throws IOException {
        if (part.remaining() > gathered.remaining()) {
            writeAll(gathered.flip());
            gathered.clear();
        }
        if (part.remaining() > gathered.remaining()) {
            writeAll(part);
        } else {
            gathered.put(part);
        }
    }

    private void writeAll(ByteBuffer part) throws IOException {
        while (part.hasRemaining()) {
            file.write(part);
        }
    }
}
