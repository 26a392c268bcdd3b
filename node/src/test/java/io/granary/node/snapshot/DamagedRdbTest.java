package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.persistence.rdb.RdbException;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/** A damaged RDB is always refused completely, whatever types it contains and wherever the damage is. */
class DamagedRdbTest {

    private static final int HEADER_BYTES = 9;

    @TempDir
    private Path folder;

    /** An RDB with values of all types that this kind of server has saved. */
    private byte[] saved(Kind writer) throws IOException {
        try (LiveServer server = writer.start("--dir", folder.toString()); Connection client = server.connect()) {
            for (List<byte[]> request : SampleValues.requests()) {
                assertThat(client.ask(request).isError()).as(new String(request.get(1), StandardCharsets.ISO_8859_1)).isFalse();
            }
            for (String request : List.of(
                    "XGROUP CREATE stream:short readers 1-1", "XREADGROUP GROUP readers alice COUNT 2 STREAMS stream:short >",
                    "SAVE")) {
                assertThat(client.ask(CommandLine.split(request)).isError()).as(request).isFalse();
            }
        }
        return Files.readAllBytes(folder.resolve("dump.rdb"));
    }

    @ParameterizedTest
    @EitherServer
    @Tag("system")
    void aFileThatIsCutOrHasAFlippedBitIsRefusedAsAWhole(Kind writer) throws IOException {
        byte[] rdb = saved(writer);
        try (Data whole = new Data(false); Data data = new Data(false)) {
            assertThat(whole.load(rdb).keys()).isGreaterThan(12);
            data.put(0, "served", "1", Data.NO_EXPIRY);
            Map<String, String> before = data.content();
            long usedBefore = data.usedBytes();
            for (int length = 0; length < rdb.length; length++) {
                assertRefused(data, Arrays.copyOf(rdb, length), "cut at " + length);
            }
            for (int bit = 0; bit < rdb.length * Byte.SIZE; bit++) {
                byte[] flipped = rdb.clone();
                flipped[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
                // a flipped bit in the header can give versions 1 to 4, which have no checksum; all values are intact then
                if (!new String(flipped, 0, HEADER_BYTES, StandardCharsets.ISO_8859_1).matches("REDIS000[1-4]")) {
                    assertRefused(data, flipped, "bit " + bit % Byte.SIZE + " of byte " + bit / Byte.SIZE);
                }
            }
            assertThat(data.content()).isEqualTo(before);
            assertThat(data.usedBytes()).isEqualTo(usedBefore);
        }
    }

    private static void assertRefused(Data data, byte[] rdb, String damage) {
        assertThatThrownBy(() -> data.load(rdb)).as(damage).isInstanceOf(RdbException.class);
    }
}
