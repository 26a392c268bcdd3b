package io.granary.modules.search.text;

import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The TEXT fields of an index by number. */
final class TextFields {

    private final List<TextField> fields;
    private final double[] weights;

    TextFields(List<TextField> fields) {
        this.fields = List.copyOf(fields);
        weights = fields.stream().mapToDouble(TextField::weight).toArray();
    }

    boolean indexesEmpty(int field) {
        return fields.get(field).indexesEmpty();
    }

    /** The numbers of the fields with these names, or of all fields for null. A name that is not that of a TEXT field has none. */
    BitSet numbers(@Nullable List<String> names) {
        BitSet numbers = new BitSet();
        for (int i = 0; i < fields.size(); i++) {
            numbers.set(i, names == null || names.contains(fields.get(i).name()));
        }
        return numbers;
    }

    /** The fields of a set whose words have stems. */
    BitSet withStems(BitSet numbers) {
        BitSet stemmed = new BitSet();
        numbers.stream().filter(field -> fields.get(field).stems()).forEach(stemmed::set);
        return stemmed;
    }

    /** The weight of the field in which a place is. */
    double weight(int place) {
        return weights[place >>> WordPostings.FIELD_SHIFT];
    }

    /** How often a word stands in some fields of a document, with the weights of the fields. */
    double frequency(WordPostings.Cursor cursor, BitSet counting) {
        double frequency = 0;
        for (int i = 0; i < cursor.count(); i++) {
            int place = cursor.place(i);
            frequency += counting.get(place >>> WordPostings.FIELD_SHIFT) ? weight(place) : 0;
        }
        return frequency;
    }
}
