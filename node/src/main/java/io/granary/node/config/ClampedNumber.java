package io.granary.node.config;

import java.util.List;

/**
 * A syntax for numbers that changes a number outside the useful range to the nearest useful one. Other syntaxes refuse such a
 * number.
 *
 * @param syntax says which numbers are accepted
 * @param least the lowest useful number
 * @param most the highest useful number
 */
record ClampedNumber(WholeNumber syntax, long least, long most) implements NumberSyntax {

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        return Long.toString(Math.clamp(number(syntax.parse(words, current)), least, most));
    }

    @Override
    public long number(String value) {
        return syntax.number(value);
    }

    @Override
    public List<RewriteLine> rewrite(Directive directive, String value) {
        return syntax.rewrite(directive, value);
    }

    @Override
    public Type type() {
        return syntax.type();
    }

    @Override
    public String shape() {
        String highest = most == Long.MAX_VALUE ? "" : " and at most " + most;
        return syntax.shape() + "; clamped to at least " + least + highest;
    }
}
