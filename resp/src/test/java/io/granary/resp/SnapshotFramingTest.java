package io.granary.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class SnapshotFramingTest {

    private static final String MARK = "0123456789".repeat(4);
    private static final String RDB = "REDIS" + MARK.substring(1) + "content".repeat(10);

    /** Feeds a stream in pieces until the snapshot is complete. Returns the snapshot and the unread bytes. */
    private static List<String> split(String line, String stream, int pieceBytes) throws IOException {
        SnapshotFraming framing = SnapshotFraming.require(line);
        ByteBuffer bytes = StandardCharsets.ISO_8859_1.encode(stream);
        StringBuilder snapshot = new StringBuilder();
        for (int end = pieceBytes; !framing.isComplete() && end < stream.length() + pieceBytes; end += pieceBytes) {
            bytes.limit(Math.min(end, stream.length()));
            framing.accept(bytes, piece -> snapshot.append(StandardCharsets.ISO_8859_1.decode(piece)));
        }
        assertThat(framing.isComplete()).isTrue();
        assertThat(framing.passed()).isEqualTo(snapshot.length());
        return List.of(snapshot.toString(), stream.substring(bytes.position()));
    }

    @Test
    void theEndIsFoundWithPiecesOfEachSize() throws IOException {
        for (int bytes = 1; bytes < 200; bytes++) {
            assertThat(split(SnapshotFraming.announcement(MARK).strip(), RDB + MARK, bytes)).containsExactly(RDB, "");
            assertThat(split("$" + RDB.length(), RDB + "PING", bytes)).containsExactly(RDB, "PING");
        }
    }

    @Test
    void otherLinesAreRefused() {
        assertThatThrownBy(() -> SnapshotFraming.require("-ERR busy")).hasMessage("ERR busy");
        assertThatThrownBy(() -> SnapshotFraming.require("$EOF:short")).hasMessage("no snapshot: $EOF:short");
        assertThat(SnapshotFraming.of("$-1")).isNull();
    }
}
