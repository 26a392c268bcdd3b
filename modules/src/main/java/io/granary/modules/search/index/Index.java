package io.granary.modules.search.index;

import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.rows.Cursors;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.Field.Flag;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Scores;
import io.granary.modules.search.storage.Sweep;
import io.granary.modules.search.text.Scorer;
import io.granary.modules.search.text.StopWords;
import io.granary.modules.search.text.TextIndex;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One index. Its documents have increasing numbers: a key that changes becomes a new document, and the old one is gone. So the
 * order of the numbers is that of the latest writes. Only a change of numbers leaves a key its document. A {@link Sweep} frees what is left
 * of documents that are gone.
 *
 * <p>{@link KeyUpdates} brings the documents up to date, {@link DocumentTable} has their keys, and {@link FieldIndexes} their fields.
 */
public final class Index implements AutoCloseable {

    static final int KEY_BYTES_MAX = 1 << 16;
    private static final int SCANNED_KEYS = 32;

    /** How long a search in steps may wait for its next step. */
    private static final long READ_MS = 200;

    private final Definition definition;
    private final IndexedKeys indexed;
    private final IndexMemory memory;
    private final KeyReader reader;
    private final MemorySegment[] prefixes;
    private final Map<String, Source> sources;
    private final DocumentTable documents;
    private final FieldIndexes fields;
    private final KeyUpdates updates;
    private final IndexLinks links;
    private final Cursors cursors;
    /** When a client has last searched or changed the index; 0 if this is not known yet. */
    private long usedMs;
    /** Until when a search is expected to continue. */
    private long readUntilMs = -1;
    /** The index that this one will replace; null if there is none. */
    private @Nullable Index former;

    /** Makes an empty index. Throws the error of a definition that cannot be used, such as one with an invalid path. */
    public static Index of(Definition definition, SlotStore store) {
        return of(definition, new KeysOfSlot(store, ""));
    }

    static Index of(Definition definition, IndexedKeys indexed) {
        return of(definition, indexed, null);
    }

    /** Makes an empty index that will replace another one. Each change must reach the other one first. */
    static Index successor(Index former) {
        return of(former.definition, former.indexed, former);
    }

    private static Index of(Definition definition, IndexedKeys indexed, @Nullable Index former) {
        IndexMemory memory = new IndexMemory(indexed.home().heap().memory().fixedHeap());
        try {
            return new Index(definition, indexed, memory, former);
        } catch (CommandException | MemoryExhaustedException refused) {
            memory.close();
            throw refused;
        }
    }

    private Index(Definition definition, IndexedKeys indexed, IndexMemory memory, @Nullable Index former) {
        this.definition = definition;
        this.indexed = indexed;
        this.former = former;
        this.memory = memory;
        reader = newReader();
        prefixes = new MemorySegment[definition.prefixes().size()];
        for (int i = 0; i < prefixes.length; i++) {
            prefixes[i] = MemorySegment.ofArray(definition.prefixes().get(i).getBytes(StandardCharsets.ISO_8859_1));
        }
        sources = new HashMap<>();
        for (Field field : definition.fields()) {
            try {
                sources.put(field.name(), Source.of(field.source(), definition.json()));
            } catch (CommandException _) {
                throw new CommandException("Invalid JSONPath '" + field.source() + "' in attribute '" + field.name() + "' in index '"
                    + definition.name() + "'");
            }
        }
        documents = new DocumentTable(memory, indexed.hasManySlots());
        fields = new FieldIndexes(
                definition, memory, document -> documents.open(document, reader) ? reader : null, former == null ? null : former.fields);
        updates = new KeyUpdates(definition, reader, documents, fields, former);
        links = new IndexLinks(definition.name(), fields.graphs(), documents);
        cursors = new Cursors();
        memory.enforceLimit();
    }

    private Index(Index same) {
        definition = same.definition;
        indexed = same.indexed;
        memory = same.memory;
        reader = same.reader;
        prefixes = same.prefixes;
        sources = same.sources;
        documents = same.documents;
        fields = same.fields;
        updates = same.updates;
        links = same.links;
        cursors = same.cursors;
        usedMs = same.usedMs;
        former = same.former;
    }

    public Definition definition() {
        return definition;
    }

    /** Makes a reader for the keys of this index. */
    public KeyReader newReader() {
        return new KeyReader(indexed, definition.json());
    }

    // -- documents

    /** Notes that a client uses the index. */
    public void use(long nowMs) {
        usedMs = nowMs;
    }

    /** For how long no client has used the index. */
    public long idleMs(long nowMs) {
        if (usedMs == 0) {
            usedMs = nowMs;
        }
        return nowMs - usedMs;
    }

    /** Whether a key has one of the prefixes of this index. Very long names are left out, because notes of them would fill the heap. */
    boolean covers(MemorySegment key, long offset, int length) {
        return !isUnfit() && hasPrefix(key, offset, length);
    }

    private boolean hasPrefix(MemorySegment key, long offset, int length) {
        if (length > KEY_BYTES_MAX) {
            return false;
        }
        for (MemorySegment prefix : prefixes) {
            int bytes = (int) prefix.byteSize();
            if (length >= bytes && Layouts.equal(key, offset, prefix, 0, bytes)) {
                return !ReservedKeys.contains(key, offset, length);
            }
        }
        return false;
    }

    /** As {@link #updateInSteps}, with all steps. */
    void update(String key, long nowMs) {
        use(nowMs);
        updates.update(key, nowMs);
    }

    /** As {@link KeyUpdates#updateInSteps}. */
    boolean updateInSteps(String key, long nowMs) {
        use(nowMs);
        return updates.updateInSteps(key, nowMs);
    }

    /** Loads what {@link #updateNumbers} needs for some keys into the processor's cache. Returns the sum of what it has read. */
    long touch(String[] keys, int count) {
        int[] found = new int[count];
        return documents.touch(keys, count, found) + fields.touchNumbers(found, count);
    }

    /** As {@link KeyUpdates#updateNumbers}. */
    boolean updateNumbers(String key, long nowMs) {
        use(nowMs);
        return updates.updateNumbers(key, nowMs);
    }

    /** As {@link KeyUpdates#remove(String)}. */
    void remove(String key) {
        updates.remove(key);
    }

    /** As {@link KeyUpdates#startAgain}. */
    void startAgain() {
        updates.startAgain();
    }

    /** As {@link KeyUpdates#expire}. */
    boolean expire(long nowMs) {
        return updates.expire(nowMs);
    }

    /** Multiplies the scores of a result with those of the documents. */
    void weigh(Scores scores) {
        updates.weigh(scores);
    }

    public String key(int document) {
        return documents.key(document);
    }

    /** The document of a key, or -1. */
    public int document(String key) {
        return documents.find(key);
    }

    /** The document that the key of a document has now, or -1. For searches that have begun before keys changed. */
    public int present(int document) {
        return documents.alive().contains(document) ? document : documents.find(documents.key(document));
    }

    /** The number of documents. */
    public int size() {
        return documents.count();
    }

    /** The number after that of the last document. */
    public int end() {
        return documents.end();
    }

    // -- documents that are gone

    /** Notes that a search continues which has begun before. */
    public void continueReading(long nowMs) {
        readUntilMs = nowMs + READ_MS;
    }

    /** Whether a search in steps reads the index. */
    boolean isBeingRead(long nowMs) {
        return nowMs <= readUntilMs;
    }

    /** The number of documents that are gone, and of which something is left. */
    int gone() {
        return documents.gone();
    }

    /** The same index as another object, so that searches begin again which read documents that are gone. */
    Index again() {
        return new Index(this);
    }

    /** Begins to free what is left of documents that are gone. No search that has begun before may continue. */
    Sweep sweep() {
        int gone = documents.gone();
        Sweep sweep = new Sweep(documents.alive(), documents.end());
        documents.sweep(sweep);
        fields.sweep(sweep);
        sweep.add(() -> {
            documents.freed(gone);
            return true;
        });
        return sweep;
    }

    // -- a new index in place of an old one

    /** The highest number of documents so far. */
    int sizeMax() {
        return documents.countMax();
    }

    /** Makes a document of the index that replaces this one have the vectors that its key has here. */
    void giveVectors(int document, FieldIndexes to, String key) {
        to.follow(document, fields, documents.find(key));
    }

    /** Takes the place of the other index, which is closed. */
    void replaceFormer() {
        Index replaced = former;
        if (replaced != null) {
            fields.lead(replaced.fields);
            updates.lead(replaced.failures());
            former = null;
            replaced.close();
        }
    }

    /**
     * Adds documents of the index that this one will replace, from one on, in their order. Returns the number after the last one, or {@link
     * DocumentSet#END} at the end.
     *
     * @param leftOut the keys that come later
     */
    int take(Index other, int from, int most, Predicate<String> leftOut, long nowMs) {
        int document = other.alive().next(from);
        for (int i = 0; i < most && document != DocumentSet.END; i++) {
            String key = other.key(document);
            if (!leftOut.test(key)) {
                update(key, nowMs);
                if (document(key) < 0) {
                    // the key is gone, so the other index must not keep its vectors
                    other.update(key, nowMs);
                }
            }
            document = other.alive().next(document + 1);
        }
        return document;
    }

    /** The links of the vectors, for a file. */
    IndexLinks links() {
        return links;
    }

    /** Takes a step of the work that makes searches for vectors faster. Returns whether there is more. */
    boolean improve() {
        return fields.improve();
    }

    // -- queries

    /** All documents. The caller does not change this set. */
    public DocumentSet alive() {
        return documents.alive();
    }

    /** The documents that lie in some slots. The caller does not change this set. */
    public DocumentSet within(SlotSet wanted) {
        return documents.within(wanted);
    }

    /** Reads the keys of some slots again: they may have been removed without an event for each. */
    void lookAgain(BitSet changed, long nowMs) {
        DocumentSet alive = documents.alive();
        for (int document = alive.next(0); indexed.hasManySlots() && document != DocumentSet.END; document = alive.next(document + 1)) {
            if (changed.get(documents.slot(document)) && !reader.open(key(document), nowMs)) {
                updates.remove(document);
            }
        }
    }

    /**
     * Runs a query without KNN in one step.
     *
     * @param scorer null if the result needs no scores
     */
    public Matches find(ParsedQuery query, DocumentSet within, @Nullable Scorer scorer) {
        return new Evaluation(this, query.matching(), scorer).run(query, within);
    }

    /**
     * Begins a query, which the caller continues in steps.
     *
     * @param scorer null if the result needs no scores beside distances
     */
    public SteppedSearch search(ParsedQuery query, DocumentSet within, @Nullable Scorer scorer) {
        SteppedSearch nearest = findNearest(query, within, scorer);
        if (nearest != null) {
            return nearest;
        }
        Evaluation evaluation = new Evaluation(this, query.matching(), scorer);
        if (query.nearest() == null) {
            return new FilterSearch(this, evaluation, query.filter(), within);
        }
        // KNN in a field that does not exist finds nothing
        evaluation.distances().put(query.nearest().distanceName(), new Scores(new DocumentSet(0)));
        return new FilterSearch(this, evaluation, new Query.None(), within);
    }

    /**
     * Begins a query with KNN, which the caller continues in steps. Null if it has no KNN, or no such field.
     *
     * @param scorer null if the result needs no scores beside the distances
     */
    public @Nullable NearestSearch findNearest(ParsedQuery query, DocumentSet within, @Nullable Scorer scorer) {
        return query.nearest() == null ? null
            : new Evaluation(this, query.matching(), scorer).nearest(query.nearest(), query.filter(), within);
    }

    /** The words that queries leave out. */
    public StopWords stopWords() {
        return FieldIndexes.stopWords(definition);
    }

    /** The words of the TEXT fields. */
    public TextIndex words() {
        return fields.words();
    }

    FieldIndexes fields() {
        return fields;
    }

    boolean hasFlag(String field, Flag flag) {
        Field known = definition.field(field);
        return known != null && known.is(flag);
    }

    /** The number of a document in a NUMERIC field; NaN if it has none. */
    public double number(String field, int document) {
        NumericIndex numbers = fields.numbers(field);
        return numbers == null ? Double.NaN : numbers.first(document);
    }

    /** Where a field of the schema lies in a key; null if the schema does not have it. */
    public @Nullable Source source(String field) {
        return sources.get(field);
    }

    /**
     * Visits the keys of some documents, the oldest first. The visitor may delete them, but the index does not change meanwhile. An index
     * that does not fit into memory scans for the keys that it would have.
     *
     * @param slots null for all keys
     */
    public void forEachKey(@Nullable SlotSet slots, long nowMs, Consumer<String> visitor) {
        if (isUnfit()) {
            scanKeys(slots, nowMs, visitor);
            return;
        }
        DocumentSet found = slots == null ? alive() : within(slots);
        for (int document = found.next(0); document != DocumentSet.END; document = found.next(document + 1)) {
            visitor.accept(key(document));
        }
    }

    private void scanKeys(@Nullable SlotSet slots, long nowMs, Consumer<String> visitor) {
        long cursor = 0;
        do {
            List<String> found = new ArrayList<>();
            cursor = indexed.scan(cursor, SCANNED_KEYS, (store, record) -> {
                if ((slots == null || slots.contains(store.slot()))
                        && hasPrefix(store.memory(), store.keyOffset(record), store.keyLength(record))) {
                    found.add(Layouts.text(store.memory(), store.keyOffset(record), store.keyLength(record)));
                }
            });
            found.removeIf(key -> !updates.accepts(key, nowMs));
            indexed.release();
            found.forEach(visitor);
        } while (cursor != 0);
    }

    /** All tags that documents of a set have in a TAG field. */
    public Stream<String> tagValues(String field, DocumentSet within) {
        if (definition.field(field) == null) {
            throw new CommandException("No such field");
        }
        TagIndex tags = fields.tags(field);
        if (tags == null) {
            throw new CommandException("Not a tag field");
        }
        return tags.values(within);
    }

    // -- facts

    public Failures failures() {
        return updates.failures();
    }

    /** Whether this index stays empty, because its documents do not fit into the memory. */
    boolean isUnfit() {
        return failures().all().isOutOfMemory();
    }

    /** Throws the error for a command that needs the documents of an index that does not fit into the memory. */
    public void requireDocuments() {
        if (isUnfit()) {
            throw new CommandException(IndexMemory.NO_ROOM);
        }
    }

    /** The bytes outside the heap. */
    public long bytes() {
        return memory.bytes();
    }

    /** The cursors of FT.AGGREGATE. */
    public Cursors cursors() {
        return cursors;
    }

    @Override
    public void close() {
        cursors.close();
        memory.close();
    }
}
