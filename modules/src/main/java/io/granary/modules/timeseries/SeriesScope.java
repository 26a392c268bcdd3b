package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.FieldReader;
import io.granary.modules.timeseries.storage.FieldWriter;
import io.granary.slots.command.Errors;
import java.nio.BufferUnderflowException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The part of its results that a search for a label query sends. A node of version 0.7.0 neither sends a scope nor applies one.
 *
 * @param packs whether the receiver can read {@link ResultRuns}
 * @param rowsMax the search defers the rows of the series that exceed this total
 * @param keys the series whose rows an earlier search has deferred; empty for all matching series
 */
public record SeriesScope(boolean packs, long rowsMax, List<String> keys) {

    /** The series of a scope have names of about this total length at most. */
    static final int KEYS_BYTES_MAX = 1 << 17;

    /** The rows of a series with a longer name are never deferred. */
    static final int KEY_BYTES_MAX = 1 << 14;

    /** All results with all rows. */
    static final SeriesScope WHOLE = new SeriesScope(true, Long.MAX_VALUE, List.of());

    /** Reads the result of {@link #text}. Version 0.7.0 sends an empty text. */
    public static SeriesScope of(String text) {
        if (text.isEmpty()) {
            return new SeriesScope(false, Long.MAX_VALUE, List.of());
        }
        if (text.length() > 2 * KEYS_BYTES_MAX) {
            throw Errors.SYNTAX;
        }
        try {
            FieldReader in = new FieldReader(SeriesArguments.bytes(text));
            return new SeriesScope(true, in.number(), IntStream.range(0, in.count()).mapToObj(_ -> in.text()).toList());
        } catch (BufferUnderflowException _) {
            throw Errors.SYNTAX;
        }
    }

    /** Each character is a byte. */
    public String text() {
        FieldWriter out = new FieldWriter().number(rowsMax).number(keys.size());
        keys.forEach(out::text);
        return new String(out.toBytes(), StandardCharsets.ISO_8859_1);
    }
}
