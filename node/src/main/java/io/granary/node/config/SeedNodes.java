package io.granary.node.config;

import io.granary.gossip.HostPort;
import java.util.ArrayList;
import java.util.List;

/** The syntax of {@code cluster-seed-nodes}: where the nodes are that make up the cluster at first. */
public final class SeedNodes implements ValueSyntax {
    private static final int MOST = 256;
    private static final int PORT_MOST = 65535;

    /**
     * Where a node listens for clients.
     *
     * @param host a name or an address
     */
    public record Seed(String host, int port) {
        @Override
        public String toString() {
            return HostPort.join(host, port);
        }
    }

    /** The seeds of a value in force. */
    public static List<Seed> of(String value) {
        List<Seed> seeds = new ArrayList<>();
        for (String word : value.isEmpty() ? new String[0] : value.split(",")) {
            HostPort parts = HostPort.split(word);
            seeds.add(new Seed(parts.bareHost(), Integer.parseInt(parts.port())));
        }
        return seeds;
    }

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        List<String> seeds = new ArrayList<>();
        for (String word : String.join(",", words).split(",")) {
            if (!word.isEmpty()) {
                check(word);
                if (seeds.contains(word)) {
                    throw new BadValueException(word + " is listed twice");
                }
                seeds.add(word);
            }
        }
        if (seeds.size() > MOST) {
            throw new BadValueException("there may be " + MOST + " seed nodes");
        }
        return String.join(",", seeds);
    }

    private static void check(String word) throws BadValueException {
        HostPort parts = HostPort.split(word);
        NumberText port = new NumberText(parts.port());
        boolean isHost = !parts.bareHost().isEmpty() && (parts.hasBrackets() || parts.host().indexOf(':') < 0);
        if (!isHost || !port.readBetween(1, PORT_MOST)) {
            throw new BadValueException("'" + word + "' is not a host and a port, like node1:6379");
        }
    }

    @Override
    public boolean takesManyWords() {
        return true;
    }

    @Override
    public String shape() {
        return "host:port, separated by commas";
    }
}
