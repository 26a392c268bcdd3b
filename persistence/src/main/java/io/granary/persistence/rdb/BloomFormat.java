package io.granary.persistence.rdb;

import io.granary.modules.bloom.ChainHeader;
import io.granary.modules.sketch.Header;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;

/**
 * The format of Bloom filters in an RDB. The encodings 1 to 4 differ only in the fields of the chain. This class writes encoding 4, as
 * RedisBloom does since version 2.2. In the RDB, the bits of a filter follow its description. In memory, all descriptions come first.
 */
final class BloomFormat extends BlocksFormat<ChainHeader> {

    private static final int ENCODING_WITH_OPTIONS = 2;
    private static final int ENCODING_WITH_EXPANSION = 4;

    /** The expansion of a chain whose encoding does not have this field. */
    private static final int EXPANSION = 2;

    BloomFormat() {
        super(ValueType.BLOOM, ENCODING_WITH_EXPANSION, "Bloom filter", ChainHeader::new);
    }

    // -- writing

    @Override
    void describeAny(ChainHeader header) {
        header.begin(0, 1, 1, EXPANSION);
        header.filter(0, 1, 0.5, 1, 1.0, Long.SIZE, 0);
    }

    @Override
    void writeHeader(ChainHeader header, RdbOutput out) throws IOException {
        ModuleData.unsigned(header.items(), out);
        ModuleData.unsigned(header.filters(), out);
        ModuleData.unsigned(header.options(), out);
        ModuleData.unsigned(Integer.toUnsignedLong(header.expansion()), out);
    }

    @Override
    void beforeBlock(ChainHeader header, int filter, RdbOutput out) throws IOException {
        ModuleData.unsigned(header.capacity(filter), out);
        ModuleData.decimal(header.error(filter), out);
        ModuleData.unsigned(header.hashes(filter), out);
        ModuleData.decimal(header.bitsPerItem(filter), out);
        ModuleData.unsigned(header.bits(filter), out);
        ModuleData.unsigned(header.exponent(filter), out);
    }

    @Override
    void afterBlock(ChainHeader header, int filter, RdbOutput out) throws IOException {
        ModuleData.unsigned(header.items(filter), out);
    }

    // -- reading

    @Override
    void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException {
        if (encoding == 0) {
            throw in.refusal("no Bloom filter has the encoding 0");
        }
        long items = ModuleData.unsigned(in);
        int filters = number(in, "the number of Bloom filters");
        int options = encoding < ENCODING_WITH_OPTIONS ? 0 : number(in, "the options of a Bloom filter");
        int expansion = encoding < ENCODING_WITH_EXPANSION ? EXPANSION : number(in, "the expansion of a Bloom filter");
        ChainHeader header = new ChainHeader(into);
        header.begin(items, filters, options, expansion);
        if (header.missing() != 0) {
            throw in.refusal("a key has " + filters + " Bloom filters");
        }
        for (int i = 0; i < filters; i++) {
            filter(in, header, i, into);
        }
        require(header.isValid(), in);
    }

    private static int number(RdbInput in, String what) throws IOException {
        long number = ModuleData.unsigned(in);
        if (number < 0 || number > Integer.MAX_VALUE) {
            throw in.refusal(Long.toUnsignedString(number) + " is too much for " + what);
        }
        return (int) number;
    }

    private static void filter(RdbInput in, ChainHeader header, int filter, NativeBytes into) throws IOException {
        long capacity = ModuleData.unsigned(in);
        double error = ModuleData.decimal(in);
        int hashes = number(in, "the hashes of a Bloom filter");
        double bitsPerItem = ModuleData.decimal(in);
        long bits = ModuleData.unsigned(in);
        int exponent = number(in, "the exponent of a Bloom filter");
        header.filter(filter, capacity, error, hashes, bitsPerItem, bits, exponent);
        long before = into.length();
        ModuleData.appendString(in, into);
        if (into.length() - before != header.blockLength(filter) || into.length() > Header.BYTES_MAX) {
            throw in.refusal("a Bloom filter of " + bits + " bits has " + (into.length() - before) + " bytes");
        }
        header.items(filter, ModuleData.unsigned(in));
    }
}
