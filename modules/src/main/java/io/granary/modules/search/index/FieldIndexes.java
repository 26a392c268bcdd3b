package io.granary.modules.search.index;

import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.Field.Flag;
import io.granary.modules.search.schema.FieldType;
import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Postings;
import io.granary.modules.search.storage.Sweep;
import io.granary.modules.search.text.LongDocument;
import io.granary.modules.search.text.StopWords;
import io.granary.modules.search.text.TextField;
import io.granary.modules.search.text.TextIndex;
import io.granary.modules.search.vector.FlatVectors;
import io.granary.modules.search.vector.GraphVectors;
import io.granary.modules.search.vector.Vectors;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The indexes of all fields of a schema. */
final class FieldIndexes {

    private static final long ODD_BITS = 0x9E3779B97F4A7C15L;

    /** In the order of the schema, because only the first failure of a key is reported. */
    private final Map<String, FieldIndex<?>> fields = new LinkedHashMap<>();
    private final List<NumericIndex> numbers = new ArrayList<>();
    private final Map<String, GraphVectors> graphs = new LinkedHashMap<>();
    /** For each field with INDEXMISSING, the list of the documents without it. */
    private final Map<String, Long> missing = new HashMap<>();
    private final Postings missingDocuments;
    private final TextIndex words;
    private final @Nullable Source languageField;

    /**
     * @param keys opens the key of a document; null if it is gone
     * @param former the fields of the index that this one will replace; null if there is none
     */
    FieldIndexes(Definition definition, IndexMemory memory, IntFunction<@Nullable KeyReader> keys, @Nullable FieldIndexes former) {
        missingDocuments = new Postings(memory);
        List<Field> texts = definition.fields().stream().filter(field -> field.type() == FieldType.TEXT).toList();
        words = new TextIndex(
            memory, texts.stream().map(FieldIndexes::textField).toList(), stopWords(definition), definition.language(),
            definition.options());
        languageField = definition.languageField() == null ? null : Source.of(definition.languageField(), definition.json());
        for (Field field : definition.fields()) {
            Source source = Source.of(field.source(), definition.json());
            if (!field.is(Flag.NOINDEX)) {
                switch (field.type()) {
                    case TAG -> fields.put(field.name(), new TagIndex(field, source, memory));
                    case NUMERIC -> {
                        numbers.add(new NumericIndex(source, memory));
                        fields.put(field.name(), numbers.getLast());
                    }
                    case GEO -> fields.put(field.name(), new GeoIndex(source, memory));
                    case VECTOR -> {
                        if (field.vector() != null) {
                            Vectors vectors = addVectors(field.name(), field.vector(), memory, former);
                            fields.put(field.name(), new VectorIndex(field.vector(), source, vectors, keys));
                        }
                    }
                    case TEXT -> fields.put(field.name(), new TextFieldIndex(source, texts.indexOf(field), words, languageField));
                    case GEOSHAPE -> fields.put(field.name(), new ShapeIndex(source, field.flat(), memory));
                }
                if (field.is(Flag.INDEXMISSING)) {
                    missing.put(field.name(), memory.allocate(Postings.BYTES));
                }
            }
        }
    }

    private Vectors addVectors(String field, VectorForm form, IndexMemory memory, @Nullable FieldIndexes former) {
        if (form.algorithm() == VectorForm.Algorithm.FLAT) {
            return new FlatVectors(form, memory);
        }
        GraphVectors graph = former == null ? new GraphVectors(form, memory) : former.graph(field).successor(memory);
        graphs.put(field, graph);
        return graph;
    }

    private static TextField textField(Field field) {
        return new TextField(field.name(), field.weight(), !field.is(Flag.NOSTEM), field.is(Flag.INDEXEMPTY), field.phonetic());
    }

    /** The words that queries leave out. */
    static StopWords stopWords(Definition definition) {
        List<String> own = definition.stopWords();
        return own == null ? StopWords.DEFAULT : new StopWords(own);
    }

    // -- the fields of a key

    /** An invalid field keeps the whole key out of the index. */
    static final class InvalidKeyException extends Exception {

        private static final long serialVersionUID = 1;

        private final String field;
        private final String error;

        InvalidKeyException(String field, String error) {
            super(error, null, false, false);
            this.field = field;
            this.error = error;
        }

        String field() {
            return field;
        }

        String error() {
            return error;
        }
    }

    /** What the index of a field keeps of a document. */
    private record FieldValue<T>(FieldIndex<T> field, T value) {

        static <T> @Nullable FieldValue<T> read(FieldIndex<T> field, KeyReader reader) throws InvalidFieldException {
            T value = field.read(reader);
            return value == null ? null : new FieldValue<>(field, value);
        }

        void addTo(int document) {
            field.add(document, value);
        }
    }

    /** All fields of a key, as the indexes need them. */
    static final class Values {

        private final Map<String, FieldValue<?>> byField = new LinkedHashMap<>();

        long textBytes() {
            long bytes = 0;
            for (FieldValue<?> each : byField.values()) {
                bytes += each.value instanceof TextFieldIndex.Texts texts ? texts.bytes() : 0;
            }
            return bytes;
        }

        void addTo(LongDocument document) {
            for (FieldValue<?> each : byField.values()) {
                if (each.field instanceof TextFieldIndex field
                        && each.value instanceof TextFieldIndex.Texts(List<String> texts, String language)) {
                    document.addTexts(field.number(), texts, language);
                }
            }
        }
    }

    /** Reads all fields of the open key. */
    Values read(KeyReader reader) throws InvalidKeyException {
        Values values = new Values();
        for (Map.Entry<String, FieldIndex<?>> field : fields.entrySet()) {
            try {
                FieldValue<?> value = FieldValue.read(field.getValue(), reader);
                if (value != null) {
                    values.byField.put(field.getKey(), value);
                }
            } catch (InvalidFieldException e) {
                throw new InvalidKeyException(field.getKey(), e.text());
            } catch (CommandException tooLong) {
                throw new InvalidKeyException(field.getKey(), tooLong.text());
            }
        }
        return values;
    }

    /** As {@link NumericIndex#touch}, for all fields. */
    long touchNumbers(int[] documents, int count) {
        long sum = 0;
        for (NumericIndex each : numbers) {
            sum += each.touch(documents, count);
        }
        return sum;
    }

    /**
     * Sets the numbers of a document to those of the open key. Returns false if it has other fields than before, so that it must be read in
     * full.
     */
    boolean updateNumbers(int document, KeyReader reader) {
        try {
            for (NumericIndex each : numbers) {
                if (!each.reread(document, reader)) {
                    return false;
                }
            }
        } catch (InvalidFieldException | CommandException _) {
            return false;
        }
        setNumbers(document);
        return true;
    }

    /**
     * A hash of the fields of the open key, without the values of NUMERIC fields that have one number. As long as it stays the same, {@link
     * #setNumbers} is all that a changed key needs. {@link DocumentTable#NO_HASH} if a field is invalid.
     */
    long hash(KeyReader reader) {
        long hash = languageField == null ? 1 : reader.hash(languageField);
        try {
            for (FieldIndex<?> field : fields.values()) {
                hash = (hash ^ (field instanceof NumericIndex number ? number.hash(reader) : reader.hash(field.source()))) * ODD_BITS;
                hash ^= hash >>> Integer.SIZE;
            }
        } catch (InvalidFieldException | CommandException _) {
            return DocumentTable.NO_HASH;
        }
        return hash;
    }

    // -- documents

    /** Sets the numbers of a document to those that {@link #hash} has just read. This needs no memory. */
    void setNumbers(int document) {
        for (NumericIndex each : numbers) {
            each.set(document);
        }
    }

    /**
     * Adds a document, whose number is higher than all before. If there is no memory, the caller removes it.
     *
     * @param texts the texts if all their words have the document already, else null
     */
    void add(int document, Values values, @Nullable LongDocument texts) {
        for (FieldValue<?> each : values.byField.values()) {
            if (texts == null || !(each.field instanceof TextFieldIndex)) {
                each.addTo(document);
            }
        }
        if (texts == null) {
            words.add(document);
        } else {
            texts.complete(document);
        }
        missing.forEach((field, list) -> {
            if (!values.byField.containsKey(field)) {
                missingDocuments.add(list, document);
            }
        });
    }

    void remove(int document) {
        fields.values().forEach(field -> field.remove(document));
        words.remove(document);
    }

    /** Takes back a document that {@link #add} could not add. */
    void takeBack(int document) {
        fields.values().forEach(field -> field.remove(document));
    }

    /** A key has changed: its new document was added, and the former one is gone. */
    void replace(int former, int document) {
        fields.values().forEach(field -> field.replace(former, document));
        words.remove(former);
    }

    /** Frees what is kept of documents that are gone, as part of a sweep. */
    void sweep(Sweep sweep) {
        fields.values().forEach(field -> field.sweep(sweep));
        words.sweep(sweep);
        List<Long> lists = List.copyOf(missing.values());
        missingDocuments.sweep(sweep, lists::size, lists::get, _ -> { });
    }

    /** Takes a step of the work that makes searches for vectors faster. Returns whether there is more. */
    boolean improve() {
        for (GraphVectors graph : graphs.values()) {
            if (graph.improve()) {
                return true;
            }
        }
        return false;
    }

    /** The vectors that have a graph, by the names of their fields. */
    Map<String, GraphVectors> graphs() {
        return graphs;
    }

    // -- a new index in place of this one

    /** Makes a new document have the vectors that its key has in the index to replace; {@code itsDocument} is -1 if it has none there. */
    void follow(int document, FieldIndexes leader, int itsDocument) {
        graphs.forEach((field, graph) -> graph.follow(document, leader.graph(field), itsDocument));
    }

    /** The other index is now replaced. */
    void lead(FieldIndexes replaced) {
        graphs.forEach((field, graph) -> graph.lead(replaced.graph(field)));
    }

    /** The graph of a field that has one in the new index. Both indexes have the same definition. */
    private GraphVectors graph(String field) {
        return Objects.requireNonNull(graphs.get(field));
    }

    // -- the index of one field

    TextIndex words() {
        return words;
    }

    @Nullable TagIndex tags(String field) {
        return fields.get(field) instanceof TagIndex tags ? tags : null;
    }

    @Nullable NumericIndex numbers(String field) {
        return fields.get(field) instanceof NumericIndex number ? number : null;
    }

    @Nullable GeoIndex positions(String field) {
        return fields.get(field) instanceof GeoIndex positions ? positions : null;
    }

    @Nullable ShapeIndex shapes(String field) {
        return fields.get(field) instanceof ShapeIndex shapes ? shapes : null;
    }

    @Nullable VectorIndex vectors(String field) {
        return fields.get(field) instanceof VectorIndex vectors ? vectors : null;
    }

    /** Adds the documents without a field to a set. */
    void missing(String field, DocumentSet into) {
        Long list = missing.get(field);
        if (list == null) {
            throw new CommandException(
                    "'ismissing' requires field to be defined with 'INDEXMISSING', field: '" + field + "'");
        }
        missingDocuments.addTo(into, list);
    }
}
