package io.granary.modules.sketch;

import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;
import java.util.function.Function;

/**
 * A type of sketches that clients can copy chunk by chunk, with SCANDUMP and LOADCHUNK. The first chunk is the header, and has the iterator
 * 1. Each other chunk lies within one block. Its iterator is the position after it, plus 1.
 */
public final class ChunkedKind extends SketchKind {

    /** The longest chunk that SCANDUMP returns. */
    private static final long CHUNK_BYTES_MAX = 16L << 20;

    private static final int CHUNK_BUFFER = 1;

    private final String loadCommand;

    public ChunkedKind(ValueType type, FeatureLevel level, Function<NativeBytes, Header> headers, String loadCommand) {
        super(type, level, headers);
        this.loadCommand = loadCommand;
    }

    /** Replies the iterator and the chunk that follow an iterator. Returns false, and replies nothing, after the last chunk. */
    public static boolean replyChunk(SlotCall call, SketchValue value, Header header, long iterator) {
        long length = iterator == 0 ? header.length() : Math.min(CHUNK_BYTES_MAX, header.leftInBlock(iterator - 1));
        if (length > 0) {
            MemorySegment chunk = call.buffer(CHUNK_BUFFER).resize(length);
            value.read(iterator == 0 ? 0 : header.length() + iterator - 1, chunk, 0, length);
            call.reply().integer(iterator == 0 ? 1 : iterator + length);
            call.reply().bulk(chunk, 0, length);
        }
        return length > 0;
    }

    /** Replicates the header of the filter that a call has created, unless this node has the usual defaults, which replicas apply. */
    public void repeatNew(SlotCall call, Header header) {
        if (repeatsNew(call)) {
            call.precede(4).arg(loadCommand).arg(call.request(), 1).arg(1).argCopy(header.bytes().segment(), 0, header.length());
        }
    }

    /** Ends a call that has created an empty filter. */
    public static void reserved(SlotCall call) {
        call.changed(1, null);
        if (repeatsNew(call)) {
            call.repeatNothing();
        }
        call.reply().ok();
    }

    private static boolean repeatsNew(SlotCall call) {
        return call.recording() && !call.settings().filters().areUsual();
    }

    @Override
    public boolean isRepeatedWhole() {
        return false;
    }

    /** Replicas get the header as soon as it is complete, and then the bytes of each part. */
    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        ByteTree tree = treeOf(store, record);
        try (NativeBytes start = new NativeBytes(); NativeBytes chunk = new NativeBytes()) {
            Header header = header(start).read(tree::read, tree.size());
            if (header.missing() != 0) {
                return;
            }
            long from = tree.size() - lengthOf(bytes, listpack);
            if (from < header.length()) {
                from = header.length();
                repeat(effects, store, record, 1, start);
                repeatExpiry(effects, store, record);
            }
            for (long at = from; at < tree.size(); at += chunk.length()) {
                long count = Math.min(tree.size() - at, header.leftInBlock(at - header.length()));
                tree.read(at, chunk.resize(count), 0, count);
                repeat(effects, store, record, 1 + at - header.length() + count, chunk);
            }
        }
    }

    private void repeat(Effects effects, SlotStore store, long record, long iterator, NativeBytes chunk) {
        effects.request(store, record, 4, loadCommand).arg(iterator).argCopy(chunk.segment(), 0, chunk.length());
    }

    private static long lengthOf(MemorySegment bytes, long listpack) {
        PackedElement element = new PackedElement();
        long length = 0;
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            length += element.read(bytes, at).length();
        }
        return length;
    }
}
