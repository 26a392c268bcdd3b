package io.granary.modules.search.query;

import io.granary.slots.command.CommandException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Parses attributes: {@code => {$weight: 2; $slop: 1}}. Their names may have letters of any case. */
final class AttributeParser {

    private AttributeParser() {}

    /** A part of a query with the attributes that come next. */
    static Query attributed(Query part, QueryText text) {
        Map<String, String> attributes = attributes(text);
        if (part instanceof Query.VectorRange(String field, double radius, String vector, VectorOptions _)) {
            return new Query.VectorRange(field, radius, vector, VectorOptions.of(attributes));
        }
        Double weight = null;
        Integer slop = null;
        boolean inOrder = false;
        Query words = part;
        for (Map.Entry<String, String> attribute : attributes.entrySet()) {
            String value = attribute.getValue();
            switch (attribute.getKey()) {
                case "weight" -> weight = valid(attribute, weight(value));
                case "slop" -> slop = valid(attribute, slop(value));
                case "inorder" -> inOrder = valid(attribute, truth(value));
                case "phonetic" -> words = phonetic(part, valid(attribute, truth(value)));
                default -> throw new CommandException("Invalid attribute " + attribute.getKey());
            }
        }
        Query near = attributes.containsKey("slop") || attributes.containsKey("inorder") ? Query.near(words, slop, inOrder) : words;
        return weight == null || part instanceof Query.None ? near : new Query.Weighted(near, weight);
    }

    private static Query phonetic(Query part, boolean wanted) {
        return part instanceof Query.Word word && word.phonetic() == null
            ? new Query.Word(word.fields(), word.term(), word.verbatim(), wanted) : part.withParts(each -> phonetic(each, wanted));
    }

    /** The attributes that come next, by name in lower case. */
    static Map<String, String> attributes(QueryText text) {
        Map<String, String> attributes = new HashMap<>();
        text.expect("=>");
        text.expect("{");
        text.skipSpaces();
        while (!text.accept("}")) {
            text.expect("$");
            String name = text.name().toLowerCase(Locale.ROOT);
            text.expect(":");
            attributes.put(name, text.value());
            text.skipSpaces();
            if (!text.accept(";") && text.next() != '}') {
                throw text.error();
            }
            text.skipSpaces();
        }
        return attributes;
    }

    private static <T> T valid(Map.Entry<String, String> attribute, @Nullable T value) {
        if (value == null) {
            throw new CommandException("Invalid value (" + attribute.getValue() + ") for `" + attribute.getKey() + "`");
        }
        return value;
    }

    private static @Nullable Double weight(String text) {
        double weight = Numbers.parse(text);
        return weight >= 0 ? weight : null;
    }

    /** A negative number stands for no limit. */
    private static @Nullable Integer slop(String text) {
        double slop = Numbers.parse(text);
        return slop == (int) slop ? (int) slop : null;
    }

    private static @Nullable Boolean truth(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true", "1" -> true;
            case "false", "0" -> false;
            default -> null;
        };
    }
}
