package io.granary.resp;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Finds the requests in the bytes that a client has sent: arrays of bulk strings ({@code *2\r\n$3\r\nGET\r\n$1\r\nk\r\n}), or
 * inline lines ({@code GET k}) as typed into a terminal. Each connection has its own decoder. A decoded request refers to the
 * received bytes, without any copy or allocation. Only the arguments of an inline request are unquoted into the decoder's own
 * memory. The decoder accepts what Redis accepts (for example, any two bytes after an argument). It refuses everything else
 * with the error texts of Redis.
 *
 * <h2>The fast path</h2>
 * In a complete request, there are at least eight bytes from the end of each argument to the end of the next one: {@code
 * \r\n$d\r\n}, then at least the two bytes that end it. So the decoder loads eight bytes from the end of the last argument.
 * They contain its line end, the next header if it has up to three digits, and the line end of this header. A single masked
 * comparison checks all of them. The header of the whole request, {@code *d\r\n}, also ends with a line end, so the first
 * argument needs no special case. In any other case, such as longer numbers or the end of the input, a slower method reads the
 * header.
 *
 * <h2>Requests in parts</h2>
 * Between two calls the decoder keeps the number of missing arguments, the end of the last argument, and how far it has
 * searched the unfinished header line for its end. Complete arguments stay in the {@link Request}. If an argument is
 * incomplete, the decoder later reads its header again, but not the argument itself. A header has at most two dozen bytes. All
 * positions are relative to the beginning of the request, so the caller may move the bytes. For a request with very many
 * arguments, the decoder does not keep the positions of the arguments. It only searches for the end of the request while the
 * bytes arrive, and then reads the whole request a second time. Otherwise connections that send such requests slowly would
 * fill the heap.
 *
 * <p>Source: networking.c of Redis 7.4. There are two intended differences. A line that is too long is always refused at the
 * same byte, even if it arrives in several pieces. And a zero byte does not hide the end of a line.
 */
public final class RequestDecoder {
    /** The result of {@link #decode}. */
    public enum Result {
        /** A complete request, which is now in the {@link Request}. It ends at {@link #consumed()}. */
        COMPLETE,
        /** An empty request: a blank line or {@code *0}. It ends at {@link #consumed()}. */
        EMPTY,
        /** The beginning of a request, whose rest has not arrived yet. */
        INCOMPLETE,
        /** The bytes are invalid or exceed a limit. The decoder cannot parse any bytes after them. */
        ERROR
    }

    /** {@code *d\r\n} without the digit d, in the low half of a little-endian word. */
    private static final long COUNT = 0x0A0D_002AL;
    private static final long COUNT_MASK = 0xFFFF_00FFL;
    /** {@code \r\n$d\r\n}, {@code \r\n$dd\r\n} and {@code \r\n$ddd\r\n} without the digits. */
    private static final long ONE_DIGIT = 0x0000_0A0D_0024_0A0DL;
    private static final long ONE_DIGIT_MASK = 0x0000_FFFF_00FF_FFFFL;
    private static final long TWO_DIGITS = 0x000A_0D00_0024_0A0DL;
    private static final long TWO_DIGITS_MASK = 0x00FF_FF00_00FF_FFFFL;
    private static final long THREE_DIGITS = 0x0A0D_0000_0024_0A0DL;
    private static final long THREE_DIGITS_MASK = 0xFFFF_0000_00FF_FFFFL;

    /** The line has no end yet. More bytes may complete it. */
    private static final int UNFINISHED = -1;
    /** The bytes are invalid or exceed a limit. */
    private static final int REFUSED = -2;

    private static final int LONGEST_NUMBER = 19;
    private static final String WITHOUT_A_WORD = "";

    private static final int LEAST_UNQUOTED_BYTES = 1024;

    /** The maximum number of arguments in an incomplete request whose positions are kept. */
    private static final int KEPT_ARGUMENTS = 1024;

    private RequestLimits limits;
    /** Memory for the arguments of the last inline request. */
    private MemorySegment unquoted = MemorySegment.NULL;

    /** The number of missing arguments of the incomplete request; 0 between requests. */
    private int argumentsLeft;
    /** Whether the positions of the earlier arguments were not kept. */
    private boolean placesDropped;
    /** The beginning of the incomplete request in the caller's bytes, at the time of the last call. */
    private int start;
    /** The end of the last complete argument or header, before its line end. It is relative to {@link #start}. */
    private int position;
    /** The position up to which the incomplete line was searched for its end. It is relative to {@link #start}. */
    private int searched;

    private int consumed;
    private long missing;
    private long number;
    private String error = "";
    private boolean foreignProtocol;

    public RequestDecoder(RequestLimits limits) {
        this.limits = limits;
    }

    /** Changes the limits for all requests, and all parts of requests, that follow. */
    public void limits(RequestLimits newLimits) {
        limits = newLimits;
    }

    /** Discards the state of an incomplete request. The caller will pass its bytes again from the beginning. */
    public void reset() {
        argumentsLeft = 0;
        placesDropped = false;
        searched = 0;
    }

    /** The index after the request that was found last. */
    public int consumed() {
        return consumed;
    }

    /**
     * After INCOMPLETE: the minimum number of missing bytes. This number comes from the client. The caller may prepare for it,
     * but must not allocate all of it at once.
     */
    public long missing() {
        return missing;
    }

    /**
     * After ERROR: the error text for the client, {@code Protocol error: ...}, which is sent with the code {@code ERR}. It is
     * empty if the connection must be closed without a reply, as for a foreign protocol or a request beyond
     * {@code maxQueryBytes}.
     */
    public String error() {
        return error;
    }

    /** After ERROR: whether the client uses HTTP. This happens if a browser is tricked into an attack on the server. */
    public boolean foreignProtocol() {
        return foreignProtocol;
    }

    /**
     * Decodes the request that begins at {@code from}.
     *
     * <p>After INCOMPLETE, call this method again with the same bytes and more. The bytes may have moved, even to another
     * segment: {@code from} is the present beginning of the request. {@code out} must be the same object.
     *
     * @param in  native memory
     * @param to  the end of what has arrived
     * @param out filled on COMPLETE; its arguments lie in {@code in}, those of an inline line in memory that stays as it is
     *     until the next inline line is decoded
     */
    public Result decode(MemorySegment in, int from, int to, Request out) {
        if (placesDropped) {
            return findEnd(in, from, to, out);
        }
        if (argumentsLeft != 0) {
            out.rebase(in, from - start);
            start = from;
            return arguments(in, from + position, to, argumentsLeft, out);
        }
        start = from;
        if (to - from >= Long.BYTES) {
            long word = getLong(in, from);
            int count = (int) (word >>> 8 & 0xFF) - '0';
            if ((word & COUNT_MASK) == COUNT && count > 0 && count < 10) {
                out.begin(in, from);
                return arguments(in, from + 2, to, count, out);
            }
        }
        return begin(in, from, to, out);
    }

    /** Reads the {@code left} arguments that follow the line end at {@code first}. */
    private Result arguments(MemorySegment in, int first, int to, int left, Request out) {
        int at = first;
        for (int rest = left; rest > 0; rest--) {
            long word = to - at >= Long.BYTES ? getLong(in, at) : 0;
            int one = (int) (word >>> 24 & 0xFF) - '0';
            int two = (int) (word >>> 32 & 0xFF) - '0';
            int length;
            int body;
            if ((word & ONE_DIGIT_MASK) == ONE_DIGIT && digit(one)) {
                length = one;
                body = at + 6;
            } else if ((word & TWO_DIGITS_MASK) == TWO_DIGITS && leadingDigit(one) && digit(two)) {
                length = one * 10 + two;
                body = at + 7;
            } else {
                body = bulkHeader(in, at, to, word);
                if (body < 0) {
                    return body == REFUSED ? Result.ERROR : suspend(at, rest, to + 1L, to, out);
                }
                length = (int) number;
            }
            if (to - body - 2 < length) {
                return suspend(at, rest, body + length + 2L, to, out);
            }
            out.add(body, length);
            at = body + length;
        }
        argumentsLeft = 0;
        searched = 0;
        consumed = at + 2;
        return Result.COMPLETE;
    }

    private Result suspend(int at, int rest, long needed, int to, Request out) {
        if (out.count() > KEPT_ARGUMENTS) {
            placesDropped = true;
            out.trim();
        }
        return suspend(at, rest, needed, to);
    }

    /**
     * Continues a request whose arguments' positions were not kept. First finds the end of the request, and then decodes it as
     * if all of it had just arrived.
     */
    private Result findEnd(MemorySegment in, int from, int to, Request out) {
        start = from;
        int at = from + position;
        for (int rest = argumentsLeft; rest > 0; rest--) {
            int body = bulkHeader(in, at, to, 0);
            if (body < 0) {
                return body == REFUSED ? Result.ERROR : suspend(at, rest, to + 1L, to);
            }
            if (to - body - 2 < number) {
                return suspend(at, rest, body + number + 2L, to);
            }
            at = body + (int) number;
        }
        reset();
        return decode(in, from, to, out);
    }

    private static boolean digit(int value) {
        return value >= 0 && value <= 9;
    }

    private static boolean leadingDigit(int value) {
        return value >= 1 && value <= 9;
    }

    /**
     * Reads the header that follows the line end at {@code at}. Its first bytes are in {@code word}, unless {@code word} is 0.
     *
     * @return the index after the header, with the length in {@link #number}; or {@link #UNFINISHED}; or {@link #REFUSED}
     */
    private int bulkHeader(MemorySegment in, int at, int to, long word) {
        if ((word & THREE_DIGITS_MASK) == THREE_DIGITS) {
            int one = (int) (word >>> 24 & 0xFF) - '0';
            int two = (int) (word >>> 32 & 0xFF) - '0';
            int three = (int) (word >>> 40 & 0xFF) - '0';
            if (leadingDigit(one) && digit(two) && digit(three)) {
                number = one * 100L + two * 10L + three;
                return at + 8;
            }
        }
        return unusualBulkHeader(in, at + 2, to);
    }

    private int unusualBulkHeader(MemorySegment in, int line, int to) {
        int end = lineEnd(in, line, to, '\r');
        if (end == REFUSED) {
            return refuse("Protocol error: too big bulk count string");
        }
        if (end == UNFINISHED || end + 2 > to) {
            return UNFINISHED;
        }
        byte type = getByte(in, line);
        if (type != '$') {
            return refuse("Protocol error: expected '$', got '" + (char) (type & 0xFF) + "'");
        }
        if (!parse(in, line + 1, end) || number < 0 || number > limits.maxBulkBytes()) {
            return refuse("Protocol error: invalid bulk length");
        }
        if (number > limits.bulkBytesNow()) {
            return refuse("Protocol error: unauthenticated bulk length");
        }
        return number > limits.maxQueryBytes() ? refuse(WITHOUT_A_WORD) : end + 2;
    }

    /** Begins a request that is not a small array of bulk strings: reads the whole header, or an inline request. */
    private Result begin(MemorySegment in, int from, int to, Request out) {
        if (from == to) {
            return suspend(from, 0, to + 1L, to);
        }
        if (getByte(in, from) != '*') {
            return inline(in, from, to, out);
        }
        int end = lineEnd(in, from, to, '\r');
        if (end == REFUSED) {
            return error("Protocol error: too big mbulk count string");
        }
        if (end == UNFINISHED || end + 2 > to) {
            return suspend(from, 0, to + 1L, to);
        }
        if (!parse(in, from + 1, end) || number > Integer.MAX_VALUE) {
            return error("Protocol error: invalid multibulk length");
        }
        if (number > limits.maxArguments()) {
            boolean assured = limits.authenticated() && number <= Deletions.ARGUMENTS_ASSURED;
            if (assured && to - end - 2 < Deletions.NAME_BYTES_MAX) {
                return suspend(from, 0, to + 1L, to);
            }
            if (!assured || !Deletions.beginsAt(in, from, to)) {
                return error(
                        "Protocol error: invalid multibulk length: a request may have " + limits.maxArguments() + " arguments. Divide it");
            }
        } else if (number > limits.argumentsNow()) {
            return error("Protocol error: unauthenticated multibulk length");
        }
        out.begin(in, from);
        if (number <= 0) {
            return consume(end + 2, Result.EMPTY);
        }
        return arguments(in, end, to, (int) number, out);
    }

    private Result inline(MemorySegment in, int from, int to, Request out) {
        int end = lineEnd(in, from, to, '\n');
        if (end == REFUSED) {
            return error("Protocol error: too big inline request");
        }
        if (end == UNFINISHED) {
            return suspend(from, 0, to + 1L, to);
        }
        int text = end > from && getByte(in, end - 1L) == '\r' ? end - 1 : end;
        if (!new InlineSplitter(in, from, text, unquoted(text - from)).split(out)) {
            return error("Protocol error: unbalanced quotes in request");
        }
        if (out.count() == 0) {
            return consume(end + 1, Result.EMPTY);
        }
        if (out.is(0, "POST") || out.is(0, "HOST:")) {
            foreignProtocol = true;
            return error(WITHOUT_A_WORD);
        }
        return consume(end + 1, Result.COMPLETE);
    }

    /** Memory for the arguments of one inline request. Its size is limited by {@code maxInlineBytes}. */
    private MemorySegment unquoted(int bytes) {
        if (unquoted.byteSize() < bytes) {
            unquoted = Arena.ofAuto().allocate(Math.max(LEAST_UNQUOTED_BYTES, Integer.highestOneBit(bytes - 1) * 2));
        }
        return unquoted;
    }

    private Result consume(int end, Result result) {
        searched = 0;
        consumed = end;
        return result;
    }

    /**
     * Stores the position where decoding continues when the bytes up to {@code needed} have arrived. Refuses a request that
     * would exceed the limit.
     */
    private Result suspend(int at, int rest, long needed, int to) {
        if (needed - start > limits.maxQueryBytes()) {
            return error(WITHOUT_A_WORD);
        }
        argumentsLeft = rest;
        position = at - start;
        missing = needed - to;
        return Result.INCOMPLETE;
    }

    private Result error(String text) {
        error = text;
        return Result.ERROR;
    }

    private int refuse(String text) {
        error = text;
        return REFUSED;
    }

    /**
     * The index of the first {@code wanted} byte in the line. The search continues where earlier calls have stopped. Returns
     * {@link #UNFINISHED} if the byte has not arrived, or {@link #REFUSED} if the line exceeds {@code maxInlineBytes}.
     */
    private int lineEnd(MemorySegment in, int line, int to, int wanted) {
        int bound = (int) Math.min(to, line + limits.maxInlineBytes() + 1L);
        for (int i = Math.max(line, start + searched); i < bound; i++) {
            if (getByte(in, i) == wanted) {
                return i;
            }
        }
        searched = bound - start;
        return bound - line > limits.maxInlineBytes() ? REFUSED : UNFINISHED;
    }

    /**
     * Parses a decimal integer and stores it in {@link #number}. Blanks, a plus sign, leading zeros and numbers beyond 64 bits
     * are invalid.
     */
    private boolean parse(MemorySegment in, int from, int to) {
        boolean negative = from < to && getByte(in, from) == '-';
        int first = negative ? from + 1 : from;
        if (first >= to || to - first > LONGEST_NUMBER) {
            return false;
        }
        if (getByte(in, first) == '0') {
            number = 0;
            return !negative && to - first == 1;
        }
        long value = 0;
        for (int i = first; i < to; i++) {
            int digit = getByte(in, i) - '0';
            if (!digit(digit) || value < (Long.MIN_VALUE + digit) / 10) {
                return false;
            }
            value = value * 10 - digit;
        }
        number = negative ? value : -value;
        return negative || value != Long.MIN_VALUE;
    }
}
