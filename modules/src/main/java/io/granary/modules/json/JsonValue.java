package io.granary.modules.json;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.ValueCopy;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.Matches;
import io.granary.modules.json.path.PathSearch;
import io.granary.slots.command.ByteKind;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import io.granary.slots.tree.Trees;
import org.jspecify.annotations.Nullable;

/**
 * The document in a record. A document of up to {@link PackedValue#BYTES_MAX} lies in the record, a larger one in a {@link
 * ByteTree}. The caller holds the slot's lock.
 */
public final class JsonValue {

    /** Type and encoding of a document. OBJECT ENCODING names it as Redis names the values of modules. */
    static final int KIND = Encoding.RAW.kind(ValueType.JSON);

    static final CommandException NO_KEY =
            new CommandException("ERR could not perform this operation on a key that doesn't exist");

    private static final CommandException WRONG_TYPE = new CommandException("Existing key has wrong Redis type");

    private JsonValue() {}

    /** The document of a key for a command that only reads it, or null if the key does not exist. */
    static @Nullable Document toRead(SlotCall call, int keyArg) {
        long record = call.lookupRead(keyArg);
        return record == SlotStore.NONE ? null : document(call, record);
    }

    static Document document(SlotCall call, long record) {
        requireDocument(call, record);
        call.requireUndamaged(record);
        return document(call.store(), record, call.trees());
    }

    /** The document in a record of this type. The trees are used for nothing else while it is read. */
    public static Document document(SlotStore store, long record, Trees trees) {
        if (!store.isLarge(record)) {
            return new Document().at(store.memory(), store.valueOffset(record), store.valueLength(record));
        }
        ByteTree tree = trees.bytes();
        tree.open(store, store.head(record));
        return new Document().at(tree);
    }

    /** Finds the record of a key for a command that changes its document; {@link SlotStore#NONE} if there is none. */
    static long toWrite(SlotCall call, int keyArg) {
        long record = call.lookupWrite(keyArg);
        if (record != SlotStore.NONE) {
            requireDocument(call, record);
        }
        return record;
    }

    /** As {@link #toWrite}, for a command that needs a key. */
    static long require(SlotCall call, int keyArg) {
        long record = toWrite(call, keyArg);
        if (record == SlotStore.NONE) {
            throw NO_KEY;
        }
        return record;
    }

    /** Values that a command will change, and the record of their key. */
    record Selection(long record, Matches matches) {}

    /**
     * Finds the values that a command will change. If they lie in an array of short numbers, it gets the usual form first.
     *
     * @param contents whether the command changes the contents of selected arrays, too
     */
    static Selection select(SlotCall call, int keyArg, long record, JsonPath path, boolean contents) {
        Document document = document(call, record);
        Matches found;
        try {
            found = PathSearch.all(document, path, call.settings().streamed());
        } catch (RuntimeException fault) {
            // so far, the command has only read
            throw call.changes() > 0 || call.settings().streamed() ? fault
                    : ValueCheck.explained(fault, new JsonKind(), call.store(), record);
        }
        if (!found.haveShortNumbers(document, contents)) {
            return new Selection(record, found);
        }
        try (NativeBytes usual = new NativeBytes()) {
            ValueCopy.usual(document, usual);
            put(call, keyArg, record, usual);
        }
        long changed = call.find(call.store(), keyArg);
        return new Selection(changed, PathSearch.all(document(call, changed), path, call.settings().streamed()));
    }

    private static void requireDocument(SlotCall call, long record) {
        if (call.store().type(record) != ValueType.JSON.code) {
            throw WRONG_TYPE;
        }
    }

    /** Stores a whole document under a key. An existing key keeps its expiry. */
    static void put(SlotCall call, int keyArg, long previous, NativeBytes document) {
        SlotStore store = call.store();
        if (document.length() > call.settings().stringBytesMax()) {
            throw Errors.STRING_TOO_LONG;
        }
        long expiryMs = previous == SlotStore.NONE ? SlotCall.NO_EXPIRY : store.expiry(previous);
        if (document.length() <= PackedValue.BYTES_MAX) {
            call.put(store, keyArg, previous, document.segment(), 0, document.length(), KIND, expiryMs);
        } else {
            long head = ByteKind.newTree(call.trees().bytes(), store, document.segment(), 0, document.length());
            call.attach(store, keyArg, head, KIND, expiryMs);
        }
    }
}
