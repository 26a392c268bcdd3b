package io.granary.modules.search.suggestion;

import io.granary.slots.hash.HashCursor;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.PriorityQueue;

/**
 * Finds the best suggestions that begin with what a user has typed, in any case. With FUZZY, one letter may be wrong, missing or too many.
 */
final class SuggestionSearch {

    /** The score of a suggestion that is equal to the typed text, as in Redis. */
    private static final double EQUAL = 0x1p31;

    private static final Comparator<Suggestion> BEST_FIRST =
            Comparator.<Suggestion>comparingDouble(Suggestion::score).reversed().thenComparing(Suggestion::text, Arrays::compare);

    private final String typed;
    private final int errorsMax;
    private final int wanted;

    SuggestionSearch(byte[] typed, boolean fuzzy, int wanted) {
        this.typed = folded(typed);
        errorsMax = fuzzy ? 1 : 0;
        this.wanted = wanted;
    }

    private static String folded(byte[] text) {
        return new String(text, StandardCharsets.UTF_8).toLowerCase(Locale.ROOT);
    }

    List<Suggestion> in(HashCursor fields) {
        PriorityQueue<Suggestion> best = new PriorityQueue<>(BEST_FIRST.reversed());
        while (fields.next()) {
            Suggestion.requireHeap(fields.field().length());
            byte[] text = fields.field().toArray();
            String candidate = folded(text);
            int errors = errors(candidate);
            if (errors > errorsMax) {
                continue;
            }
            double score = candidate.equals(typed)
                    ? EQUAL
                    : (float) (Suggestion.scoreIn(fields.value()) / Math.sqrt(1 + Math.abs(candidate.length() - typed.length()))
                        * StrictMath.exp(-2.0 * errors));
            best.add(new Suggestion(text, score, Suggestion.payloadIn(fields.value())));
            if (best.size() > wanted) {
                best.remove();
            }
        }
        List<Suggestion> found = new ArrayList<>(best);
        found.sort(BEST_FIRST);
        return found;
    }

    /** The letters to change in the typed text so that the candidate begins with it. Any number above the maximum stands for more. */
    private int errors(String candidate) {
        if (candidate.startsWith(typed)) {
            return 0;
        }
        return errorsMax == 0 || !isOneErrorAway(candidate) ? errorsMax + 1 : 1;
    }

    /** Whether the candidate begins with the typed text after one letter was replaced, added or removed. */
    private boolean isOneErrorAway(String candidate) {
        int same = 0;
        while (same < typed.length() && same < candidate.length() && typed.charAt(same) == candidate.charAt(same)) {
            same++;
        }
        String rest = typed.substring(Math.min(typed.length(), same + 1));
        return candidate.startsWith(rest, same + 1) || candidate.startsWith(rest, same)
                || candidate.startsWith(typed.substring(same), same + 1);
    }
}
