package io.granary.persistence.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The resources are frames that the programs lz4 and zstd have made of {@link #SAMPLE}, or of 300 MB of zeros. */
final class CodecsTest {

    private static final byte[] SAMPLE = IntStream.range(0, 10_000).mapToObj(i -> "line " + (i % 97) + " of the sample\n")
            .collect(Collectors.joining()).getBytes(StandardCharsets.US_ASCII);

    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private final Compressor.Target target = Compressor.Target.of(Channels.newChannel(written));

    private byte[] compress(Codec codec, byte[] plain) throws IOException {
        written.reset();
        try (Compressor compressor = Compressor.of(codec, Envelope.RDB, target)) {
            compressor.write(ByteBuffer.wrap(plain));
            compressor.finish();
        }
        return written.toByteArray();
    }

    /** A channel that returns at most so many bytes for each read. */
    private static ReadableByteChannel channel(byte[] bytes, int most) {
        return Channels.newChannel(new ByteArrayInputStream(bytes) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(most, length));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        });
    }

    private static byte[] decompress(byte[] file, int readBytes) throws IOException {
        try (PlainChannel plain = PlainChannel.ofRdb(channel(file, readBytes), file.length)) {
            return Channels.newInputStream(plain).readAllBytes();
        }
    }

    private static long plainLength(byte[] file) throws IOException {
        try (PlainChannel plain = PlainChannel.ofRdb(channel(file, file.length), 0)) {
            return Channels.newInputStream(plain).transferTo(OutputStream.nullOutputStream());
        }
    }

    private static byte[] inEnvelope(Codec codec, String resource) throws IOException {
        try (InputStream frame = Objects.requireNonNull(CodecsTest.class.getResourceAsStream("/codec/" + resource))) {
            ByteArrayOutputStream file = new ByteArrayOutputStream();
            file.write(Envelope.RDB.header(codec).array());
            frame.transferTo(file);
            return file.toByteArray();
        }
    }

    @ParameterizedTest
    @EnumSource
    void textAndRandomBytesOfEachLengthMakeTheRoundTrip(Codec codec) throws IOException {
        byte[] noise = new byte[SAMPLE.length];
        new Random(1).nextBytes(noise);
        int block = Encoder.BLOCK_BYTES;
        for (int length : new int[] {0, 1, 13, block - 1, block, block + 1, 2 * block, SAMPLE.length}) {
            for (byte[] plain : new byte[][] {Arrays.copyOf(SAMPLE, length), Arrays.copyOf(noise, length)}) {
                byte[] file = compress(codec, plain);
                assertThat(decompress(file, file.length)).isEqualTo(plain);
                assertThat(decompress(file, 5)).isEqualTo(plain);
            }
        }
        assertThat(compress(codec, SAMPLE).length).isLessThan(SAMPLE.length / 10);
    }

    /** A replica stacks two readers, so a second layer would multiply the limit of the expansion. */
    @ParameterizedTest
    @EnumSource
    void contentThatIsCompressedTwiceIsRefused(Codec codec) throws IOException {
        byte[] twice = compress(codec, compress(codec, SAMPLE));
        assertThatThrownBy(() -> decompress(twice, 1)).hasMessageContaining("compressed again");
    }

    /** The envelope, the magic number of the frame, and the flags that announce a checksum. */
    @Test
    void aFileBeginsAsOneOfValkey() throws IOException {
        assertThat(compress(Codec.LZ4, SAMPLE)).startsWith('V', 'C', 'S', 1, 1, 0, 1, 0x04, 0x22, 0x4D, 0x18, 0x64, 0x40, 0xA7);
        assertThat(compress(Codec.ZSTD, SAMPLE)).startsWith('V', 'C', 'S', 1, 2, 0, 1, 0x28, 0xB5, 0x2F, 0xFD, 0x04);
    }

    @ParameterizedTest
    @CsvSource({"LZ4, linked.lz4", "LZ4, sized.lz4", "ZSTD, level-3.zst"})
    void framesOfOtherWritersAreRead(Codec codec, String resource) throws IOException {
        assertThat(decompress(inEnvelope(codec, resource), 1)).isEqualTo(SAMPLE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "V", "VC", "VALKEY080", "REDIS0011"})
    void otherBytesPassUnchanged(String text) throws IOException {
        assertThat(decompress(text.getBytes(StandardCharsets.US_ASCII), 1)).asString(StandardCharsets.US_ASCII).isEqualTo(text);
    }

    @ParameterizedTest
    @EnumSource
    void eachTruncationIsReported(Codec codec) throws IOException {
        byte[] file = compress(codec, Arrays.copyOf(SAMPLE, 1000));
        for (int length = Envelope.MAGIC.length(); length < file.length; length++) {
            byte[] part = Arrays.copyOf(file, length);
            assertThatThrownBy(() -> decompress(part, part.length)).isInstanceOf(CodecException.class).hasMessageContaining("truncated");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aChangedByteNeverGivesOtherContent(Codec codec) throws IOException {
        byte[] plain = Arrays.copyOf(SAMPLE, 1000);
        byte[] file = compress(codec, plain);
        for (int at = Envelope.MAGIC.length(); at < file.length; at++) {
            byte[] changed = file.clone();
            changed[at] ^= 0x11;
            try {
                assertThat(decompress(changed, changed.length)).as("byte %d", at).isEqualTo(plain);
            } catch (CodecException refused) {
                assertThat(refused).hasMessageStartingWith("the compressed data ");
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void theBytesAfterTheFrameStayUnread(Codec codec) throws IOException {
        compress(codec, SAMPLE);
        written.write(new byte[] {1, 2, 3});
        try (PlainChannel plain = PlainChannel.ofRdb(channel(written.toByteArray(), 4096), 0)) {
            assertThat(Channels.newInputStream(plain).readAllBytes()).isEqualTo(SAMPLE);
            assertThat(plain.compressedBytes()).isEqualTo(written.size() - 3);
            assertThat(plain.unread()).containsExactly(1, 2, 3);
        }
    }

    @Test
    void aFrameCannotDemandAWideWindow() {
        assertThatThrownBy(() -> plainLength(inEnvelope(Codec.ZSTD, "wide-window.zst"))).hasMessageContaining("window of more than 8 MB");
    }

    @Test
    void aSmallFileCannotExpandWithoutLimit() {
        assertThatThrownBy(() -> plainLength(inEnvelope(Codec.ZSTD, "zeros.zst"))).hasMessageContaining("more than 1024 times");
    }

    @ParameterizedTest
    @EnumSource
    void aWriterKeepsTheLimitWithAnyContent(Codec codec) throws IOException {
        long length = Decompressor.FREE_BYTES + (16 << 20);
        ByteBuffer zeros = ByteBuffer.allocateDirect(1 << 20);
        try (Compressor compressor = Compressor.of(codec, Envelope.RDB, target)) {
            for (long done = 0; done < length; done += zeros.capacity()) {
                compressor.write(zeros.clear());
            }
            compressor.finish();
        }
        assertThat(plainLength(written.toByteArray())).isEqualTo(length);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lz4", "zstd", "deflate"})
    void aStreamOfCommandsIsReadableAfterEachFlushAtEitherEffort(String name) throws IOException {
        Codec codec = Codec.named(name);
        try (Compressor compressor = codec == null ? Compressor.deflate(target) : Compressor.of(codec, Envelope.COMMANDS, target)) {
            for (int round = 1; round <= 4; round++) {
                int before = written.size();
                compressor.compress(round % 2 == 1);
                compressor.write(ByteBuffer.wrap(SAMPLE));
                compressor.flush();
                assertThat(written.size() - before < SAMPLE.length / 10).as("round %d is compressed", round).isEqualTo(round % 2 == 1);
                try (PlainChannel plain = PlainChannel.ofCommands(channel(written.toByteArray(), 4096))) {
                    InputStream commands = Channels.newInputStream(plain);
                    for (int i = 0; i < round; i++) {
                        assertThat(commands.readNBytes(SAMPLE.length)).isEqualTo(SAMPLE);
                    }
                    assertThatThrownBy(commands::read).hasMessageContaining("truncated");
                }
            }
        }
    }
}
