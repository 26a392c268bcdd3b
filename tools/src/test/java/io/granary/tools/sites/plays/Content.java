package io.granary.tools.sites.plays;

import io.granary.resp.Frame;
import java.util.List;
import java.util.stream.Stream;

/**
 * The keys of a {@link Place} at one moment. Each write appends its number to a history, so a lost, repeated or reordered write stays
 * visible.
 *
 * @param history such as {@code 1;7;12;}
 * @param count a second key, which each write increments
 * @param firstWrite a key that rests: only the first write sets it, to its number. Empty if it is missing
 * @param renewals a key with a short lifetime, which each write increments and renews. 0 if it is missing
 */
record Content(String history, int count, String firstWrite, int renewals) {

    static final int LIFETIME_MS = 2000;

    private static final String END = ";";
    private static final String BRIEF_MS = "300";

    /** A transaction. The last reply within that of EXEC is the content after the write. */
    static List<List<String>> write(Place place, int number) {
        return List.of(List.of("MULTI"), List.of("APPEND", place.key("history"), number + END), List.of("INCR", place.key("count")),
                isFirst(number) ? List.of("SET", place.key("first"), Integer.toString(number))
                        : List.of("SET", place.key("brief"), "", "PX", BRIEF_MS),
                List.of("INCR", place.key("renewals")), List.of("PEXPIRE", place.key("renewals"), Integer.toString(LIFETIME_MS)),
                read(place), List.of("EXEC"));
    }

    static List<String> read(Place place) {
        return List.of("MGET", place.key("history"), place.key("count"), place.key("first"), place.key("renewals"));
    }

    static Content of(Frame reply) {
        List<String> values = reply.items().stream().map(value -> value instanceof Frame.Null ? "" : value.text()).toList();
        return new Content(values.get(0), number(values.get(1)), values.get(2), number(values.get(3)));
    }

    private static int number(String value) {
        return value.isEmpty() ? 0 : Integer.parseInt(value);
    }

    /** A play begins with one write to each place. */
    static boolean isFirst(int number) {
        return number < Place.ALL.size();
    }

    List<Integer> writes() {
        return history.isEmpty() ? List.of() : Stream.of(history.split(END)).map(Integer::valueOf).toList();
    }

    /** Whether the keys belong to one moment. */
    boolean isConsistent() {
        List<Integer> writes = writes();
        return count == writes.size()
                && firstWrite.equals(!writes.isEmpty() && isFirst(writes.getFirst()) ? writes.getFirst().toString() : "");
    }

    boolean continues(Content earlier) {
        return history.startsWith(earlier.history);
    }
}
