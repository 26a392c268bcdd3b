package io.granary.persistence.rdb;

import io.granary.modules.countmin.CountMinHeader;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;

/**
 * The format of Count-Min sketches in an RDB: width, depth, the sum of all increments, and a string with the counters. Encoding 1 of Redis
 * 8.12 has the size of a counter before the string. It is only written where it is needed, because earlier versions refuse it.
 */
final class CountMinFormat extends BlocksFormat<CountMinHeader> {

    private static final int SIZED = 1;

    CountMinFormat() {
        super(ValueType.COUNT_MIN, SIZED, "Count-Min sketch", CountMinHeader::new);
    }

    @Override
    void describeAny(CountMinHeader header) {
        header.begin(1, 1, CountMinHeader.USUAL_CELL_BYTES);
    }

    @Override
    void writeId(RdbOutput out) {
        // The encoding depends on the header.
    }

    @Override
    void writeHeader(CountMinHeader header, RdbOutput out) throws IOException {
        boolean sized = header.cellBytes() != CountMinHeader.USUAL_CELL_BYTES;
        out.length(ModuleData.id(module(), sized ? SIZED : 0));
        ModuleData.unsigned(header.width(), out);
        ModuleData.unsigned(header.depth(), out);
        ModuleData.unsigned(header.total(), out);
        if (sized) {
            ModuleData.unsigned(header.cellBytes(), out);
        }
    }

    @Override
    void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException {
        long width = ModuleData.unsigned(in);
        long depth = ModuleData.unsigned(in);
        long total = ModuleData.unsigned(in);
        long cellBytes = encoding == SIZED ? ModuleData.unsigned(in) : CountMinHeader.USUAL_CELL_BYTES;
        CountMinHeader header = new CountMinHeader(into).begin(width, depth, cellBytes);
        header.total(total);
        require(header.isValid(), in);
        append(header.blockLength(0), in, into);
        if (cellBytes == Long.BYTES) {
            for (long at = header.length(); at < into.length(); at += Long.BYTES) {
                require(into.segment().get(Layouts.LONG, at) >= 0, in);
            }
        }
    }

    @Override
    FeatureLevel since(int rdbType) {
        return ModuleData.encoding(rdbType) == SIZED ? FeatureLevel.V0_7_0 : FeatureLevel.REDIS;
    }
}
