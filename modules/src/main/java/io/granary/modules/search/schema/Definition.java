package io.granary.modules.search.schema;

import io.granary.modules.search.schema.VectorForm.Algorithm;
import io.granary.slots.Slot;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.FeatureLevel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The definition of an index.
 *
 * @param arguments those of FT.CREATE after the name, with the fields that FT.ALTER has added
 * @param prefixes of the names of its keys; one empty prefix for all keys
 * @param filter the expression of FILTER, or null
 * @param languageField the source of each document's language, or null
 * @param stopWords null without STOPWORDS
 * @param idleSecondsMax after so many seconds without use, the index and its keys are deleted; 0 without TEMPORARY
 */
public record Definition(
        String name, List<String> arguments, boolean json, List<String> prefixes, @Nullable String filter, String language,
        @Nullable String languageField, double score, @Nullable String scoreField, @Nullable String payloadField, Set<Option> options,
        @Nullable List<String> stopWords, int idleSecondsMax, List<Field> fields) {

    /** Options without a value, in the order of FT.INFO. */
    public enum Option {
        NOFREQS,
        NOFIELDS,
        NOOFFSETS,
        NOHL,
        MAXTEXTFIELDS,
        SKIPINITIALSCAN,
        /** Asks Redis to index keys after the reply to their write. Granary always does. */
        ASYNC;

        /** Whether FT.INFO lists the option. */
        public boolean isShown() {
            return this != SKIPINITIALSCAN && this != ASYNC;
        }
    }

    public static final Set<String> LANGUAGES = Set.of(
            "arabic", "armenian", "basque", "catalan", "chinese", "danish", "dutch", "english", "finnish", "french", "german",
            "greek", "hindi", "hungarian", "indonesian", "irish", "italian", "lithuanian", "nepali", "norwegian", "portuguese", "romanian",
            "russian", "serbian", "spanish", "swedish", "tamil", "turkish", "yiddish");

    private static final int FIELDS_MAX = 1024;
    private static final int TEXT_FIELDS_MAX = 128;

    /** With more TEXT fields, an index has the option MAXTEXTFIELDS. */
    private static final int FEW_TEXT_FIELDS = 32;

    /** An option that has no effect in Redis either. */
    private static final String OBSOLETE = "NOSCOREIDX";

    /** What an option before SCHEMA sets. */
    private static final class Draft {

        private boolean json;
        private List<String> prefixes = List.of("");
        private @Nullable String filter;
        private String language = "english";
        private @Nullable String languageField;
        private double score = 1;
        private @Nullable String scoreField;
        private @Nullable String payloadField;
        private final Set<Option> options = EnumSet.noneOf(Option.class);
        private @Nullable List<String> stopWords;
        private int idleSecondsMax;

        private void take(Words words) {
            if (words.take("ON")) {
                json = isJson(words);
            } else if (words.take("PREFIX")) {
                prefixes = words.list("PREFIX");
            } else if (words.take("FILTER")) {
                filter = words.take("FILTER", "an expression");
            } else if (words.take("LANGUAGE")) {
                language = language(words.take("LANGUAGE", "a language"));
            } else if (words.take("LANGUAGE_FIELD")) {
                languageField = words.take("LANGUAGE_FIELD", "a field");
            } else if (words.take("SCORE")) {
                score = score(words.take("SCORE", "a number"));
            } else if (words.take("SCORE_FIELD")) {
                scoreField = words.take("SCORE_FIELD", "a field");
            } else if (words.take("PAYLOAD_FIELD")) {
                payloadField = words.take("PAYLOAD_FIELD", "a field");
            } else if (words.take("STOPWORDS")) {
                stopWords = words.list("STOPWORDS");
            } else if (words.take("INDEXALL")) {
                words.take("INDEXALL", "ENABLE or DISABLE");
            } else if (words.take("TEMPORARY")) {
                idleSecondsMax = words.number("TEMPORARY", 1, Integer.MAX_VALUE);
            } else if (!takeOption(words) && !words.take(OBSOLETE)) {
                throw new CommandException("Unknown argument `" + words.peek() + "`");
            }
        }

        private boolean takeOption(Words words) {
            for (Option each : Option.values()) {
                if (words.take(each.name())) {
                    options.add(each);
                    if (each == Option.NOOFFSETS) {
                        options.add(Option.NOHL);
                    }
                    return true;
                }
            }
            return false;
        }

        private static boolean isJson(Words words) {
            if (!words.take("JSON") && !words.take("HASH")) {
                throw new CommandException("Invalid rule type: " + words.take("ON", "a type"));
            }
            return words.previous().equalsIgnoreCase("JSON");
        }
    }

    /** Parses the arguments of FT.CREATE after the name of the index. */
    public static Definition parse(String name, List<String> arguments) {
        Words words = new Words(arguments);
        Draft draft = new Draft();
        while (words.hasNext() && !words.take("SCHEMA")) {
            draft.take(words);
        }
        if (!words.hasNext()) {
            boolean hasSchema = !arguments.isEmpty() && words.previous().equalsIgnoreCase("SCHEMA");
            throw new CommandException(hasSchema ? "Fields arguments are missing" : "No schema found");
        }
        List<Field> fields = new ArrayList<>();
        while (words.hasNext()) {
            fields.add(Field.parse(words, draft.json));
        }
        if (fields.stream().filter(field -> field.type() == FieldType.TEXT).count() > FEW_TEXT_FIELDS) {
            draft.options.add(Option.MAXTEXTFIELDS);
        }
        return new Definition(
                name, List.copyOf(arguments), draft.json, draft.prefixes, draft.filter, draft.language, draft.languageField, draft.score,
                draft.scoreField, draft.payloadField, draft.options, draft.stopWords, draft.idleSecondsMax, checked(fields));
    }

    /** The level that a node needs to read this definition. */
    public FeatureLevel level() {
        boolean isNew = options.contains(Option.ASYNC) || arguments.stream().anyMatch(OBSOLETE::equalsIgnoreCase)
            || fields.stream().map(Field::vector).anyMatch(form -> form != null
                    && (form.algorithm() == Algorithm.SVS_VAMANA || (form.algorithm() == Algorithm.HNSW && form.quantized())));
        return isNew ? FeatureLevel.V0_7_0 : FeatureLevel.REDIS;
    }

    /** The definition with the fields that FT.ALTER adds. */
    public Definition altered(Words request) {
        request.take("SKIPINITIALSCAN");
        if (!request.take("SCHEMA") || !request.take("ADD")) {
            throw new CommandException("ALTER must be followed by SCHEMA");
        }
        if (!request.hasNext()) {
            throw new CommandException("No fields provided");
        }
        List<String> all = new ArrayList<>(arguments);
        all.addAll(request.rest());
        VamanaOptions.requireRelevant(all.subList(arguments.size(), all.size()));
        return parse(name, all);
    }

    private static List<Field> checked(List<Field> fields) {
        Set<String> names = new HashSet<>();
        int texts = 0;
        for (Field field : fields) {
            if (!names.add(field.name())) {
                throw new CommandException("Duplicate field in schema - " + field.name());
            }
            texts += field.type() == FieldType.TEXT ? 1 : 0;
        }
        if (fields.size() > FIELDS_MAX) {
            throw new CommandException("Schema is limited to " + FIELDS_MAX + " fields");
        }
        if (texts > TEXT_FIELDS_MAX) {
            throw new CommandException("Schema is limited to " + TEXT_FIELDS_MAX + " TEXT fields");
        }
        return List.copyOf(fields);
    }

    private static String language(String word) {
        String language = word.toLowerCase(Locale.ROOT);
        if (!LANGUAGES.contains(language)) {
            throw new CommandException("Invalid language");
        }
        return language;
    }

    private static double score(String word) {
        try {
            double score = Double.parseDouble(word);
            if (score >= 0 && score <= 1) {
                return score;
            }
        } catch (NumberFormatException _) {
            // refused below
        }
        throw new CommandException("Invalid score");
    }

    /** Whether all keys that the index can have lie in the slot to which its name belongs: they have the same {@code {tag}}. */
    public boolean isOfOneSlot() {
        int slot = Slot.of(name.getBytes(StandardCharsets.ISO_8859_1));
        return hasTag(name) && prefixes.stream().allMatch(prefix -> hasTag(prefix)
                && Slot.of(prefix.getBytes(StandardCharsets.ISO_8859_1)) == slot);
    }

    /** Whether a name has a {@code {tag}}, which alone decides on its slot. */
    public static boolean hasTag(String name) {
        int open = name.indexOf('{');
        return open >= 0 && name.indexOf('}', open) > open + 1;
    }

    /** Whether an index with the option TEMPORARY is deleted after no client has used it for this time. */
    public boolean isForgotten(long idleMs) {
        return idleSecondsMax > 0 && idleMs > idleSecondsMax * 1000L;
    }

    /** The field with this name; null if there is none. */
    public @Nullable Field field(String fieldName) {
        for (Field field : fields) {
            if (field.name().equals(fieldName)) {
                return field;
            }
        }
        return null;
    }

    /** Whether the schema has a SORTABLE field with this name. */
    public boolean isSortable(String fieldName) {
        Field field = field(fieldName);
        return field != null && field.is(Field.Flag.SORTABLE);
    }

    /** Whether one of these fields has INDEXEMPTY; for null, one of the TEXT fields. */
    public boolean indexesEmpty(@Nullable List<String> names) {
        return fields.stream().filter(field -> field.is(Field.Flag.INDEXEMPTY))
                .anyMatch(field -> names == null ? field.type() == FieldType.TEXT : names.contains(field.name()));
    }

    /** Whether a field of a key has a meaning for the index alone, so that replies leave it out. */
    public boolean hides(String source) {
        return source.equals(scoreField) || source.equals(languageField) || source.equals(payloadField);
    }
}
