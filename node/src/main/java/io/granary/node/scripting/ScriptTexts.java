package io.granary.node.scripting;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.setInt;

import io.granary.resp.Segments;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The texts of scripts by their SHA1. They are in native memory, because the heap is small and clients may load any number of
 * scripts. Texts are only removed all at once. For one thread at a time.
 */
final class ScriptTexts {
    private static final long BLOCK_BYTES = 1 << 20;
    private static final int ENTRIES_AT_FIRST = 256;

    /** An entry of the index: the SHA1, the length plus 1, and the block and the offset of the text. A length of 0 marks a free entry. */
    private static final int ENTRY_BYTES = 32;
    private static final int SHA1_BYTES = 20;
    private static final int LENGTH = 20;
    private static final int BLOCK = 24;
    private static final int OFFSET = 28;

    private final List<MemorySegment> blocks = new ArrayList<>();
    /** The memory of the blocks; null while there are none. */
    private @Nullable Arena arena;
    /** The used bytes of the last block. */
    private long used;
    private long blockBytes;
    private MemorySegment index = newIndex(ENTRIES_AT_FIRST);
    private int size;

    /** The index is small, so the garbage collector may free it. */
    private static MemorySegment newIndex(long entries) {
        return Arena.ofAuto().allocate(entries * ENTRY_BYTES, Long.BYTES);
    }

    /** The text with this SHA1, or null. */
    byte @Nullable [] find(String name) {
        long entry = entryOf(HexFormat.of().parseHex(name), index);
        return getInt(index, entry + LENGTH) == 0 ? null : text(entry);
    }

    boolean contains(String name) {
        return getInt(index, entryOf(HexFormat.of().parseHex(name), index) + LENGTH) != 0;
    }

    /** Visits the texts until one visit returns false. Returns whether all were visited. */
    boolean forEach(Predicate<byte[]> visitor) {
        for (long entry = 0; entry < index.byteSize(); entry += ENTRY_BYTES) {
            if (getInt(index, entry + LENGTH) != 0 && !visitor.test(text(entry))) {
                return false;
            }
        }
        return true;
    }

    private byte[] text(long entry) {
        MemorySegment block = blocks.get(getInt(index, entry + BLOCK));
        int length = getInt(index, entry + LENGTH) - 1;
        return block.asSlice(getInt(index, entry + OFFSET), length).toArray(ValueLayout.JAVA_BYTE);
    }

    /** Adds a text that is not contained yet. */
    void add(String name, byte[] text) {
        if (2L * size >= index.byteSize() / ENTRY_BYTES) {
            grow();
        }
        if (arena == null) {
            arena = Arena.ofShared();
        }
        if (blocks.isEmpty() || used + text.length > blocks.getLast().byteSize()) {
            blocks.add(arena.allocate(Math.max(BLOCK_BYTES, text.length)));
            blockBytes += blocks.getLast().byteSize();
            used = 0;
        }
        byte[] sha1 = HexFormat.of().parseHex(name);
        long entry = entryOf(sha1, index);
        MemorySegment.copy(sha1, 0, index, ValueLayout.JAVA_BYTE, entry, SHA1_BYTES);
        setInt(index, entry + LENGTH, text.length + 1);
        setInt(index, entry + BLOCK, blocks.size() - 1);
        setInt(index, entry + OFFSET, (int) used);
        MemorySegment.copy(text, 0, blocks.getLast(), ValueLayout.JAVA_BYTE, used, text.length);
        used += text.length;
        size++;
    }

    /** The offset of the entry with this SHA1, or of the free entry where it belongs. */
    private static long entryOf(byte[] sha1, MemorySegment index) {
        MemorySegment wanted = MemorySegment.ofArray(sha1);
        long entries = index.byteSize() / ENTRY_BYTES;
        // a SHA1 is as good as a random number
        long at = getInt(wanted, 0) & (entries - 1);
        while (getInt(index, at * ENTRY_BYTES + LENGTH) != 0
                && MemorySegment.mismatch(index, at * ENTRY_BYTES, at * ENTRY_BYTES + SHA1_BYTES, wanted, 0, SHA1_BYTES) >= 0) {
            at = (at + 1) & (entries - 1);
        }
        return at * ENTRY_BYTES;
    }

    private void grow() {
        MemorySegment larger = newIndex(2 * index.byteSize() / ENTRY_BYTES);
        for (long entry = 0; entry < index.byteSize(); entry += ENTRY_BYTES) {
            if (getInt(index, entry + LENGTH) != 0) {
                byte[] sha1 = index.asSlice(entry, SHA1_BYTES).toArray(ValueLayout.JAVA_BYTE);
                Segments.copy(index, entry, larger, entryOf(sha1, larger), ENTRY_BYTES);
            }
        }
        index = larger;
    }

    void clear() {
        if (arena != null) {
            arena.close();
            arena = null;
        }
        blocks.clear();
        blockBytes = 0;
        index = newIndex(ENTRIES_AT_FIRST);
        size = 0;
    }

    int size() {
        return size;
    }

    /** The native memory of the texts and the index. */
    long bytes() {
        return size == 0 ? 0 : blockBytes + index.byteSize();
    }
}
