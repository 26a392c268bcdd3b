package io.granary.slots.command;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the few items among thousands that may match a name: the patterns for a channel, or the prefixes for a key. Any thread may use
 * it. It takes no other lock than its own.
 *
 * <p>An item has literals: bytes that each matching name contains. The index files the item under one piece of a literal, of at most
 * seven bytes. It chooses the piece with the fewest items, which is the one that tells the item from the others: {@code 4711} in
 * {@code room:*:4711}. A look-up asks for each piece of the name. So its cost depends on the length of the name, but not on the number
 * of items. An item without a literal, such as the pattern {@code *}, is filed under the empty piece, which each name contains.
 */
public final class LiteralIndex<T> {

    /** A piece is a number: its bytes, and its length in the highest byte. */
    public static final int PIECE_BYTES_MAX = Long.BYTES - 1;
    private static final int LENGTH_SHIFT = PIECE_BYTES_MAX * Byte.SIZE;
    private static final long EMPTY_PIECE = 0;

    /** Guarded by this. */
    private final Map<T, Long> pieces = new LinkedHashMap<>();
    private final Map<Long, List<T>> byPiece = new ConcurrentHashMap<>();
    /** The number of items for each length of a piece. */
    private final int[] counts = new int[PIECE_BYTES_MAX + 1];
    /** Has a bit for each length with items. */
    private volatile int lengths;
    private volatile int size;
    /** All items, or null if they have changed since a look-up has needed them. */
    private volatile @Nullable List<T> all;

    /** Adds an item that is not in the index. */
    public synchronized void add(T item, List<byte[]> literals) {
        long piece = rarestPiece(literals, each -> filedUnder(each).size());
        pieces.put(item, piece);
        byPiece.put(piece, Stream.concat(filedUnder(piece).stream(), Stream.of(item)).toList());
        count(piece, 1);
    }

    public synchronized void remove(T item) {
        Long piece = pieces.remove(item);
        if (piece != null) {
            byPiece.computeIfPresent(piece, (_, items) -> items.size() == 1 ? null
                    : items.stream().filter(each -> !each.equals(item)).toList());
            count(piece, -1);
        }
    }

    private void count(long piece, int more) {
        int length = length(piece);
        counts[length] += more;
        lengths = counts[length] > 0 ? lengths | 1 << length : lengths & ~(1 << length);
        size = pieces.size();
        all = null;
    }

    /** The piece with the fewest items. Of several, it takes the last one, because names tend to differ at their ends. */
    public static long rarestPiece(List<byte[]> literals, LongToIntFunction items) {
        long rarest = EMPTY_PIECE;
        int fewest = Integer.MAX_VALUE;
        for (byte[] literal : literals.reversed()) {
            int length = Math.min(literal.length, PIECE_BYTES_MAX);
            for (int at = literal.length - length; at >= 0 && length > 0 && fewest > 0; at--) {
                long piece = piece(literal, at, length);
                int count = items.applyAsInt(piece);
                if (count < fewest) {
                    rarest = piece;
                    fewest = count;
                }
            }
        }
        return rarest;
    }

    public static int length(long piece) {
        return (int) (piece >>> LENGTH_SHIFT);
    }

    public static long piece(byte[] bytes, int at, int length) {
        long piece = 0;
        for (int i = 0; i < length; i++) {
            piece = piece << Byte.SIZE | (bytes[at + i] & 0xFF);
        }
        return (long) length << LENGTH_SHIFT | piece;
    }

    private List<T> filedUnder(long piece) {
        return byPiece.getOrDefault(piece, List.of());
    }

    /** As the other method, for a name outside of the heap. */
    public List<T> candidates(MemorySegment name, long offset, int length) {
        return areFewFor(length) ? all() : lookUp(name.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE));
    }

    /** Each item that may match a name, once. The caller has to check them. */
    public List<T> candidates(byte[] name) {
        return areFewFor(name.length) ? all() : lookUp(name);
    }

    /** Whether it costs less to try all items than to ask for all pieces of a name. */
    private boolean areFewFor(int nameBytes) {
        return size <= nameBytes;
    }

    private List<T> all() {
        List<T> known = all;
        return known != null ? known : listAll();
    }

    private synchronized List<T> listAll() {
        List<T> listed = List.copyOf(pieces.keySet());
        all = listed;
        return listed;
    }

    private List<T> lookUp(byte[] name) {
        List<T> found = new ArrayList<>(filedUnder(EMPTY_PIECE));
        Set<Long> seen = new HashSet<>();
        for (int left = lengths & ~1; left != 0; left &= left - 1) {
            int length = Integer.numberOfTrailingZeros(left);
            for (int at = 0; at + length <= name.length; at++) {
                long piece = piece(name, at, length);
                List<T> items = byPiece.get(piece);
                if (items != null && seen.add(piece)) {
                    found.addAll(items);
                }
            }
        }
        return found;
    }
}
