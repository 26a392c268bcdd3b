package io.granary.modules.search.index;

import io.granary.modules.json.JsonKind;
import io.granary.modules.json.JsonValue;
import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.FormCheck;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.document.TextWriter;
import io.granary.modules.json.path.PathSearch;
import io.granary.modules.search.expression.Value;
import io.granary.modules.search.text.TextIndex;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.KeyTouch;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.command.ValueKind;
import io.granary.slots.hash.HashKind;
import io.granary.slots.hash.HashValue;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.FieldEntry;
import io.granary.slots.tree.Trees;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Reads the fields of one key after another. Expired keys and expired fields do not exist for it. */
public final class KeyReader {

    /** The expiry of a key that never expires. */
    static final long NEVER = Long.MAX_VALUE;

    private static final long NO_HASH = 0;
    private static final long EXACT_MAX = 1L << 53;

    /** The most bytes of a value that is copied to the heap. */
    private static final int VALUE_BYTES_MAX = 1 << 24;

    /** The most bytes of all texts of a key together that an index takes. They are in the heap at the same time. */
    private static final int TEXTS_BYTES_MAX = 1 << 25;

    /** Less is copied to the heap without a measurement. */
    private static final int SHORT_BYTES = 1 << 16;
    /** A value is in the heap as bytes, as a text, and again as bytes for a reply. */
    private static final int COPIES = 3;
    /** The heap for a field of a hash beside its name and its value. */
    private static final int FIELD_BYTES = 150;
    /** The most elements of an array that an index takes. */
    private static final int ELEMENTS_MAX = 1 << 17;

    private final IndexedKeys keys;
    private final boolean json;
    private final Trees trees;
    /** The store of the open key. */
    private SlotStore store;
    private MemorySegment name = Arena.ofAuto().allocate(64);
    private long nowMs;
    private long record;
    private long deadlineMs;
    private long textBytes;
    private @Nullable HashValue hash;
    private @Nullable Document document;

    /** @param json whether the keys are JSON documents, not hashes */
    KeyReader(IndexedKeys keys, boolean json) {
        this.keys = keys;
        this.json = json;
        store = keys.home();
        trees = store.newTrees();
    }

    public static KeyReader ofHashes(SlotStore store) {
        return new KeyReader(new KeysOfSlot(store, ""), false);
    }

    /** Opens a key. Returns false if it is missing, damaged or of another type. The key must not change while it is read. */
    public boolean open(String key, long atMs) {
        return open(find(key), atMs) && !store.notes().isDamaged(record);
    }

    /** As the other method, for a name outside the heap, and also for a key that has expired but still exists. */
    boolean open(MemorySegment key, long offset, int length) {
        return open(store.find(key, offset, length), 0);
    }

    private boolean open(long found, long atMs) {
        nowMs = atMs;
        textBytes = 0;
        hash = null;
        document = null;
        record = found;
        if (record == SlotStore.NONE) {
            return false;
        }
        long expiryMs = store.expiry(record);
        deadlineMs = expiryMs < 0 ? NEVER : expiryMs;
        if (deadlineMs < nowMs || store.type(record) != (json ? ValueType.JSON : ValueType.HASH).code) {
            return false;
        }
        if (json) {
            document = JsonValue.document(store, record, trees);
            // a slot move brings a large document in parts
            return FormCheck.isComplete(document);
        }
        hash = new HashValue(store, record, NO_HASH, trees);
        return true;
    }

    /** Counts a use of the open key. */
    public void touch(KeyTouch touch) {
        touch.read(store, record, nowMs);
    }

    /** Copies the name to native memory, which one key after another uses. */
    private long find(String key) {
        if (name.byteSize() < key.length()) {
            name = Arena.ofAuto().allocate(2L * key.length());
        }
        MemorySegment.copy(key.getBytes(StandardCharsets.ISO_8859_1), 0, name, Layouts.BYTE, 0, key.length());
        store = keys.storeOf(name, key.length());
        return store.find(name, 0, key.length());
    }

    /** Checks a key after a fault, and marks it if its value is damaged. Returns true in this case. */
    boolean marksDamage(String key) {
        return open(find(key), 0) && ValueCheck.marksDamage(kind(), store, record);
    }

    private ValueKind kind() {
        return json ? new JsonKind() : new HashKind();
    }

    /** Reads from the open key. If its value turns out to be damaged, the search gets an error that names it. */
    private <T extends @Nullable Object> T guarded(Supplier<T> read) {
        try {
            if (document != null && store.isCompressed(record)) {
                // other readers of the same search may have ended the view
                document = JsonValue.document(store, record, trees);
            }
            return read.get();
        } catch (RuntimeException fault) {
            throw ValueCheck.explained(fault, kind(), store, record);
        }
    }

    /** The time when the key or a field that was read expires, or {@link #NEVER}. */
    long deadlineMs() {
        return deadlineMs;
    }

    private @Nullable PackedElement field(Source source) {
        if (hash == null || !hash.find(source.name(), 0, source.length())) {
            return null;
        }
        return isAlive(hash.expiryMs()) ? hash.value() : null;
    }

    private boolean isAlive(long expiryMs) {
        if (expiryMs == FieldEntry.NO_EXPIRY) {
            return true;
        }
        if (expiryMs < nowMs) {
            return false;
        }
        deadlineMs = Math.min(deadlineMs, expiryMs);
        return true;
    }

    // -- for replies

    /** The value of a field; null if it is missing. Of several matches of a path, the first counts. */
    public @Nullable Value value(Source source) {
        return guarded(() -> readValue(source));
    }

    private @Nullable Value readValue(Source source) {
        if (source.path() == null) {
            PackedElement element = field(source);
            return element == null ? null : Value.of(latin(element));
        }
        if (document == null) {
            return null;
        }
        long at = PathSearch.first(document, source.path());
        return at < 0 ? null : value(document, at);
    }

    private static @Nullable Value value(Document document, long at) {
        return switch (document.type(at)) {
            case NULL -> null;
            case BOOLEAN -> Value.of(document.isTrue(at) ? "1" : "0");
            case INTEGER -> integer(document.integer(at), document.isUnsigned(at));
            case NUMBER -> Value.of(document.number(at));
            case STRING -> Value.of(text(document, at));
            case ARRAY, OBJECT -> Value.of(asJson(document, at));
        };
    }

    /** An integer that a double cannot hold keeps its digits as a text. */
    private static Value integer(long number, boolean isUnsigned) {
        if (isUnsigned) {
            return Value.of(Long.toUnsignedString(number));
        }
        return number >= -EXACT_MAX && number <= EXACT_MAX ? Value.of((double) number) : Value.of(Long.toString(number));
    }

    /** All matches of a path; null if there is none. */
    public @Nullable Value matches(Source source) {
        return guarded(() -> readMatches(source));
    }

    private @Nullable Value readMatches(Source source) {
        if (document == null || source.path() == null) {
            return value(source);
        }
        long[] found = PathSearch.positions(document, source.path());
        if (found.length == 0) {
            return null;
        }
        StringJoiner text = new StringJoiner(",", "[", "]");
        for (long at : found) {
            requireRoom(text.add(asJson(document, at)).length());
        }
        boolean hasElement = document.type(found[0]) == JsonType.ARRAY && document.count(found[0]) > 0;
        Value first = value(document, hasElement ? document.first(found[0]) : found[0]);
        return new Value.Json(text.toString(), first == null ? Value.Null.NULL : first);
    }

    /** Writes all fields but some as names and values, without a copy on the heap. Returns their number. */
    public int reply(ReplyWriter reply, Predicate<String> leavesOut) {
        return guarded(() -> writeFields(reply, leavesOut));
    }

    private int writeFields(ReplyWriter reply, Predicate<String> leavesOut) {
        int[] count = new int[1];
        if (document != null) {
            Document whole = document;
            requireRoomForText(whole, 0);
            try (NativeBytes text = new NativeBytes()) {
                new TextWriter(text).write(whole, 0);
                reply.bulk("$");
                reply.bulk(text.segment(), 0, text.length());
                count[0]++;
            }
        }
        if (hash != null) {
            hash.forEach((field, value, expiryMs) -> {
                if (isAlive(expiryMs) && !leavesOut.test(latin(field))) {
                    field.reply(reply);
                    value.reply(reply);
                    count[0]++;
                }
            });
        }
        return count[0];
    }

    /** All fields of the hash, or the document as {@code $}. */
    public Map<String, Value> all() {
        return guarded(this::readAll);
    }

    private Map<String, Value> readAll() {
        Map<String, Value> fields = new LinkedHashMap<>();
        if (document != null) {
            fields.put("$", Value.of(asJson(document, 0)));
        }
        if (hash != null) {
            long[] unmeasured = new long[1];
            hash.forEach((field, value, expiryMs) -> {
                unmeasured[0] += (long) FIELD_BYTES + field.length() + value.length();
                if (unmeasured[0] > SHORT_BYTES) {
                    // the map doubles its table now and then
                    HeapRoom.require(SHORT_BYTES + 2L * Long.BYTES * fields.size());
                    unmeasured[0] = 0;
                }
                if (isAlive(expiryMs)) {
                    fields.put(latin(field), Value.of(latin(value)));
                }
            });
        }
        return fields;
    }

    private static String latin(PackedElement element) {
        requireRoom(element.length());
        return element.text();
    }

    /** A longer value would need too much of the heap. */
    private static void requireRoom(long bytes) {
        if (bytes > VALUE_BYTES_MAX) {
            throw new CommandException("ERR a search cannot use a value of more than " + VALUE_BYTES_MAX + " bytes");
        }
        if (bytes > SHORT_BYTES) {
            HeapRoom.require(COPIES * bytes);
        }
    }

    /** The text is in a buffer, and then in the reply or the heap. A search cannot be refused at any buffer, because it also indexes. */
    private static void requireRoomForText(Document document, long at) {
        long bytes = 2 * (document.end(at) - at);
        if (bytes > AllocationGate.LARGE_BYTES && JavaHeap.exceedsBudget(bytes, false)) {
            throw Errors.BEYOND_LIMIT;
        }
    }

    private static String asJson(Document document, long at) {
        requireRoomForText(document, at);
        try (NativeBytes text = new NativeBytes()) {
            new TextWriter(text).write(document, at);
            requireRoom(text.length());
            return text.text(VALUE_BYTES_MAX);
        }
    }

    private static String text(Document document, long at) {
        requireRoom(document.textLength(at));
        return new String(document.textBytes(at), StandardCharsets.ISO_8859_1);
    }

    // -- for the index

    /** A hash of the bytes of a field; 0 if it is missing. */
    long hash(Source source) {
        if (source.path() == null) {
            PackedElement element = field(source);
            return element == null ? 0 : store.hashOf(element.bytes(), element.offset(), element.length());
        }
        long[] found = found(source);
        if (found == null || document == null) {
            return 0;
        }
        try (NativeBytes bytes = new NativeBytes()) {
            DocumentBuilder copy = new DocumentBuilder(bytes);
            for (long at : found) {
                copy.copy(document, at);
            }
            return store.hashOf(bytes.segment(), 0, Math.toIntExact(bytes.length()));
        }
    }

    /**
     * The texts of a field: one in a hash, any number in JSON. Null if the field is missing.
     *
     * @param truths whether true and false count as texts
     */
    @Nullable List<String> texts(Source source, boolean truths) throws InvalidFieldException {
        if (source.path() == null) {
            PackedElement element = field(source);
            return element == null ? null : List.of(counted(latin(element)));
        }
        long[] found = found(source);
        if (found == null || document == null) {
            return null;
        }
        List<String> texts = new ArrayList<>();
        for (long at : found) {
            JsonType type = document.type(at);
            if (type == JsonType.STRING) {
                texts.add(counted(text(document, at)));
            } else if (type == JsonType.BOOLEAN && truths) {
                texts.add(document.isTrue(at) ? "true" : "false");
            } else if (type == JsonType.ARRAY) {
                elements(document, at, texts);
            } else if (type != JsonType.NULL) {
                throw wrongType(type);
            }
        }
        return texts;
    }

    private String counted(String text) throws InvalidFieldException {
        textBytes += text.length();
        if (textBytes > TEXTS_BYTES_MAX) {
            throw new InvalidFieldException("The texts of the key have more than " + TEXTS_BYTES_MAX + " bytes");
        }
        TextIndex.requireRoomForWords(textBytes);
        return text;
    }

    private static void requireFewElements(Document document, long array) throws InvalidFieldException {
        if (document.count(array) > ELEMENTS_MAX) {
            throw new InvalidFieldException("An array has more than " + ELEMENTS_MAX + " elements");
        }
    }

    private void elements(Document document, long array, List<String> texts) throws InvalidFieldException {
        requireFewElements(document, array);
        long at = document.first(array);
        for (long left = document.count(array); left > 0; left--) {
            JsonType type = document.type(at);
            if (type == JsonType.STRING) {
                texts.add(counted(text(document, at)));
            } else if (type != JsonType.NULL) {
                throw new InvalidFieldException("Invalid JSON type: Array should contain strings only");
            }
            at = document.end(at);
        }
    }

    /** The numbers of a field: one in a hash, any number in JSON. Null if the field is missing. */
    double @Nullable [] numbers(Source source) throws InvalidFieldException {
        if (source.path() == null) {
            PackedElement element = field(source);
            return element == null ? null
                    : new double[] {element.holdsInteger() ? element.integer() : NumberInText.parse(latin(element))};
        }
        long[] found = found(source);
        if (found == null || document == null) {
            return null;
        }
        boolean isArray = found.length == 1 && document.type(found[0]) == JsonType.ARRAY;
        if (isArray) {
            requireFewElements(document, found[0]);
            found = LongStream.iterate(document.first(found[0]), document::end).limit(document.count(found[0])).toArray();
        }
        double[] numbers = new double[found.length];
        int count = 0;
        for (long at : found) {
            JsonType type = document.type(at);
            if (type != JsonType.NULL) {
                if ((isArray || found.length > 1) && !type.isNumeric()) {
                    throw new InvalidFieldException("NUMERIC fields can only contain numeric or nulls");
                }
                numbers[count++] = number(document, at);
            }
        }
        return count == numbers.length ? numbers : Arrays.copyOf(numbers, count);
    }

    private static double[] elements(Document document, long array) throws InvalidFieldException {
        requireFewElements(document, array);
        double[] numbers = new double[Math.toIntExact(document.count(array))];
        long at = document.first(array);
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = number(document, at);
            at = document.end(at);
        }
        return numbers;
    }

    private static double number(Document document, long at) throws InvalidFieldException {
        JsonType type = document.type(at);
        if (!type.isNumeric()) {
            throw wrongType(type);
        }
        return document.number(at);
    }

    /** The texts for single values are those of Redis, also in their grammar. */
    private static InvalidFieldException wrongType(JsonType type) {
        return new InvalidFieldException("Invalid JSON type: " + switch (type) {
            case STRING -> "String type can represent only TEXT, TAG, GEO or GEOMETRY field";
            case INTEGER, NUMBER -> "Numeric type can represent only NUMERIC field";
            case BOOLEAN -> "Boolean type can be represent only TAG field";
            case OBJECT -> "Object type can represent only GEOMETRY fields";
            default -> type + " type can't be converted to a number";
        });
    }

    /** The bytes of a vector in a hash; null if it is missing. */
    @Nullable PackedElement bytes(Source source, int expected) throws InvalidFieldException {
        PackedElement element = field(source);
        if (element != null && element.length() != expected) {
            throw new InvalidFieldException("Could not add vector with blob size " + element.length() + " (expected size "
                    + expected + ")");
        }
        return element;
    }

    /** The vectors of a field in JSON: arrays of {@code dimension} numbers. Null if the field is missing. */
    @Nullable List<double[]> vectors(Source source, int dimension) throws InvalidFieldException {
        long[] found = found(source);
        if (found == null || document == null) {
            return null;
        }
        List<double[]> vectors = new ArrayList<>();
        for (long at : found) {
            JsonType type = document.type(at);
            if (type == JsonType.NULL) {
                continue;
            }
            if (type != JsonType.ARRAY || document.count(at) != dimension) {
                throw new InvalidFieldException("Invalid vector length. Expected " + dimension
                        + (type == JsonType.ARRAY ? ", got " + document.count(at) : " numbers"));
            }
            vectors.add(elements(document, at));
        }
        return vectors.isEmpty() ? null : vectors;
    }

    /** The positions that the path of a source selects; null if there is none, or only null. */
    private long @Nullable [] found(Source source) {
        if (document == null || source.path() == null) {
            return null;
        }
        long[] found = PathSearch.positions(document, source.path());
        return found.length == 0 || (found.length == 1 && document.type(found[0]) == JsonType.NULL) ? null : found;
    }
}
