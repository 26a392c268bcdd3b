package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.schema.Definition.Option;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.FieldType;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.text.Highlighter;
import io.granary.modules.search.text.Highlighter.Marks;
import io.granary.modules.search.text.Summary;
import io.granary.slots.command.CommandException;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** SUMMARIZE and HIGHLIGHT: how a reply shows the texts in which the words of the query were found. */
final class Excerpts {

    private static final int PARTS = 3;
    private static final int WORDS = 20;
    private static final String SEPARATOR = "... ";
    private static final int NUMBER_MAX = 1_000_000;

    private @Nullable Summary summary;
    private @Nullable Marks marks;
    /** The names of the fields that an option concerns; null for all TEXT fields. */
    private @Nullable Set<String> summarized;
    private @Nullable Set<String> marked;

    /** Takes one of the two options; returns false, and takes nothing, if another one follows. */
    boolean take(Words words) {
        if (words.take("SUMMARIZE")) {
            summarized = fields(words);
            summary = summary(words);
        } else if (words.take("HIGHLIGHT")) {
            marked = fields(words);
            marks = words.take("TAGS") ? new Marks(words.take("TAGS", "a text"), words.take("TAGS", "a text")) : new Marks("<b>", "</b>");
        } else {
            return false;
        }
        return true;
    }

    private static @Nullable Set<String> fields(Words words) {
        return words.take("FIELDS") ? Set.copyOf(words.list("FIELDS")) : null;
    }

    private static Summary summary(Words words) {
        int parts = PARTS;
        int length = WORDS;
        String separator = SEPARATOR;
        boolean known = true;
        while (known) {
            if (words.take("FRAGS")) {
                parts = words.number("FRAGS", 1, NUMBER_MAX);
            } else if (words.take("LEN")) {
                length = words.number("LEN", 1, NUMBER_MAX);
            } else if (words.take("SEPARATOR")) {
                separator = words.take("SEPARATOR", "a text");
            } else {
                known = false;
            }
        }
        return new Summary(parts, length, separator);
    }

    /** What changes the texts of a reply; null if the client wants them as they are. Only then, the query is asked for. */
    @Nullable Texts of(Index index, Supplier<ParsedQuery> query) {
        if (summary == null && marks == null) {
            return null;
        }
        for (Option option : List.of(Option.NOOFFSETS, Option.NOHL)) {
            if (index.definition().options().contains(option)) {
                throw new CommandException("Cannot use highlight/summarize because " + option + " was specified at index level");
            }
        }
        return new Texts(index, new Highlighter(index.words(), query.get()));
    }

    /** The texts of the documents that one query has found. */
    final class Texts {

        private final Index index;
        private final Highlighter highlighter;

        private Texts(Index index, Highlighter highlighter) {
            this.index = index;
            this.highlighter = highlighter;
        }

        /**
         * A value as the reply shows it.
         *
         * @param name that of a field of the schema, or its source
         */
        Value show(String name, Value value) {
            Field field = field(name);
            if (field == null || !(value.first() instanceof Value.Text(String text))) {
                return value;
            }
            Summary cut = concerns(summarized, field) ? summary : null;
            Marks marking = concerns(marked, field) ? marks : null;
            return cut == null && marking == null ? value : Value.of(highlighter.show(field.name(), text, cut, marking));
        }

        private @Nullable Field field(String name) {
            for (Field field : index.definition().fields()) {
                if (field.type() == FieldType.TEXT && (field.name().equals(name) || field.source().equals(name))) {
                    return field;
                }
            }
            return null;
        }

        private static boolean concerns(@Nullable Set<String> names, Field field) {
            return names == null || names.contains(field.name()) || names.contains(field.source());
        }
    }
}
