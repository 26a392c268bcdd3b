package io.granary.node.features.following.link;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Finds REPLCONF GETACK in the chunks of a replication log, without decoding it. The word may also occur in a value, which only costs an
 * acknowledgement. Not thread-safe.
 */
final class AckRequests {

    private static final byte[] WORD = "\nGETACK\r".getBytes(StandardCharsets.US_ASCII);

    /** The length of the word's prefix with which the bytes so far end. Its first byte does not occur in it again. */
    private int matched;

    /** Whether a request ends in the remaining bytes of the next piece. Does not change the position. */
    boolean areIn(ByteBuffer piece) {
        boolean found = false;
        for (int i = piece.position(); i < piece.limit(); i++) {
            byte next = piece.get(i);
            matched = next == WORD[matched] ? matched + 1 : next == WORD[0] ? 1 : 0;
            if (matched == WORD.length) {
                found = true;
                matched = 0;
            }
        }
        return found;
    }
}
