package io.granary.modules.search.query;

import java.util.function.Predicate;

/** The word options of a command without any options. */
public final class PlainWords {

    private PlainWords() {}

    public static WordOptions without(Predicate<String> isStopWord) {
        return new WordOptions(isStopWord, false, null, null, false, _ -> false);
    }
}
