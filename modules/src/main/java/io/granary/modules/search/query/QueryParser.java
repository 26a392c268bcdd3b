package io.granary.modules.search.query;

import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Makes a tree of a query. Each method reads one rule of the grammar:
 *
 * <pre>
 * query      = "*" | either [ "=>" "[" KNN "]" ]
 * either     = all { "|" all }
 * all        = part { part }
 * part       = ( "-" | "~" ) part | primary [ "=>" "{" attributes "}" ]
 * primary    = "(" either ")" | "@" field | "ismissing(@" name ")" | words
 * </pre>
 *
 * Dialect 1 has no KNN and no parameters. There words that follow each other belong together first, then a field, a minus or a tilde
 * applies to them, and {@code |} binds closer than a space: {@code a b | "c" d} means {@code ((a b) | "c") d}. The other dialects do not
 * differ.
 *
 * <p>The parser drops stop words outside quotes, as Redis does. So {@code to be} is an empty query, which finds nothing.
 */
public final class QueryParser {

    /** How deep the parts of a query may be nested. Each level needs room on the stack, here and where the query runs. */
    static final int DEPTH_MAX = 256;

    private static final List<String> SHAPE_RELATIONS = List.of("WITHIN", "CONTAINS", "INTERSECTS", "DISJOINT");

    private final QueryText text;
    private final boolean oldDialect;
    private final WordOptions options;
    private final WordParser words;
    private int depth;
    /** Whether the latest part has attributes. */
    private boolean attributed;

    private QueryParser(QueryText text, int dialect, WordOptions options) {
        this.text = text;
        this.oldDialect = dialect == 1;
        this.options = options;
        this.words = new WordParser(text, options);
    }

    /**
     * Parses a query.
     *
     * @param parameters the values of PARAMS
     * @param dialect    1 to 4
     * @throws CommandException if the query is not valid
     */
    public static ParsedQuery parse(String query, Map<String, String> parameters, int dialect, WordOptions options) {
        return new QueryParser(new QueryText(query, parameters), dialect, options).query();
    }

    private ParsedQuery query() {
        text.skipSeparators();
        if (text.isAtEnd()) {
            return new ParsedQuery(new Query.None(), null);
        }
        Query filter = isAll() ? new Query.All() : either();
        Nearest nearest = null;
        if (text.isBefore('[')) {
            if (oldDialect) {
                throw text.unknownArrow();
            }
            nearest = VectorParser.nearest(text);
        }
        text.skipSeparators();
        if (!text.isAtEnd()) {
            throw text.error();
        }
        return new ParsedQuery(filter, nearest);
    }

    /** Whether an asterisk comes next that is the whole query or stands alone in parentheses. Skips it. */
    private boolean isAll() {
        if (text.next() != '*' || text.next(1) == '*') {
            return false;
        }
        int start = text.position();
        text.skip(1);
        boolean alone = text.isBefore('[') || text.isBefore('{');
        if (!alone) {
            text.skipSpaces();
            alone = text.isAtEnd() || text.next() == ')';
        }
        if (!alone) {
            text.returnTo(start);
        }
        return alone;
    }

    private Query either() {
        if (oldDialect) {
            return all(this::oldEither);
        }
        List<Query> alternatives = new ArrayList<>();
        do {
            alternatives.add(all(this::part));
        } while (text.accept("|"));
        return Query.any(alternatives);
    }

    /** The alternatives of dialect 1. */
    private Query oldEither() {
        List<Query> alternatives = new ArrayList<>();
        do {
            alternatives.add(operand());
            text.skipSeparators();
        } while (text.accept("|"));
        return Query.any(alternatives);
    }

    /** Parts that must all match. */
    private Query all(Supplier<Query> next) {
        List<Query> parts = new ArrayList<>();
        do {
            parts.add(next.get());
        } while (isAtPart());
        return near(parts);
    }

    /** All of some parts, with the distance that the command demands for the words of its query. */
    private Query near(List<Query> parts) {
        Query all = Query.all(parts);
        return all instanceof Query.And ? Query.near(all, options.slop(), options.inOrder()) : all;
    }

    private boolean isAtPart() {
        text.skipSeparators();
        return !text.isAtEnd() && text.next() != ')' && text.next() != '|' && !text.isBefore('[');
    }

    private Query part() {
        if (++depth > DEPTH_MAX) {
            throw new CommandException("Query is nested deeper than " + DEPTH_MAX + " levels");
        }
        text.skipSeparators();
        char sign = text.next();
        Query part;
        if (sign == '-' || sign == '~') {
            text.skip(1);
            Query operand = oldDialect && text.next() == '"' ? run() : operand();
            part = operand instanceof Query.None ? operand : sign == '-' ? new Query.Not(operand) : new Query.Optional(operand);
        } else {
            part = primary();
            attributed = text.isBefore('{');
            if (attributed) {
                part = AttributeParser.attributed(part, text);
            }
        }
        depth--;
        return part;
    }

    /** What a field, a minus or a tilde applies to, and in dialect 1 an alternative. */
    private Query operand() {
        text.skipSeparators();
        return oldDialect && text.isAtWord() ? run() : part();
    }

    /** A part and the words that follow it, up to the first one with attributes. */
    private Query run() {
        List<Query> run = new ArrayList<>();
        do {
            run.add(part());
            text.skipSeparators();
        } while (!attributed && text.isAtWord());
        return near(run);
    }

    private Query primary() {
        return switch (text.next()) {
            case '(' -> parentheses();
            case '@' -> field();
            case '$' -> {
                requireNewDialect();
                yield words.parameter();
            }
            default -> text.accept("ismissing(") ? missing() : words.next();
        };
    }

    private Query parentheses() {
        text.skip(1);
        text.skipSeparators();
        Query inner = isAll() ? new Query.All() : either();
        text.expect(")");
        return inner;
    }

    private Query missing() {
        text.expect("@");
        Query missing = new Query.Missing(text.name());
        text.expect(")");
        return missing;
    }

    private void requireNewDialect() {
        if (oldDialect) {
            throw text.error();
        }
    }

    // -- fields

    private Query field() {
        List<String> names = new ArrayList<>();
        do {
            text.skip(1);
            text.skipSpaces();
            text.accept("@");
            names.add(text.name());
            text.skipSpaces();
        } while (text.next() == '|');
        boolean hasColon = text.accept(":");
        text.skipSpaces();
        if (hasColon && text.next() != '{' && text.next() != '[') {
            return words.within(List.copyOf(names), this::operand);
        } else if (names.size() > 1) {
            throw text.error();
        } else if (!hasColon) {
            requireNewDialect();
            return RangeParser.comparison(names.getFirst(), text);
        }
        return text.next() == '{' ? TagParser.tags(names.getFirst(), text, options.indexesEmpty().test(names)) : range(names.getFirst());
    }

    private Query range(String field) {
        text.skip(1);
        text.skipSpaces();
        if (text.accept("VECTOR_RANGE")) {
            requireNewDialect();
            return VectorParser.range(field, text);
        }
        for (String relation : SHAPE_RELATIONS) {
            if (text.accept(relation)) {
                requireNewDialect();
                String shape = text.parameter();
                text.expect("]");
                return new Query.ShapeRelation(field, relation, shape);
            }
        }
        return RangeParser.range(field, text);
    }
}
