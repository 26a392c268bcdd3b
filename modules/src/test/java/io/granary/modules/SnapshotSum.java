package io.granary.modules;

import io.granary.slots.keyspace.LargeValueVisitor;
import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotVisitor;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.tree.CutNote;
import io.granary.slots.types.PackedParts;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.zip.CRC32C;

/** A snapshot that adds up all that it is shown. Its cut is the moment of its construction. */
final class SnapshotSum implements SnapshotVisitor, LargeValueVisitor {

    private final PackedParts parts;
    private final SnapshotWalk walk;
    private long sum;

    SnapshotSum(InProcess server) {
        parts = new PackedParts(server.kinds(), server.keyspace().newTrees());
        walk = server.keyspace().snapshot(null, this);
        walk.begin(() -> { });
    }

    /** Reads about so many bytes. Returns false if the snapshot is complete. */
    boolean step(long bytes) {
        return walk.step(bytes);
    }

    /** Reads the rest, and returns the sum. */
    long finish() {
        while (step(Long.MAX_VALUE)) {
            Thread.onSpinWait();
        }
        parts.close();
        return sum;
    }

    private void add(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        sum += crc.getValue();
    }

    private void add(MemorySegment memory, long offset, long length) {
        add(memory.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE));
    }

    private void add(NativeBytes part) {
        add(part.segment(), 0, part.length());
    }

    private void add(int database, int kind, long expiryMs, long limit, boolean blessed) {
        sum += database + kind + expiryMs + limit + (blessed ? 1 : 0);
    }

    @Override
    public void visit(int database, SlotStore store, NotedKeys notes, long record) {
        add(store.key(record));
        add(store.value(record));
        add(database, store.kind(record), store.expiry(record), notes.limitNumber(record), notes.isBlessed(record));
    }

    @Override
    public LargeValueVisitor largeValues() {
        return this;
    }

    @Override
    public void begins(CutNote value) {
        add(value.memory(), value.keyOffset(), value.keyLength());
        add(value.database(), value.kind(), value.expiryMs(), value.limit(), value.isBlessed());
        sum += value.head().elements();
        parts.begin(value);
    }

    @Override
    public void leaf(long leaf, long elements) {
        add(parts.leaf(leaf));
    }

    @Override
    public boolean rest() {
        NativeBytes part = parts.rest();
        if (part != null) {
            add(part);
        }
        return part != null;
    }

    @Override
    public void ends() {
        sum++;
    }
}
