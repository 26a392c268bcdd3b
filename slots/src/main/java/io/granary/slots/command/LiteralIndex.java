package io.granary.slots.command;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongToIntFunction;

/**
 * Finds the few items among thousands that may match a name, such as the prefixes for a key. It is immutable.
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

    private final List<T> all;
    private final Map<Long, List<T>> byPiece = new HashMap<>();
    /** Has a bit for each length of a piece with items. */
    private final int lengths;

    public LiteralIndex(List<T> items, Function<T, List<byte[]>> literals) {
        all = List.copyOf(items);
        for (T item : all) {
            long piece = rarestPiece(literals.apply(item), each -> filedUnder(each).size());
            byPiece.computeIfAbsent(piece, _ -> new ArrayList<>(1)).add(item);
        }
        lengths = byPiece.keySet().stream().mapToInt(piece -> 1 << length(piece)).reduce(0, (a, b) -> a | b);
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
        return areFewFor(length) ? all : lookUp(name.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE));
    }

    /** Each item that may match a name, once. The caller has to check them. */
    public List<T> candidates(byte[] name) {
        return areFewFor(name.length) ? all : lookUp(name);
    }

    /** Whether it costs less to try all items than to ask for all pieces of a name. */
    private boolean areFewFor(int nameBytes) {
        return all.size() <= nameBytes;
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
