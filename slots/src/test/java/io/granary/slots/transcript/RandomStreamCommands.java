package io.granary.slots.transcript;

import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Requests at random on the entries of a few streams, the same ones from the same seed. */
final class RandomStreamCommands {

    private static final List<String> FIELDS = List.of("name", "name", "name", "other", "\"\"", "7");
    private static final List<String> VALUES =
            List.of("a", "1", "-70000", "\"\"", "\"\\xff\\x00\"", "123456789012", "007", "text".repeat(40));
    private static final List<String> BAD_IDS = List.of("x", "\"\"", "1-x", "-1", "18446744073709551616", "(", "1-1-1");

    private final Random random;

    /** The entries lie in so many milliseconds. */
    private int lastMs = 3;

    RandomStreamCommands(long seed) {
        random = new Random(seed);
    }

    List<String> next(int count) {
        return IntStream.range(0, count).mapToObj(_ -> next()).toList();
    }

    private String next() {
        return switch (random.nextInt(24)) {
            case 0, 1, 2, 3, 4, 5, 6, 7, 8 -> "XADD " + key() + oneOf("", "", "", "", " NOMKSTREAM", trim()) + " " + newId() + fields();
            case 9, 10 -> "XDEL " + key() + " " + id() + " " + id() + " " + id();
            case 11 -> "XTRIM " + key() + trim();
            case 12, 13, 14 -> "XRANGE " + key() + " " + low() + " " + high() + count();
            case 15, 16, 17 -> "XREVRANGE " + key() + " " + high() + " " + low() + count();
            case 18, 19 -> "XREAD" + count() + " STREAMS " + key() + " " + key() + " " + oneOf("0", "$", id()) + " " + id();
            case 20 -> "XSETID " + key() + " " + highestId() + oneOf("", " ENTRIESADDED 5000", " ENTRIESADDED 1 MAXDELETEDID " + id());
            case 21 -> oneOf("DEL ", "XLEN ", "TYPE ") + key();
            case 22 -> oneOf("RENAME ", "COPY ") + key() + " " + key();
            default -> "SET " + oneOf("d", "e") + " text";
        };
    }

    private String key() {
        return oneOf("a", "a", "a", "b", "c", "d");
    }

    private String fields() {
        int count = random.nextInt(3) == 0 ? 1 + random.nextInt(3) : 1;
        return IntStream.range(0, count).mapToObj(_ -> " " + oneOf(FIELDS) + " " + oneOf(VALUES)).collect(Collectors.joining());
    }

    private String newId() {
        lastMs += random.nextInt(3);
        return random.nextInt(40) == 0 ? oneOf(BAD_IDS) : lastMs + oneOf("-*", "-*", "-" + random.nextInt(300), "");
    }

    /** Redis 7.0 lets XSETID go below the ID of a deleted entry. Later versions refuse that, as Granary does. */
    private String highestId() {
        lastMs++;
        return newId();
    }

    private String id() {
        return random.nextInt(60) == 0 ? oneOf(BAD_IDS) : random.nextInt(lastMs + 2) + oneOf("", "-1", "-" + random.nextInt(4));
    }

    private String low() {
        return oneOf("-", "-", id(), "(" + id());
    }

    private String high() {
        return oneOf("+", "+", id(), "(" + id());
    }

    private String count() {
        return oneOf("", "", " COUNT 3", " COUNT 0", " COUNT 100");
    }

    private String trim() {
        String threshold = random.nextBoolean() ? " MAXLEN" + oneOf(" ", " = ", " ~ ") + random.nextInt(30)
                : " MINID" + oneOf(" ", " = ", " ~ ") + id();
        return threshold + (threshold.contains("~") ? oneOf("", " LIMIT 8", " LIMIT 0") : "");
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String oneOf(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
