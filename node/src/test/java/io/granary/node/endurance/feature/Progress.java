package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;

/** A number that one client counts up, and writes. Other threads may read it. */
final class Progress {

    private final String name;
    private volatile long sent;
    private volatile long confirmed;
    private final List<Long> each = new ArrayList<>();

    Progress(String name) {
        this.name = name;
    }

    String name() {
        return name;
    }

    /** The next number to write. */
    long next() {
        return ++sent;
    }

    /** The latest number. */
    long sent() {
        return sent;
    }

    /** The server has confirmed the latest number. */
    void confirm() {
        confirmed = sent;
    }

    /** The server has confirmed the latest number, and has to keep each confirmed one. */
    void confirmEach() {
        confirm();
        each.add(confirmed);
    }

    /** The numbers that the server has to keep. */
    List<Long> each() {
        return List.copyOf(each);
    }

    long confirmed() {
        return confirmed;
    }

    /** The server has to have the last confirmed number, or one that was sent after it. */
    void check(long found) {
        assertThat(confirmed).as("%s: the server has confirmed none", name).isPositive();
        assertThat(found).as("%s: the last confirmed number is %d", name, confirmed).isBetween(confirmed, sent);
    }
}
