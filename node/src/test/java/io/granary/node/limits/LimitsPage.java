package io.granary.node.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The tables of {@code docs/reference/limits.md}. The tests take each size and each error from this page. */
final class LimitsPage {

    private static final String HEAP_SECTION = "## The Java heap";
    private static final Pattern SIZE = Pattern.compile("(one for )?([\\d,]+)(?:/(\\d+))?( %| KB| MB| GB)?");

    private LimitsPage() {}

    /** @param error the text of the error in backquotes, where three dots stand for any text; or what happens instead of an error */
    record Row(String limit, String size, String error, boolean ofHeap) {

        /** The number at the beginning of the column "default". */
        long size(long heapBytes) {
            Matcher found = SIZE.matcher(size);
            assertThat(found.lookingAt()).as(size).isTrue();
            long number = Long.parseLong(found.group(2).replace(",", ""));
            if (found.group(1) != null) {
                return heapBytes / number;
            }
            if (found.group(3) != null) {
                return heapBytes * number / Long.parseLong(found.group(3));
            }
            return switch (found.group(4)) {
                case " %" -> heapBytes * number / 100;
                case " KB" -> number << 10;
                case " MB" -> number << 20;
                case " GB" -> number << 30;
                case null, default -> number;
            };
        }

        /**
         * Tries a size just above the limit, and then the limit itself.
         *
         * @param slack how much is subtracted from a limit that also counts what a test cannot know exactly
         * @param refusal returns why a size is refused, or an empty text if it works
         */
        void check(long heapBytes, long slack, LongFunction<String> refusal) {
            assertThat(refusal.apply(size(heapBytes) + 1)).as("above the limit of " + limit).matches(errorPattern());
            assertThat(refusal.apply(size(heapBytes) - slack)).as("at the limit of " + limit).isEmpty();
        }

        private String errorPattern() {
            return error.startsWith("`")
                    ? Arrays.stream(error.replace("`", "").split("\\.\\.\\.", -1)).map(Pattern::quote).collect(Collectors.joining(".*"))
                    : Pattern.quote(Requests.WITHOUT_EFFECT);
        }
    }

    static List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        String section = "";
        boolean inTableOfLimits = false;
        for (String line : lines()) {
            if (line.startsWith("## ")) {
                section = line;
            } else if (line.isEmpty() || line.startsWith("| limit |")) {
                inTableOfLimits = !line.isEmpty();
            } else if (inTableOfLimits && line.startsWith("| ")) {
                String[] cells = line.split(" ?\\| ?", -1);
                rows.add(new Row(cells[1], cells[2], cells[3], section.equals(HEAP_SECTION)));
            }
        }
        return rows;
    }

    private static List<String> lines() {
        try {
            return Files.readAllLines(Path.of("../docs/reference/limits.md"));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
