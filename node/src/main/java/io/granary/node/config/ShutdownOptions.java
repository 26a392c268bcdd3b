package io.granary.node.config;

import java.util.List;

/** The syntax of what a signal does: {@code default}, or a set of the words of SHUTDOWN. */
final class ShutdownOptions implements ValueSyntax {
    private static final List<String> ORDER = List.of("save", "nosave", "now", "force", "safe", "failover");

    private final OneOf words = new OneOf("default", "save", "nosave", "now", "force", "safe", "failover");
    /** Redis does not know {@code safe} and {@code failover}, and its refusal is kept. */
    private final OneOf wordsOfRedis = new OneOf("default", "save", "nosave", "now", "force");

    @Override
    public String parse(List<String> given, String current) throws BadValueException {
        List<String> known = given.stream().map(words::canonical).toList();
        if (known.isEmpty() || known.contains(null)) {
            throw wordsOfRedis.refused();
        }
        if (known.contains("save") && known.contains("nosave")) {
            throw new BadValueException("shutdown options SAVE and NOSAVE can't be used simultaneously");
        }
        String options = String.join(" ", ORDER.stream().filter(known::contains).toList());
        return options.isEmpty() ? "default" : options;
    }

    @Override
    public boolean takesManyWords() {
        return true;
    }

    @Override
    public Setting setting(Directive directive) {
        return new ChoiceSetting(directive);
    }

    @Override
    public String shape() {
        return words.shape();
    }
}
