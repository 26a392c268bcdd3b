package io.granary.modules.tdigest;

import io.granary.modules.sketch.Header;
import io.granary.modules.sketch.WholeKind;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.util.stream.IntStream;

/** The type of t-digests, as the rest of the server uses it. */
final class TDigestKind extends WholeKind {

    private static final int CHECKED_BYTES = 4096 * TDigest.CENTROID_BYTES;

    TDigestKind() {
        super(ValueType.T_DIGEST, TDigest::new, "TDIGEST.LOADVALUE");
    }

    /** The value counts as it is after a merge, because this is what an RDB contains. */
    @Override
    protected void digest(Header.Source value, long length, NativeBytes buffer, ValueDigest digest) {
        value.read(0, buffer.resize(length), 0, length);
        new TDigest(buffer).merge();
        digest.ordered(buffer.segment(), 0, buffer.length());
    }

    @Override
    protected boolean hasValidBlocks(Header.Source value, NativeBytes buffer) {
        TDigest digest = new TDigest(buffer);
        long end = digest.valueLength();
        // each run of centroids takes the place of the first ones in the buffer
        for (long at = digest.length(); at < end; at += CHECKED_BYTES) {
            long count = Math.min(CHECKED_BYTES, end - at);
            value.read(at, buffer.resize(digest.length() + count), digest.length(), count);
            if (IntStream.range(0, (int) count / TDigest.CENTROID_BYTES).anyMatch(centroid -> digest.weight(centroid) < 0)) {
                return false;
            }
        }
        return true;
    }
}
