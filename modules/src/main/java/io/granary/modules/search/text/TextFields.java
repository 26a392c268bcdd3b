package io.granary.modules.search.text;

import io.granary.modules.search.schema.Definition.Option;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The TEXT fields of an index by number. */
final class TextFields {

    private final List<TextField> fields;
    private final double[] weights;
    private final boolean areMixed;
    private final boolean haveFrequencies;
    private final boolean havePlaces;

    TextFields(List<TextField> fields, Set<Option> options) {
        areMixed = options.contains(Option.NOFIELDS);
        haveFrequencies = !options.contains(Option.NOFREQS);
        havePlaces = !options.contains(Option.NOOFFSETS);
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
        return areMixed && names != null && !numbers.isEmpty() ? numbers(null) : numbers;
    }

    /** The fields of a set that have an option. */
    BitSet with(Predicate<TextField> option, BitSet numbers) {
        BitSet chosen = new BitSet();
        numbers.stream().filter(field -> option.test(fields.get(field))).forEach(chosen::set);
        return chosen;
    }

    boolean isPhonetic(int field) {
        return fields.get(field).phonetic();
    }

    /** Whether the places of words matter to phrases. */
    boolean havePlaces() {
        return havePlaces;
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
        return haveFrequencies ? frequency : Math.signum(frequency);
    }
}
