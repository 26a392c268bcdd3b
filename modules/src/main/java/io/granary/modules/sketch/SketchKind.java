package io.granary.modules.sketch;

import io.granary.slots.command.ByteKind;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;
import java.util.function.Function;

/** A type of sketches, as the rest of the server uses it. A part of a large value is some of its bytes. */
public abstract class SketchKind extends ByteKind {

    /** The digest gets the value in pieces of this length. */
    private static final int DIGEST_BYTES = 64 * 1024;

    private final ValueType type;
    private final FeatureLevel level;
    private final Function<NativeBytes, Header> headers;

    SketchKind(ValueType type, FeatureLevel level, Function<NativeBytes, Header> headers) {
        this.type = type;
        this.level = level;
        this.headers = headers;
    }

    @Override
    public final ValueType type() {
        return type;
    }

    @Override
    public final FeatureLevel since(Encoding encoding) {
        return level;
    }

    final Header header(NativeBytes bytes) {
        return headers.apply(bytes);
    }

    // -- digests

    @Override
    public final void digest(SlotStore store, long record, ValueDigest digest) {
        ByteTree tree = store.isLarge(record) ? treeOf(store, record) : null;
        Header.Source value = tree != null ? tree::read : Header.source(store.memory(), store.valueOffset(record));
        long length = tree != null ? tree.size() : store.valueLength(record);
        try (NativeBytes buffer = new NativeBytes()) {
            if (header(buffer).read(value, length).describes(length)) {
                digest(value, length, buffer, digest);
            }
        }
    }

    /** Passes a complete value to a digest. A type overrides this if its RDB format does not keep all bytes as they are. */
    protected void digest(Header.Source value, long length, NativeBytes buffer, ValueDigest digest) {
        for (long at = 0; at < length; at += buffer.length()) {
            long count = Math.min(DIGEST_BYTES, length - at);
            value.read(at, buffer.resize(count), 0, count);
            digest.ordered(buffer.segment(), 0, count);
        }
    }

    // -- values from other nodes

    /**
     * Checks the blocks of a complete value. In most types, they may have any bytes.
     *
     * @param header has the header, which is valid; the method may append to it
     */
    protected boolean hasValidBlocks(Header.Source value, NativeBytes header) {
        return true;
    }

    /** Whether bytes are a complete value. */
    final boolean isValid(Header.Source value, long length) {
        try (NativeBytes buffer = new NativeBytes()) {
            Header header = header(buffer).read(value, length);
            return header.missing() == 0 && header.isValid() && header.describes(length) && hasValidBlocks(value, buffer);
        }
    }

    /** An empty value is the beginning of one whose parts will follow. */
    @Override
    public final boolean isValid(Encoding encoding, MemorySegment bytes, long offset, long length) {
        return Listpack.isEmpty(bytes, offset, length) || isValid(Header.source(bytes, offset), length);
    }

    @Override
    public final boolean arrivesAsTree(long length) {
        return length > PackedValue.BYTES_MAX;
    }

    @Override
    protected final void checkReceived(ByteTree tree) {
        try (NativeBytes buffer = new NativeBytes()) {
            Header header = header(buffer).read(tree::read, tree.size());
            boolean incomplete = header.missing() > 0 || (header.missing() == 0 && header.isValid() && tree.size() < header.valueLength());
            if (!incomplete && !isValid(tree::read, tree.size())) {
                throw Errors.err("a value of the type " + type.text() + " is damaged");
            }
        }
    }

    @Override
    protected final boolean isComplete(ByteTree tree) {
        try (NativeBytes buffer = new NativeBytes()) {
            return header(buffer).read(tree::read, tree.size()).describes(tree.size());
        }
    }
}
