package io.granary.modules.search.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.modules.search.query.Matching;
import io.granary.modules.search.query.PlainWords;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.QueryParser;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Scores;
import io.granary.modules.search.storage.Sweep;
import io.granary.slots.command.CommandException;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.tier.Seeds;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TextIndexTest {

    private static final int TITLE = 0;
    private static final int BODY = 1;

    private final NativeMemory region = NativeMemory.reserve(64 << 20, MemoryOptions.TEST);
    private final IndexMemory memory = new IndexMemory(new Heap(region));
    private final TextIndex index = new TextIndex(memory,
            List.of(new TextField("title", 2, true, false, false), new TextField("body", 1, false, true, false)),
            StopWords.DEFAULT, "english", Set.of());
    private final DocumentSet alive = new DocumentSet(0);
    private int documents;

    @AfterEach
    void free() {
        memory.close();
        region.close();
    }

    private static String bytes(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    private int add(String title, String body) {
        index.addTexts(documents, TITLE, List.of(bytes(title)), null);
        index.addTexts(documents, BODY, List.of(bytes(body)), null);
        index.add(documents);
        alive.add(documents);
        return documents++;
    }

    private static Query parse(String query) {
        return QueryParser.parse(bytes(query), Map.of(), 2, PlainWords.without(StopWords.DEFAULT)).filter();
    }

    private DocumentSet set(Query query) {
        return switch (query) {
            case Query.Word word -> index.search(Matching.DEFAULT).find(word);
            case Query.Phrase phrase -> index.search(Matching.DEFAULT).find(phrase);
            default -> throw new AssertionError(query);
        };
    }

    private List<Integer> find(String query) {
        return list(set(parse(query)));
    }

    private static List<Integer> list(DocumentSet set) {
        List<Integer> found = new ArrayList<>();
        for (int document = set.next(0); document != DocumentSet.END; document = set.next(document + 1)) {
            found.add(document);
        }
        return found;
    }

    // -- words

    @Test
    void aWordIsFoundInAllFieldsOrInSome() {
        int first = add("Slow cooker", "Ragù alla bolognese");
        int second = add("Pasta", "slow, but good");
        assertEquals(List.of(first, second), find("SLOW"));
        assertEquals(List.of(first), find("@title:slow"));
        assertEquals(List.of(first, second), find("@title|body:slow"));
        assertEquals(List.of(), find("@price:slow"));
        assertEquals(List.of(first), find("ragù"));
        assertEquals(List.of(first), find("RAGÙ"));
    }

    @Test
    void marksAndLineBreaksSeparateWords() {
        int document = add("one\ntwo", "user_name@mail.org state\\-of\\-the\\-art");
        for (String word : List.of("one", "two", "user_name", "mail", "org", "state\\-of\\-the\\-art")) {
            assertEquals(List.of(document), find(word), word);
        }
        assertEquals(List.of(), find("state"));
        assertEquals(List.of(), find("name"));
    }

    @Test
    void aWordFindsOthersWithTheSameStem() {
        int singular = add("run", "");
        int participle = add("running", "");
        int withoutStems = add("", "running");
        assertEquals(List.of(singular, participle), find("runs"));
        assertEquals(List.of(singular, participle), find("run"));
        assertEquals(List.of(singular, participle, withoutStems), find("running"));
        assertEquals(List.of(singular), find("\"run\""));
    }

    @Test
    void aPatternFindsManyWords() {
        int chair = add("chair", "");
        int chain = add("chain", "");
        int hair = add("hair", "");
        assertEquals(List.of(chair, chain), find("cha*"));
        assertEquals(List.of(chair, hair), find("*air"));
        assertEquals(List.of(chair, chain, hair), find("*hai*"));
        assertEquals(List.of(chair, chain), find("w'CH??*'"));
        assertEquals(List.of(chair, hair), find("w'*a?r'"));
        assertEquals(List.of(chair, chain, hair), find("%chair%"));
        assertEquals(List.of(chair), find("%chairs%"));
        assertEquals(List.of(chair, chain, hair), find("%%chairs%%"));
        assertEquals(List.of(), find("c*"));
    }

    @Test
    void anEmptyTextIsFoundIfTheFieldAllowsIt() {
        int empty = add("a", "");
        add("b", "text");
        assertEquals(List.of(empty), find("@body:\"\""));
        assertEquals("Use `INDEXEMPTY` in field creation in order to index and query for empty strings",
                assertThrows(CommandException.class, () -> find("@title:\"\"")).text());
    }

    // -- phrases

    @Test
    void thePhraseStandsInOneFieldInThisOrder() {
        int right = add("hot chocolate", "");
        add("chocolate hot", "");
        add("hot", "chocolate");
        add("hot dark chocolate", "");
        int withStopWord = add("hot and chocolate", "");
        assertEquals(List.of(right, withStopWord), find("\"hot chocolate\""));
        assertEquals(List.of(), find("\"hot and chocolate\""));
    }

    @Test
    void aPhraseDoesNotReachFromOneTextOfAFieldIntoTheNext() {
        index.addTexts(documents, TITLE, List.of("hot milk", "dark chocolate"), null);
        index.add(documents);
        assertEquals(List.of(documents), find("\"dark chocolate\""));
        assertEquals(List.of(), find("\"milk dark\""));
    }

    @Test
    void slopIsTheNumberOfOtherWordsInAll() {
        int close = add("one x two three", "");
        int wide = add("one x two y three", "");
        int reversed = add("three two one", "");
        assertEquals(List.of(close, reversed), find("(one two three)=>{$slop:1}"));
        assertEquals(List.of(close), find("(one two three)=>{$slop:1; $inorder:true}"));
        assertEquals(List.of(close, wide, reversed), find("(one two three)=>{$slop:2}"));
        assertEquals(List.of(close, wide), find("(one two three)=>{$inorder:true}"));
    }

    @Test
    @Tag("seeded")
    @Tag("system")
    void phrasesAreThoseThatAScanOfAllTextsFinds() {
        long seed = Seeds.first();
        Random random = new Random(seed);
        List<List<String>> texts = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            List<String> text = Stream.generate(() -> "w" + random.nextInt(5)).limit(random.nextInt(12)).toList();
            texts.add(text);
            add(String.join(" ", text), "");
        }
        for (int i = 0; i < 300; i++) {
            List<String> words = Stream.generate(() -> "w" + random.nextInt(5)).limit(2 + random.nextInt(2)).toList();
            int slop = random.nextInt(4);
            List<Integer> expected = new ArrayList<>();
            for (int document = 0; document < texts.size(); document++) {
                if (hasInOrder(texts.get(document), words, slop)) {
                    expected.add(document);
                }
            }
            String query = "(" + String.join(" ", words) + ")=>{$slop:" + slop + "; $inorder:true}";
            assertEquals(expected, find(query), () -> query + ", seed " + seed);
        }
    }

    /** Whether the words follow each other after some place, with at most so many others between them. */
    private static boolean hasInOrder(List<String> text, List<String> words, int slop) {
        for (int start = 0; start < text.size(); start++) {
            int matched = 0;
            int end = Math.min(text.size(), start + words.size() + slop);
            for (int i = start; i < end && matched < words.size(); i++) {
                matched += text.get(i).equals(words.get(matched)) ? 1 : 0;
            }
            if (matched == words.size()) {
                return true;
            }
        }
        return false;
    }

    // -- scores

    private double score(String query, Scorer scorer, int document) {
        Query part = parse(query);
        DocumentSet found = set(part).and(alive);
        Scores scores = new Scores(found);
        Scoring scoring = index.search(Matching.DEFAULT).scoring(scorer, alive, scores);
        if (part instanceof Query.Word word) {
            scoring.add(word, 1, found);
        } else if (part instanceof Query.Phrase phrase) {
            phrase.placedWords().forEach(word -> scoring.add(word, 1, found));
        }
        scoring.complete();
        return scores.of(document);
    }

    @Test
    void rareWordsInShortTextsScoreHigher() {
        int once = add("", "tea milk sugar cup");
        int twice = add("", "tea tea");
        int titled = add("tea", "the");
        add("", "milk");
        double average = (4 + 2 + 2 + 1) / 4.0;
        double rarity = Math.log(1 + (4 - 3 + 0.5) / (3 + 0.5));
        assertEquals(rarity * 2.2 / (1 + 1.2 * (0.25 + 0.75 * 4 / average)), score("tea", Scorer.BM25STD, once), 1e-9);
        assertEquals(rarity * 2 * 2.2 / (2 + 1.2 * (0.25 + 0.75 * 2 / average)), score("tea", Scorer.BM25STD, twice), 1e-9);
        assertEquals(score("tea", Scorer.BM25STD, twice), score("tea", Scorer.BM25STD, titled), 1e-9);
        assertEquals(1, score("tea", Scorer.BM25STD_NORM, titled), 1e-9);
        assertEquals(Math.tanh(score("tea", Scorer.BM25STD, once) / 4), score("tea", Scorer.BM25STD_TANH, once), 1e-9);
        assertEquals(1, score("tea", Scorer.TFIDF, twice), 1e-9);
        assertTrue(score("sugar", Scorer.BM25STD, once) > score("tea", Scorer.BM25STD, once));
    }

    @Test
    void aRemovedDocumentDoesNotChangeScores() {
        int first = add("", "tea milk");
        add("", "milk");
        double before = score("tea", Scorer.BM25STD, first);
        int removed = add("", "tea and much more");
        index.remove(removed);
        alive.remove(removed);
        assertEquals(before, score("tea", Scorer.BM25STD, first), 1e-9);
    }

    /** Each step of the searches comes between steps of a sweep and new documents. */
    @Test
    @Tag("system")
    void searchesContinueWhileASweepFreesFormerDocuments() {
        for (int i = 0; i < 40_000; i++) {
            add("lakes", "an old bridge over the lake w" + i % 1000);
        }
        for (int i = 0; i < 40_000; i++) {
            if (i % 3 == 0 || i % 1000 >= 500) {
                alive.remove(i);
                index.remove(i);
            }
        }
        DocumentSet within = alive.copy();
        long before = memory.bytes();
        Sweep sweep = new Sweep(alive, documents);
        index.sweep(sweep);
        int steps = 0;
        for (String query : List.of("lake", "\"old bridge\"", "w1*", "over lake w7", "@title:lake")) {
            TextSearch search = index.search(Matching.DEFAULT);
            Query parsed = parse(query);
            Preparation preparation = search.prepare(parsed);
            while (!preparation.step()) {
                steps += sweep.step() ? 1 : 0;
                add("lake", "new");
            }
            for (Query part : parsed instanceof Query.And(List<Query> parts) ? parts : List.of(parsed)) {
                DocumentSet found = part instanceof Query.Word word ? search.find(word) : search.find((Query.Phrase) part);
                DocumentSet expected = set(part).and(within);
                assertTrue(expected.count() > 0, query);
                assertEquals(list(expected), list(found.and(within)), query);
            }
        }
        assertTrue(steps > 10, "steps of the sweep during the searches: " + steps);
        while (sweep.step()) {
            // until the end
        }
        assertTrue(memory.bytes() < before * 2 / 3);
        assertEquals(List.of(), find("w999"));
        int words = index.size();
        Sweep next = new Sweep(alive, documents);
        index.sweep(next);
        while (next.step()) {
            // until the end
        }
        assertEquals(words - 500, index.size(), "words that no document has");
        int added = add("lake", "w999");
        assertEquals(List.of(added), find("w999"));
    }

    @Test
    void theWordItselfScoresHigherThanItsOtherForms() {
        int same = add("running", "");
        int other = add("runs", "");
        assertTrue(score("running", Scorer.BM25STD, same) > score("running", Scorer.BM25STD, other));
        assertTrue(score("running", Scorer.BM25STD, other) > 0);
    }
}
