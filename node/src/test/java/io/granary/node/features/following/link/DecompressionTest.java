package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.util.Arrays;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Test;

final class DecompressionTest {

    private static Decompression of(byte[] compressed) {
        return new Decompression(Channels.newChannel(new ByteArrayInputStream(compressed)));
    }

    @Test
    void theReaderGetsAllBytesInItsOwnPiecesBeforeMoreInputIsNeeded() throws IOException {
        int length = 100_000;
        byte[] compressed = new byte[length];
        Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
        deflater.setInput(new byte[length]);
        int written = deflater.deflate(compressed, 0, length, Deflater.SYNC_FLUSH);
        deflater.end();

        ByteBuffer piece = ByteBuffer.allocate(10);
        try (Decompression stream = of(Arrays.copyOf(compressed, written))) {
            for (int read = 0; read < length; read += piece.capacity()) {
                assertThat(stream.read(piece.clear())).isEqualTo(piece.capacity());
            }
            assertThatThrownBy(() -> stream.read(piece.clear())).isInstanceOf(IOException.class).hasMessageContaining("has ended");
        }
    }

    @Test
    void aDamagedStreamIsAnError() throws IOException {
        try (Decompression stream = of(new byte[] {-1, -1, -1})) {
            assertThatThrownBy(() -> stream.read(ByteBuffer.allocate(10))).isInstanceOf(IOException.class)
                    .hasMessageContaining("is damaged");
        }
    }
}
