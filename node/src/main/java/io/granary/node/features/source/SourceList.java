package io.granary.node.features.source;

import io.granary.resp.Request;
import io.granary.sources.SourceKey;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sources of a node, in the order in which their patterns are tried. Finds the source of a key. Only keys of at most
 * {@value #KEY_BYTES_MAX} bytes have one, because they are remembered on the heap.
 */
record SourceList(List<KeySource> all) {

    private static final int KEY_BYTES_MAX = 1024;
    private static final byte[] OWN = "__granary:".getBytes(StandardCharsets.US_ASCII);

    record Found(KeySource source, SourceKey key) {

        /** The key as loads are found by it. */
        ByteBuffer name() {
            return ByteBuffer.wrap(key.name());
        }

        /** Whether the source had no row for the key when it was asked last, a short time ago. */
        boolean isMissing(long nowMs) {
            return source.missing().contains(name(), nowMs);
        }
    }

    /** Whether an argument of a request begins as the keys of a source do. */
    boolean mayHave(Request request, int argument) {
        for (int i = 0; i < all.size(); i++) {
            if (begins(all.get(i), request.bytes(), request.offset(argument), request.length(argument))) {
                return true;
            }
        }
        return false;
    }

    /** The first source whose pattern matches an argument of a request, or null. */
    @Nullable Found find(Request request, int argument) {
        return find(request.bytes(), request.offset(argument), request.length(argument));
    }

    /** The first source whose pattern matches a key, or null. */
    @Nullable Found find(MemorySegment bytes, int offset, int length) {
        for (int i = 0; i < all.size(); i++) {
            KeySource source = all.get(i);
            if (begins(source, bytes, offset, length)) {
                SourceKey key = source.definition().pattern().match(bytes.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE));
                if (key != null) {
                    return isOwn(key.name()) ? null : new Found(source, key);
                }
            }
        }
        return null;
    }

    /** Each GET and SET comes here, so this allocates nothing. */
    private static boolean begins(KeySource source, MemorySegment bytes, int offset, int length) {
        MemorySegment prefix = source.prefix();
        return length >= prefix.byteSize() && length <= KEY_BYTES_MAX
                && MemorySegment.mismatch(bytes, offset, offset + prefix.byteSize(), prefix, 0, prefix.byteSize()) < 0;
    }

    /** Whether this server keeps data of its own in the key. The pattern {@code *} would match it. */
    private static boolean isOwn(byte[] key) {
        return key.length >= OWN.length && Arrays.equals(key, 0, OWN.length, OWN, 0, OWN.length);
    }
}
