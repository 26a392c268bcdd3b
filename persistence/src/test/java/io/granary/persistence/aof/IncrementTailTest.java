package io.granary.persistence.aof;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.persistence.disk.FileDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IncrementTailTest {

    private static final String PING = "*1\r\n$4\r\nPING\r\n";

    @TempDir
    private Path folder;

    /** The offset is the same, wherever a piece of the file begins. */
    private long offset(byte[] content) throws IOException {
        Path file = folder.resolve("file");
        Files.write(file, content);
        long offset = IncrementTail.offset(new FileDisk(), file);
        for (int pieceBytes = 1; pieceBytes <= content.length; pieceBytes++) {
            assertThat(IncrementTail.offset(new FileDisk(), file, pieceBytes)).as("pieces of %d bytes", pieceBytes).isEqualTo(offset);
        }
        return offset;
    }

    @Test
    void theLastIdIsFoundAndNoValueIsTakenForOne() throws IOException {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        IncrementWriter writer = new IncrementWriter(Channels.newChannel(content), 0);
        writer.begin("1".repeat(40), 0);
        writer.log(List.of(ByteBuffer.wrap(PING.getBytes(US_ASCII))), PING.length(), 1_700_000_000);
        writer.history("2".repeat(40));
        writer.log(List.of(ByteBuffer.wrap(PING.getBytes(US_ASCII))), 2L * PING.length(), 1_700_000_001);
        String value = "\r\n" + new String(Annotation.history("3".repeat(40), 0), US_ASCII);
        writer.commands(ByteBuffer.wrap(("*2\r\n$4\r\nECHO\r\n$" + value.length() + "\r\n" + value + "\r\n").getBytes(US_ASCII)));
        Path file = Files.write(folder.resolve("file"), content.toByteArray());
        for (int pieceBytes = 1; pieceBytes <= content.size(); pieceBytes++) {
            assertThat(IncrementTail.historyId(new FileDisk(), file, pieceBytes)).as("pieces of %d", pieceBytes).isEqualTo("2".repeat(40));
        }
        assertThat(IncrementTail.historyId(new FileDisk(), Files.writeString(file, PING))).isNull();
    }

    @Test
    void theLastWholeBatchTellsTheOffset() throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        IncrementWriter writer = new IncrementWriter(Channels.newChannel(file), 0);
        writer.place(100);
        writer.begin("0".repeat(40), -1);
        assertThat(offset(file.toByteArray())).isEqualTo(100);
        writer.log(List.of(ByteBuffer.wrap(PING.getBytes(US_ASCII))), 114, 0);
        writer.log(List.of(ByteBuffer.wrap(PING.getBytes(US_ASCII))), 128, 0);
        byte[] content = file.toByteArray();
        assertThat(offset(content)).isEqualTo(128);
        assertThat(offset(Arrays.copyOf(content, content.length - 1))).isEqualTo(114);
        assertThat(offset(PING.getBytes(US_ASCII))).isEqualTo(IncrementTail.UNKNOWN);
        assertThat(offset(new byte[0])).isEqualTo(IncrementTail.UNKNOWN);
    }
}
