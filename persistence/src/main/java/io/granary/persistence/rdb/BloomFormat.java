package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.bloom.ChainHeader;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * The format of Bloom filters in an RDB: values of Redis's module type {@value #MODULE}. The encodings 1 to 4 differ only in the
 * fields of the chain. This class writes encoding 4, as RedisBloom does since version 2.2.
 *
 * <p>In the RDB, the bits of a filter follow its description. In memory, the descriptions of all filters come first. The bits are
 * written as they arrive, so a large filter is never in memory twice. They are not compressed: the bits of a filter in use look
 * random.
 */
final class BloomFormat implements ModuleFormat {

    private static final String MODULE = "MBbloom--";

    private static final int ENCODING = 4;
    private static final int ENCODING_WITH_OPTIONS = 2;
    private static final int ENCODING_WITH_EXPANSION = 4;

    /** The expansion of a chain whose encoding does not have this field. */
    private static final int EXPANSION = 2;

    private static final MemorySegment ZEROS = Layouts.nativeCopy(new byte[4096]);

    @Override
    public ValueType type() {
        return ValueType.BLOOM;
    }

    @Override
    public String module() {
        return MODULE;
    }

    // -- writing

    @Override
    public void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        out.collected().clear();
        write(bytes, offset, length, out);
        end(rdbType, out);
    }

    @Override
    public void begin(int rdbType, ValueHead value, RdbOutput out) {
        out.collected().clear();
    }

    @Override
    public void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            element.read(bytes, at);
            write(element.bytes(), element.offset(), element.length(), out);
        }
    }

    /** Snapshots may contain a value that a slot migration has not completed. It gets zeros in place of the missing bytes. */
    @Override
    public void end(int rdbType, RdbOutput out) throws IOException {
        NativeBytes collected = out.collected();
        ChainHeader header = new ChainHeader(collected);
        if (header.missing() != 0) {
            header.begin(0, 1, 1, EXPANSION);
            header.filter(0, 1, 0.5, 1, 1.0, Long.SIZE, 0);
            beginChain(header, collected, out);
        }
        while (header.leftInFilter(written(header, collected)) > 0) {
            long left = header.leftInFilter(written(header, collected));
            bits(header, collected, ZEROS, 0, Math.min(ZEROS.byteSize(), left), out);
        }
        out.length(ModuleData.END);
        collected.clear();
    }

    /**
     * Writes the next bytes of a value. The output's buffer collects the header. When the header is complete, the number of bytes
     * that were written of the bits follows it there.
     */
    private static void write(MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        NativeBytes collected = out.collected();
        ChainHeader header = new ChainHeader(collected);
        long done = 0;
        while (header.missing() > 0 && done < length) {
            long count = Math.min(header.missing(), length - done);
            collected.append(bytes, offset + done, count);
            done += count;
            if (header.missing() == 0) {
                beginChain(header, collected, out);
            }
        }
        while (done < length) {
            long count = Math.min(header.leftInFilter(written(header, collected)), length - done);
            if (count == 0) {
                throw new IOException("a Bloom filter has more bytes than its header announces");
            }
            bits(header, collected, bytes, offset + done, count, out);
            done += count;
        }
    }

    private static void beginChain(ChainHeader header, NativeBytes collected, RdbOutput out) throws IOException {
        out.length(ModuleData.id(MODULE, ENCODING));
        ModuleData.unsigned(header.items(), out);
        ModuleData.unsigned(header.filters(), out);
        ModuleData.unsigned(header.options(), out);
        ModuleData.unsigned(Integer.toUnsignedLong(header.expansion()), out);
        collected.resize(header.length() + Long.BYTES).set(LONG, header.length(), 0);
    }

    private static long written(ChainHeader header, NativeBytes collected) {
        return collected.segment().get(LONG, header.length());
    }

    /** Writes bits of one filter, and the fields before and after them. */
    private static void bits(
            ChainHeader header, NativeBytes collected, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        long position = written(header, collected);
        int filter = 0;
        long start = 0;
        while (start + header.filterLength(filter) <= position) {
            start += header.filterLength(filter++);
        }
        if (position == start) {
            beginFilter(header, filter, out);
        }
        out.bytes(bytes, offset, length);
        if (position + length == start + header.filterLength(filter)) {
            ModuleData.unsigned(header.items(filter), out);
        }
        collected.segment().set(LONG, header.length(), position + length);
    }

    private static void beginFilter(ChainHeader header, int filter, RdbOutput out) throws IOException {
        ModuleData.unsigned(header.capacity(filter), out);
        ModuleData.decimal(header.error(filter), out);
        ModuleData.unsigned(header.hashes(filter), out);
        ModuleData.decimal(header.bitsPerItem(filter), out);
        ModuleData.unsigned(header.bits(filter), out);
        ModuleData.unsigned(header.exponent(filter), out);
        out.length(ModuleData.STRING);
        out.length(header.filterLength(filter));
    }

    // -- reading

    @Override
    public Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        int encoding = ModuleData.encoding(rdbType);
        if (encoding < 1 || encoding > ENCODING) {
            throw in.refusal("no Bloom filter has the encoding " + encoding);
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
        if (!header.isValid()) {
            throw in.refusal("a Bloom filter is damaged");
        }
        if (in.length() != ModuleData.END) {
            throw in.refusal("there is more behind a Bloom filter");
        }
        return Encoding.RAW;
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
        if (into.length() - before != header.filterLength(filter) || into.length() > ChainHeader.BYTES_MAX) {
            throw in.refusal("a Bloom filter of " + bits + " bits has " + (into.length() - before) + " bytes");
        }
        header.items(filter, ModuleData.unsigned(in));
    }
}
