package io.granary.modules.search.suggestion;

import io.granary.resp.DoubleText;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.packed.DoubleParser;
import io.granary.slots.packed.PackedElement;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A suggestion that FT.SUGGET returns. In the hash, the text is the field, and the value is the score, followed by a space and the payload
 * if there is one.
 *
 * @param score how well the suggestion fits, not the score in the hash
 */
record Suggestion(byte[] text, double score, byte @Nullable [] payload) {

    private static final char SEPARATOR = ' ';
    /** The bytes of a text, and strings with up to two bytes for a character. */
    private static final int COPIES = 5;

    /** The value of the field. */
    static byte[] value(double score, byte @Nullable [] payload) {
        String text = DoubleText.of(score);
        return (payload == null ? text : text + SEPARATOR + new String(payload, StandardCharsets.ISO_8859_1))
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The score in the value of a field; 0 if a client has written anything else there. */
    static double scoreIn(PackedElement value) {
        String text = text(value);
        int end = text.indexOf(SEPARATOR);
        double score = DoubleParser.parse(end < 0 ? text : text.substring(0, end));
        return Double.isNaN(score) ? 0 : score;
    }

    /** The payload in the value of a field; null if there is none. */
    static byte @Nullable [] payloadIn(PackedElement value) {
        String text = text(value);
        int end = text.indexOf(SEPARATOR);
        return end < 0 || end + 1 == text.length() ? null : text.substring(end + 1).getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String text(PackedElement value) {
        requireHeap(value.length());
        return value.text();
    }

    /** Throws the error for the client unless the heap has room for the copies of a text. */
    static void requireHeap(long textBytes) {
        HeapRoom.requireIfLong(COPIES * textBytes);
    }
}
