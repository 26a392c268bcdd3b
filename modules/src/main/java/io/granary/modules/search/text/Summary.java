package io.granary.modules.search.text;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * How a text is cut to the parts around the words that a query has found.
 *
 * @param parts     the most parts
 * @param words     the number of words of a part
 * @param separator follows each part
 */
public record Summary(int parts, int words, String separator) {

    /** Words of the text by their numbers, and how many of them the query has found. */
    private record Part(int from, int to, int found) {}

    /** Returns the text between the words of each part: pairs of the first word, and the one after the last word. */
    List<int[]> choose(List<Highlighter.Word> text) {
        List<Part> chosen = new ArrayList<>();
        for (int first = next(text, 0); first < text.size(); ) {
            int last = first;
            int found = 1;
            int next = next(text, first + 1);
            for (; next < text.size() && next - first < words; next = next(text, next + 1)) {
                last = next;
                found++;
            }
            int around = (words - (last - first + 1)) / 2;
            int previousEnd = chosen.isEmpty() ? 0 : chosen.getLast().to;
            chosen.add(new Part(Math.max(previousEnd, first - around), Math.min(Math.min(text.size(), next), last + 1 + around), found));
            first = next;
        }
        if (chosen.isEmpty()) {
            return List.of(new int[] {0, Math.min(text.size(), words)});
        }
        return chosen.stream().sorted(Comparator.comparingInt(part -> -part.found)).limit(parts).sorted(Comparator.comparingInt(Part::from))
                .map(part -> new int[] {part.from, part.to}).toList();
    }

    private static int next(List<Highlighter.Word> text, int from) {
        int next = from;
        while (next < text.size() && !text.get(next).found()) {
            next++;
        }
        return next;
    }
}
