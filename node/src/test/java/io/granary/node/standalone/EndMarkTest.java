package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The end of the replies to a client that continues at another node. */
class EndMarkTest {

    private static final String WORD = "abcabd";

    /** Feeds the parts to a new mark. Returns what the client gets, with the text that waits for the next part in brackets. */
    private static String passed(List<String> parts) {
        EndMark mark = new EndMark(WORD);
        StringBuilder passed = new StringBuilder();
        for (String part : parts) {
            assertThat(mark.found()).isFalse();
            ByteBuf replies = mark.pass(Unpooled.copiedBuffer(part, StandardCharsets.US_ASCII));
            if (replies != null) {
                passed.append(replies.toString(StandardCharsets.US_ASCII));
                replies.release();
            }
        }
        return passed + (mark.found() ? "|" : "");
    }

    @Test
    void theMarkIsFoundWhereverTheReadsEnd() {
        String stream = "+abcOK\r\n$3\r\nabc\r\n" + WORD;
        String replies = stream.substring(0, stream.length() - WORD.length());
        for (int first = 0; first <= stream.length(); first++) {
            for (int second = first; second <= stream.length(); second++) {
                List<String> parts = List.of(
                        stream.substring(0, first), stream.substring(first, second), stream.substring(second));
                List<String> read = parts.stream().filter(part -> !part.isEmpty()).toList();
                assertThat(passed(read)).as("%s", read).isEqualTo(replies + "|");
            }
        }
    }

    @Test
    void wholeRepliesAreNeverDelayed() {
        assertThat(passed(List.of("$6\r\nabcabc\r\n", "+OK\r\n"))).isEqualTo("$6\r\nabcabc\r\n+OK\r\n");
    }

    /** A snapshot for a tool has no line end, and the connection ends behind it. */
    @Test
    void bytesThatOnlyBeginLikeTheMarkAreLeftAtTheEnd() {
        EndMark mark = new EndMark(WORD);
        mark.pass(Unpooled.copiedBuffer("0123ab", StandardCharsets.US_ASCII)).release();
        assertThat(mark.rest().toString(StandardCharsets.US_ASCII)).isEqualTo("ab");
        mark.pass(Unpooled.copiedBuffer("\r\n", StandardCharsets.US_ASCII)).release();
        assertThat(mark.rest()).isNull();
    }

    /** The end of a snapshot would wait for the next data. */
    @Test
    void noMarkBeginsLikeTheEndOfASnapshot() {
        assertThat(new String(EndMark.with("0a".repeat(20), new NodeId("1".repeat(40))).bytes(), StandardCharsets.US_ASCII))
                .doesNotMatch("^[0-9a-f].*");
    }

    @Test
    void bytesThatOnlyBeginLikeTheMarkArePassedOnWithTheNext() {
        assertThat(passed(List.of("$9\r\nabcab", "cabx", "\r\n"))).isEqualTo("$9\r\nabcabcabx\r\n");
    }
}
