package io.granary.modules.search.text;

import io.granary.modules.search.query.Matching;
import io.granary.modules.search.schema.Definition.Option;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import io.granary.slots.command.HeapRoom;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The words of the TEXT fields of an index. Documents that are gone stay until a {@link #sweep}. So a {@link #search} may find some of
 * them; the caller leaves them out.
 */
public final class TextIndex {

    /** The most words of a document. The rest is not indexed. */
    static final int TOKENS_MAX = 1 << 20;

    /** The heap for each word of a text that is indexed or highlighted. */
    private static final int TOKEN_BYTES = 32;

    private static final int SHORT_TEXT_BYTES = 1 << 14;

    /** Longer words are left out, such as a file that is written in digits: searches for similar words copy each word to the heap. */
    private static final int WORD_BYTES_MAX = 1 << 16;

    /** How many places are empty between the texts of one field, so that a phrase does not reach from one into the next. */
    static final int TEXTS_APART = 99;

    private final TextFields fields;
    private final StopWords stopWords;
    private final String language;
    private final Vocabulary vocabulary;
    private Synonyms synonyms = Synonyms.NONE;
    private @Nullable Corpus corpus;
    private final WordPostings postings;
    private final DocumentLengths lengths;

    /** The document whose words are in {@link #tokens}. */
    private int document = -1;

    /** The words of the document: their numbers in the vocabulary, and in the lower half their places. */
    private long[] tokens = new long[256];
    private int tokenCount;

    /** As in Redis, the positions of a field continue those of the field before it. */
    private int nextPosition;

    /** @param language that of texts and queries that name no other one, in lower case */
    public TextIndex(IndexMemory memory, List<TextField> fields, StopWords stopWords, String language, Set<Option> options) {
        this.fields = new TextFields(fields, options);
        this.stopWords = stopWords;
        this.language = language;
        vocabulary = new Vocabulary(memory);
        postings = new WordPostings(memory);
        lengths = new DocumentLengths(memory);
    }

    /** The number of different words. */
    public int size() {
        return vocabulary.size();
    }

    // -- documents

    /**
     * Adds the texts of a field to a document. {@link #add} completes it.
     *
     * @param to    its number, which is higher than those of all complete documents
     * @param field the number of the field, which is higher than those that the document has got
     * @param other the language of the document; null for that of the index
     */
    public void addTexts(int to, int field, List<String> texts, @Nullable String other) {
        Stems stems = stems(other);
        if (to != document) {
            document = to;
            tokenCount = 0;
            nextPosition = 0;
        }
        for (int i = 0; i < texts.size(); i++) {
            nextPosition = addText(field, nextPosition + (i == 0 ? 0 : TEXTS_APART), texts.get(i), stems);
        }
    }

    /** Returns the position after the text. */
    private int addText(int field, int first, String text, Stems stems) {
        if (text.isEmpty() && fields.indexesEmpty(field)) {
            addToken("", field, first, stems);
        }
        Tokenizer words = new Tokenizer(text);
        int position = first;
        for (String word = words.next(); word != null && tokenCount < TOKENS_MAX; word = words.next()) {
            if (takes(word)) {
                addToken(word, field, position++, stems);
            }
        }
        return position;
    }

    /** Whether a word of a text is indexed. */
    boolean takes(String word) {
        return word.length() <= WORD_BYTES_MAX && !stopWords.test(word);
    }

    /** Begins with a document whose texts are added in steps. */
    public LongDocument beginLong() {
        return new LongDocument(this);
    }

    /** Adds a document with the texts that it has got. */
    public void add(int added) {
        if (added != document) {
            tokenCount = 0;
        }
        Arrays.sort(tokens, 0, tokenCount);
        DocumentLength length = new DocumentLength();
        for (int next = 0; next < tokenCount; ) {
            next = addWord(added, tokens, next, tokenCount, length);
        }
        complete(added, length);
    }

    /** Adds a document to the word at a place among its sorted tokens. Returns the place of the next word. */
    int addWord(int added, long[] sorted, int start, int count, DocumentLength length) {
        int word = (int) (sorted[start] >>> Integer.SIZE);
        double frequency = 0;
        int end = start;
        for (; end < count && (int) (sorted[end] >>> Integer.SIZE) == word; end++) {
            frequency += fields.weight((int) sorted[end]);
        }
        postings.add(vocabulary.postings(word), added, sorted, start, end);
        length.add(frequency);
        return end;
    }

    void complete(int added, DocumentLength length) {
        lengths.add(added, length.sum(), length.highest());
    }

    private void addToken(String word, int field, int position, Stems stems) {
        if (tokenCount == tokens.length) {
            tokens = Arrays.copyOf(tokens, tokenCount * 2);
        }
        tokens[tokenCount++] = token(word, field, position, stems);
    }

    /** The number of a word, which becomes known, and its place. */
    long token(String word, int field, int position, Stems stems) {
        int place = field << WordPostings.FIELD_SHIFT | Math.min(position, WordPostings.POSITION_MAX);
        int number = vocabulary.add(word, stems);
        if (fields.isPhonetic(field)) {
            vocabulary.sounds().add(number, word);
        }
        return (long) number << Integer.SIZE | place;
    }

    /** Notes that words may have documents that were not completed. */
    public void giveUp() {
        lengths.giveUp();
    }

    /** Leaves a document out of the statistics for scores. */
    public void remove(int document) {
        lengths.remove(document);
    }

    /** Frees what is kept of documents that are gone, as part of a sweep. No {@link LongDocument} may have begun. */
    public void sweep(Sweep sweep) {
        lengths.sweep(sweep);
        postings.sweep(sweep, vocabulary);
    }

    // -- for queries

    /** The stem of a word in a language, or in that of the index for null. It is the word itself if this has none. */
    public String stem(String word, @Nullable String other) {
        return stems(other).of(Letters.lower(word));
    }

    /** The stems of a language, or of that of the index for null. */
    Stems stems(@Nullable String other) {
        return vocabulary.stems(other == null ? language : other);
    }

    /** Starts the search for the words of a query. */
    public TextSearch search(Matching matching) {
        return new TextSearch(this, matching);
    }

    public Synonyms synonyms() {
        return synonyms;
    }

    /** Sets the synonyms for the next searches. */
    public void synonyms(Synonyms changed) {
        synonyms = changed;
    }

    /** Sets the numbers with which the next scores are computed; null for those of this index. */
    public void corpus(@Nullable Corpus ofAllNodes) {
        corpus = ofAllNodes;
    }

    @Nullable Corpus corpus() {
        return corpus;
    }

    TextFields fields() {
        return fields;
    }

    Vocabulary vocabulary() {
        return vocabulary;
    }

    DocumentLengths lengths() {
        return lengths;
    }

    WordPostings.Cursor cursor(int word) {
        return postings.cursor(vocabulary.postings(word));
    }

    /** The number of documents of a set that have a word. */
    int documents(int word, DocumentSet counting) {
        if (lengths.areAll(counting)) {
            return postings.count(vocabulary.postings(word));
        }
        int found = 0;
        for (WordPostings.Cursor cursor = cursor(word); cursor.next(); ) {
            found += counting.contains(cursor.document()) ? 1 : 0;
        }
        return found;
    }

    /** Throws the error for the client unless the heap has room for the words of texts with so many bytes. */
    public static void requireRoomForWords(long textBytes) {
        if (textBytes > SHORT_TEXT_BYTES) {
            HeapRoom.require(Math.min(textBytes / 2, TOKENS_MAX) * TOKEN_BYTES);
        }
    }
}
