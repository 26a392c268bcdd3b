package io.granary.modules.search;

import io.granary.modules.search.Ranking.Ranked;
import io.granary.modules.search.expression.Value;
import io.granary.resp.Frame;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A document that a node has found, as {@link SearchReply#writePart} sends it.
 *
 * @param ranked its place among the documents of this node
 * @param order the number by which documents are ordered without SORTBY: the lowest one comes first
 * @param fields names and values
 */
record MergedRow(String key, Ranked ranked, double order, double score, @Nullable Value payload, List<Frame> fields) {

    /** The number of parts that a node sends of each row. */
    static final int PARTS = 7;

    static MergedRow of(Frame frame) {
        if (!(frame instanceof Frame.Array(var parts)) || parts.size() != PARTS || !(parts.get(1) instanceof Frame.IntegerFrame document)
                || !(parts.get(6) instanceof Frame.Array fields)) {
            throw ValueFrames.malformed();
        }
        return new MergedRow(
                parts.getFirst().text(), new Ranked((int) document.value(), ValueFrames.read(parts.get(2))), number(parts.get(3)),
                number(parts.get(4)), ValueFrames.read(parts.get(5)), fields.items());
    }

    /** This row with the fields that a node has sent later. */
    MergedRow withFieldsOf(Frame later) {
        return new MergedRow(key, ranked, order, score, payload, of(later).fields);
    }

    private static double number(Frame frame) {
        if (ValueFrames.read(frame) instanceof Value.Number(double number)) {
            return number;
        }
        throw ValueFrames.malformed();
    }
}
