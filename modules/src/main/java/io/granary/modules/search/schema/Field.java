package io.granary.modules.search.schema;

import io.granary.slots.command.CommandException;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A field of a schema.
 *
 * @param source the field of the hash, or the path in the JSON document
 * @param name the name in queries
 * @param weight of a TEXT field
 * @param separator of a TAG field; 0 for none
 * @param flat whether the coordinates of a GEOSHAPE field are on a plane, not on the earth
 * @param phonetic whether a query also finds words that sound alike
 * @param vector null unless this is a VECTOR field
 */
public record Field(
        String source, String name, FieldType type, Set<Flag> flags, double weight, char separator, boolean flat, boolean phonetic,
        @Nullable VectorForm vector) {

    /** The options without a value, in the order of FT.INFO. */
    public enum Flag {
        CASESENSITIVE(FieldType.TAG),
        SORTABLE(null),
        UNF(null),
        NOSTEM(FieldType.TEXT),
        NOINDEX(null),
        WITHSUFFIXTRIE(null),
        INDEXEMPTY(null),
        INDEXMISSING(null);

        /** The only type with this option; null for all. */
        private final @Nullable FieldType only;

        Flag(@Nullable FieldType only) {
            this.only = only;
        }
    }

    private static final char SEPARATOR_OF_HASHES = ',';

    public Field {
        flags = Set.copyOf(flags);
    }

    public boolean is(Flag flag) {
        return flags.contains(flag);
    }

    /** Parses {@code source [AS name] TYPE [option ...]}. */
    static Field parse(Words words, boolean json) {
        String source = words.take("SCHEMA", "a field");
        String name = words.take("AS") ? words.take("AS", "a name") : source;
        if (!words.hasNext()) {
            throw new CommandException("Field `" + name + "` does not have a type");
        }
        FieldType type = type(words.take(name, "a type"), name);
        VectorForm vector = type == FieldType.VECTOR ? VectorForm.parse(words) : null;
        Set<Flag> flags = EnumSet.noneOf(Flag.class);
        double weight = 1;
        boolean flat = false;
        boolean phonetic = false;
        char separator = json ? 0 : SEPARATOR_OF_HASHES;
        while (words.hasNext()) {
            Flag flag = flag(words, type);
            if (flag != null) {
                flags.add(flag);
            } else if (type == FieldType.TEXT && words.take("WEIGHT")) {
                weight = weight(words);
            } else if (type == FieldType.TEXT && words.take("PHONETIC")) {
                requireMatcher(words);
                phonetic = true;
            } else if (type == FieldType.TAG && words.take("SEPARATOR")) {
                separator = separator(words);
            } else if (type == FieldType.GEOSHAPE && (words.take("FLAT") || words.take("SPHERICAL"))) {
                flat = words.previous().equalsIgnoreCase("FLAT");
            } else {
                break;
            }
        }
        if (flags.contains(Flag.SORTABLE) && (json || type == FieldType.NUMERIC || flags.contains(Flag.CASESENSITIVE))) {
            flags.add(Flag.UNF);
        }
        return new Field(source, name, type, flags, weight, separator, flat, phonetic, vector);
    }

    private static FieldType type(String word, String name) {
        for (FieldType each : FieldType.values()) {
            if (each.name().equalsIgnoreCase(word)) {
                return each;
            }
        }
        throw new CommandException("Invalid field type for field `" + name + "`");
    }

    private static @Nullable Flag flag(Words words, FieldType type) {
        for (Flag each : Flag.values()) {
            if ((each.only == null || each.only == type) && words.take(each.name())) {
                return each;
            }
        }
        return null;
    }

    private static double weight(Words words) {
        double weight = words.decimal("weight");
        if (weight < 0 || weight == Double.POSITIVE_INFINITY) {
            throw Words.invalid("weight");
        }
        return weight;
    }

    private static void requireMatcher(Words words) {
        String matcher = words.take("PHONETIC", "a matcher").toLowerCase(Locale.ROOT);
        if (!List.of("dm:en", "dm:fr", "dm:pt", "dm:es").contains(matcher)) {
            throw new CommandException("Matcher Format: <2 chars algorithm>:<2 chars language>. Support algorithms: double metaphone (dm). "
                    + "Supported languages: English (en), French (fr), Portuguese (pt) and Spanish (es)");
        }
    }

    private static char separator(Words words) {
        String separator = words.take("SEPARATOR", "a character");
        if (separator.length() != 1) {
            throw new CommandException("Tag separator must be a single character. Got `" + separator + "`");
        }
        return separator.charAt(0);
    }
}
