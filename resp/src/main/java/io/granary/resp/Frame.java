package io.granary.resp;

import io.netty.buffer.ByteBuf;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A reply from a peer: one value of RESP2 or RESP3, on the heap. Texts have one character for each byte (ISO 8859-1), so they
 * preserve all bytes.
 */
public sealed interface Frame {

    /**
     * Decodes a value that Granary has encoded itself. Use a {@link FrameDecoder} for the bytes of a peer.
     *
     * @throws IllegalStateException if the bytes do not begin with a complete value
     */
    static Frame of(byte[] bytes) {
        FrameDecoder decoder = new FrameDecoder();
        decoder.feed(bytes);
        return first(decoder);
    }

    /** As {@link #of(byte[])}, for bytes in several buffers. Releases the buffers. */
    static Frame of(List<ByteBuf> chunks) {
        FrameDecoder decoder = new FrameDecoder();
        try {
            chunks.forEach(decoder::feed);
        } finally {
            chunks.forEach(ByteBuf::release);
        }
        return first(decoder);
    }

    private static Frame first(FrameDecoder decoder) {
        try {
            Frame frame = decoder.next();
            if (frame == null) {
                throw new IllegalStateException("an incomplete value");
            }
            return frame;
        } catch (ProtocolException damaged) {
            throw new IllegalStateException(damaged);
        }
    }

    /** A status reply such as {@code OK}. */
    record SimpleString(String text) implements Frame {}

    /** An error reply. The message begins with its code. */
    record ErrorFrame(String message) implements Frame {
        /** The first word of the message: {@code ERR}, {@code MOVED} ... */
        public String code() {
            int space = message.indexOf(' ');
            return space < 0 ? message : message.substring(0, space);
        }

        @Override
        public String text() {
            return message;
        }
    }

    record IntegerFrame(long value) implements Frame {
        @Override
        public String text() {
            return Long.toString(value);
        }
    }

    /** A string of any bytes. */
    record Bulk(byte[] bytes) implements Frame {
        public static Bulk of(String text) {
            return new Bulk(text.getBytes(StandardCharsets.ISO_8859_1));
        }

        @Override
        public String text() {
            return new String(bytes, StandardCharsets.ISO_8859_1);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Bulk bulk && Arrays.equals(bytes, bulk.bytes);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }

        @Override
        public String toString() {
            return "Bulk[" + CliText.of(this) + "]";
        }
    }

    /**
     * A null reply.
     *
     * @param type its type in the protocol: {@code $} for a missing string and {@code *} for a missing array in RESP2, {@code
     *     _} for null in RESP3
     */
    record Null(char type) implements Frame {}

    record Array(List<Frame> items) implements Frame {
        public Array {
            items = List.copyOf(items);
        }
    }

    /** Keys and values in the order in which they were sent. */
    record MapFrame(List<Pair> pairs) implements Frame {
        public MapFrame {
            pairs = List.copyOf(pairs);
        }

        /** The value of the first key with this text, or null if there is none. */
        public @Nullable Frame get(String key) {
            return pairs.stream().filter(pair -> pair.key().text().equals(key)).map(Pair::value).findFirst().orElse(null);
        }
    }

    /** One entry of a map. */
    record Pair(Frame key, Frame value) {}

    record SetFrame(List<Frame> items) implements Frame {
        public SetFrame {
            items = List.copyOf(items);
        }
    }

    /** Data without a request, such as a published message. */
    record Push(List<Frame> items) implements Frame {
        public Push {
            items = List.copyOf(items);
        }
    }

    /** A floating point number with the text that the peer has sent. */
    record DoubleFrame(String text) implements Frame {
        public double value() {
            return DoubleText.parse(text);
        }
    }

    record Bool(boolean value) implements Frame {}

    record BigNumber(BigInteger value) implements Frame {
        @Override
        public String text() {
            return value.toString();
        }
    }

    /** A text for people, with its format: {@code txt} or {@code mkd}. */
    record Verbatim(String format, String text) implements Frame {}

    /** The content of a status, an error, a string or a number. Do not call this method for other frames. */
    default String text() {
        throw new IllegalStateException("expected a text, got " + this);
    }

    /** The elements of an array, a set or a push. Do not call this method for other frames. */
    default List<Frame> items() {
        throw new IllegalStateException("expected an array, got " + this);
    }

    default boolean isError() {
        return this instanceof ErrorFrame;
    }
}
