package io.granary.modules.search.index;

import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.FieldType;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Says which changes of hashes make indexes read a key in full. After the others, only the values of NUMERIC fields can differ.
 *
 * @param always whether an index has a condition, which may depend on any field
 * @param fields the fields of which an index needs more than a number
 */
record FullReads(boolean always, Set<String> fields) {

    /** The events of commands that change nothing but the values of the fields which they report. */
    private static final Set<String> SETTING = Set.of("hset", "hincrby", "hincrbyfloat");

    /** The rules for some indexes together. */
    static FullReads of(Collection<Definition> definitions) {
        boolean always = false;
        Set<String> fields = new HashSet<>();
        for (Definition definition : definitions) {
            always |= definition.filter() != null;
            Stream.of(definition.scoreField(), definition.languageField()).filter(Objects::nonNull).forEach(fields::add);
            for (Field field : definition.fields()) {
                if (field.type() != FieldType.NUMERIC) {
                    fields.add(field.source());
                }
            }
        }
        return new FullReads(always, fields);
    }

    /** @param changed the fields that the event has reported */
    boolean need(String event, List<byte[]> changed) {
        if (always || !SETTING.contains(event)) {
            return true;
        }
        for (byte[] field : changed) {
            if (fields.contains(new String(field, StandardCharsets.ISO_8859_1))) {
                return true;
            }
        }
        return false;
    }
}
