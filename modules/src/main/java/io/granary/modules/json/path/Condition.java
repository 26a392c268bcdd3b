package io.granary.modules.json.path;

import io.granary.modules.json.document.Document;
import java.util.List;

/** The condition of a filter. */
sealed interface Condition {

    /** All of these conditions hold. */
    record And(List<Condition> conditions) implements Condition {}

    /** One of these conditions holds. */
    record Or(List<Condition> conditions) implements Condition {}

    /** A condition does not hold. */
    record Not(Condition condition) implements Condition {}

    /** An operand exists. If it is a literal boolean, it is true. */
    record Exists(Operand operand) implements Condition {}

    /** An operator holds between two operands. */
    record Comparison(Operand left, Operator operator, Operand right) implements Condition {}

    /** The operators, in the order in which the parser looks for them. */
    enum Operator {
        EQUAL("=="), NOT_EQUAL("!="), LESS_OR_EQUAL("<="), LESS("<"), GREATER_OR_EQUAL(">="), GREATER(">"), MATCHES("=~");

        final String text;

        Operator(String text) {
            this.text = text;
        }
    }

    /** One side of a comparison. */
    sealed interface Operand {}

    /** The values that a path selects, from the element that is being tested ({@code @}) or from the root ({@code $}). */
    record Selected(boolean fromRoot, JsonPath path) implements Operand {}

    /** A value in the text of the path, at position 0 of its own document. A string may be a regular expression. */
    record Literal(Document document) implements Operand {}
}
