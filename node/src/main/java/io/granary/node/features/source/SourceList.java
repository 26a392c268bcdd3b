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

    /** The first source whose pattern matches an argument of a request, or null. */
    @Nullable Found find(Request request, int argument) {
        return find(request.bytes(), request.offset(argument), request.length(argument));
    }

    /** The first source whose pattern matches a key, or null. */
    @Nullable Found find(MemorySegment bytes, int offset, int length) {
        for (KeySource source : all) {
            byte[] prefix = source.prefix();
            if (length >= prefix.length && length <= KEY_BYTES_MAX && MemorySegment.mismatch(
                    bytes, offset, offset + (long) prefix.length, MemorySegment.ofArray(prefix), 0, prefix.length) < 0) {
                SourceKey key = source.definition().pattern().match(bytes.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE));
                if (key != null) {
                    return isOwn(key.name()) ? null : new Found(source, key);
                }
            }
        }
        return null;
    }

    /** Whether this server keeps data of its own in the key. The pattern {@code *} would match it. */
    private static boolean isOwn(byte[] key) {
        return key.length >= OWN.length && Arrays.equals(key, 0, OWN.length, OWN, 0, OWN.length);
    }
}
