package io.granary.node.config;

import java.util.ArrayList;
import java.util.List;

/** The syntax of subnets in one argument, separated by spaces or commas. */
public final class SubnetList implements ValueSyntax {

    /** The subnets of a value in force. */
    public static List<Subnet> of(String value) {
        try {
            return subnets(value);
        } catch (BadValueException impossible) {
            throw new IllegalArgumentException("no value in force: " + value, impossible);
        }
    }

    private static List<Subnet> subnets(String text) throws BadValueException {
        List<Subnet> subnets = new ArrayList<>();
        for (String word : text.split("[ ,]")) {
            if (!word.isEmpty()) {
                subnets.add(Subnet.parse(word));
            }
        }
        return subnets;
    }

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        try {
            subnets(words.getFirst());
        } catch (BadValueException refusal) {
            throw new BadValueException("Invalid IP address or CIDR subnet: " + refusal.getMessage());
        }
        return words.getFirst();
    }

    @Override
    public List<RewriteLine> rewrite(Directive directive, String value) {
        return FreeText.OPTIONAL.rewrite(directive, value);
    }

    @Override
    public String shape() {
        return "subnets in one argument, separated by spaces or commas";
    }
}
