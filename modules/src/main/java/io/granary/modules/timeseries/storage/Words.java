package io.granary.modules.timeseries.storage;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.resp.Segments;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads the 64-bit words of a value that is either contiguous or a tree. A word may span two leaves. */
public class Words {

    MemorySegment memory;

    /** Null if the value is contiguous. */
    @Nullable ByteTree tree;

    long bytes;

    /** The bytes from {@code start} to {@code end} are contiguous, each at the address {@code base} plus its position. */
    long start;
    long end;
    long base;

    public Words(MemorySegment memory, long offset, long length) {
        this.memory = memory;
        select(offset, length);
    }

    /** For the value that a tree has opened. */
    public Words(ByteTree tree) {
        this.memory = tree.memory();
        select(tree);
    }

    final void select(long offset, long length) {
        tree = null;
        bytes = length;
        start = 0;
        end = length;
        base = offset;
    }

    final void select(ByteTree opened) {
        tree = opened;
        bytes = opened.size();
        end = 0;
    }

    /** Precedes reads if the thread may have used another value since the last one. */
    void reopen() {}

    final long size() {
        return bytes / Long.BYTES;
    }

    final long address(long position) {
        if (position < start || position >= end) {
            Objects.checkIndex(position, bytes);
            ByteTree leaves = Objects.requireNonNull(tree);
            start = leaves.find(position);
            end = start + leaves.leafBytes();
            base = leaves.leafAddress() - start;
        }
        return base + position;
    }

    /** Whether some words are in one leaf. If so, {@code base} is the one of this leaf. */
    final boolean areContiguous(long index, int count) {
        return count > 0 && address(index * Long.BYTES) + (long) count * Long.BYTES <= base + end;
    }

    final long get(long index) {
        long position = index * Long.BYTES;
        long address = address(position);
        if (position + Long.BYTES <= end) {
            return Segments.getLong(memory, address);
        }
        long word = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            word |= (Segments.getByte(memory, address(position + i)) & 0xFFL) << (Byte.SIZE * i);
        }
        return word;
    }

    final long[] get(long index, int count) {
        long[] words = new long[count];
        if (areContiguous(index, count)) {
            MemorySegment.copy(memory, LONG, base + index * Long.BYTES, words, 0, count);
            return words;
        }
        for (int i = 0; i < count; i++) {
            words[i] = get(index + i);
        }
        return words;
    }
}
