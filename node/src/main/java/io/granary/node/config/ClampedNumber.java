package io.granary.node.config;

import java.util.List;

/**
 * A syntax for numbers that changes a number outside the useful range to the nearest useful one. Other syntaxes refuse such a
 * number.
 */
final class ClampedNumber implements NumberSyntax {
    private final WholeNumber number;
    private final long least;
    private final long most;

    /**
     * Accepts the numbers of another syntax.
     *
     * @param least the lowest useful number
     * @param most  the highest useful number
     */
    ClampedNumber(WholeNumber number, long least, long most) {
        this.number = number;
        this.least = least;
        this.most = most;
    }

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        return Long.toString(Math.clamp(number(number.parse(words, current)), least, most));
    }

    @Override
    public long number(String value) {
        return number.number(value);
    }

    @Override
    public List<RewriteLine> rewrite(Directive directive, String value) {
        return number.rewrite(directive, value);
    }

    @Override
    public Type type() {
        return number.type();
    }

    @Override
    public String shape() {
        String highest = most == Long.MAX_VALUE ? "" : " and at most " + most;
        return number.shape() + "; clamped to at least " + least + highest;
    }
}
