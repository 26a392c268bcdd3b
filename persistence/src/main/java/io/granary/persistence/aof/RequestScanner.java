package io.granary.persistence.aof;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ends of the requests in a stream of commands that arrives in pieces. It only reads the lengths and the name of each
 * command, and not the other arguments. It marks the parts that change no data: comments, and requests for replicas only.
 *
 * <p>Positions count the bytes since the scanner was made. For one thread.
 */
public final class RequestScanner {

    /** The scanner ignores names that are longer than this number of bytes. */
    private static final int NAME_BYTES_MAX = 8;
    private static final int LINE_END_BYTES = 2;
    private static final int DIGITS_MAX = 10;

    private static final long MULTI = name("MULTI");
    private static final long EXEC = name("EXEC");
    /** The names of the requests in the replication log that are no changes: see {@link Annotation#ofReplicas}. */
    private static final long[] FOR_REPLICAS =
        {name("PING"), name("REPLCONF"), name("PUBLISH"), name("SPUBLISH"), name("CLUSTER")};

    /** The element to which the next byte belongs. */
    private enum State {
        /** The first byte of a request or of a comment. */
        FIRST,
        /** The number of arguments. */
        COUNT,
        /** The character in front of the length of an argument. */
        MARK,
        /** The length of an argument. */
        LENGTH,
        /** An argument and its line end. */
        ARGUMENT,
        /** A comment, up to its line end. */
        COMMENT
    }

    private State state = State.FIRST;
    private long position;
    private long number;
    private int digits;
    private boolean lineEnds;
    private long argumentsLeft;
    private long bytesLeft;
    private boolean first;
    private int nameLength;
    private long name;
    private boolean transaction;

    private long begun;
    private long unitEnd;
    private long requests;
    private @Nullable String error;

    /** The start and the end of each marked part, alternating. */
    private long[] marks = new long[8];
    private int markEnds;

    private static long name(String word) {
        long packed = 0;
        for (int i = 0; i < word.length(); i++) {
            packed |= (long) word.charAt(i) << (i * Byte.SIZE);
        }
        return packed;
    }

    /**
     * Scans the next bytes, from the buffer's position to its limit. The buffer does not change.
     *
     * @return false if the bytes are not valid requests: see {@link #error()}
     */
    public boolean scan(ByteBuffer bytes) {
        int at = bytes.position();
        int to = bytes.limit();
        long base = position - at;
        while (at < to && error == null) {
            switch (state) {
                case ARGUMENT -> {
                    int step = (int) Math.min(bytesLeft, to - at);
                    if (first && nameLength <= NAME_BYTES_MAX) {
                        takeName(bytes, at, step);
                    }
                    at += step;
                    bytesLeft -= step;
                    if (bytesLeft == 0) {
                        endOfArgument(base + at);
                    }
                }
                case FIRST -> {
                    begin(bytes.get(at), base + at);
                    at++;
                }
                case COUNT, LENGTH -> at = number(bytes, at, to, base);
                case MARK -> {
                    if (bytes.get(at) != '$') {
                        fail("expected '$'", base + at);
                    }
                    state = State.LENGTH;
                    at++;
                }
                case COMMENT -> {
                    if (bytes.get(at) == '\n') {
                        endOfRequest(base + at + 1);
                    }
                    at++;
                }
            }
        }
        position = base + at;
        return error == null;
    }

    private void begin(byte mark, long at) {
        begun = at;
        if (mark == '*') {
            state = State.COUNT;
        } else if (mark == '#') {
            state = State.COMMENT;
            mark(at);
        } else {
            fail("expected '*'", at);
        }
    }

    /** Reads digits and the line end after them. */
    private int number(ByteBuffer bytes, int from, int to, long base) {
        int at = from;
        while (at < to) {
            byte b = bytes.get(at++);
            if (b >= '0' && b <= '9' && !lineEnds && digits < DIGITS_MAX) {
                number = number * 10 + b - '0';
                digits++;
            } else if (b == '\r' && digits > 0 && !lineEnds) {
                lineEnds = true;
            } else if (b == '\n' && lineEnds) {
                endOfNumber(base + at);
                return at;
            } else {
                fail(state == State.COUNT ? "an invalid number of arguments" : "an invalid length", base + at - 1);
                return at;
            }
        }
        return at;
    }

    private void endOfNumber(long at) {
        if (state == State.COUNT) {
            if (number == 0) {
                fail("a request without arguments", at);
                return;
            }
            argumentsLeft = number;
            first = true;
            state = State.MARK;
        } else {
            bytesLeft = number + LINE_END_BYTES;
            if (first) {
                nameLength = (int) Math.min(number, NAME_BYTES_MAX + 1L);
                name = 0;
            }
            state = State.ARGUMENT;
        }
        number = 0;
        digits = 0;
        lineEnds = false;
    }

    /** Packs the bytes of a short name into a number, in upper case. */
    private void takeName(ByteBuffer bytes, int at, int step) {
        int taken = (int) (nameLength + LINE_END_BYTES - bytesLeft);
        if (taken == 0 && step > nameLength && nameLength > 0 && at + Long.BYTES <= bytes.limit()) {
            long word = bytes.getLong(at);
            word = bytes.order() == ByteOrder.LITTLE_ENDIAN ? word : Long.reverseBytes(word);
            // this bit distinguishes lower case from upper case letters
            name = word & 0xDFDF_DFDF_DFDF_DFDFL & -1L >>> (Long.SIZE - nameLength * Byte.SIZE);
            return;
        }
        for (int i = 0; i < step && taken + i < nameLength; i++) {
            name |= (long) (bytes.get(at + i) & 0xDF) << ((taken + i) * Byte.SIZE);
        }
    }

    private void endOfArgument(long at) {
        if (first) {
            first = false;
            if (nameLength <= NAME_BYTES_MAX) {
                named();
            }
        }
        if (--argumentsLeft == 0) {
            requests++;
            endOfRequest(at);
        } else {
            state = State.MARK;
        }
    }

    private void named() {
        if (name == MULTI) {
            transaction = true;
        } else if (name == EXEC) {
            transaction = false;
        } else {
            for (long each : FOR_REPLICAS) {
                if (name == each) {
                    mark(begun);
                }
            }
        }
    }

    private void mark(long from) {
        if (markEnds + 2 > marks.length) {
            marks = Arrays.copyOf(marks, 2 * marks.length);
        }
        marks[markEnds++] = from;
    }

    private void endOfRequest(long at) {
        state = State.FIRST;
        if (markEnds % 2 == 1) {
            marks[markEnds++] = at;
        }
        if (!transaction) {
            unitEnd = at;
        }
    }

    private void fail(String reason, long at) {
        error = reason;
        begun = at;
    }

    /** The number of scanned bytes. */
    public long position() {
        return position;
    }

    /** The end of the last complete unit. A unit is a request, a comment, or everything from MULTI to EXEC. */
    public long unitEnd() {
        return unitEnd;
    }

    /** Whether a transaction has begun but not ended. */
    boolean transaction() {
        return transaction;
    }

    /** The number of complete requests so far. */
    long requests() {
        return requests;
    }

    /** The reason why the bytes are not valid requests; null if they are valid. */
    public @Nullable String error() {
        return error;
    }

    long errorPosition() {
        return begun;
    }

    /** The number of marked parts so far. */
    public int marks() {
        return markEnds / 2;
    }

    /** The start of a marked part. */
    public long markedFrom(int index) {
        return marks[2 * index];
    }

    /** The end of a marked part. */
    public long markedTo(int index) {
        return marks[2 * index + 1];
    }
}
