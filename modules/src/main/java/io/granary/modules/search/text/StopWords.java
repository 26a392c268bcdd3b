package io.granary.modules.search.text;

import java.util.Collection;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Words that an index leaves out because nearly every text has them. */
public final class StopWords implements Predicate<String> {

    /** The words of an index without the option STOPWORDS. */
    public static final StopWords DEFAULT = new StopWords(Set.of("a", "is", "the", "an", "and", "are", "as", "at", "be", "but", "by", "for",
            "if", "in", "into", "it", "no", "not", "of", "on", "or", "such", "that", "their", "then", "there", "these", "they",
            "this", "to", "was", "will", "with"));

    private final Set<String> words;

    public StopWords(Collection<String> words) {
        this.words = words.stream().map(Letters::lower).collect(Collectors.toUnmodifiableSet());
    }

    /** Whether a word is left out. Its letters may be capital. */
    @Override
    public boolean test(String word) {
        return words.contains(Letters.lower(word));
    }
}
