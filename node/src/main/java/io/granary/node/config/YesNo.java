package io.granary.node.config;

import java.util.List;

/** The syntax of switches. */
final class YesNo implements ValueSyntax {
    static final YesNo SYNTAX = new YesNo("");

    /** A further value of a later version, which counts as {@code no}; empty if there is none. */
    private final String variant;

    private YesNo(String variant) {
        this.variant = variant;
    }

    static YesNo or(String variant) {
        return new YesNo(variant);
    }

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        String word = words.getFirst();
        if (word.equalsIgnoreCase("yes")) {
            return "yes";
        }
        if (word.equalsIgnoreCase("no")) {
            return "no";
        }
        if (!variant.isEmpty() && word.equalsIgnoreCase(variant)) {
            return variant;
        }
        throw new BadValueException("argument must be 'yes' or 'no'");
    }

    @Override
    public Setting setting(Directive directive) {
        return new BooleanSetting(directive);
    }

    @Override
    public String shape() {
        return variant.isEmpty() ? "yes or no" : "yes, no or " + variant;
    }

    @Override
    public Type type() {
        return variant.isEmpty() ? new Type("bool") : new Type("enum", "values", List.of("yes", "no", variant));
    }
}
