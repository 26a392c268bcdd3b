package io.granary.node.config;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * The syntax of {@code cluster-endpoint-rule}: client networks, and the kind of node address that clients from each network
 * get.
 */
public final class EndpointRules implements ValueSyntax {
    private static final int MOST = 64;
    private static final OneOf ENDPOINTS = new OneOf("ip", "hostname", "unknown-endpoint");

    /**
     * A rule for the clients of one network. The first rule that matches a client applies.
     *
     * @param endpoint a value of {@code cluster-preferred-endpoint-type}
     */
    public record Rule(Subnet network, String endpoint) {
        public boolean has(InetAddress client) {
            return network.has(client);
        }

        @Override
        public String toString() {
            return network + " " + endpoint;
        }
    }

    /** The rules of a value in force. */
    public static List<Rule> of(String value) {
        String[] words = value.isEmpty() ? new String[0] : value.split(" ");
        List<Rule> rules = new ArrayList<>();
        try {
            for (int i = 0; i < words.length; i += 2) {
                rules.add(rule(words[i], words[i + 1]));
            }
        } catch (BadValueException impossible) {
            throw new IllegalArgumentException("no value in force: " + value, impossible);
        }
        return rules;
    }

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        if (words.size() == 1 && words.getFirst().isEmpty()) {
            return "";
        }
        if (words.size() % 2 != 0) {
            throw new BadValueException("a network and an endpoint type are expected, like 10.0.0.0/8 ip");
        }
        List<Rule> rules = of(current);
        for (int i = 0; i < words.size(); i += 2) {
            rules.add(rule(words.get(i), words.get(i + 1)));
        }
        if (rules.size() > MOST) {
            throw new BadValueException("there may be " + MOST + " rules");
        }
        return String.join(" ", rules.stream().map(Rule::toString).toList());
    }

    private static Rule rule(String network, String endpoint) throws BadValueException {
        return new Rule(Subnet.parse(network), ENDPOINTS.parse(List.of(endpoint), ""));
    }

    @Override
    public boolean takesManyWords() {
        return true;
    }

    @Override
    public boolean linesAddUp() {
        return true;
    }

    /** A line for each rule. */
    @Override
    public List<RewriteLine> rewrite(Directive directive, String value) {
        return of(value).stream().map(rule -> new RewriteLine(directive.name() + ' ' + rule, true)).toList();
    }

    @Override
    public String shape() {
        return "pairs of a network and `ip`, `hostname` or `unknown-endpoint`";
    }
}
