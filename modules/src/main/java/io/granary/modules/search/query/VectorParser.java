package io.granary.modules.search.query;

import io.granary.resp.DoubleText;
import io.granary.slots.command.CommandException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/** Parses the two searches for vectors: KNN and VECTOR_RANGE. */
final class VectorParser {

    private VectorParser() {}

    /** What follows {@code [VECTOR_RANGE}: a radius and a vector. */
    static Query range(String field, QueryText text) {
        double radius = text.number();
        if (!(radius >= 0)) {
            throw new CommandException(
                "Error parsing vector similarity query: negative radius (" + DoubleText.of(radius) + ") given in a range query");
        }
        String vector = text.parameter();
        text.expect("]");
        return new Query.VectorRange(field, radius, vector, VectorOptions.NONE);
    }

    /** The end of a query: {@code => [KNN 10 @v $vector EF_RUNTIME 50 AS distance] => {attributes}}. */
    static Nearest nearest(QueryText text) {
        text.expect("=>");
        text.expect("[");
        text.expect("KNN");
        int count = count(text);
        text.expect("@");
        String field = text.name();
        String vector = text.parameter();
        Map<String, String> options = new HashMap<>();
        text.skipSpaces();
        while (!text.accept("]")) {
            String name = text.word().toLowerCase(Locale.ROOT);
            options.put(name.equals("as") ? VectorOptions.DISTANCE_NAME : name, text.value());
            text.skipSpaces();
        }
        if (text.isBefore('{')) {
            options.putAll(AttributeParser.attributes(text));
        }
        return new Nearest(field, count, vector, VectorOptions.of(options));
    }

    private static int count(QueryText text) {
        double count = text.number();
        if (count > Integer.MAX_VALUE) {
            throw new CommandException("KNN K parameter is too large, must not exceed " + Integer.MAX_VALUE);
        } else if (count != (int) count || count < 0) {
            throw text.error();
        }
        return (int) count;
    }
}
