package io.granary.modules;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** One paragraph of {@code size-sweeps.txt}, whose first lines explain the format. */
record SizeSweep(List<String> lines) {

    /** A size that is far from all borders. */
    static final int USUAL = 700;

    private static final String USUAL_TEXT = text(USUAL);
    private static final Pattern NEAR_USUAL = Pattern.compile("(?<!\\d)(69|70)\\d(?!\\d)");

    static List<SizeSweep> all() throws IOException {
        try (InputStream file = SizeSweep.class.getResourceAsStream("/size-sweeps.txt")) {
            return Stream.of(new String(file.readAllBytes(), StandardCharsets.UTF_8).split("\\R\\R"))
                    .filter(paragraph -> paragraph.startsWith("sweep "))
                    .map(paragraph -> new SizeSweep(paragraph.lines().toList())).toList();
        }
    }

    /** The items of all lines that begin with a word. */
    List<String> items(String word) {
        return lines.stream().filter(line -> line.startsWith(word + " "))
                .flatMap(line -> Stream.of(line.substring(word.length()).split(" \\| "))).map(String::strip).toList();
    }

    /** As {@link #items}, for numbers and ranges. */
    LongStream numbers(String word) {
        return items(word).stream().map(range -> range.split("-"))
                .flatMapToLong(ends -> LongStream.rangeClosed(Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1])));
    }

    /** Letters in which a shifted part shows. */
    private static String text(int length) {
        return "mnopqrstuvwxy".repeat(length / 13 + 1).substring(0, length);
    }

    /** Replaces the placeholders in the words of a request or a reply. */
    static List<String> fill(List<String> templates, long size) {
        List<String> words = new ArrayList<>(templates);
        words.replaceAll(word -> fill(word, size));
        return words;
    }

    private static String fill(String template, long size) {
        String word = template;
        for (int at = word.indexOf("<n"); at >= 0; at = word.indexOf("<n")) {
            int end = word.indexOf('>', at);
            word = word.substring(0, at) + (size + (end == at + 2 ? 0 : Long.parseLong(word, at + 2, end, 10))) + word.substring(end + 1);
        }
        return word.contains("<x>") ? word.replace("<x>", text((int) size)) : word;
    }

    /** The opposite of {@link #fill}, for a word at the usual size. */
    static String template(String word) {
        return NEAR_USUAL.matcher(word.replace(USUAL_TEXT, "<x>"))
                .replaceAll(number -> "<n%+d>".formatted(Integer.parseInt(number.group()) - USUAL));
    }

    @Override
    public String toString() {
        return items("sweep").getFirst();
    }
}
