package io.granary.modules.bloom;

import io.granary.slots.command.ByteKind;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;

/** The type of Bloom filters, as the rest of the server uses it. A part of a large value is some of its bytes. */
public final class BloomKind extends ByteKind {

    /** The digest gets the value in pieces of this length. */
    private static final int DIGEST_BYTES = 64 * 1024;

    @Override
    public ValueType type() {
        return ValueType.BLOOM;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.RELEASE_3;
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        if (!store.isLarge(record)) {
            digest.ordered(store.memory(), store.valueOffset(record), store.valueLength(record));
            return;
        }
        ByteTree tree = store.newTrees().bytes();
        tree.open(store, store.head(record));
        try (NativeBytes piece = new NativeBytes()) {
            for (long at = 0; at < tree.size(); at += piece.length()) {
                long count = Math.min(DIGEST_BYTES, tree.size() - at);
                tree.read(at, piece.resize(count), 0, count);
                digest.ordered(piece.segment(), 0, count);
            }
        }
    }

    /** Whether bytes from another node are a chain of filters, or an empty value to which parts will be added. */
    @Override
    public boolean isValid(Encoding encoding, MemorySegment bytes, long offset, long length) {
        if (Listpack.isEmpty(bytes, offset, length)) {
            return true;
        }
        try (NativeBytes start = new NativeBytes()) {
            ChainHeader header = new ChainHeader(start).read(
                    (at, into, to, count) -> MemorySegment.copy(bytes, offset + at, into, to, count), length);
            return header.missing() == 0 && header.isValid() && header.valueLength() == length;
        }
    }

    // -- trees

    @Override
    public boolean arrivesAsTree(long length) {
        return length > PackedValue.BYTES_MAX;
    }

    @Override
    protected void checkReceived(ByteTree tree) {
        try (NativeBytes start = new NativeBytes()) {
            ChainHeader header = new ChainHeader(start).read(tree::read, tree.size());
            boolean damaged = header.missing() < 0
                    || header.missing() == 0 && (!header.isValid() || tree.size() > header.valueLength());
            if (damaged) {
                throw new CommandException("ERR a Bloom filter is damaged");
            }
        }
    }

    /** Replicas get the header as soon as it is complete, and then the bits of each part. */
    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        ByteTree tree = store.newTrees().bytes();
        tree.open(store, store.head(record));
        try (NativeBytes start = new NativeBytes()) {
            ChainHeader header = new ChainHeader(start).read(tree::read, tree.size());
            if (header.missing() != 0) {
                return;
            }
            long from = tree.size() - lengthOf(bytes, listpack);
            if (from < header.length()) {
                from = header.length();
                chunk(effects, store, record, 1, start);
                if (store.expiry(record) >= 0) {
                    effects.request(store, record, 3, "PEXPIREAT").arg(store.expiry(record));
                }
            }
            repeatBits(effects, store, record, tree, header, from - header.length());
        }
    }

    private static long lengthOf(MemorySegment bytes, long listpack) {
        PackedElement element = new PackedElement();
        long length = 0;
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            length += element.read(bytes, at).length();
        }
        return length;
    }

    /** Records the bits from a position on. A chunk must not have bits of two filters. */
    private static void repeatBits(
            Effects effects, SlotStore store, long record, ByteTree tree, ChainHeader header, long position) {
        long end = tree.size() - header.length();
        try (NativeBytes bits = new NativeBytes()) {
            for (long at = position; at < end; at += bits.length()) {
                long count = Math.min(end - at, header.leftInFilter(at));
                tree.read(header.length() + at, bits.resize(count), 0, count);
                chunk(effects, store, record, 1 + at + count, bits);
            }
        }
    }

    private static void chunk(Effects effects, SlotStore store, long record, long iterator, NativeBytes data) {
        effects.request(store, record, 4, "BF.LOADCHUNK").arg(iterator)
                .argCopy(data.segment(), 0, data.length());
    }
}
