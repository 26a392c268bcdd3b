package io.granary.persistence.aof;

import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the last position in the replication log that an incremental file contains, without loading the file. */
public final class IncrementTail {

    /** The file contains no position. */
    public static final long UNKNOWN = -1;

    private static final int PIECE_BYTES = 256 * 1024;

    private IncrementTail() {}

    /** The offset at the end of the last complete batch, or {@link #UNKNOWN}. Reads the file from its end, in pieces. */
    public static long offset(Disk disk, Path file) throws IOException {
        return offset(disk, file, PIECE_BYTES);
    }

    /** As the other method, in pieces of this length. */
    static long offset(Disk disk, Path file, int pieceBytes) throws IOException {
        long size = disk.size(file);
        byte[] first = disk.read(file, 0, Annotation.HISTORY.length());
        if (!Annotation.begins(ByteBuffer.wrap(first), 0, first.length, Annotation.HISTORY)) {
            // a file without checksums contains no position
            return UNKNOWN;
        }
        for (long to = size; to > 0; to = Math.max(0, to - pieceBytes)) {
            long from = Math.max(0, to - pieceBytes);
            // a line may begin in one piece and end in the next one
            long start = Math.max(0, from - 1);
            byte[] piece = disk.read(file, start, (int) (to - start) + Annotation.HISTORY_BYTES);
            for (int at = Math.min((int) (to - start), piece.length) - 1; at >= from - start; at--) {
                if (piece[at] == '#' && (at == 0 || piece[at - 1] == '\n')) {
                    long offset = offset(piece, at, size - start - at);
                    if (offset != UNKNOWN) {
                        return offset;
                    }
                }
            }
        }
        return UNKNOWN;
    }

    /** The last replication ID; null if the file has none. */
    public static @Nullable String historyId(Disk disk, Path file) throws IOException {
        return historyId(disk, file, PIECE_BYTES);
    }

    /** As the other method, in pieces of this length. */
    static @Nullable String historyId(Disk disk, Path file, int pieceBytes) throws IOException {
        List<String> ids = histories(disk, file, pieceBytes).ids();
        return ids.isEmpty() ? null : ids.getLast();
    }

    /**
     * The histories in a file.
     *
     * @param ids their replication IDs, latest last
     * @param continuedWithoutOffsets whether commands follow that Redis or Valkey has written
     */
    public record Histories(List<String> ids, boolean continuedWithoutOffsets) {}

    /** Reads the line before each batch, because a value may look like such a line. */
    public static Histories histories(Disk disk, Path file) throws IOException {
        return histories(disk, file, PIECE_BYTES);
    }

    private static Histories histories(Disk disk, Path file, int pieceBytes) throws IOException {
        List<String> ids = new ArrayList<>();
        long size = disk.size(file);
        long start = 0;
        while (start < size) {
            ByteBuffer piece = ByteBuffer.wrap(disk.read(file, start, pieceBytes + Annotation.HISTORY_BYTES));
            long at = 0;
            while (at < pieceBytes) {
                long left = piece.limit() - at;
                long batch = left < Annotation.LOG_BYTES ? -1 : Annotation.uncheckedLength(piece, (int) at);
                Annotation.History history =
                        batch >= 0 || left < Annotation.HISTORY_BYTES ? null : Annotation.readHistory(piece, (int) at);
                if (batch >= 0) {
                    at += Annotation.LOG_BYTES + batch;
                } else if (history != null) {
                    at += Annotation.HISTORY_BYTES;
                    ids.add(history.id());
                } else {
                    return new Histories(ids, left > 0 && (piece.get((int) at) == '*'
                            || Annotation.begins(piece, (int) at, piece.limit(), Annotation.TIME)));
                }
            }
            start += at;
        }
        return new Histories(ids, false);
    }

    /**
     * The offset that a line states.
     *
     * @param left the length of the file from this line on
     */
    private static long offset(byte[] piece, int at, long left) {
        ByteBuffer bytes = ByteBuffer.wrap(piece);
        if (piece.length - at >= Annotation.LOG_BYTES && Annotation.begins(bytes, at, piece.length, Annotation.LOG)) {
            Annotation.Log log = Annotation.readLog(bytes, at);
            return log != null && log.length() <= left - Annotation.LOG_BYTES ? log.offset() : UNKNOWN;
        }
        Annotation.History history = piece.length - at < Annotation.HISTORY_BYTES ? null : Annotation.readHistory(bytes, at);
        return history == null ? UNKNOWN : history.offset();
    }
}
