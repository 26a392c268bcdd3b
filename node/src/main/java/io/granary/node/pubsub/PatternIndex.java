package io.granary.node.pubsub;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.slots.command.Glob;
import io.granary.slots.command.LiteralIndex;
import io.granary.slots.roster.CellRing;
import io.granary.slots.roster.CellTable;
import io.granary.slots.roster.Name;
import io.granary.slots.roster.NameTable;
import io.granary.slots.roster.TableMemory;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * Finds the subscribed patterns that match a channel. It is a {@link LiteralIndex} whose patterns are stored off-heap.
 * Any thread may use it. A match can take long, so it runs on a copy of the pattern, without a lock.
 */
final class PatternIndex {

    /** The part of a pattern's cell that is in {@link #byPiece}. */
    private static final int FILED = NameTable.FIELDS;
    private static final int SUBSCRIBERS = FILED + CellTable.HEADER_BYTES;
    private static final int PIECE = SUBSCRIBERS + Integer.BYTES;
    private static final CellRing ALL = new CellRing(PIECE + Long.BYTES);

    /** Up to so many patterns also have a copy on the heap. */
    private static final int COPIES_MAX = 256;

    private record Pattern(Topic topic, Glob glob) {}

    private final TableMemory memory;
    private final StampedLock lock = new StampedLock();
    private final NameTable patterns;
    private final CellTable byPiece;
    /** The number of patterns for each length of a piece. */
    private final int[] counts = new int[LiteralIndex.PIECE_BYTES_MAX + 1];
    private long first;
    /** All patterns, or null if they have changed since a lookup has needed them. */
    private volatile @Nullable List<Pattern> copies;

    PatternIndex(TableMemory memory) {
        this.memory = memory;
        patterns = new NameTable(memory, ALL.offset() + CellRing.BYTES);
        byPiece = new CellTable(memory);
    }

    /** Counts a subscriber of a pattern. */
    void add(Name pattern) {
        List<byte[]> literals = new Glob(pattern.bytes(), false).literals();
        long stamp = lock.writeLock();
        try {
            long cell = patterns.findOrAdd(pattern);
            if (memory.addInt(cell + SUBSCRIBERS, 1) == 1) {
                long piece = LiteralIndex.rarestPiece(literals, this::count);
                memory.setLong(cell + PIECE, piece);
                byPiece.add(cell + FILED, hash(piece));
                counts[LiteralIndex.length(piece)]++;
                first = ALL.add(memory, first, cell);
                copies = null;
            }
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /** The opposite of {@link #add}. */
    void remove(Name pattern) {
        long stamp = lock.writeLock();
        try {
            long cell = patterns.find(pattern);
            if (memory.addInt(cell + SUBSCRIBERS, -1) == 0) {
                byPiece.remove(cell + FILED);
                counts[LiteralIndex.length(memory.getLong(cell + PIECE))]--;
                first = ALL.remove(memory, first, cell);
                patterns.remove(cell);
                copies = null;
            }
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    private int hash(long piece) {
        return memory.hash(piece, 0);
    }

    private int count(long piece) {
        int count = 0;
        for (long filed = byPiece.first(hash(piece)); filed != NONE; filed = byPiece.next(filed)) {
            count++;
        }
        return count;
    }

    List<Topic> matching(byte[] channel) {
        List<Topic> matching = new ArrayList<>();
        for (Pattern pattern : candidates(channel)) {
            if (pattern.glob().matches(channel, channel.length)) {
                matching.add(pattern.topic());
            }
        }
        return matching;
    }

    /** If the channel has more pieces than there are patterns, it costs less to try all patterns. */
    private List<Pattern> candidates(byte[] channel) {
        List<Pattern> known = copies;
        if (known != null && known.size() <= channel.length) {
            return known;
        }
        long stamp = lock.readLock();
        try {
            return patterns.size() <= Math.min(channel.length, COPIES_MAX) ? copyAll() : lookUp(channel);
        } finally {
            lock.unlockRead(stamp);
        }
    }

    private List<Pattern> copyAll() {
        List<Pattern> all = new ArrayList<>();
        for (long cell = first; cell != NONE; cell = ALL.next(memory, first, cell)) {
            all.add(copy(cell));
        }
        copies = all;
        return all;
    }

    private List<Pattern> lookUp(byte[] channel) {
        List<Pattern> found = new ArrayList<>();
        Set<Long> seen = new HashSet<>();
        for (int length = 0; length < counts.length; length++) {
            int last = length == 0 ? 0 : channel.length - length;
            for (int at = 0; at <= last && counts[length] > 0; at++) {
                long filed = byPiece.first(hash(LiteralIndex.piece(channel, at, length)));
                if (filed != NONE && seen.add(filed)) {
                    for (; filed != NONE; filed = byPiece.next(filed)) {
                        found.add(copy(filed - FILED));
                    }
                }
            }
        }
        return found;
    }

    private Pattern copy(long cell) {
        Name name = patterns.name(cell);
        return new Pattern(new Topic(TopicKind.PATTERN, name), new Glob(name.bytes(), false));
    }
}
