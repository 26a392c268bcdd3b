package io.granary.node.standalone;

import io.granary.gossip.NodeId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Finds the mark with which the owner of the standalone server ends the replies to a joined client. The joined nodes do not decode the
 * replies, so the mark is a random word that only they know.
 *
 * <p>BACKGROUND. The owner sends nothing behind the mark, so the mark is always at the end of what has arrived. It has no line end, and
 * each reply ends with one. So bytes at the end that could begin a mark are either inside a reply, of which more will come, or they
 * belong to the mark. They can wait for the next read without delaying a client. Only a snapshot for a replica or a tool has no line end.
 * It ends with hexadecimal digits, so the mark begins with another letter.
 */
final class EndMark {

    /** The longest mark that owners accept. */
    static final int BYTES_MAX = 64;

    /** Begins the marks of nodes that send {@link ReceiptReports}. Those of release 0.7 begin with another letter. */
    private static final String REPORTING = "s";

    private final String word;
    private final byte[] mark;
    /** How many bytes at the beginning of the mark have arrived, and are not passed on yet. */
    private int held;

    /**
     * A new mark. It ends with the ID of the node that forwards the client.
     *
     * @param word at least 23 random letters and digits
     */
    static EndMark with(String word, NodeId node) {
        return new EndMark(REPORTING + word.substring(0, BYTES_MAX - 1 - NodeId.LENGTH) + node.hex());
    }

    /** The node that has made a mark; null if the mark does not name it. */
    static @Nullable NodeId nodeOf(String mark) {
        String id = mark.length() == BYTES_MAX ? mark.substring(BYTES_MAX - NodeId.LENGTH) : "";
        return NodeId.isValid(id) ? new NodeId(id) : null;
    }

    /** Whether the node that has made a mark reports what its client has received. */
    static boolean isReported(String mark) {
        return mark.startsWith(REPORTING);
    }

    /** @param word the whole mark */
    EndMark(String word) {
        this.word = word;
        mark = word.getBytes(StandardCharsets.US_ASCII);
    }

    String word() {
        return word;
    }

    byte[] bytes() {
        return mark;
    }

    /** Whether the whole mark has arrived. */
    boolean found() {
        return held == mark.length;
    }

    /** Takes the next bytes of the stream. Returns those that belong to the client, or null if there are none now. */
    @Nullable ByteBuf pass(ByteBuf bytes) {
        int length = bytes.readableBytes();
        if (held == 0 && length > 0 && bytes.getByte(bytes.writerIndex() - 1) == '\n') {
            return bytes;
        }
        int total = held + length;
        int begun = Math.min(total, mark.length);
        while (begun > 0 && !endsWith(bytes, total, begun)) {
            begun--;
        }
        int passed = total - begun;
        int ofHeld = Math.min(held, passed);
        held = begun;
        if (passed == 0) {
            bytes.release();
            return null;
        }
        bytes.writerIndex(bytes.writerIndex() - (length - (passed - ofHeld)));
        return ofHeld == 0 ? bytes
                : bytes.alloc().compositeBuffer(2).addComponents(true, bytes.alloc().buffer(ofHeld).writeBytes(mark, 0, ofHeld), bytes);
    }

    /** The bytes that looked like the beginning of the mark, when no more will come; null if there are none. */
    @Nullable ByteBuf rest() {
        return held == 0 || found() ? null : Unpooled.wrappedBuffer(mark, 0, held);
    }

    /** Whether the held bytes and the new ones end with the first {@code begun} bytes of the mark. */
    private boolean endsWith(ByteBuf bytes, int total, int begun) {
        for (int i = 0; i < begun; i++) {
            int at = total - begun + i;
            byte next = at < held ? mark[at] : bytes.getByte(bytes.readerIndex() + at - held);
            if (next != mark[i]) {
                return false;
            }
        }
        return true;
    }
}
