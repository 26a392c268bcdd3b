package io.granary.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import org.junit.jupiter.api.Test;

class ReplyReaderTest {

    private static final int[] BUFFER_SIZES = {1, 2, 3, 7, 41, 1023, 1024, 1025, 65_536};

    private static ReplyReader reader(String input, int bufferBytes) {
        return ReplyReader.of(Channels.newChannel(new ByteArrayInputStream(input.getBytes(ISO_8859_1))), ByteBuffer.allocate(bufferBytes));
    }

    @Test
    void framesLinesAndPiecesAlternateAtEachBoundaryOfTheBuffer() throws IOException {
        String value = "v\r\n".repeat(700);
        String bulk = "$2100\r\n" + value + "\r\n";
        for (int size : BUFFER_SIZES) {
            try (ReplyReader replies = reader(("*2\r\n:1\r\n" + bulk + "+OK\r\n" + bulk + "-ERR no\r\n").repeat(20), size)) {
                for (int round = 0; round < 20; round++) {
                    assertThat(replies.frame().items().getLast().text()).isEqualTo(value);
                    assertThat(replies.frame().text()).isEqualTo("OK");
                    assertThat(replies.line()).isEqualTo("$2100");
                    StringBuilder content = new StringBuilder();
                    replies.readBulk(2100, piece -> content.append(ISO_8859_1.decode(piece)));
                    assertThat(content.toString()).isEqualTo(value);
                    assertThat(replies.frame().isError()).isTrue();
                }
                assertThatThrownBy(replies::line).isInstanceOf(EOFException.class);
            }
        }
    }

    @Test
    void aSnapshotFollowsKeepalivesAndLeavesTheLogUnread() throws IOException {
        for (int size : BUFFER_SIZES) {
            try (ReplyReader replies = reader("\n\n$5\r\nREDIS+log\r\n", size)) {
                StringBuilder snapshot = new StringBuilder();
                replies.readSnapshot(SnapshotFraming.require(replies.line()), piece -> snapshot.append(ISO_8859_1.decode(piece)));
                assertThat(snapshot.toString()).isEqualTo("REDIS");
                assertThat(replies.line()).isEqualTo("+log");
            }
        }
    }

    @Test
    void aSnapshotWithoutItsMarkIsIncomplete() throws IOException {
        try (ReplyReader replies = reader(SnapshotFraming.announcement("m".repeat(40)) + "REDIS" + "m".repeat(39), 16)) {
            SnapshotFraming framing = SnapshotFraming.require(replies.line());
            assertThatThrownBy(() -> replies.readSnapshot(framing, _ -> { })).isInstanceOf(EOFException.class);
        }
    }

    @Test
    void limitsOfFramesStillHoldAfterALine() throws IOException {
        try (ReplyReader replies = reader("+a\r\n+b\r\n$100\r\n" + "x".repeat(100) + "\r\n", 1024)) {
            replies.limitFrames(50, 4);
            assertThat(replies.frame().text()).isEqualTo("a");
            assertThat(replies.line()).isEqualTo("+b");
            assertThatThrownBy(replies::frame).isInstanceOf(ProtocolException.class);
        }
    }

    @Test
    void anEndlessLineIsRefused() throws IOException {
        try (ReplyReader replies = reader("x".repeat(100_000), 1024)) {
            assertThatThrownBy(replies::line).hasMessage("the other server answers with a line of more than 65536 bytes");
        }
    }
}
