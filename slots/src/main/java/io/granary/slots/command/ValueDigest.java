package io.granary.slots.command;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * Receives the elements of one value for a digest. Values with an order call {@link #ordered} for each element. The other
 * values call {@link #part} for each string of an element, and then {@link #endElement}. The order of their elements does not
 * change the digest.
 */
public interface ValueDigest {

    /** Adds the next element of a value with an order. */
    void ordered(MemorySegment bytes, long offset, long length);

    /** Adds a text of ASCII characters as the next element of a value with an order. */
    default void ordered(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        ordered(MemorySegment.ofArray(bytes), 0, bytes.length);
    }

    /** Adds an element of a value without an order. The element has only one string. */
    void unordered(MemorySegment bytes, long offset, long length);

    /** Adds one of several strings of an element. */
    void part(MemorySegment bytes, long offset, long length);

    /** Adds a text of ASCII characters as one of several strings of an element. */
    default void part(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        part(MemorySegment.ofArray(bytes), 0, bytes.length);
    }

    /** The number that stands for a score in this digest. */
    default double canonical(double score) {
        return score;
    }

    /** The current element expires at this Unix time. */
    void expires(long atMs);

    /** Ends an element after all its parts were added. */
    void endElement();
}
