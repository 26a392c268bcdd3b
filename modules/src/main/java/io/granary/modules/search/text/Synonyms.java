package io.granary.modules.search.text;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The groups of words that mean the same in an index. A search for one word of a group finds all of them. Words are in lower case. */
public final class Synonyms {

    public static final Synonyms NONE = new Synonyms(List.of());

    private final List<String> pairs;
    private final Map<String, List<String>> groups = new TreeMap<>();
    private final Map<String, List<String>> words = new TreeMap<>();

    /** @param pairs the name of a group and a word, then the next group and word, and so on */
    public Synonyms(List<String> pairs) {
        this.pairs = List.copyOf(pairs);
        for (int i = 0; i + 1 < pairs.size(); i += 2) {
            groups.computeIfAbsent(pairs.get(i + 1), _ -> new ArrayList<>()).add(pairs.get(i));
            words.computeIfAbsent(pairs.get(i), _ -> new ArrayList<>()).add(pairs.get(i + 1));
        }
    }

    /** These groups, and more words in one of them. */
    public Synonyms with(String group, List<String> added) {
        Set<String> known = new LinkedHashSet<>(words.getOrDefault(group, List.of()));
        List<String> all = new ArrayList<>(pairs);
        for (String word : added) {
            String lower = Letters.lower(word);
            if (known.add(lower)) {
                all.add(group);
                all.add(lower);
            }
        }
        return new Synonyms(all);
    }

    /** What the constructor takes. */
    public List<String> pairs() {
        return pairs;
    }

    /** The names of the groups by their words. */
    public Map<String, List<String>> groups() {
        return groups;
    }

    /** All words of the groups that have this word, without itself. */
    Set<String> of(String word) {
        Set<String> all = new LinkedHashSet<>();
        groups.getOrDefault(word, List.of()).forEach(group -> all.addAll(words.getOrDefault(group, List.of())));
        all.remove(word);
        return all;
    }
}
