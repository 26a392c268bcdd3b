package io.granary.node.config;

import java.util.Arrays;
import java.util.List;

/** The syntax of a directive's values: how they are parsed, shown and saved. */
public interface ValueSyntax {
    /**
     * Reads a value.
     *
     * @param words   the arguments of the directive; exactly one unless {@link #takesManyWords()}
     * @param current the value in force, for directives that lay a part over it
     * @return the value as CONFIG GET shows it
     * @throws BadValueException with Redis's reason
     */
    String parse(List<String> words, String current) throws BadValueException;

    /** The values that are allowed, for the reference. */
    String shape();

    /**
     * The type of the values, as CONFIG INFO tells it.
     *
     * @param field the name of the field with {@code values}; empty if there is none
     */
    record Type(String name, String field, List<String> values) {

        Type(String name) {
            this(name, "", List.of());
        }
    }

    default Type type() {
        return new Type("special");
    }

    /** What the refusal of a value does not tell, because it has the words of Redis; empty if it tells all. */
    default String hint() {
        return "";
    }

    /** Whether one line may hold several arguments, which CONFIG SET takes in one, separated by single spaces. */
    default boolean takesManyWords() {
        return false;
    }

    /** The arguments in a value of CONFIG SET, for a directive that takes several. */
    default List<String> words(String value) throws BadValueException {
        return value.isEmpty() ? List.of() : Arrays.asList(value.split(" ", -1));
    }

    /** The arguments inside the only value of a line, for a directive that takes several. As in Redis, unbalanced quotes give none. */
    default List<String> wordsInFile(String value) {
        List<String> words = ConfigLine.words(value);
        return words == null ? List.of() : words;
    }

    /** Whether several lines of a file add up. The first line then replaces the default. */
    default boolean linesAddUp() {
        return false;
    }

    /** The value that a node starts with, given the one that the table declares. */
    default String initial(String declared) {
        return declared;
    }

    /** The place in which a node keeps the value. */
    default Setting setting(Directive directive) {
        return new TextSetting(directive);
    }

    /** The lines with which CONFIG REWRITE saves the value; none if the file must not contain the directive. */
    default List<RewriteLine> rewrite(Directive directive, String value) {
        return value.isEmpty() ? List.of()
                : List.of(new RewriteLine(directive.name() + ' ' + value, !value.equals(initial(directive.initial()))));
    }

    /**
     * A line for CONFIG REWRITE.
     *
     * @param forced whether it is written even where the old file has no such line
     */
    record RewriteLine(String text, boolean forced) { }
}
