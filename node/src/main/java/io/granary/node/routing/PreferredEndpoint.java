package io.granary.node.routing;

/** How clients are told where a node is: {@code cluster-preferred-endpoint-type}. */
public enum PreferredEndpoint {
    /** By its address. */
    IP("ip"),
    /** By its announced name, {@code ?} where it has none. */
    HOSTNAME("hostname"),
    /** Not at all: the client goes on with the host that it has already reached, which is what a proxied cluster needs. */
    UNKNOWN_ENDPOINT("unknown-endpoint");

    private final String word;

    PreferredEndpoint(String word) {
        this.word = word;
    }

    /** The one that the directive's value names. */
    public static PreferredEndpoint of(String word) {
        for (PreferredEndpoint each : values()) {
            if (each.word.equals(word)) {
                return each;
            }
        }
        throw new IllegalArgumentException("no endpoint type: " + word);
    }
}
