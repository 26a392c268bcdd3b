package io.granary.slots.command;

import io.granary.resp.Request;
import io.granary.slots.keyspace.CursorMark;
import io.granary.slots.keyspace.ValueType;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * The options and the reply of HSCAN, SSCAN and ZSCAN. The reply consists of the next cursor and the elements. The number of
 * elements is known only at the end.
 */
public final class ElementScan {

    private static final int DEFAULT_COUNT = 10;

    private final SlotCall call;
    private final ValueType type;
    /** The cursor of the client, and the position that it stands for. */
    private final long given;
    private final long cursor;
    private long count = DEFAULT_COUNT;
    private @Nullable Glob pattern;
    private boolean noValues;
    private boolean noScores;
    private byte[] text = new byte[64];
    private long mark;
    private long replied;

    private ElementScan(SlotCall call, ValueType type) {
        this.call = call;
        this.type = type;
        this.given = Arguments.cursor(call.request(), 2);
        this.cursor = call.keyspace().cursors().remove(given, CursorMark.Layout.COLLECTION);
    }

    /** Reads the cursor, which is argument 2. */
    public static ElementScan of(SlotCall call, ValueType type) {
        return new ElementScan(call, type);
    }

    private void readOptions() {
        for (int i = 3; i < call.argc(); i++) {
            boolean hasNext = i + 1 < call.argc();
            if (call.is(i, "COUNT") && hasNext) {
                i++;
                count = call.integerArg(i, 1, Errors.SYNTAX);
            } else if (call.is(i, "MATCH") && hasNext) {
                i++;
                Glob glob = new Glob(call.request().toBytes(i), false);
                pattern = glob.matchesEverything() ? null : glob;
            } else if (call.is(i, "NOVALUES")) {
                if (type != ValueType.HASH) {
                    throw Errors.err("NOVALUES option can only be used in HSCAN");
                }
                noValues = true;
            } else if (call.is(i, "NOSCORES")) {
                if (type != ValueType.SORTED_SET) {
                    throw Errors.err("NOSCORES option can only be used in ZSCAN");
                }
                noScores = true;
            } else {
                throw Errors.SYNTAX;
            }
        }
    }

    public long cursor() {
        return cursor;
    }

    /** The approximate number of elements that one call looks at. */
    public long count() {
        return count;
    }

    /** Whether HSCAN returns fields without their values. */
    public boolean noValues() {
        return noValues;
    }

    /** Whether ZSCAN returns members without their scores. */
    public boolean noScores() {
        return noScores;
    }

    /** Whether an element matches the pattern of MATCH. Of a long element, only the beginning is compared. */
    public boolean matches(MemorySegment bytes, long offset, int length) {
        if (pattern == null) {
            return true;
        }
        int compared = Math.min(length, Request.COPY_BYTES_MAX);
        if (compared > text.length) {
            text = new byte[Math.max(compared, text.length * 2)];
        }
        MemorySegment.copy(bytes, ValueLayout.JAVA_BYTE, offset, text, 0, compared);
        return pattern.matches(text, compared);
    }

    /**
     * Parses the options after the cursor and begins the reply. The caller then writes the elements, and counts them with
     * {@link #replied}.
     *
     * @param present whether the key exists; Redis ignores the options of a missing key
     */
    public void begin(boolean present) {
        if (present) {
            readOptions();
        }
        mark = call.reply().buffer().mark();
    }

    /** Counts strings that the caller has written. */
    public void replied(int strings) {
        replied += strings;
    }

    /** Ends the reply with the position for the next call, 0 at the end. */
    public void end(long next) {
        call.reply().arrayBefore(mark, replied);
        call.reply().bulkBefore(mark, Long.toString(call.keyspace().cursors().add(next, CursorMark.Layout.COLLECTION, given)));
        call.reply().arrayBefore(mark, 2);
    }
}
