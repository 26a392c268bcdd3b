package io.granary.persistence.rdb;

import io.granary.modules.countmin.CountMinHeader;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;

/** The format of Count-Min sketches in an RDB: width, depth, the sum of all increments, and a string with the counters. */
final class CountMinFormat extends BlocksFormat<CountMinHeader> {

    CountMinFormat() {
        super(ValueType.COUNT_MIN, 0, "Count-Min sketch", CountMinHeader::new);
    }

    @Override
    void describeAny(CountMinHeader header) {
        header.begin(1, 1);
    }

    @Override
    void writeHeader(CountMinHeader header, RdbOutput out) throws IOException {
        ModuleData.unsigned(header.width(), out);
        ModuleData.unsigned(header.depth(), out);
        ModuleData.unsigned(header.total(), out);
    }

    @Override
    void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException {
        CountMinHeader header = new CountMinHeader(into).begin(ModuleData.unsigned(in), ModuleData.unsigned(in));
        header.total(ModuleData.unsigned(in));
        require(header.isValid(), in);
        append(header.blockLength(0), in, into);
    }
}
