package io.granary.modules.search.query;

import java.util.ArrayList;
import java.util.List;

/**
 * Parses the tags between braces. There only the marks {@code | } * " $} and the backslash have a meaning. Redis demands a backslash before
 * other marks, but many clients do not send it.
 */
final class TagParser {

    private static final String ENDS = "|}";

    private TagParser() {}

    /** The tags between braces, of which the first one comes next. */
    static Query tags(String field, QueryText text) {
        List<Term> tags = new ArrayList<>();
        do {
            text.skip(1);
            text.skipSpaces();
            tags.add(tag(text));
            text.skipSpaces();
        } while (text.next() == '|');
        text.expect("}");
        return new Query.Tags(field, List.copyOf(tags));
    }

    private static Term tag(QueryText text) {
        if (text.next() == '$') {
            return new Term.Exact(text.parameter());
        } else if (text.accept("\"")) {
            String tag = text.until("\"");
            text.skip(1);
            return new Term.Exact(tag);
        } else if (text.isAtWildcard()) {
            return new Term.Wildcard(text.wildcard());
        }
        boolean anyBeginning = text.accept("*");
        String tag = text.until("*" + ENDS);
        boolean anyEnd = text.accept("*");
        if (!anyEnd) {
            tag = tag.stripTrailing();
        }
        if (tag.isEmpty()) {
            throw text.error();
        }
        return anyBeginning && anyEnd ? new Term.Contains(tag)
                : anyBeginning ? new Term.Suffix(tag) : anyEnd ? new Term.Prefix(tag) : new Term.Exact(tag);
    }
}
