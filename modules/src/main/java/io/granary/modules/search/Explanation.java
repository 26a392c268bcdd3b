package io.granary.modules.search;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.query.Nearest;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.text.Letters;
import io.granary.slots.command.HeapRoom;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The reply to FT.EXPLAIN: a query as a tree, with a line for each part. */
final class Explanation {

    /** The heap for a line beside its characters. */
    private static final int LINE_BYTES = 48;

    private final Index index;
    private final @Nullable String language;
    private final List<String> lines = new ArrayList<>();
    private int depth;
    private long bytes;
    private long bytesWithRoom = 1 << 16;

    private Explanation(Index index, @Nullable String language) {
        this.index = index;
        this.language = language;
    }

    /** The lines for a query, without line breaks. */
    static List<String> of(ParsedQuery query, Index index) {
        Explanation explanation = new Explanation(index, query.matching().language());
        Nearest nearest = query.nearest();
        if (nearest == null) {
            explanation.add(query.filter());
        } else {
            explanation.block("VECTOR {", List.of(query.filter()));
            explanation.lines.removeLast();
            explanation.line(String.format(Locale.ROOT,
                    "} => {K=%d nearest vectors in vector index associated with field @%s, yields distance as `%s`}",
                    nearest.count(), nearest.field(), nearest.distanceName()));
        }
        return explanation.lines;
    }

    private void line(String text) {
        bytes += LINE_BYTES + 2L * depth + text.length();
        if (bytes > bytesWithRoom) {
            // the indented lines of a deep query are a thousand times its size, and the reply makes two copies of them
            bytesWithRoom = 2 * bytes;
            HeapRoom.require(3 * bytesWithRoom);
        }
        lines.add("  ".repeat(depth) + text);
    }

    private void block(String heading, List<? extends Query> parts) {
        line(heading);
        depth++;
        parts.forEach(this::add);
        depth--;
        line("}");
    }

    private void add(Query query) {
        switch (query) {
            case Query.All _ -> line("<WILDCARD>");
            case Query.None _ -> line("<empty>");
            case Query.Word word -> add(word);
            case Query.Phrase phrase -> block(phrase.slop() == 0 && phrase.inOrder() ? "EXACT {" : "INTERSECT {", phrase.words());
            case Query.Tags tags -> add(tags);
            case Query.NumericRange range -> line(String.format(Locale.ROOT, "NUMERIC {%s %s @%s %s %s}", number(range.min()),
                    range.includesMin() ? "<=" : "<", range.field(), range.includesMax() ? "<=" : "<", number(range.max())));
            case Query.GeoRadius circle -> line(String.format(Locale.ROOT, "GEO %s:{%s,%s --> %s m}",
                    circle.field(), number(circle.longitude()), number(circle.latitude()), number(circle.radiusMeters())));
            case Query.ShapeRelation(String field, String relation, String shape) ->
                    line("GEOSHAPE{" + field + " " + relation + " " + shape + "}");
            case Query.VectorRange range -> line(String.format(Locale.ROOT,
                    "VECTOR {Vectors that are within %s distance in vector index associated with field @%s}", number(range.radius()),
                    range.field()));
            case Query.Missing(String field) -> line("ISMISSING{" + field + "}");
            case Query.And(var parts) -> block("INTERSECT {", parts);
            case Query.Or(var parts) -> block("UNION {", parts);
            case Query.Not(Query part) -> block("NOT{", List.of(part));
            case Query.Optional(Query part) -> block("OPTIONAL{", List.of(part));
            case Query.Weighted(Query part, double weight) -> {
                add(part);
                lines.add(lines.removeLast() + " => {$weight: " + number(weight) + ";}");
            }
        }
    }

    private static String number(double number) {
        return Double.isInfinite(number) ? number > 0 ? "inf" : "-inf" : String.format(Locale.ROOT, "%f", number);
    }

    private void add(Query.Word word) {
        String prefix = prefix(word.fields());
        if (!(word.term() instanceof Term.Exact(String text)) || word.verbatim()) {
            line(prefix + text(word.term()));
            return;
        }
        String stem = index.words().stem(text, language);
        line(prefix + "UNION {");
        depth++;
        line(prefix + text);
        index.words().synonyms().groups().getOrDefault(Letters.lower(text), List.of())
                .forEach(group -> line(prefix + "~" + group + "(expanded)"));
        line(prefix + "+" + stem + "(expanded)");
        if (!stem.equals(text)) {
            line(prefix + stem + "(expanded)");
        }
        depth--;
        line("}");
    }

    private static String prefix(@Nullable List<String> fields) {
        return fields == null ? "" : "@" + String.join("|", fields) + ":";
    }

    private void add(Query.Tags tags) {
        line("TAG:@" + tags.field() + " {");
        depth++;
        tags.terms().forEach(term -> line(text(term)));
        depth--;
        line("}");
    }

    private static String text(Term term) {
        return switch (term) {
            case Term.Exact(String text) -> text;
            case Term.Prefix(String text) -> "PREFIX{" + text + "*}";
            case Term.Suffix(String text) -> "SUFFIX{*" + text + "}";
            case Term.Contains(String text) -> "INFIX{*" + text + "*}";
            case Term.Wildcard(String pattern) -> "WILDCARD{" + pattern + "}";
            case Term.Fuzzy(String text, int _) -> "FUZZY{" + text + "}";
        };
    }
}
