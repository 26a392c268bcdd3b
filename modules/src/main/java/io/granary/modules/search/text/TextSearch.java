package io.granary.modules.search.text;

import io.granary.modules.search.query.Matching;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The search for the words of one query. It first finds documents, and then computes the scores of those that match the whole query.
 * Meanwhile it keeps for which words of the index each word of the query stands.
 */
public final class TextSearch {

    /** The beginnings of the names of groups. */
    private static final String WORD = "word ";
    private static final String SYNONYMS = "synonyms ";
    private static final String STEM = "stem ";
    private static final String SOUND = "sound ";

    private final TextIndex index;
    private final TextFields fields;
    private final Vocabulary vocabulary;
    private final Stems stems;
    private final Matching options;
    private final Map<Query.Word, List<WordGroup>> known = new HashMap<>();
    /** The documents of words and phrases that {@link Preparation} has found. */
    private final Map<Query.Word, DocumentSet> prepared = new HashMap<>();
    /** By identity, because the hash of nested phrases takes long. */
    private final IdentityHashMap<Query.Phrase, DocumentSet> phrases = new IdentityHashMap<>();

    TextSearch(TextIndex index, Matching options) {
        this.index = index;
        this.options = options;
        stems = index.stems(options.language());
        fields = index.fields();
        vocabulary = index.vocabulary();
    }

    /** The documents with a word, as a new set. */
    public DocumentSet find(Query.Word word) {
        DocumentSet ready = prepared.get(word);
        if (ready != null) {
            return ready.copy();
        }
        DocumentSet found = new DocumentSet(0);
        for (Pass pass : passes(word, found)) {
            while (!pass.step()) {
                // nothing changes meanwhile
            }
        }
        return found;
    }

    /** What adds the documents with a word to a set. */
    List<Pass> passes(Query.Word word, DocumentSet found) {
        return groups(word).stream().map(group -> new Pass(index, group.words(), cursor -> {
            if (isIn(cursor, group.fields())) {
                found.add(cursor.document());
            }
        })).toList();
    }

    static boolean isIn(WordPostings.Cursor cursor, BitSet counting) {
        for (int i = 0; i < cursor.count(); i++) {
            if (counting.get(cursor.place(i) >>> WordPostings.FIELD_SHIFT)) {
                return true;
            }
        }
        return false;
    }

    /** Begins to find the documents of all words and phrases of a query in steps. Then {@link #find} has nothing left to do. */
    public Preparation prepare(Query query) {
        // an earlier beginning does not know the latest words
        known.clear();
        prepared.clear();
        phrases.clear();
        return new Preparation(index, this, query);
    }

    /** Keeps what was found for a word. */
    void keep(Query.Word word, DocumentSet found) {
        prepared.put(word, found);
    }

    void keep(Query.Phrase phrase, DocumentSet found) {
        phrases.put(phrase, found);
    }

    /** Keeps the words of the index that match a pattern. */
    void keep(Query.Word query, IntStream matching) {
        known.put(query, groups(query, matching));
    }

    private List<WordGroup> groups(Query.Word query, IntStream matching) {
        BitSet counting = fields.numbers(query.fields());
        return matching.limit(options.expansionsOf(query.term()))
            .mapToObj(each -> new WordGroup(WORD + vocabulary.word(each), new int[] {each}, counting)).toList();
    }

    /** The documents with a phrase, as a new set. */
    public DocumentSet find(Query.Phrase phrase) {
        DocumentSet ready = phrases.get(phrase);
        if (ready != null) {
            return ready.copy();
        } else if (!phrase.words().isEmpty()) {
            return new PhraseSearch(index, phrase, this).find();
        }
        BitSet named = fields.numbers(phrase.fields());
        if (phrase.fields() != null && !named.isEmpty() && named.stream().noneMatch(fields::indexesEmpty)) {
            throw new CommandException("Use `INDEXEMPTY` in field creation in order to index and query for empty strings");
        }
        return find(new Query.Word(phrase.fields(), new Term.Exact(""), true));
    }

    /**
     * Starts to compute the scores of the result.
     *
     * @param alive  the documents of the index
     * @param scores gets the scores; it has the documents of the result
     */
    public Scoring scoring(Scorer scorer, DocumentSet alive, Scores scores) {
        return new Scoring(this, index, scorer, alive, scores);
    }

    // -- the words of the index

    /**
     * The words that a word of the query stands for. As in Redis, "running" stands for the word itself, for all words with the stem "run"
     * as if they were one word, and for "run". So a document with the word itself has a higher score than one with another form.
     */
    List<WordGroup> groups(Query.Word word) {
        return known.computeIfAbsent(word, this::findGroups);
    }

    private List<WordGroup> findGroups(Query.Word query) {
        BitSet counting = fields.numbers(query.fields());
        Term term = query.term().with(Letters::lower);
        if (!(term instanceof Term.Exact(String word))) {
            return groups(query, vocabulary.matching(term));
        }
        List<WordGroup> groups = new ArrayList<>();
        add(groups, WORD + word, vocabulary.find(word), counting);
        if (!query.verbatim() && options.expands("SYNONYM")) {
            add(groups, SYNONYMS + word, index.synonyms().of(word).stream().flatMapToInt(vocabulary::find), counting);
        }
        BitSet stemmed = query.verbatim() || !options.expands("SBSTEM") ? new BitSet() : fields.with(TextField::stems, counting);
        if (!stemmed.isEmpty()) {
            String stem = stems.of(word);
            add(groups, STEM + stem, vocabulary.withStem(stem), stemmed);
            if (!stem.equals(word)) {
                add(groups, WORD + stem, vocabulary.find(stem), stemmed);
            }
        }
        BitSet sounding = fields.with(TextField::phonetic, counting);
        if (!sounding.isEmpty() && !query.verbatim() && !Boolean.FALSE.equals(query.phonetic()) && options.expands("PHONETIC")) {
            String code = vocabulary.sounds().of(word);
            add(groups, SOUND + code, vocabulary.sounds().with(code).filter(vocabulary::isUsed), sounding);
        }
        return groups;
    }

    private static void add(List<WordGroup> groups, String name, IntStream words, BitSet counting) {
        int[] numbers = words.toArray();
        if (numbers.length > 0) {
            groups.add(new WordGroup(name, numbers, counting));
        }
    }
}
