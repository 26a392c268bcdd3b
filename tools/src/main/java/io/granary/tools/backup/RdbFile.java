package io.granary.tools.backup;

import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.CodecException;
import io.granary.persistence.codec.Compressor;
import io.granary.persistence.codec.Envelope;
import io.granary.persistence.codec.PlainChannel;
import io.granary.persistence.rdb.CompressionField;
import io.granary.persistence.rdb.Crc64;
import io.granary.persistence.rdb.RdbDialect;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbExcerpt;
import io.granary.persistence.rdb.RdbReader;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Works on an RDB as a file. */
final class RdbFile {

    private static final int CHECKSUM_BYTES = 8;
    private static final int TAIL_BYTES = 1 + CHECKSUM_BYTES;
    private static final byte END = (byte) 0xFF;
    private static final int PIECE_BYTES = 1 << 20;
    private static final int FACT_CHARS_MAX = 256;

    private RdbFile() {}

    /**
     * Checks whether a file is a complete RDB: its first bytes, its last bytes, and the checksum of everything in between.
     *
     * @throws IOException that names the file and what is wrong with it
     */
    static void check(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
                PlainChannel plain = PlainChannel.ofRdb(channel, channel.size()); Arena arena = Arena.ofConfined()) {
            MemorySegment piece = arena.allocate(PIECE_BYTES, ValueLayout.JAVA_LONG.byteAlignment());
            ByteBuffer window = piece.asByteBuffer();
            boolean more = fill(window, plain);
            String header = StandardCharsets.ISO_8859_1.decode(window.slice(0, Math.min(window.position(), RdbDialect.HEADER_BYTES)))
                    .toString();
            String compression = RdbDialect.compression(header);
            if (compression != null) {
                throw new IOException(file + ": " + compression);
            }
            if (window.position() < RdbDialect.HEADER_BYTES + TAIL_BYTES || !RdbDialect.isHeader(header)) {
                throw new IOException(file + " is no RDB");
            }
            long sum = 0;
            while (more) {
                // the last bytes stay in the window, because they may be the tail
                sum = Crc64.update(sum, piece, 0, PIECE_BYTES - TAIL_BYTES);
                more = fill(window.position(PIECE_BYTES - TAIL_BYTES).compact(), plain);
            }
            int checksumAt = window.position() - CHECKSUM_BYTES;
            if (window.get(checksumAt - 1) != END) {
                throw new IOException(file + " ends in the middle");
            }
            long written = window.order(ByteOrder.LITTLE_ENDIAN).getLong(checksumAt);
            if (written != 0 && written != Crc64.update(sum, piece, 0, checksumAt)) {
                throw new IOException(file + " is damaged: its checksum is wrong");
            }
        } catch (CodecException corrupt) {
            throw new IOException(file + ": " + corrupt.getMessage(), corrupt);
        }
    }

    /** Returns false if the source has ended before the buffer was full. */
    private static boolean fill(ByteBuffer buffer, PlainChannel source) throws IOException {
        while (buffer.hasRemaining()) {
            if (source.read(buffer) < 0) {
                return false;
            }
        }
        return true;
    }

    /** Writes a durable RDB with some keys of another one, and with its codec. */
    static void excerpt(Path whole, Path excerpt, Predicate<RdbEntry> wanted) throws IOException {
        Codec codec = readFacts(whole, (_, _) -> { });
        try (FileChannel in = FileChannel.open(whole, StandardOpenOption.READ);
                RdbReader reader = new RdbReader(in, in.size(), true, Integer.MAX_VALUE);
                FileChannel again = FileChannel.open(whole, StandardOpenOption.READ);
                PlainChannel plain = PlainChannel.ofRdb(again, again.size()); DiskOutput out = DiskOutput.to(excerpt)) {
            WritableByteChannel target = Channels.newChannel(out);
            if (codec == null) {
                RdbExcerpt.write(reader, plain, wanted, target);
            } else {
                try (Compressor compressor = Compressor.of(codec, Envelope.RDB, Compressor.Target.of(target))) {
                    RdbExcerpt.write(reader, plain, wanted, compressor);
                    compressor.finish();
                }
            }
            out.sync();
        }
    }

    /** Reads the auxiliary fields at the beginning of an RDB. Returns its codec; null if it is not compressed. */
    private static @Nullable Codec readFacts(Path file, BiConsumer<String, NativeBytes> facts) throws IOException {
        try (FileChannel in = FileChannel.open(file, StandardOpenOption.READ); RdbReader reader = new RdbReader(in, in.size(), false, 0)) {
            reader.readFacts(facts);
            return reader.codec();
        }
    }

    /** The value of an auxiliary field at the beginning of an RDB. */
    static Optional<String> fact(Path file, String name) throws IOException {
        Map<String, String> facts = new HashMap<>();
        readFacts(file, (field, value) -> facts.put(field, value.text(FACT_CHARS_MAX)));
        return Optional.ofNullable(facts.get(name));
    }

    /** The dictionaries of the node that has written an RDB. */
    static List<Compression.State> dictionaries(Path file) throws IOException {
        List<Compression.State> states = new ArrayList<>();
        readFacts(file, (field, value) -> Optional.ofNullable(CompressionField.parse(field, value)).ifPresent(states::add));
        return states;
    }
}
