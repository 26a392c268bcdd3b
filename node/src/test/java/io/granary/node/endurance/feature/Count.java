package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

/** A number that the server increments for one client: once for each request that it confirms, and at most once for the others. */
final class Count {

    private final String name;
    private long confirmed;
    /** The requests without a reply that were not seen to run. The network may deliver one after later requests on another connection. */
    private long open;

    Count(String name) {
        this.name = name;
    }

    /** A request is about to be sent. */
    void sending() {
        open++;
    }

    /** The server has not run the last request. */
    void refused() {
        open--;
    }

    /** The server has confirmed the last request with this value. */
    void confirm(long value) {
        assertThat(value).as(name).isBetween(confirmed + 1, confirmed + open);
        open -= value - confirmed;
        confirmed = value;
    }

    void check(long value) {
        assertThat(confirmed).as("%s: the server has confirmed none", name).isPositive();
        assertThat(value).as(name).isBetween(confirmed, confirmed + open);
    }
}
