package io.granary.persistence.rdb;

import io.granary.modules.cuckoo.CuckooHeader;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;

/**
 * The format of Cuckoo filters in an RDB.
 *
 * <pre>
 * tables | buckets | items | deletions | cells of a bucket | most moves | expansion | for each table: buckets, cells
 * </pre>
 *
 * <p>Filters before encoding 4 have another hash function and other fingerprints. They would deny their own items, so they are refused.
 */
final class CuckooFormat extends BlocksFormat<CuckooHeader> {

    private static final int ENCODING_WITH_OPTIONS = 4;

    CuckooFormat() {
        super(ValueType.CUCKOO, ENCODING_WITH_OPTIONS, "Cuckoo filter", CuckooHeader::new);
    }

    @Override
    void describeAny(CuckooHeader header) {
        header.begin(1, 1, 1, 1);
    }

    @Override
    void writeHeader(CuckooHeader header, RdbOutput out) throws IOException {
        ModuleData.unsigned(header.blocks(), out);
        ModuleData.unsigned(header.buckets(0), out);
        ModuleData.unsigned(header.items(), out);
        ModuleData.unsigned(header.deletions(), out);
        ModuleData.unsigned(header.bucketSize(), out);
        ModuleData.unsigned(header.movesMax(), out);
        ModuleData.unsigned(header.expansion(), out);
    }

    @Override
    void beforeBlock(CuckooHeader header, int table, RdbOutput out) throws IOException {
        ModuleData.unsigned(header.buckets(table), out);
    }

    @Override
    void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException {
        if (encoding < ENCODING_WITH_OPTIONS) {
            throw ModuleData.older("Cuckoo filter", encoding, "RedisBloom 2.0 or earlier", in);
        }
        long tables = ModuleData.unsigned(in);
        long buckets = ModuleData.unsigned(in);
        long items = ModuleData.unsigned(in);
        long deletions = ModuleData.unsigned(in);
        CuckooHeader header = new CuckooHeader(into);
        header.begin(buckets, option(in), option(in), option(in));
        header.tables(tables);
        header.counts(items, deletions);
        require(header.isValid(), in);
        for (int table = 0; table < header.blocks(); table++) {
            require(ModuleData.unsigned(in) == header.buckets(table), in);
            append(header.blockLength(table), in, into);
        }
    }

    private int option(RdbInput in) throws IOException {
        long option = ModuleData.unsigned(in);
        require(option >>> Short.SIZE == 0, in);
        return (int) option;
    }
}
