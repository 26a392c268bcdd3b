package io.granary.modules.search.query;

import java.util.ArrayList;
import java.util.List;

/**
 * Parses the tags between braces. There only the marks {@code | } * " $} and the backslash have a meaning. Redis demands a backslash before
 * other marks, but many clients do not send it.
 */
final class TagParser {

    private static final String ENDS = "*$|}";

    private TagParser() {}

    /** The tags between braces, of which the first one comes next. */
    static Query tags(String field, QueryText text, boolean indexesEmpty) {
        List<Term> tags = new ArrayList<>();
        do {
            text.skip(1);
            text.skipSpaces();
            tags.add(tag(text, indexesEmpty));
            text.skipSpaces();
        } while (text.next() == '|');
        text.expect("}");
        return new Query.Tags(field, List.copyOf(tags));
    }

    private static Term tag(QueryText text, boolean indexesEmpty) {
        if (text.isAtWildcard()) {
            return new Term.Wildcard(text.wildcard());
        }
        boolean anyBeginning = text.accept("*");
        boolean isParameter = anyBeginning ? text.isAtKnownParameter() : text.next() == '$';
        String tag = text.next() == '"' || (indexesEmpty && text.isAtEmptyText()) ? text.quoted() : unquoted(text, isParameter);
        if (text.accept("*")) {
            return anyBeginning ? new Term.Contains(tag) : new Term.Prefix(tag);
        }
        // as a pattern, an empty parameter is no error in a field without INDEXEMPTY
        return anyBeginning ? new Term.Suffix(tag) : isParameter && tag.isEmpty() ? new Term.Wildcard(tag) : new Term.Exact(tag);
    }

    /** Words and parameters. After the first word, a dollar sign is an ordinary mark unless a parameter has the name. */
    private static String unquoted(QueryText text, boolean beginsWithParameter) {
        int start = text.position();
        StringBuilder tag = new StringBuilder(beginsWithParameter ? text.parameter() : "");
        String words = ENDS.indexOf(text.next()) < 0 ? text.until(ENDS) : "";
        while (text.next() == '$') {
            tag.append(words);
            if (words.endsWith(" ") && text.isAtKnownParameter()) {
                tag.append(text.parameter());
            } else {
                tag.append('$');
                text.skip(1);
            }
            words = text.until(ENDS);
        }
        if (text.position() == start) {
            throw text.error();
        }
        boolean keepsSpace = text.next() == '*' || text.next(-2) == '\\';
        return tag.append(keepsSpace ? words : words.stripTrailing()).toString();
    }
}
