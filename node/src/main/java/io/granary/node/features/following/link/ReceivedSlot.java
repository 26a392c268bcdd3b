package io.granary.node.features.following.link;

import io.granary.node.features.following.NameHash;
import io.granary.persistence.disk.Disk;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.packed.NativeBytes;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * The file with the keys of a slot that has moved at the upstream. The owner keeps its keys until all new ones are here. Each entry is the
 * number of its database, a length, and a request. Not thread-safe.
 */
final class ReceivedSlot implements AutoCloseable {

    private static final String NAME = "slot";
    private static final int HEAD_BYTES = 2 * Long.BYTES;
    private static final int PIECE_BYTES = 1 << 20;

    private final Disk disk;
    private final Path file;
    private final Disk.OpenFile channel;

    /** What is not written yet. */
    private final NativeBytes pending = new NativeBytes();

    private final NameHash function = new NameHash();
    /** A slot that is copied alone has few keys. */
    private final LongStream.Builder hashes = LongStream.builder();
    private long requests;

    ReceivedSlot(Directory directory) throws IOException {
        disk = directory.disk();
        file = directory.file(NAME);
        channel = disk.create(file);
    }

    void add(UpstreamSlots.Value value) throws IOException {
        MemorySegment key = MemorySegment.ofArray(value.key());
        hashes.add(function.of(value.database(), key, 0, key.byteSize()));
        add(value.database(), out -> Requests.restore(out, key, value.payload(), value.expiryMs()));
        if (value.blessed()) {
            add(value.database(), out -> Requests.bless(out, key));
        }
        CollectionLimit limit = value.limit();
        if (limit != null) {
            add(value.database(), out -> Requests.limit(out, key, limit));
        }
    }

    private void add(int database, Consumer<NativeBytes> request) throws IOException {
        long head = pending.length();
        pending.resize(head + HEAD_BYTES);
        request.accept(pending);
        pending.segment().set(ValueLayout.JAVA_LONG_UNALIGNED, head, database);
        pending.segment().set(ValueLayout.JAVA_LONG_UNALIGNED, head + Long.BYTES, pending.length() - head - HEAD_BYTES);
        requests++;
        if (pending.length() >= PIECE_BYTES) {
            flush();
        }
    }

    /** Writes the last keys. */
    void flush() throws IOException {
        for (long at = 0; at < pending.length(); ) {
            at += channel.write(piece(pending.segment(), at, pending.length()));
        }
        pending.clear();
    }

    /** Sends the hashes of all keys to the owner of the slot. Called once, after the last key. */
    void sendNames(int slot, StepConnection owner) throws IOException {
        long[] all = hashes.build().toArray();
        owner.keep(slot, all.length, function);
        owner.names(LongBuffer.wrap(all));
    }

    /**
     * Sends all keys to the owner of the slot.
     *
     * @param shrinks as for a {@link SnapshotBatch}
     */
    void send(int slot, boolean shrinks, Owners owners, Progress progress) throws IOException {
        try (ReadableByteChannel content = disk.open(file); SnapshotBatch batch = new SnapshotBatch(shrinks)) {
            int database = 0;
            for (long i = 0; i < requests; i++) {
                pending.clear();
                read(content, HEAD_BYTES, pending);
                int next = (int) pending.segment().get(ValueLayout.JAVA_LONG_UNALIGNED, 0);
                if (batch.isFull() || next != database) {
                    batch.send(database, progress.previous(slot) + 1, owners, progress);
                    database = next;
                }
                read(content, pending.segment().get(ValueLayout.JAVA_LONG_UNALIGNED, Long.BYTES), batch.request(slot));
            }
            batch.send(database, progress.previous(slot) + 1, owners, progress);
        }
    }

    private void read(ReadableByteChannel content, long bytes, NativeBytes into) throws IOException {
        long end = into.length() + bytes;
        MemorySegment memory = into.resize(end);
        for (long at = end - bytes; at < end; ) {
            int count = content.read(piece(memory, at, end));
            if (count < 0) {
                throw new EOFException(file + " has become shorter");
            }
            at += count;
        }
    }

    private static ByteBuffer piece(MemorySegment memory, long from, long end) {
        return memory.asSlice(from, Math.min(PIECE_BYTES, end - from)).asByteBuffer();
    }

    @Override
    public void close() throws IOException {
        pending.close();
        channel.close();
        disk.delete(file);
    }
}
