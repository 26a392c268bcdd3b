package io.granary.persistence.rdb;

import io.granary.modules.tdigest.TDigest;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;

/**
 * The format of t-digests in an RDB. It has no place for unmerged centroids, so they are merged first. Weights are doubles.
 *
 * <pre>
 * compression | min | max | capacity | merged centroids | unmerged centroids | merges | merged weight | unmerged weight | means | weights
 * </pre>
 */
final class TDigestFormat extends SketchFormat {

    TDigestFormat() {
        super(ValueType.T_DIGEST, 0, "t-digest");
    }

    @Override
    void finish(NativeBytes collected, RdbOutput out) throws IOException {
        TDigest digest = new TDigest(collected);
        if (!digest.describes(collected.length())) {
            digest.begin(1);
        }
        digest.merge();
        ModuleData.decimal((double) digest.compression(), out);
        ModuleData.decimal(digest.min(), out);
        ModuleData.decimal(digest.max(), out);
        ModuleData.unsigned(digest.capacity(), out);
        ModuleData.unsigned(digest.merged(), out);
        ModuleData.unsigned(0, out);
        ModuleData.unsigned(digest.merges(), out);
        ModuleData.decimal((double) digest.observations(), out);
        ModuleData.decimal(0, out);
        for (int i = 0; i < digest.merged(); i++) {
            ModuleData.decimal(digest.mean(i), out);
        }
        for (int i = 0; i < digest.merged(); i++) {
            ModuleData.decimal((double) digest.weight(i), out);
        }
    }

    @Override
    void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException {
        TDigest digest = new TDigest(into).begin(count(in));
        double min = ModuleData.decimal(in);
        double max = ModuleData.decimal(in);
        long capacity = ModuleData.unsigned(in);
        long merged = ModuleData.unsigned(in);
        long unmerged = ModuleData.unsigned(in);
        digest.restore(min, max, ModuleData.unsigned(in), count(in));
        // Redis 8.8 does not merge a single observation, and then writes no centroid for it.
        boolean single = unmerged == 1 && merged == 0 && digest.observations() == 0;
        require(count(in) == unmerged && (unmerged == 0 || single), in);
        require(digest.isValid() && capacity == digest.capacity() && merged >= 0 && merged <= capacity, in);
        for (long i = 0; i < merged; i++) {
            digest.appendMerged(ModuleData.decimal(in));
        }
        for (int i = 0; i < digest.merged(); i++) {
            digest.weight(i, count(in));
        }
        if (single) {
            digest.add(min, 1);
        }
    }

    /** Reads a double that must be a whole number from 0 on. */
    private long count(RdbInput in) throws IOException {
        double count = ModuleData.decimal(in);
        require(count >= 0 && count == (double) (long) count, in);
        return (long) count;
    }
}
