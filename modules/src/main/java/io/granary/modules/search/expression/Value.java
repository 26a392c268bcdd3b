package io.granary.modules.search.expression;

import io.granary.slots.packed.DoubleParser;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A value of a row, such as a field of a document or the result of an expression. Truth values are the numbers 1 and 0. If a row does not
 * have a field at all, the value is the null of Java instead.
 */
public sealed interface Value {

    record Number(double value) implements Value {}

    /** @param text its bytes, each as one character */
    record Text(String text) implements Value {}

    /** A list, such as the result of {@code split}. */
    record Items(List<Value> values) implements Value {}

    /** The fields of a row, which the reducer COLLECT has kept. */
    record Pairs(Map<String, Value> fields) implements Value {}

    /**
     * All matches of a JSON path, as dialect 3 returns them.
     *
     * @param text a JSON array
     * @param first stands for them in computations
     */
    record Json(String text, Value first) implements Value {}

    /** What a function returns if it has no result, and what a group has instead of a missing field. */
    enum Null implements Value {
        NULL
    }

    static Value of(double number) {
        return new Number(number);
    }

    static Value of(String text) {
        return new Text(text);
    }

    static Value of(boolean truth) {
        return new Number(truth ? 1 : 0);
    }

    /** The value with which steps compute. */
    default Value first() {
        return this;
    }

    default boolean isTrue() {
        return switch (this) {
            case Number number -> number.value != 0;
            case Text text -> !text.text.isEmpty();
            case Items items -> !items.values.isEmpty();
            case Pairs pairs -> !pairs.fields.isEmpty();
            case Json json -> json.first.isTrue();
            case Null _ -> false;
        };
    }

    /** The value as a number; NaN if it is none. An empty text counts as 0, as in Redis. */
    default double number() {
        return switch (this) {
            case Number number -> number.value;
            case Text text -> text.text.isEmpty() ? 0 : DoubleParser.parse(text.text);
            case Json json -> json.first.number();
            case Items _, Pairs _, Null _ -> Double.NaN;
        };
    }

    /** Whether arithmetic accepts the value. The number {@code nan} is one, too. */
    default boolean isNumber() {
        return this instanceof Number || !Double.isNaN(number());
    }

    /** The value as a reply shows it. The elements of a list are joined by commas. */
    default String text() {
        return switch (this) {
            case Number number -> NumberText.of(number.value);
            case Text text -> text.text;
            case Items items -> items.values.stream().map(Value::text).collect(Collectors.joining(","));
            case Pairs pairs -> pairs.fields.entrySet().stream().map(each -> each.getKey() + "," + each.getValue().text())
                    .collect(Collectors.joining(","));
            case Json json -> json.text;
            case Null _ -> "";
        };
    }

    /** Whether two values are equal. A number and a text are equal if the text is that of the number. */
    default boolean isSame(Value other) {
        return switch (this) {
            case Number number -> number.value == other.number();
            case Text text when other instanceof Text same -> text.text.equals(same.text);
            case Text _ -> other instanceof Number number && number() == number.value;
            case Items _, Pairs _, Json _, Null _ -> equals(other);
        };
    }

    /** The order of SORTBY, MIN and MAX: numbers, then texts by their bytes, then lists, then null. */
    default int order(Value other) {
        if (first() instanceof Number one && other.first() instanceof Number two) {
            return one.value == two.value ? 0 : Double.compare(one.value, two.value);
        }
        if (first() instanceof Text one && other.first() instanceof Text two) {
            return one.text.compareTo(two.text);
        }
        return Integer.compare(rank(), other.rank());
    }

    private int rank() {
        return switch (this) {
            case Number _ -> 0;
            case Text _ -> 1;
            case Items _ -> 2;
            case Pairs _ -> 3;
            case Null _ -> 4;
            case Json json -> json.first.rank();
        };
    }
}
