package io.granary.node.warmup;

import io.granary.node.config.ConfigLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;

/** Requests that are sent together, with placeholders for numbers and values. */
final class Line {

    private static final int SMALL_NUMBERS = 1000;
    private static final int LARGE_NUMBERS = 100_000;
    private static final int SHORT_VALUE_BYTES = 120;
    private static final int LONG_VALUE_BYTES = 3000;
    private static final int VALUES_PER_LONG_ONE = 64;

    private final List<List<String>> requests = new ArrayList<>();

    Line(String text) {
        for (String request : text.split(";", -1)) {
            requests.add(Objects.requireNonNull(ConfigLine.words(request), request));
        }
    }

    /** Appends the requests in RESP. */
    void appendTo(StringBuilder out, RandomGenerator random) {
        String small = Integer.toString(random.nextInt(SMALL_NUMBERS));
        // some numbers repeat, and most occur only once
        String large = Integer.toString(random.nextInt(random.nextBoolean() ? SMALL_NUMBERS : LARGE_NUMBERS));
        for (List<String> request : requests) {
            out.append('*').append(request.size()).append("\r\n");
            for (String word : request) {
                String filled = word.equals("%") ? value(random) : word.replace("#", small).replace("@", large);
                out.append('$').append(filled.length()).append("\r\n").append(filled).append("\r\n");
            }
        }
    }

    private static String value(RandomGenerator random) {
        return "v".repeat(random.nextInt(random.nextInt(VALUES_PER_LONG_ONE) == 0 ? LONG_VALUE_BYTES : SHORT_VALUE_BYTES));
    }
}
