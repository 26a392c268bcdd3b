package io.granary.modules.search;

import io.granary.modules.search.index.Failures.Latest;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.schema.Field;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * What FT.INFO tells of an index beside its definition.
 *
 * @param end the number after that of the last document
 * @param scannedShare which part of the keys that were there before the index it has read
 * @param failures first those of all fields, then those of each field of the schema
 */
record IndexFigures(long documents, long end, long words, long bytes, long cursors, double scannedShare, List<Latest> failures) {

    private static final int ENTRIES = 6;

    static IndexFigures of(Index index, long documents, double scannedShare) {
        List<Latest> failures = new ArrayList<>();
        failures.add(index.failures().all());
        for (Field field : index.definition().fields()) {
            failures.add(index.failures().ofField(field.name()));
        }
        return new IndexFigures(
                documents, index.end(), index.words().size(), index.bytes(), index.cursors().count(), scannedShare, List.copyOf(failures));
    }

    /** Writes the figures for the node that adds those of all nodes. */
    void write(ReplyWriter reply) {
        reply.array(ENTRIES + 3L * failures.size());
        for (long figure : new long[] {documents, end, words, bytes, cursors}) {
            reply.integer(figure);
        }
        reply.bulk(Double.toString(scannedShare));
        for (Latest latest : failures) {
            reply.integer(latest.count());
            reply.bulk(latest.error());
            reply.bulk(latest.key());
        }
    }

    /** The figures of all nodes together. */
    static IndexFigures sum(List<Frame> parts) {
        return parts.stream().map(IndexFigures::read).reduce(IndexFigures::plus).orElseThrow();
    }

    private static IndexFigures read(Frame frame) {
        if (!(frame instanceof Frame.Array(var items)) || items.size() < ENTRIES) {
            throw ValueFrames.malformed();
        }
        List<Latest> failures = new ArrayList<>();
        for (int i = ENTRIES; i + 2 < items.size(); i += 3) {
            failures.add(new Latest(number(items.get(i)), items.get(i + 1).text(), items.get(i + 2).text()));
        }
        return new IndexFigures(
                number(items.get(0)), number(items.get(1)), number(items.get(2)), number(items.get(3)), number(items.get(4)),
                Double.parseDouble(items.get(5).text()), failures);
    }

    private static long number(Frame frame) {
        return Long.parseLong(frame.text());
    }

    private IndexFigures plus(IndexFigures other) {
        List<Latest> all = new ArrayList<>();
        for (int i = 0; i < Math.min(failures.size(), other.failures.size()); i++) {
            Latest mine = failures.get(i);
            Latest theirs = other.failures.get(i);
            Latest shown = mine.count() > 0 && !theirs.isOutOfMemory() ? mine : theirs;
            all.add(new Latest(mine.count() + theirs.count(), shown.error(), shown.key()));
        }
        return new IndexFigures(
                documents + other.documents, end + other.end, Math.max(words, other.words), bytes + other.bytes, cursors + other.cursors,
                Math.min(scannedShare, other.scannedShare), all);
    }
}
