package io.granary.resp;

import io.granary.resp.Frame.Array;
import io.granary.resp.Frame.BigNumber;
import io.granary.resp.Frame.Bool;
import io.granary.resp.Frame.Bulk;
import io.granary.resp.Frame.DoubleFrame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.resp.Frame.MapFrame;
import io.granary.resp.Frame.Null;
import io.granary.resp.Frame.Pair;
import io.granary.resp.Frame.Push;
import io.granary.resp.Frame.SetFrame;
import io.granary.resp.Frame.SimpleString;
import io.granary.resp.Frame.Verbatim;
import io.netty.buffer.ByteBuf;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the replies of one server, RESP2 or RESP3, from bytes that arrive in any pieces. The size and the depth of a reply are
 * limited. Memory is allocated as bytes arrive, and never because of a length in a header. Redis does not send attributes and
 * streamed values, so the decoder refuses them.
 *
 * <p>Source: the RESP specification.
 */
public final class FrameDecoder {

    private static final int DEFAULT_MAX_BYTES = 1 << 30;
    private static final int DEFAULT_MAX_DEPTH = 64;
    private static final int INITIAL_BYTES = 1024;
    private static final int KEPT_BYTES_MAX = 1 << 18;
    /** The length of the shortest frame, {@code _\r\n}. */
    private static final int LEAST_FRAME_BYTES = 3;
    private static final int LINE_END_BYTES = 2;
    private static final int FORMAT_BYTES = 4;

    /** An aggregate whose elements are still arriving. The {@code size} of a map counts its keys and values. */
    private record Open(char type, long size, List<Frame> items) {}

    private final int maxBytes;
    private final int maxDepth;
    private final Deque<Open> open = new ArrayDeque<>();

    private byte[] bytes = new byte[INITIAL_BYTES];
    private int read;
    private int written;
    /** The position up to which the incomplete line was searched for its end. */
    private int searched;
    /** The number of bytes of the present reply before {@link #read}. */
    private long frameBytes;
    /** The type of the string whose bytes are still arriving; 0 if there is none. */
    private char stringType;
    private int stringLength;
    /** The bytes of that string after {@link #stringLength} that are still to be discarded. */
    private int surplus;
    private int keptStringBytes = Integer.MAX_VALUE;

    public FrameDecoder() {
        this(DEFAULT_MAX_BYTES, DEFAULT_MAX_DEPTH);
    }

    /**
     * @param maxBytes the maximum size of a reply
     * @param maxDepth the maximum depth of nested aggregates
     */
    public FrameDecoder(int maxBytes, int maxDepth) {
        this.maxBytes = maxBytes;
        this.maxDepth = maxDepth;
    }

    /** From now on, keeps only so many bytes of each bulk string. The rest is discarded as it arrives, and takes no memory. */
    public void truncateStrings(int keptBytes) {
        keptStringBytes = keptBytes;
    }

    public void feed(byte[] source) {
        feed(source, 0, source.length);
    }

    public void feed(byte[] source, int offset, int length) {
        reserve(length);
        System.arraycopy(source, offset, bytes, written, length);
        written += length;
    }

    /** Reads all remaining bytes of the buffer. */
    public void feed(ByteBuffer source) {
        int length = source.remaining();
        reserve(length);
        source.get(bytes, written, length);
        written += length;
    }

    /** Reads all readable bytes of the buffer. */
    public void feed(ByteBuf source) {
        int length = source.readableBytes();
        reserve(length);
        source.readBytes(bytes, written, length);
        written += length;
    }

    private void reserve(int length) {
        if (bytes.length - written >= length) {
            return;
        }
        int kept = written - read;
        int needed = Math.addExact(kept, length);
        byte[] target = needed <= bytes.length / 2 ? bytes : new byte[Math.max(needed, bytes.length + (bytes.length >> 1))];
        System.arraycopy(bytes, read, target, 0, kept);
        bytes = target;
        searched = Math.max(0, searched - read);
        read = 0;
        written = kept;
    }

    /** The number of bytes that belong to no returned reply yet, without those in the finished elements of incomplete aggregates. */
    public int buffered() {
        return written - read;
    }

    /** Forgets the bytes that follow the last returned reply, and returns their number. */
    int discardBuffered() {
        int discarded = buffered();
        written = read;
        searched = Math.min(searched, read);
        return discarded;
    }

    /** The next reply, or null if it has not arrived completely. */
    public @Nullable Frame next() throws ProtocolException {
        while (true) {
            Frame frame = element();
            if (frame == null) {
                return null;
            }
            while (!open.isEmpty()) {
                Open parent = open.peek();
                parent.items().add(frame);
                if (parent.items().size() < parent.size()) {
                    break;
                }
                open.pop();
                frame = aggregate(parent.type(), parent.items());
            }
            if (open.isEmpty()) {
                frameBytes = 0;
                shrink();
                return frame;
            }
        }
    }

    /** An idle connection must not keep the heap of its longest string. */
    private void shrink() {
        if (read == written && bytes.length > KEPT_BYTES_MAX) {
            bytes = new byte[INITIAL_BYTES];
            read = 0;
            written = 0;
            searched = 0;
        }
    }

    /**
     * The next value that is not an aggregate. Headers of aggregates are read on the way. Null if the value has not arrived
     * completely.
     */
    private @Nullable Frame element() throws ProtocolException {
        while (true) {
            if (stringType != 0) {
                return string();
            }
            int end = lineEnd();
            if (end < 0) {
                return null;
            }
            char type = (char) (bytes[read] & 0xFF);
            String rest = new String(bytes, read + 1, end - read - 1, StandardCharsets.ISO_8859_1);
            skip(end + LINE_END_BYTES - read);
            Frame frame = switch (type) {
                case '$', '=', '!' -> beginString(type, rest);
                case '*', '%', '~', '>' -> beginAggregate(type, rest);
                default -> scalar(type, rest);
            };
            if (frame != null) {
                return frame;
            }
        }
    }

    private static Frame scalar(char type, String rest) throws ProtocolException {
        return switch (type) {
            case '+' -> new SimpleString(rest);
            case '-' -> new ErrorFrame(rest);
            case ':' -> new IntegerFrame(integer(rest));
            case ',' -> number(rest);
            case '(' -> bigNumber(rest);
            case '#' -> bool(rest);
            case '_' -> new Null('_');
            case '|' -> throw new ProtocolException("attributes are not supported");
            default -> throw new ProtocolException("a reply begins with " + CliText.of(Bulk.of(String.valueOf(type))));
        };
    }

    private static DoubleFrame number(String text) throws ProtocolException {
        DoubleFrame number = new DoubleFrame(text);
        try {
            number.value();
        } catch (NumberFormatException _) {
            throw new ProtocolException("not a double: " + text);
        }
        return number;
    }

    private static BigNumber bigNumber(String text) throws ProtocolException {
        try {
            return new BigNumber(new BigInteger(text));
        } catch (NumberFormatException _) {
            throw new ProtocolException("not a big number: " + text);
        }
    }

    private static Bool bool(String text) throws ProtocolException {
        return switch (text) {
            case "t" -> new Bool(true);
            case "f" -> new Bool(false);
            default -> throw new ProtocolException("not a boolean: " + text);
        };
    }

    private static long integer(String text) throws ProtocolException {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException _) {
            throw new ProtocolException("not an integer: " + text);
        }
    }

    /** The length or size in a header. -1 stands for null in RESP2. */
    private static long size(char type, String text) throws ProtocolException {
        if (text.equals("?")) {
            throw new ProtocolException("streamed values are not supported");
        }
        long size = integer(text);
        if (size < 0 && !(size == -1 && (type == '$' || type == '*'))) {
            throw new ProtocolException("negative length: " + type + size);
        }
        return size;
    }

    private @Nullable Frame beginString(char type, String text) throws ProtocolException {
        long length = size(type, text);
        if (length < 0) {
            return new Null('$');
        }
        if (length > maxBytes - frameBytes - LINE_END_BYTES) {
            throw tooLong();
        }
        stringType = type;
        stringLength = type == '$' ? (int) Math.min(length, keptStringBytes) : (int) length;
        surplus = (int) length - stringLength;
        return null;
    }

    /** The string after a header, or null if it has not arrived completely. */
    private @Nullable Frame string() throws ProtocolException {
        if (surplus > 0 && written - read > stringLength) {
            discardSurplus();
        }
        if (surplus > 0 || written - read - LINE_END_BYTES < stringLength) {
            return null;
        }
        int end = read + stringLength;
        if (bytes[end] != '\r' || bytes[end + 1] != '\n') {
            throw new ProtocolException("a string of " + stringLength + " bytes does not end after them");
        }
        byte[] content = Arrays.copyOfRange(bytes, read, end);
        skip(stringLength + LINE_END_BYTES);
        char type = stringType;
        stringType = 0;
        return switch (type) {
            case '=' -> verbatim(content);
            case '!' -> new ErrorFrame(new String(content, StandardCharsets.ISO_8859_1));
            default -> new Bulk(content);
        };
    }

    private void discardSurplus() {
        int from = read + stringLength;
        int discarded = Math.min(surplus, written - from);
        System.arraycopy(bytes, from + discarded, bytes, from, written - from - discarded);
        written -= discarded;
        surplus -= discarded;
    }

    private static Verbatim verbatim(byte[] content) throws ProtocolException {
        if (content.length < FORMAT_BYTES || content[FORMAT_BYTES - 1] != ':') {
            throw new ProtocolException("a verbatim string without a format");
        }
        String text = new String(content, StandardCharsets.ISO_8859_1);
        return new Verbatim(text.substring(0, FORMAT_BYTES - 1), text.substring(FORMAT_BYTES));
    }

    private @Nullable Frame beginAggregate(char type, String text) throws ProtocolException {
        long size = size(type, text);
        if (size < 0) {
            return new Null('*');
        }
        if (size > (maxBytes - frameBytes) / LEAST_FRAME_BYTES) {
            throw tooLong();
        }
        if (size == 0) {
            return aggregate(type, List.of());
        }
        if (open.size() == maxDepth) {
            throw new ProtocolException("aggregates nested deeper than " + maxDepth);
        }
        open.push(new Open(type, type == '%' ? size * 2 : size, new ArrayList<>()));
        return null;
    }

    private static Frame aggregate(char type, List<Frame> items) {
        return switch (type) {
            case '%' -> map(items);
            case '~' -> new SetFrame(items);
            case '>' -> new Push(items);
            default -> new Array(items);
        };
    }

    private static MapFrame map(List<Frame> items) {
        List<Pair> pairs = new ArrayList<>(items.size() / 2);
        for (int i = 0; i < items.size(); i += 2) {
            pairs.add(new Pair(items.get(i), items.get(i + 1)));
        }
        return new MapFrame(pairs);
    }

    /** The end of the line that begins at {@link #read}, or -1 if the end has not arrived. */
    private int lineEnd() throws ProtocolException {
        for (int i = Math.max(read, searched); i < written - 1; i++) {
            if (bytes[i] == '\r' || bytes[i] == '\n') {
                if (bytes[i] == '\n' || bytes[i + 1] != '\n') {
                    throw new ProtocolException("a line is broken by a stray line end");
                }
                if (i == read) {
                    throw new ProtocolException("an empty line");
                }
                return i;
            }
        }
        searched = Math.max(read, written - 1);
        if (frameBytes + written - read > maxBytes) {
            throw tooLong();
        }
        return -1;
    }

    private void skip(int length) throws ProtocolException {
        read += length;
        frameBytes += length;
        if (frameBytes > maxBytes) {
            throw tooLong();
        }
    }

    private ProtocolException tooLong() {
        return new ProtocolException("a reply longer than " + maxBytes + " bytes");
    }
}
