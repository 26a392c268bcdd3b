package io.granary.tools.dashboard;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of a value, as the page shows it: a text, or rows of a table.
 *
 * @param length the bytes of a string, the number of elements of another value; -1 if it is not known
 * @param content a value without elements, or null
 * @param cut how many bytes of the content are shown, or 0 for all
 * @param ttlsMs for each row, negative if it does not expire; empty if no row does
 * @param after where the next elements begin; empty after the last ones
 * @param notice what is not shown, and why; empty if there is nothing to say
 * @param series with the first samples of a time series; otherwise null
 */
record Part(
        long length, @Nullable String content, int cut, List<String> columns, List<List<String>> rows, List<Long> ttlsMs, String after,
        String notice, SeriesReader.@Nullable Overview series) {

    static Part text(long length, String content, int cut) {
        return new Part(length, content, cut, List.of(), List.of(), List.of(), "", "", null);
    }

    static Part table(long length, List<String> columns, List<List<String>> rows, String after) {
        return new Part(length, null, 0, columns, rows, List.of(), after, "", null);
    }

    static Part nothing(long length, String notice) {
        return table(length, List.of(), List.of(), "").withNotice(notice);
    }

    Part withTtls(List<Long> ofRows) {
        return new Part(length, content, cut, columns, rows, ofRows, after, notice, series);
    }

    Part withNotice(String text) {
        return new Part(length, content, cut, columns, rows, ttlsMs, after, text, series);
    }

    Part withSeries(SeriesReader.Overview overview) {
        return new Part(length, content, cut, columns, rows, ttlsMs, after, notice, overview);
    }
}
