package io.granary.modules.vector.filter;

import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.DoubleParser;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A value in a filter expression. Truth values are the numbers 1 and 0. */
sealed interface Operand {

    /** A number. */
    record Numeric(double value) implements Operand {}

    /** A text, with one character for each byte. */
    record Text(String value) implements Operand {}

    /** A list, such as {@code [1, "a"]}. */
    record Sequence(List<Operand> values) implements Operand {}

    /** The value {@code null}. */
    enum Null implements Operand {
        NULL
    }

    /** Longer texts are no numbers. */
    int NUMBER_CHARS_MAX = 255;

    static Operand of(boolean truth) {
        return new Numeric(truth ? 1 : 0);
    }

    /** The value as a number. What is none counts as 0. */
    default double number() {
        return switch (this) {
            case Numeric numeric -> numeric.value;
            case Text text when text.value.length() <= NUMBER_CHARS_MAX -> {
                double parsed = DoubleParser.parse(
                        Layouts.nativeCopy(text.value.getBytes(StandardCharsets.ISO_8859_1)), 0, text.value.length());
                yield Double.isNaN(parsed) ? 0 : parsed;
            }
            case Text _, Sequence _, Null _ -> 0;
        };
    }

    default boolean isTrue() {
        return switch (this) {
            case Numeric numeric -> numeric.value != 0;
            case Text text -> !text.value.isEmpty();
            case Sequence _ -> true;
            case Null _ -> false;
        };
    }

    /** Whether two values are the same. A text and a number are the same if the text is that of the number. */
    default boolean isSame(Operand other) {
        if (this instanceof Text one && other instanceof Text two) {
            return one.value.equals(two.value);
        }
        if (this instanceof Null || other instanceof Null) {
            return this instanceof Null && other instanceof Null;
        }
        return number() == other.number();
    }

    /** Whether the value is in a list, or a part of a text. */
    default boolean isIn(Operand other) {
        if (other instanceof Sequence sequence) {
            return sequence.values.stream().anyMatch(this::isSame);
        }
        return this instanceof Text part && other instanceof Text whole && whole.value.contains(part.value);
    }
}
