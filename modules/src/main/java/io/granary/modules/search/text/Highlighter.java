package io.granary.modules.search.text;

import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the words of a query in the texts of its results. It marks them, and cuts the texts to the parts around them. */
public final class Highlighter {

    /** The longest text that it returns. The marks may be much longer than the words. */
    private static final int TEXT_BYTES_MAX = 1 << 25;

    private static final int SHORT_TEXT_BYTES = 1 << 18;

    /** A text that grows, or is complete, is copied. */
    private static final int COPIES = 2;

    /** The texts before and after a word that was found. */
    public record Marks(String before, String after) {}

    /** A word of a text: where it begins and ends, and whether the query has found it. */
    record Word(int from, int to, boolean found) {}

    private final TextIndex index;
    private final TextSearch search;
    /** The numbers of the words that the query finds, by the number of the field. */
    private final Map<Integer, BitSet> wanted = new HashMap<>();

    public Highlighter(TextIndex index, ParsedQuery query) {
        this.index = index;
        search = index.search(query.matching());
        add(query.filter());
    }

    private void add(Query query) {
        switch (query) {
            case Query.Word word -> add(word);
            case Query.Phrase phrase when phrase.words().isEmpty() -> add(new Query.Word(phrase.fields(), new Term.Exact(""), true));
            case Query.Not _ -> {
                // finds no words
            }
            default -> query.parts().forEach(this::add);
        }
    }

    private void add(Query.Word query) {
        for (WordGroup group : search.groups(query)) {
            group.fields().stream().forEach(field -> {
                BitSet words = wanted.computeIfAbsent(field, _ -> new BitSet());
                for (int word : group.words()) {
                    words.set(word);
                }
            });
        }
    }

    /**
     * The text of a field as a reply shows it.
     *
     * @param field   the name of a TEXT field
     * @param summary null for the whole text
     * @param marks   null for none
     */
    public String show(String field, String text, @Nullable Summary summary, @Nullable Marks marks) {
        List<Word> words = words(text, field);
        StringBuilder shown = new StringBuilder();
        if (summary == null || (words.size() <= summary.words() && words.stream().noneMatch(Word::found))) {
            append(shown, text, words, 0, text.length(), marks);
            return shown.toString();
        }
        for (int[] part : summary.choose(words)) {
            if (part[0] < part[1]) {
                List<Word> chosen = words.subList(part[0], part[1]);
                append(shown, text, chosen, chosen.getFirst().from, chosen.getLast().to, marks);
                shown.append(summary.separator());
            }
        }
        return shown.toString();
    }

    /** Adds the words of the query that a text has. They are in lower case. */
    public void addFound(String field, String text, Set<String> found) {
        for (Word word : words(text, field)) {
            if (word.found) {
                found.add(Letters.lower(text.substring(word.from, word.to)));
            }
        }
    }

    private List<Word> words(String text, String field) {
        TextIndex.requireRoomForWords(text.length());
        BitSet known = new BitSet();
        index.fields().numbers(List.of(field)).stream().forEach(number -> known.or(wanted.getOrDefault(number, new BitSet())));
        List<Word> words = new ArrayList<>();
        if (text.isEmpty() && index.vocabulary().find(text).anyMatch(known::get)) {
            words.add(new Word(0, 0, true));
        }
        Tokenizer tokens = new Tokenizer(text);
        for (String token = tokens.next(); token != null && words.size() < TextIndex.TOKENS_MAX; token = tokens.next()) {
            words.add(new Word(tokens.start(), tokens.end(), index.vocabulary().find(token).anyMatch(known::get)));
        }
        return words;
    }

    private static void append(StringBuilder to, String text, List<Word> words, int from, int end, @Nullable Marks marks) {
        int at = from;
        for (Word word : words) {
            if (word.found && marks != null) {
                to.append(text, at, word.from).append(marks.before).append(text, word.from, word.to).append(marks.after);
                at = word.to;
                requireRoom(to);
            }
        }
        to.append(text, at, end);
        requireRoom(to);
    }

    private static void requireRoom(StringBuilder text) {
        if (text.length() > SHORT_TEXT_BYTES) {
            HeapRoom.require((long) COPIES * text.capacity());
        }
        if (text.length() > TEXT_BYTES_MAX) {
            throw new CommandException("A text with highlighted words is longer than " + TEXT_BYTES_MAX + " bytes");
        }
    }
}
