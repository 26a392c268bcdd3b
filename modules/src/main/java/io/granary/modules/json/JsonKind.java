package io.granary.modules.json;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.FormCheck;
import io.granary.modules.json.document.TextWriter;
import io.granary.modules.json.document.ValueCopy;
import io.granary.slots.command.ByteKind;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * The JSON type, as the rest of the server uses it. A part of a large document is a listpack with one element: some bytes of the
 * document. Only all parts together are a document.
 */
public final class JsonKind extends ByteKind {

    private static final MemorySegment NULL = Layouts.nativeCopy("null".getBytes(StandardCharsets.US_ASCII));

    @Override
    public ValueType type() {
        return ValueType.JSON;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.V0_7_0;
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        try (NativeBytes text = new NativeBytes()) {
            write(JsonValue.document(store, record, store.newTrees()), text);
            digest.ordered(text.segment(), 0, text.length());
        }
    }

    /**
     * Appends the text of a document. While the parts of a large document arrive, no client can see it. Snapshots then contain
     * null in its place.
     */
    public static void write(Document document, NativeBytes text) {
        write(document, text, new TextWriter(text));
    }

    /** As the other method, with a writer that appends to the text. */
    public static void write(Document document, NativeBytes text, TextWriter writer) {
        if (FormCheck.isComplete(document)) {
            writer.write(document, 0);
        } else {
            text.append(NULL, 0, NULL.byteSize());
        }
    }

    /** Whether bytes from another node are a document, or an empty value to which parts will be added. */
    @Override
    public boolean isValid(Encoding encoding, MemorySegment bytes, long offset, long length) {
        return Listpack.isEmpty(bytes, offset, length) || FormCheck.isValid(new Document().at(bytes, offset, length));
    }

    @Override
    public boolean hasNewForm() {
        return true;
    }

    @Override
    public boolean writeNewForm(MemorySegment bytes, long offset, long length, NativeBytes into) {
        if (Listpack.isEmpty(bytes, offset, length)) {
            return false;
        }
        ValueCopy.shortened(new Document().at(bytes, offset, length), into);
        return into.length() < length;
    }

    // -- trees

    @Override
    protected void checkReceived(ByteTree tree) {
        Document document = new Document().at(tree);
        if (FormCheck.isComplete(document) && !FormCheck.isValid(document)) {
            throw new CommandException("ERR a JSON document is damaged");
        }
    }

    @Override
    protected boolean isComplete(ByteTree tree) {
        return FormCheck.isComplete(new Document().at(tree));
    }

    @Override
    public boolean isRepeatedWhole() {
        return true;
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        ByteTree tree = treeOf(store, record);
        // Replicas receive the document, and then its expiry, when its last part has arrived.
        if (!isComplete(tree)) {
            return;
        }
        try (NativeBytes text = new NativeBytes()) {
            write(new Document().at(tree), text);
            effects.request(store, record, 4, "JSON.SET")
                    .arg("$").argCopy(text.segment(), 0, text.length());
        }
        repeatExpiry(effects, store, record);
    }
}
