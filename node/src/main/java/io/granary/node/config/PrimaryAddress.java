package io.granary.node.config;

import io.granary.gossip.HostPort;
import java.util.List;

/** The syntax of {@code replicaof}: host and port of the primary, or {@code no one}. */
final class PrimaryAddress implements ValueSyntax {
    @Override
    public String parse(List<String> given, String current) throws BadValueException {
        List<String> words = given.size() == 1 ? hostAndPort(given.getFirst()) : given;
        if (words.size() != 2) {
            throw new BadValueException("wrong number of arguments");
        }
        String host = words.get(0);
        if (host.equalsIgnoreCase("no") && words.get(1).equalsIgnoreCase("one")) {
            return "";
        }
        NumberText port = new NumberText(words.get(1));
        if (!port.readBetween(0, 65535)) {
            throw new BadValueException("Invalid master port");
        }
        return host + ' ' + port.number();
    }

    /** {@code host:port}, the spelling of Duva's flag. */
    private static List<String> hostAndPort(String word) {
        HostPort parts = HostPort.split(word);
        return parts.host().isEmpty() ? List.of(word) : List.of(parts.host(), parts.port());
    }

    @Override
    public boolean takesManyWords() {
        return true;
    }

    @Override
    public String shape() {
        return "host and port, or no one";
    }
}
