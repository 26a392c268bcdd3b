package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A list to which the server appends the number of each request of one client: once if it confirms the request, never if it refuses it,
 * and otherwise at most once. The network may deliver a request without a reply after later requests on another connection.
 */
final class Count {

    private final String name;
    /** The confirmed requests, by the length of the list after them. */
    private final Map<Integer, String> confirmed = new TreeMap<>();
    /** The requests that were not refused. */
    private final Set<String> mayRun = new HashSet<>();
    private long sent;
    private int length;

    Count(String name) {
        this.name = name;
    }

    /** Returns the element for the next request. */
    String sending() {
        mayRun.add(Long.toString(++sent));
        return Long.toString(sent);
    }

    /** The server has not run the last request. */
    void refused() {
        mayRun.remove(Long.toString(sent));
    }

    /** The server has confirmed the last request with the length of the list. */
    void confirm(Frame reply) {
        int now = Integer.parseInt(reply.text());
        assertThat(now).as(name).isBetween(length + 1, mayRun.size());
        length = now;
        confirmed.put(length, Long.toString(sent));
    }

    boolean hasNoConfirmation() {
        return length == 0;
    }

    void check(Frame list) {
        List<String> elements = list.items().stream().map(Frame::text).toList();
        assertThat(length).as("%s: the server has confirmed none", name).isPositive();
        assertThat(elements).as(name).hasSizeGreaterThanOrEqualTo(length).allMatch(mayRun::contains).hasSameSizeAs(Set.copyOf(elements));
        confirmed.forEach((place, element) -> assertThat(elements.get(place - 1)).as("%s: element %d", name, place).isEqualTo(element));
    }
}
