package io.granary.node.features.following;

import io.granary.node.network.Login;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A pair as one of its two sites knows it.
 *
 * @param first whether this site is the one that was active when the pair began
 * @param host one node of the other site
 * @param tls whether the other site is reached with TLS
 * @param username the login at the other site; empty for the default user
 * @param password empty for none
 */
public record Pair(String id, boolean first, String host, int port, boolean tls, String username, String password) {

    private static final int WORDS = 7;

    /** The address of the other site, for messages. */
    public String other() {
        return host + ":" + port;
    }

    public Login login() {
        return new Login(username, password);
    }

    /** The pair as it is stored in the shared document. */
    public List<String> words() {
        return List.of(id, Boolean.toString(first), host, Integer.toString(port), Boolean.toString(tls), username, password);
    }

    /** Reads what {@link #words} has written. Returns null for other words. */
    public static @Nullable Pair of(List<String> words) {
        if (words.size() < WORDS || !words.get(0).matches("[0-9a-f]{1,40}") || !words.get(3).matches("[1-9]\\d{0,4}")) {
            return null;
        }
        return new Pair(words.get(0), Boolean.parseBoolean(words.get(1)), words.get(2), Integer.parseInt(words.get(3)),
                Boolean.parseBoolean(words.get(4)), words.get(5), words.get(6));
    }

    /** Without the password, which must not reach a log. */
    @Override
    public String toString() {
        return id + " with " + other();
    }
}
