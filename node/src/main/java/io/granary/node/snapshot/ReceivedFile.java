package io.granary.node.snapshot;

import io.granary.node.system.HumanBytes;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.Compressor;
import io.granary.persistence.codec.Envelope;
import io.granary.persistence.codec.PlainChannel;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbReader;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A temporary file with the snapshot of a primary. Closing deletes it, unless it has become a data file of the node. So it has the codec of
 * this node's files, whichever one the primary has sent. For one thread.
 */
public final class ReceivedFile implements AutoCloseable {

    private static final int PART_BYTES = 256 * 1024;
    private static final int SAMPLE_BYTES = 1 << 20;
    /** The bytes between two fsyncs. Dirty pages count for the memory limit of a container. */
    private static final long SYNC_BYTES = 4 << 20;
    /** What a key takes at least beside its name and its value: the head of its record, and its place in a table. */
    private static final int BYTES_OF_KEY = 12;
    /** The same with an expiry, and in a table that has just grown. */
    private static final int BYTES_OF_KEY_MOST = 32;
    /** The size of a string is rounded up by about this part. */
    private static final int ROUNDING_PARTS = 16;
    /** A value of another type takes up to so many times its bytes, for its trees and tables. */
    private static final int COLLECTION_FACTOR = 4;
    /** The file leaves a part of the disk to the append-only file and the nodes file. */
    private static final int FREE_PARTS = 20;
    private static final long FREE_BYTES_MAX = 64 << 20;

    private final SnapshotServices services;
    private final Disk disk;
    private final Path path;
    private final @Nullable Codec codec;
    private long length;
    private long plainLength;

    /**
     * What a checked file contains.
     *
     * @param leastBytes a low estimate of the memory for its keys
     * @param mostBytes a high one
     * @param point its replication ID and offset; null if it has none
     * @param ownedSlots see {@link ShadowLoad#ownedSlots}
     */
    public record Content(long leastBytes, long mostBytes, @Nullable ReplicationPoint point, SlotSet ownedSlots) {}

    ReceivedFile(SnapshotServices services, Disk disk, Path path) {
        this.services = services;
        this.disk = disk;
        this.path = path;
        codec = services.codecs().next();
    }

    /** Whether the file takes memory, as on a tmpfs. */
    public boolean isInMemory() {
        return disk.isMemory(folder());
    }

    /** Why a file with data like the present ones cannot take the place of memory; empty if it can. */
    public String lackOfRoom() {
        long bytes = services.codecs().estimate(services.keyspace());
        try {
            return !Files.isWritable(folder()) ? "it cannot write to " + folder()
                    : isInMemory() ? "the files of " + folder() + " count as memory"
                    : spareBytes() < bytes ? "its disk has no space for " + HumanBytes.of(bytes) : "";
        } catch (IOException failure) {
            return "its disk fails: " + DiskReason.of(failure);
        }
    }

    private long spareBytes() throws IOException {
        Disk.Space space = disk.space(folder());
        return space.usableBytes() - Math.min(FREE_BYTES_MAX, space.totalBytes() / FREE_PARTS);
    }

    private Path folder() {
        return Objects.requireNonNull(path.getParent());
    }

    /** Stores all bytes of a plain RDB. They are on disk afterwards. */
    public void fill(ReadableByteChannel source) throws IOException {
        ByteBuffer part = ByteBuffer.allocate(PART_BYTES);
        long synced = 0;
        try (Disk.OpenFile file = disk.create(path);
                Compressor compressor = codec == null ? null : Compressor.of(codec, Envelope.RDB, bytes -> append(file, bytes))) {
            while (source.read(part.clear()) >= 0) {
                plainLength += part.flip().remaining();
                if (compressor == null) {
                    append(file, part);
                } else {
                    compressor.write(part);
                }
                if (length - synced >= SYNC_BYTES) {
                    file.sync();
                    synced = length;
                    if (spareBytes() < 0) {
                        throw new IOException("the disk of this node is nearly full");
                    }
                }
            }
            if (compressor != null) {
                compressor.finish();
            }
            file.sync();
        }
    }

    private void append(Disk.OpenFile file, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            length += file.write(bytes);
        }
    }

    Path path() {
        return path;
    }

    public long length() {
        return length;
    }

    /** The length of the RDB without {@link #codec}. */
    public long plainLength() {
        return plainLength;
    }

    /** Compresses the whole file; null for none. */
    public @Nullable Codec codec() {
        return codec;
    }

    /** Reads the file from its beginning. The channel outlasts {@link #moveTo}. */
    public ReadableByteChannel open() throws IOException {
        return disk.open(path);
    }

    /** Reads the whole file without storing anything. Fails if it is not an RDB that this node can load, or if it has to stop. */
    public Content check(LongPredicate databases, BooleanSupplier stop) throws IOException {
        Survey survey = new Survey();
        try (ReadableByteChannel source = open(); PlainChannel plain = PlainChannel.ofRdb(source, length);
                RdbReader reader = new RdbReader(new StoppableChannel(plain, stop), plainLength, true, databases)) {
            reader.streamsInParts().read(survey);
            if (reader.position() < plainLength) {
                throw new IOException("there are bytes after the end of the RDB");
            }
            plain.finish();
        }
        RdbFacts facts = survey.facts;
        String refusal = LoadCompression.refusal(facts);
        if (refusal != null) {
            throw new IOException(refusal);
        }
        long leastBytes = survey.keyBytes + survey.valueBytes;
        long mostBytes = survey.mostBytes;
        if (facts.isCompressed()) {
            // only the writer knows how well the values compress
            leastBytes = Math.clamp(facts.usedMemory(), survey.keyBytes, leastBytes);
        } else if (survey.compressibleBytes > 0) {
            // The load trains a dictionary that is about as good as the present one, or better.
            byte[] present = Objects.requireNonNullElse(services.keyspace().compression().dictionary(0), new byte[0]);
            long bytes = (long) (survey.compressibleBytes * LoadCompression.share(survey.sample.items(), present));
            mostBytes += bytes + (bytes / ROUNDING_PARTS);
        }
        return new Content(leastBytes, mostBytes, facts.replication(), facts.ownedSlots());
    }

    /** Gives the file its final name, which is on disk afterwards. */
    public void moveTo(Path target) throws IOException {
        disk.move(path, target.toAbsolutePath());
        disk.syncDirectory(Objects.requireNonNull(target.toAbsolutePath().getParent()));
    }

    @Override
    public void close() throws IOException {
        disk.delete(path);
    }

    private final class Survey implements RdbVisitor {

        private final RdbFacts facts = new RdbFacts();
        private long keyBytes;
        private long valueBytes;
        /** The values that the load would compress with a dictionary of its own. The other sums lack them. */
        private long compressibleBytes;
        private final BoundedSample<byte[]> sample = new BoundedSample<>(SAMPLE_BYTES, new SplittableRandom(plainLength));
        private boolean trains;
        private long mostBytes;

        @Override
        public void value(RdbEntry entry) throws IOException {
            long name = entry.key().length();
            boolean string = entry.value().type() == ValueType.STRING;
            long value = 0;
            if (keyBytes == 0) {
                trains = LoadCompression.trainsFor(facts, services);
            }
            do {
                if (trains && LoadCompression.isCompressible(entry.value())) {
                    compressibleBytes += entry.value().bytes().length();
                    LoadCompression.offer(entry.value(), sample);
                } else {
                    value += entry.value().bytes().length();
                }
            } while (entry.value().nextPart());
            keyBytes += BYTES_OF_KEY + name;
            valueBytes += value;
            mostBytes += BYTES_OF_KEY_MOST + name + (string ? value + value / ROUNDING_PARTS : value * COLLECTION_FACTOR);
        }

        @Override
        public void auxiliary(String name, NativeBytes value) {
            facts.add(name, value);
        }
    }
}
