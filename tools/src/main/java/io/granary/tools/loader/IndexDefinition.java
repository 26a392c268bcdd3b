package io.granary.tools.loader;

import com.google.common.collect.ImmutableMap;
import io.granary.resp.Frame;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Makes the arguments of FT.CREATE from the reply to FT.INFO. */
final class IndexDefinition {

    /** The options of a field that have no value. */
    private static final Set<String> FLAGS =
            Set.of("CASESENSITIVE", "SORTABLE", "UNF", "NOSTEM", "NOINDEX", "WITHSUFFIXTRIE", "INDEXEMPTY", "INDEXMISSING");

    /** The facts about a vector, and the options of FT.CREATE with these values. */
    private static final Map<String, String> OF_VECTORS = ImmutableMap.of(
            "data_type", "TYPE", "dim", "DIM", "distance_metric", "DISTANCE_METRIC", "M", "M", "ef_construction", "EF_CONSTRUCTION");

    private final List<String> arguments = new ArrayList<>();

    private IndexDefinition() {}

    /** The arguments behind the name of the index. */
    static List<String> of(Frame info) {
        IndexDefinition definition = new IndexDefinition();
        definition.addRules(items(info, "index_definition"));
        items(info, "index_options").forEach(option -> definition.arguments.add(option.text()));
        if (find(info.items(), "stopwords_list") != null) {
            definition.addList("STOPWORDS", items(info, "stopwords_list"));
        }
        definition.arguments.add("SCHEMA");
        items(info, "attributes").forEach(field -> definition.addField(field.items()));
        return definition.arguments;
    }

    private static List<Frame> items(Frame info, String name) {
        Frame found = find(info.items(), name);
        return found == null ? List.of() : found.items();
    }

    private static @Nullable Frame find(List<Frame> pairs, String name) {
        for (int i = 0; i + 1 < pairs.size(); i += 2) {
            if (pairs.get(i).text().equals(name)) {
                return pairs.get(i + 1);
            }
        }
        return null;
    }

    private void addList(String option, List<Frame> values) {
        arguments.add(option);
        arguments.add(Integer.toString(values.size()));
        values.forEach(value -> arguments.add(value.text()));
    }

    private void addRules(List<Frame> rules) {
        add(rules, "key_type", "ON");
        Frame prefixes = find(rules, "prefixes");
        if (prefixes != null) {
            addList("PREFIX", prefixes.items());
        }
        for (String option : List.of("filter", "language_field", "score_field", "payload_field")) {
            add(rules, option, option.toUpperCase(Locale.ROOT));
        }
        add(rules, "default_language", "LANGUAGE");
        add(rules, "default_score", "SCORE");
    }

    private void add(List<Frame> pairs, String name, String option) {
        Frame value = find(pairs, name);
        if (value != null && !value.text().isEmpty()) {
            arguments.add(option);
            arguments.add(value.text());
        }
    }

    /** A field consists of names and values in turn, and of flags behind them. */
    private void addField(List<Frame> field) {
        String type = text(field, "type");
        arguments.addAll(List.of(text(field, "identifier"), "AS", text(field, "attribute"), type));
        if (type.equals("VECTOR")) {
            List<String> options = new ArrayList<>();
            OF_VECTORS.forEach((fact, option) -> {
                Frame value = find(field, fact);
                if (value != null) {
                    options.addAll(List.of(option, value.text()));
                }
            });
            arguments.add(text(field, "algorithm"));
            arguments.add(Integer.toString(options.size()));
            arguments.addAll(options);
        }
        add(field, "WEIGHT", "WEIGHT");
        add(field, "PHONETIC", "PHONETIC");
        add(field, "SEPARATOR", "SEPARATOR");
        Frame system = find(field, "coord_system");
        if (system != null) {
            arguments.add(system.text());
        }
        // the flags stand at the end, behind an even number of names and values
        int end = field.size();
        while (end > 0 && FLAGS.contains(field.get(end - 1).text())) {
            end--;
        }
        field.subList(end, field.size()).forEach(flag -> arguments.add(flag.text()));
    }

    private static String text(List<Frame> pairs, String name) {
        Frame value = find(pairs, name);
        if (value == null) {
            throw new IllegalArgumentException("a field of a search index without " + name);
        }
        return value.text();
    }
}
