package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.WriteHistory;
import io.granary.resp.Frame;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A number that one client counts up, and writes. Other threads may read it. */
final class Progress {

    private final String name;
    private volatile long sent;
    private volatile long confirmed;
    private final WriteHistory<Long> history = new WriteHistory<>();
    /** The numbers of {@link #confirmAppended}, by the length of the list after them. */
    private final NavigableMap<Integer, Long> positions = new TreeMap<>();

    Progress(String name) {
        this.name = name;
    }

    String name() {
        return name;
    }

    /** The next number to write. */
    long next() {
        history.send(sent + 1);
        return ++sent;
    }

    /** The latest number. */
    long sent() {
        return sent;
    }

    /** The server has confirmed the latest number. */
    void confirm() {
        history.acknowledge(sent);
        confirmed = sent;
    }

    /** The server has appended the latest number to a list, and has replied with its length. */
    void confirmAppended(Frame reply) {
        confirm();
        int length = Integer.parseInt(reply.text());
        assertThat(history.checkCounter(length)).as(name).isEmpty();
        assertThat(positions.tailMap(length)).as("%s: earlier writes at position %d or after it", name, length).isEmpty();
        positions.put(length, sent);
    }

    /** The server has not run the latest write. */
    void refused() {
        history.refuse(sent);
    }

    /** All confirmed numbers. */
    List<Long> each() {
        return history.acknowledged();
    }

    boolean hasNoConfirmation() {
        return confirmed == 0;
    }

    long confirmed() {
        return confirmed;
    }

    /** The server has to have the last confirmed number, or one that was sent after it. */
    void check(long found) {
        assertThat(confirmed).as("%s: the server has confirmed none", name).isPositive();
        assertThat(history.checkRegister(found)).as(name).isEmpty();
    }

    /** The list has to have each confirmed number once, at its confirmed position. */
    void check(Frame list) {
        List<Long> found = list.items().stream().map(item -> Long.valueOf(item.text())).toList();
        assertThat(confirmed).as("%s: the server has confirmed none", name).isPositive();
        assertThat(history.checkList(found)).as(name).isEmpty();
        assertThat(found).as(name).hasSizeGreaterThanOrEqualTo(positions.lastKey());
        positions.forEach((length, number) -> assertThat(found.get(length - 1)).as("%s: element %d", name, length).isEqualTo(number));
    }
}
